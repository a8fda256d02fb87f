package text

import (
	"regexp"
	"strings"
)

// ordinaryWord matches a first word that can't be the name of a partition, a file or a setting.
var ordinaryWord = regexp.MustCompile(`^[a-z']+,? `)

// Capitalized returns a phrase as the beginning of a sentence. A name, such as orders-0 or kafsck, keeps its spelling.
func Capitalized(phrase string) string {
	if !ordinaryWord.MatchString(phrase) || strings.HasPrefix(phrase, "kafsck") {
		return phrase
	}
	return strings.ToUpper(phrase[:1]) + phrase[1:]
}
