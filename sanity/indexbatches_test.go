package sanity

import (
	"io/fs"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
)

// With no index, no batch is due. An unusual batch must still be shown to the checks by itself.
func TestWhichBatchesTheIndexChecksSeeOneByOne(t *testing.T) {
	for _, c := range []struct {
		name     string
		batch    batchSummary
		distrust distrust
		shown    bool
	}{
		{"an ordinary batch", batchSummary{magic: 2}, 0, false},
		{"after damage", batchSummary{magic: 2}, damaged, true},
		{"suspect offsets", batchSummary{magic: 2, suspectOffsets: true}, 0, true},
		{"wrong content", batchSummary{magic: 2, unreliable: true}, 0, true},
		{"an old format", batchSummary{magic: 1}, 0, true},
		{"a new leader", batchSummary{magic: 2, newLeader: true}, 0, true},
	} {
		s := segmentCheck{partition: checkSetup{}.newCheck()}
		s.partition.distrust.sinceLastBatch = c.distrust
		x := indexes{due: indexcheck.Never}
		if x.batch(&s, &c.batch); x.passed.IsEmpty() != c.shown {
			t.Errorf("%s: shown is %v", c.name, !c.shown)
		}
	}
}

func TestWhatTheIndexChecksLearnAboutLeadersAndTransactions(t *testing.T) {
	s := segmentCheck{partition: checkSetup{}.newCheck()}
	var x indexes
	for i, c := range []struct {
		batch                    batchSummary
		newLeader, transactional bool
	}{
		{batchSummary{}, false, false},
		{batchSummary{newLeader: true, transactional: true}, true, true},
		{batchSummary{transactional: true, control: true}, true, false},
	} {
		if x.compare(&s, &c.batch); x.newLeader != c.newLeader || x.shown.Transactional != c.transactional {
			t.Errorf("batch %d: the leader has changed so far: %v; it has records of a transaction: %v", i, x.newLeader, x.shown.Transactional)
		}
	}
}

func TestWhenTheLeaderMayHaveChanged(t *testing.T) {
	for _, c := range []struct {
		batch batchSummary
		want  bool
	}{
		{batchSummary{magic: 2, epoch: 3}, false},
		{batchSummary{magic: 2, epoch: 4}, true},
		{batchSummary{magic: 1, epoch: 3}, true}, // the old formats have no epoch
	} {
		e := epochCheck{last: 3}
		if e.batch(nil, &c.batch, nil); c.batch.newLeader != c.want {
			t.Errorf("magic %d and epoch %d after epoch 3: %v", c.batch.magic, c.batch.epoch, c.batch.newLeader)
		}
	}
}

func TestAnUnreadableTxnIndexIsNotCheckedAsAnEmptyOne(t *testing.T) {
	expect(t, "an abort", "A-|p", "io-error|!txnindex-entry-missing", unopenable("0.txnindex", fs.ErrPermission))
}
