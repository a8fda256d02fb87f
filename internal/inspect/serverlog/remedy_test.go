package serverlog

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestRemedyFitsTheCheckpoint(t *testing.T) {
	for file, want := range map[string]string{
		"/data/t-0/leader-epoch-checkpoint":      "rebuild this file",
		`C:\data\log-start-offset-checkpoint`:    "correct the line",
		"/data/recovery-point-offset-checkpoint": "move the file away",
		"/data/replication-offset-checkpoint":    "move the file away",
		"/data/cleaner-offset-checkpoint":        "move the file away",
	} {
		if got := checkpointRemedies(file); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want one remedy with %q", file, got, want)
		}
	}
}

func TestNoRemedyForAnUnnamedCheckpoint(t *testing.T) {
	c := Cause{Reason: &Reason{Code: finding.CheckpointMalformed}}
	if got := c.Remedies(); got != nil {
		t.Errorf("got %q", got)
	}
}
