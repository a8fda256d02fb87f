package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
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
		{"a later transaction has written the marker", parts{commit(other, 5, 8, 100, 110)}, false},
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

// The marker of epoch 5 is lost in both logs. The producer has then committed another transaction in one of them.
func TestALaterTransactionIsNoWitness(t *testing.T) {
	data := func(offset int64, epoch int16) batchtest.Batch {
		return batchtest.NewBatch(offset, 100, batchtest.KV("k", "v")).WithProducer(1, epoch, 0).WithAttributes(batchtest.AttrTransactional)
	}
	search := tailSearch{logs: 1, keeps: func(*transactionPart) bool { return true }}
	partsOf := func(batches ...batchtest.Entry) *logTail {
		return search.read(t.Context(), replicaWith(t, batchtest.NewSegment(0, batches...)))
	}
	for laterEpoch := int16(6); laterEpoch < 9; laterEpoch++ {
		for markerEpoch := laterEpoch; markerEpoch <= laterEpoch+1; markerEpoch++ { // in the older and the newer protocol
			other := partsOf(data(0, 5), data(1, laterEpoch), batchtest.Marker(2, 100, 1, markerEpoch, true, 0))
			if witnessOfCommit(partsOf(data(0, 5)).open[1], other.ended) != nil {
				t.Errorf("the marker of epoch %d, after batches of epoch %d, shows a commit of epoch 5", markerEpoch, laterEpoch)
			}
			if witnessOfCommit(partsOf(data(0, laterEpoch)).open[1], other.ended) == nil {
				t.Errorf("the marker of epoch %d shows no commit of epoch %d", markerEpoch, laterEpoch)
			}
		}
	}
}
