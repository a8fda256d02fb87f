package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// transactional writes a transactionalPartition, and returns its path.
func transactional(t *testing.T, drawing string, index ...batchtest.AbortedTxn) string {
	t.Helper()
	dir, err := zoo.TransactionalPartition(drawing, index...).Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// Followers of Kafka 2.8.2, 3.9.1 and 4.4.0 wrote the start of another producer's next
// transaction as the last stable offset. No other value passes.
func TestTheLastStableOffsetOfAFollower(t *testing.T) {
	for drawing, c := range map[string]struct {
		later  []batchtest.AbortedTxn
		follow finding.Severity
	}{
		"A-A+B'-'A+": {[]batchtest.AbortedTxn{zoo.Aborted(2, 4, 5, 6)}, finding.Info},
		"A-A-B'-'A+": {[]batchtest.AbortedTxn{zoo.Aborted(1, 2, 3, 4), zoo.Aborted(2, 4, 5, 6)}, finding.Warning},
	} {
		for stable := range int64(10) {
			want := finding.Error
			switch stable {
			case 2:
				want = finding.Info
			case 4:
				want = c.follow
			}
			r, got := check(t, Options{}, transactional(t, drawing, append([]batchtest.AbortedTxn{zoo.Aborted(1, 0, 1, stable)}, c.later...)...)), finding.Info
			for _, f := range r.loud() {
				got = max(got, f.Severity)
			}
			if got != want {
				t.Errorf("%s with %d: want %v:\n%s", drawing, stable, want, r)
			}
		}
	}
}

// The cleaner may have removed the first records of a transaction, and left no other trace.
func TestAGapOfUnknownOriginExcusesAnEarlierStart(t *testing.T) {
	if r := check(t, Options{}, transactional(t, "A+.A-", zoo.Aborted(1, 2, 4, 5))); len(r.loud()) > 0 {
		t.Error(r)
	}
	if r := check(t, Options{}, transactional(t, "A+.A-", zoo.Aborted(1, 0, 4, 5))); len(r.loud()) == 0 {
		t.Error("an entry that hides a committed record passes")
	}
}

// With a message format before 0.11, Kafka 2.8.2 keeps the snapshots above a truncation.
func TestASnapshotPastTheEndOfAnOldFormatProvesNoLoss(t *testing.T) {
	const proved, possible = "error records-missing", "records-uncertain|!records-missing"
	empty := withFile("5.snapshot", batchtest.Snapshot())
	expect(t, "v1", "pp", possible, asV1, empty)
	expect(t, "upgraded since", "pp", possible, v1At(0), empty)
	expect(t, "v2", "pp", proved, empty)
	expect(t, "with a producer", "p*", proved, v1At(0), withFile("5.snapshot", batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 1})))
}

// A follower may have fetched such a gap from its leader, so it is only a note.
func TestAGapAboveTheCleanersOffsetIsNoted(t *testing.T) {
	cleanedTo := func(offset string) step {
		return withFile("../cleaner-offset-checkpoint", []byte("0\n1\nsmall 0 "+offset+"\n"))
	}
	expect(t, "in the active segment", "p.p|p.p", "info offset-gap 3.log [4-4] ×1|!0.log|"+noAlarm, cleanedTo("3"))
	expect(t, "it begins in the cleaned part", "p.|.p", "info offset-gap 2.log [2-2]", cleanedTo("2"))
	expect(t, "the cleaner has rewritten that segment", "pp.p|p", "!offset-gap", cleanedTo("1"))
	placeholder := exchanged(3, batchtest.Raw(evidence.Placeholder("small-0", 3, 0, -1)))
	expect(t, "a repair has given the offsets up", "p|p.pp", "!offset-gap", cleanedTo("1"), placeholder)
	expect(t, "the cleaner's offset is unknown", "p|p.p", "!offset-gap", compactedTopic)
}

func TestCompactionExplainsOnlyOffsetsInGaps(t *testing.T) {
	index := func(entries ...batchtest.AbortedTxn) step {
		return withFile("0.txnindex", batchtest.AppendTxnIndex(nil, entries...))
	}
	const wrong, right = "error txnindex-mismatch", "!txnindex-mismatch|!txn-marker-missing"
	expect(t, "the first batch was removed", "p.AA-", right, compactedTopic, index(zoo.Aborted(1, 1, 4, 5)))
	expect(t, "the first segment was emptied", "A|A-", right, compactedTopic, dropped(0))
	expect(t, "a lower first offset", "p.pA-", wrong, compactedTopic, index(zoo.Aborted(1, 2, 4, 5)))
	expect(t, "a higher first offset", "p.AA-", wrong, compactedTopic, index(zoo.Aborted(1, 3, 4, 5)))
	expect(t, "another transaction was removed", "p.A-", right, compactedTopic, index(zoo.Aborted(1, 2, 3, 1)))
	expect(t, "a stable offset that skips a transaction", ".B'A-", wrong, compactedTopic, index(zoo.Aborted(1, 2, 3, 4)))
	expect(t, "it skips one, and its own records were removed", "p.B'p-", wrong, compactedTopic, index(zoo.Aborted(1, 1, 4, 3)))
	expect(t, "it skips one that may have ended in a gap", "B'.p-", right, compactedTopic, index(zoo.Aborted(1, 1, 3, 4)))
	expect(t, "it skips one that goes on after a gap", "B'.B'p-", wrong, compactedTopic, index(zoo.Aborted(1, 1, 4, 3)))
	expect(t, "an entry without marker and records", "p..p", wrong, compactedTopic, index(zoo.Aborted(1, 1, 2, 3)))
}
