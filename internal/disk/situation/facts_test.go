package situation

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

var (
	isOpen   = Fact[bool]{false, BrokerFiles}
	isClosed = Fact[bool]{true, ShutdownMarker}
	pointAt  = Fact[int64]{150, CheckpointLine}
)

func TestOnlyACrashRecoversTheUnflushedSegments(t *testing.T) {
	crashed := Facts{Place: Fact[Place]{Value: Crashed}, NewestClosed: isOpen, RecoveryPoint: pointAt}
	for next, want := range map[int64]bool{0: false, 150: false, 151: true, -1: true} {
		if got := crashed.Recovers(next); got != want {
			t.Errorf("before the segment %d: got %t", next, got)
		}
	}
	for name, known := range map[string]Facts{
		"running":           {Place: Fact[Place]{Value: Running}, NewestClosed: isOpen, RecoveryPoint: pointAt},
		"packed":            {Place: Fact[Place]{Value: PackedRunning}, NewestClosed: isOpen, RecoveryPoint: pointAt},
		"shut down":         {Place: Fact[Place]{Value: CleanShutdown}, NewestClosed: isClosed, RecoveryPoint: pointAt},
		"no recovery point": {Place: Fact[Place]{Value: Crashed}, NewestClosed: isOpen},
	} {
		if known.Recovers(-1) {
			t.Errorf("%s: the newest segment is recovered", name)
		}
	}
}

func TestWhatACleanShutdownShows(t *testing.T) {
	for name, c := range map[string]struct {
		known               Facts
		showsEnd, isTrimmed bool
	}{
		"closed":           {Facts{NewestClosed: isClosed, RecoveryPoint: pointAt}, true, true},
		"open":             {Facts{NewestClosed: isOpen, RecoveryPoint: pointAt}, false, false},
		"no line":          {Facts{NewestClosed: isClosed, RecoveryPoint: Fact[int64]{0, NoCheckpointLine}}, false, true},
		"the metadata log": {Facts{NewestClosed: isClosed, MetadataLog: true}, false, false},
		"a stray":          {Facts{NewestClosed: isClosed, Suffix: logdir.Stray}, false, false},
	} {
		if _, showsEnd := c.known.ClosedEnd(); showsEnd != c.showsEnd || c.known.IndexesTrimmed() != c.isTrimmed {
			t.Errorf("%s: shows its end: %t, is trimmed: %t", name, showsEnd, c.known.IndexesTrimmed())
		}
	}
}
