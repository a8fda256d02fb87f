package compare

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// sizedBatch is a batch whose records have unique keys and the same value.
type sizedBatch struct {
	first, last int64
	value       string
	rolls       bool // it begins a segment
}

func randomBatches(r *rand.Rand) (list []sizedBatch) {
	next := int64(0)
	for range 10 + r.IntN(80) {
		b := sizedBatch{first: next, last: next + r.Int64N(9), value: "v", rolls: r.IntN(15) == 0}
		list = append(list, b)
		next = b.last + 1
	}
	return list
}

func setLogStart(t *testing.T, dir string, offset int64) {
	t.Helper()
	starts := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: offset})
	if err := os.WriteFile(filepath.Join(dir, "log-start-offset-checkpoint"), starts, 0o600); err != nil {
		t.Fatal(err)
	}
}

// writeWithLogStart writes a log dir in which DeleteRecords has advanced the log start offset.
func writeWithLogStart(t *testing.T, log []sizedBatch, logStart, cleanedTo int64) string {
	t.Helper()
	dir := writeLog(t, nil, cleanedTo)
	if cleanedTo == 0 { // any line in that file shows that the topic is compacted
		if err := os.Remove(filepath.Join(dir, "cleaner-offset-checkpoint")); err != nil {
			t.Fatal(err)
		}
	}
	setLogStart(t, dir, logStart)
	files := map[string][]byte{}
	segment := logIn(dir, 0)
	for _, b := range log {
		if b.rolls {
			segment = logIn(dir, b.first)
		}
		var records []batchtest.Record
		for offset := b.first; offset <= b.last; offset++ {
			records = append(records, batchtest.Record{Key: fmt.Appendf(nil, "k%d", offset), Value: []byte(b.value)})
		}
		files[segment] = batchtest.NewBatch(b.first, 1000, records...).Append(files[segment])
	}
	for path, data := range files {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// A changed or lost batch is reported exactly if it has a record at or after the log start offset.
func TestOnlyDeletedBatchesMayDiffer(t *testing.T) {
	for seed := range fixture.Seeds(t, 40) {
		r := rand.New(rand.NewPCG(seed, 749))
		log := randomBatches(r)
		at := 1 + r.IntN(len(log)-2)
		hit := log[at]
		end := log[len(log)-1].last + 1
		cleanedTo := r.Int64N(2) * log[r.IntN(len(log))].first
		changed := slices.Clone(log)
		changed[at].value = "x"
		lacking := slices.Delete(slices.Clone(log), at, at+1)

		for _, logStart := range []int64{hit.first, hit.last, hit.last + 1, r.Int64N(end), end} {
			write := func(log []sizedBatch) string { return writeWithLogStart(t, log, logStart, cleanedTo) }
			intact := []string{write(log), write(log)}[:1+r.IntN(2)]
			for fault, faulty := range map[Agreement][]sizedBatch{Differs: changed, Lacks: lacking} {
				p := only(t, slices.Concat(intact, []string{write(faulty)}))
				isRight := p.Verdict == fault && p.LastOffset == Offset(hit.last)
				if hit.last < logStart {
					isRight = !p.Verdict.Alarm()
				}
				if !isRight {
					t.Errorf("seed %d, log start %d, compacted to %d, %s at %d-%d: got %s at %d-%d",
						seed, logStart, cleanedTo, fault, hit.first, hit.last, p.Verdict, p.FirstOffset, p.LastOffset)
				}
			}
		}
	}
}

func TestALogStartOnlyExcusesItsOwnCopy(t *testing.T) {
	log := []sizedBatch{{first: 0, last: 9, value: "v"}, {first: 10, last: 19, value: "v"}}
	changed := []sizedBatch{{first: 0, last: 9, value: "x"}, log[1]}
	intact := writeWithLogStart(t, log, 0, 0)
	for name, c := range map[string]struct {
		others []string
		want   Agreement
	}{
		"the changed copy has deleted the batch": {[]string{writeWithLogStart(t, changed, 10, 0)}, Equal},
		"only a third copy has deleted it":       {[]string{writeWithLogStart(t, log, 10, 0), writeWithLogStart(t, changed, 0, 0)}, Differs},
		"a log start past the end":               {[]string{writeWithLogStart(t, changed, 21, 0)}, Differs},
	} {
		if p := only(t, append(c.others, intact)); p.Verdict != c.want {
			t.Errorf("%s: got %s, want %s", name, p.Verdict, c.want)
		}
	}
}

func TestTheFirstDifferenceIsNotInADeletedBatch(t *testing.T) {
	write := func(value string) string {
		return writeWithLogStart(t, []sizedBatch{{first: 0, last: 9, value: value}, {first: 10, last: 19, value: value}}, 10, 0)
	}
	if p := only(t, []string{write("v"), write("x")}); p.FirstOffset != 10 || p.FirstDifference != 10 {
		t.Errorf("%+v", p)
	}
}

// Copies that were compacted at different times are compared key by key.
func TestTheKeysOfDeletedBatchesMayDiffer(t *testing.T) {
	log := []entry{{0, "a", "v"}, {1, "b", "v"}, {2, "b", "w"}, {3, "c", "v"}}
	compacted := []entry{{0, "a", "x"}, log[2], log[3]}
	for logStart, want := range []Agreement{Differs, Compacted} {
		dirs := []string{writeLog(t, log, 0), writeLog(t, compacted, 3)}
		for _, dir := range dirs {
			setLogStart(t, dir, int64(logStart))
		}
		if p := only(t, dirs); p.Verdict != want {
			t.Errorf("log start %d: got %s, want %s", logStart, p.Verdict, want)
		}
	}
}

// The leader's checkpoint may still have epochs whose segments are deleted or in remote storage.
func TestADivergenceMayBeginBeforeTheLeadersFirstSegment(t *testing.T) {
	former := &digest.Partition{End: 30, Epochs: leaderepoch.History{{Epoch: 0}}}
	for start := range int64(40) {
		leader := &digest.Partition{Start: start, End: 50, Epochs: leaderepoch.History{{Epoch: 0}, {Epoch: 1, StartOffset: 20}}}
		want := digestResult{verdict: Diverged, first: max(start, 20)}
		if start >= former.End {
			want = digestResult{verdict: Equal, first: -1}
		}
		if got := compareDigests([]*digest.Partition{former, leader}, nil, nil); got.verdict != want.verdict || got.first != want.first {
			t.Errorf("the leader begins at %d: %s from %d", start, got.verdict, got.first)
		}
	}
}

func TestALogStartPastTheEndHidesNoLostKey(t *testing.T) {
	const lost, cleanedTo = 10, 34
	log := uniqueKeys(0, 40)
	dirs := []string{writeLog(t, log, cleanedTo), writeLog(t, log, cleanedTo), writeLog(t, without(log, lost), cleanedTo)}
	for _, dir := range dirs {
		setLogStart(t, dir, 9000)
		if p := only(t, dirs); p.Verdict != Lacks || p.FirstOffset != lost {
			t.Errorf("with the log start 9000 in %s: %s at %d", dir, p.Verdict, p.FirstOffset)
		}
	}
}

func TestTwoReplicasCountDeletedRecordsApart(t *testing.T) {
	log := []sizedBatch{{first: 0, last: 3, value: "v"}, {first: 4, last: 7, value: "v"}, {first: 8, last: 11, value: "v"}}
	const shortEnd, end = 4, 12
	for logStart := range int64(end + 2) {
		long := filepath.Join(writeWithLogStart(t, log, logStart, 0), "t-0")
		short := filepath.Join(writeWithLogStart(t, log[:1], 0, 0), "t-0")
		want := max(0, logStart-shortEnd)
		if logStart > end { // it excuses nothing
			want = 0
		}
		for _, pair := range [][2]string{{long, short}, {short, long}} {
			summary, ranges := compareDirs(t, pair[0], pair[1])
			if got := ranges[1].DeletedRecords; got != want || summary.OnlyDeletedDiffer != (logStart == end) || summary.Equal {
				t.Errorf("log start %d: %d deleted records, want %d; %+v", logStart, got, want, summary)
			}
		}
	}
}
