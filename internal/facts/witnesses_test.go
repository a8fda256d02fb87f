package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/logdir"
)

func TestWhichMarkerShowsACommit(t *testing.T) {
	own, other, third := new(Replica), new(Replica), new(Replica)
	offsets := &Replica{Name: logdir.PartitionDir{Topic: "__consumer_offsets"}}
	open := &transactionPart{replica: own, epoch: 5, firstTime: 100, lastTime: 110}
	commit := func(r *Replica, epoch, markerEpoch int16, first, last int64) *transactionPart {
		return &transactionPart{replica: r, epoch: epoch, markerEpoch: markerEpoch, firstTime: first, lastTime: last, committed: true}
	}
	aborted := func(part *transactionPart) *transactionPart {
		part.committed = false
		return part
	}
	type parts = []*transactionPart
	for _, c := range []struct {
		name  string
		parts parts
		want  bool
	}{
		{"the marker raises the same epoch", parts{commit(other, 5, 6, 0, 0)}, true},
		{"that marker aborts", parts{aborted(commit(other, 5, 6, 0, 0))}, false},
		{"the previous epoch", parts{commit(other, 4, 5, 100, 110)}, false},
		{"the next epoch", parts{commit(other, 6, 7, 100, 110)}, false},
		{"the same time", parts{commit(other, 5, 5, 90, 100), commit(third, 5, 5, 110, 120)}, true},
		{"it ends when the open one begins", parts{commit(other, 5, 5, 90, 100)}, true},
		{"it begins when the open one ends", parts{commit(other, 5, 5, 110, 120)}, true},
		{"the same time on the broker's clock", parts{commit(offsets, 5, 5, 105, 105)}, false},
		{"before and after", parts{commit(other, 5, 5, 90, 99), commit(third, 5, 5, 111, 120)}, false},
		{"the markers disagree", parts{commit(other, 5, 5, 100, 110), aborted(commit(third, 5, 5, 100, 110))}, false},
		{"two transactions have that time", parts{commit(other, 5, 5, 100, 100), commit(other, 5, 5, 100, 110)}, false},
		{"an earlier one in the same log has it", parts{commit(own, 5, 5, 100, 100), commit(other, 5, 5, 100, 100)}, false},
	} {
		if got := witnessOfCommit(open, c.parts); (got != nil) != c.want {
			t.Errorf("%s: the witness is %+v", c.name, got)
		}
	}
}
