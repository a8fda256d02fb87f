package ui

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/text"
)

// retentionNote warns that a broker will soon delete all records of the partition first, and of some other replicas.
// That is no damage, but it surprises an operator who starts a broker on an old copy.
func retentionNote(first string, others int) string {
	which := first
	if others > 0 {
		which += " and " + text.Count(others, "other replica")
	}
	return fmt.Sprintf("all records of %s have expired, so normal retention may delete them after startup (to keep them, see kafsck explain %s)",
		which, finding.RetentionDue)
}
