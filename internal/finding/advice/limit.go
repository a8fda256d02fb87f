package advice

import "fmt"

// mostDirectories is the number of directories that one suggested command names.
const mostDirectories = 20

// LimitDirectories returns as many of several directories as one command should name, and a phrase for them.
func LimitDirectories(all []string) (named []string, phrase string) {
	if len(all) <= mostDirectories {
		return all, fmt.Sprintf("the %d directories", len(all))
	}
	return all[:mostDirectories], fmt.Sprintf("the first %d of the %d directories", mostDirectories, len(all))
}
