package serverlog

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

// Only a check of the files shows whether a checkpoint can go, or what it should contain.
func TestAMalformedCheckpointIsLeftToStatus(t *testing.T) {
	c := Cause{Reason: &Reason{Kind: CauseInLogDirs, Code: finding.CheckpointMalformed}, File: "/data/log-start-offset-checkpoint"}
	if got := c.Remedies(); got != nil {
		t.Errorf("got %q", got)
	}
}
