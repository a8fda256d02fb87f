package serverlog

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
)

// provedByMessage lists findings for which the broker's message is enough to know the remedy. The same goes for all
// of finding.AreaStart: intact files that don't match the broker's id, mode (ZooKeeper or KRaft), release or settings.
var provedByMessage = []finding.Code{finding.OwnerMismatch, finding.TopicIDMismatch}

// Remedies returns the fixes that can be given without checking the files, because the message alone proves
// the cause. That is so for wrong owners, ids, modes, releases and checkpoints. A check may even miss such a
// cause, because the broker found it by comparing with its user, ZooKeeper or other nodes.
func (c *Cause) Remedies() (remedies []string) {
	if len(c.PossibleCauses) > 0 {
		return nil
	}
	if c.Code == finding.CheckpointMalformed {
		return checkpointRemedies(c.File)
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

// checkpointRemedies returns the fix for a malformed checkpoint. Each kind needs a different one, so there is none
// if the message doesn't name the file.
func checkpointRemedies(path string) []string {
	switch name := path[strings.LastIndexAny(path, `/\`)+1:]; name { // the broker may run on Windows
	case "leader-epoch-checkpoint":
		return []string{"kafsck can rebuild this file from the batches; the check below prints the repair command"}
	case "log-start-offset-checkpoint":
		return []string{"while the broker is stopped, correct the line, or restore the file from a backup of the same time"}
	case "recovery-point-offset-checkpoint", "replication-offset-checkpoint", "cleaner-offset-checkpoint":
		return []string{"while the broker is stopped, move the file away; the broker writes a new one"}
	}
	return nil
}
