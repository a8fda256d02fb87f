package serverlog

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
)

// provedByMessage lists findings for which the broker's message is enough to know the remedy. The same goes for all
// of finding.AreaStart: intact files that don't match the broker's id, mode (ZooKeeper or KRaft), release or settings.
var provedByMessage = []finding.Code{finding.OwnerMismatch, finding.TopicIDMismatch}

// Remedies returns the fixes that can be given without checking the files, because the message alone proves
// the cause. That is so for wrong owners, ids, modes and releases. A check may even miss such a
// cause, because the broker found it by comparing with its user, ZooKeeper or other nodes.
func (c *Cause) Remedies() (remedies []string) {
	if len(c.PossibleCauses) > 0 {
		return nil
	}
	if c.Code.Area() != finding.AreaStart && !slices.Contains(provedByMessage, c.Code) {
		return nil
	}
	explanation, _ := finding.Explain(c.Code)
	for _, step := range explanation.Next {
		if step.Command == "" { // commands are left to Cause.Next, which chooses the one to run
			remedies = append(remedies, step.Do)
		}
	}
	return remedies
}
