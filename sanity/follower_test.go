package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// transactionalPartition returns a partition with one offset for each letter of a script, but none
// for a dot. a and b are records of two producers, A and B their abort markers, and + the
// commit marker of a.
func transactionalPartition(script string, index ...batchtest.AbortedTxn) *batchtest.Partition {
	segment, sequences := batchtest.NewSegment(0), map[rune]int32{}
	for i, c := range script {
		switch offset := int64(i); c {
		case 'a', 'b':
			batch := batchtest.NewBatch(offset, 1000, batchtest.Record{}).WithAttributes(batchtest.AttrTransactional)
			segment.Add(batch.WithProducer(int64(c), 0, sequences[c]))
			sequences[c]++
		case 'A', 'B':
			segment.Add(batchtest.Marker(offset, 1000, int64(c-'A'+'a'), 0, false, 0))
		case '+':
			segment.Add(batchtest.Marker(offset, 1000, 'a', 0, true, 0))
		}
	}
	files := map[string][]byte{batchtest.FileName(0, ".txnindex"): batchtest.AppendTxnIndex(nil, index...)}
	return &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}, Files: files}
}

// transactional writes a transactionalPartition, and returns its path.
func transactional(t *testing.T, script string, index ...batchtest.AbortedTxn) string {
	t.Helper()
	dir, err := transactionalPartition(script, index...).Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func aborted(producer rune, first, last, stable int64) batchtest.AbortedTxn {
	return batchtest.AbortedTxn{ProducerID: int64(producer), FirstOffset: first, LastOffset: last, LastStableOffset: stable}
}

// Followers of Kafka 2.8.2, 3.9.1 and 4.4.0 wrote the start of another producer's next
// transaction as the last stable offset. No other value passes.
func TestTheLastStableOffsetOfAFollower(t *testing.T) {
	for script, c := range map[string]struct {
		later  []batchtest.AbortedTxn
		follow finding.Severity
	}{
		"aAa+bBa+": {[]batchtest.AbortedTxn{aborted('b', 4, 5, 6)}, finding.Info},
		"aAaAbBa+": {[]batchtest.AbortedTxn{aborted('a', 2, 3, 4), aborted('b', 4, 5, 6)}, finding.Warning},
	} {
		for stable := range int64(10) {
			want := finding.Error
			switch stable {
			case 2:
				want = finding.Info
			case 4:
				want = c.follow
			}
			r, got := check(t, Options{}, transactional(t, script, append([]batchtest.AbortedTxn{aborted('a', 0, 1, stable)}, c.later...)...)), finding.Info
			for _, f := range r.loud() {
				got = max(got, f.Severity)
			}
			if got != want {
				t.Errorf("%s with %d: want %v:\n%s", script, stable, want, r)
			}
		}
	}
}

// The cleaner may have removed the first records of a transaction, and left no other trace.
func TestAGapOfUnknownOriginExcusesAnEarlierStart(t *testing.T) {
	if r := check(t, Options{}, transactional(t, "a+.aA", aborted('a', 2, 4, 5))); len(r.loud()) > 0 {
		t.Error(r)
	}
	if r := check(t, Options{}, transactional(t, "a+.aA", aborted('a', 0, 4, 5))); len(r.loud()) == 0 {
		t.Error("an entry that hides a committed record passes")
	}
}

// With a message format before 0.11, Kafka 2.8.2 keeps the snapshots above a truncation.
func TestASnapshotPastTheEndOfAnOldFormatProvesNoLoss(t *testing.T) {
	const proved, possible = "error records-missing", "records-uncertain|!records-missing"
	empty := withFile("5.snapshot", batchtest.Snapshot())
	expect(t, "v1", "vv", possible, empty)
	expect(t, "upgraded since", "vp", possible, empty)
	expect(t, "v2", "pp", proved, empty)
	expect(t, "with a producer", "vi", proved, withFile("5.snapshot", batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 1})))
}

func TestCompactionExplainsOnlyOffsetsInGaps(t *testing.T) {
	index := func(entries ...batchtest.AbortedTxn) step {
		return withFile("0.txnindex", batchtest.AppendTxnIndex(nil, entries...))
	}
	const wrong, right = "error txnindex-mismatch", "!txnindex-mismatch|!txn-marker-missing"
	expect(t, "the first batch was removed", "p.aaA", right, compactedTopic, index(aborted(1, 1, 4, 5)))
	expect(t, "the first segment was emptied", "a|aA", right, compactedTopic, dropped(0))
	expect(t, "a lower first offset", "p.paA", wrong, compactedTopic, index(aborted(1, 2, 4, 5)))
	expect(t, "a higher first offset", "p.aaA", wrong, compactedTopic, index(aborted(1, 3, 4, 5)))
	expect(t, "another transaction was removed", "p.aA", right, compactedTopic, index(aborted(1, 2, 3, 1)))
	expect(t, "a stable offset that skips a transaction", ".baA", wrong, compactedTopic, index(aborted(1, 2, 3, 4)))
	expect(t, "an entry without marker and records", "p..p", wrong, compactedTopic, index(aborted(1, 1, 2, 3)))
}
