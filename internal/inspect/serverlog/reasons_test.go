package serverlog

import (
	"regexp"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

// kafsck explain reads no log dir, so only kafsck status can say that.
func TestNoReasonCallsFilesIntact(t *testing.T) {
	claim := regexp.MustCompile(`\b(is|are) (intact|fine|healthy|undamaged)\b|\b(isn't|aren't|is not|are not) (damaged|corrupt)\b`)
	ofFindings := len(finding.Explanations()) // their texts are also for a check that has read the files
	for _, r := range allReasons()[ofFindings:] {
		texts := []string{r.Title, r.Why}
		for _, cause := range r.PossibleCauses {
			texts = append(texts, cause.Text)
		}
		for _, text := range texts {
			if claim.MatchString(text) {
				t.Errorf("%s: %s", r.Title, text)
			}
		}
	}
}
