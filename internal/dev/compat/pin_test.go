package compat

import (
	"regexp"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/manual"
)

// git fetch needs the full id of a commit, and a job with an older one would check less than its page says.
func TestAllJobsPinOneCommit(t *testing.T) {
	pin := regexp.MustCompile(`KAFSCK_COMMIT[:=] *([0-9a-f]+)`)
	commits := map[string]bool{}
	for _, page := range manual.Pages(t) {
		for _, match := range pin.FindAllStringSubmatch(manual.Read(t, page), -1) {
			commits[match[1]] = true
			if len(match[1]) != 40 {
				t.Errorf("%s pins %s; replace it by the output of git rev-parse", page, match[1])
			}
		}
	}
	if len(commits) != 1 {
		t.Errorf("the pages set KAFSCK_COMMIT to %v", commits)
	}
}
