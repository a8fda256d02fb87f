package compat

import (
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/manual"
)

// An older build may refuse what the manual recommends beside the jobs.
func TestManualPinsTheNewestRelease(t *testing.T) {
	pin := regexp.MustCompile(`KAFSCK_COMMIT[:=] *([0-9a-f]+)`)
	pins := 0
	for _, page := range manual.Pages(t) {
		for _, match := range pin.FindAllStringSubmatch(manual.Read(t, page), -1) {
			pins++
			if !strings.HasPrefix(match[1], newestRelease) {
				t.Errorf("%s pins %s; replace it by the output of git rev-parse %s", page, match[1], newestRelease)
			}
		}
	}
	if pins == 0 {
		t.Error("no page sets KAFSCK_COMMIT")
	}
}
