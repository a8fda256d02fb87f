package transactions

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

func TestAResetNeverUndoesALaterCommit(t *testing.T) {
	pending := groups.Offset{Topic: "t", Pending: true, ProducerID: 7, RecordOffset: 5}
	for name, c := range map[string]struct {
		other groups.Offset
		want  int
	}{
		"an earlier commit":   {groups.Offset{Topic: "t", ProducerID: 7, RecordOffset: 4}, 1},
		"a later commit":      {groups.Offset{Topic: "t", RecordOffset: 6}, 0},
		"another partition":   {groups.Offset{Topic: "t", Partition: 1, RecordOffset: 6}, 1},
		"another topic":       {groups.Offset{Topic: "u", RecordOffset: 6}, 1},
		"another transaction": {groups.Offset{Topic: "t", Pending: true, RecordOffset: 6}, 1},
	} {
		if got := pendingOffsets([]groups.Offset{pending, c.other}, 7); len(got) != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
