package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// transactional writes a partition with one offset for each letter of a script, but none
// for a dot. a and b are records of two producers, A and B their abort markers, and + the
// commit marker of a.
func transactional(t *testing.T, script string, index ...batchtest.AbortedTxn) string {
	t.Helper()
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
	dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}, Files: files}).Write(t.TempDir())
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
