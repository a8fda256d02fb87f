package isolation

import (
	"bytes"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func each(t *testing.T, s *batchtest.Segment, visit func(int, *recordbatch.Batch)) {
	t.Helper()
	i := 0
	for b, err := range recordbatch.NewScanner(bytes.NewReader(s.Data), int64(len(s.Data)), recordbatch.Options{Base: s.Layout.BaseOffset}).Batches() {
		if err != nil {
			t.Fatal(err)
		}
		visit(i, b)
		i++
	}
}

// The outcomes are those of the broker's index of aborted transactions. Whichever
// batch is lost, an outcome may become unknown, but never wrong.
func TestOutcomes(t *testing.T) {
	for seed := range uint64(10) {
		s := batchtest.Generate(seed, batchtest.Transactional())
		var broker batchtest.Producers
		for c := range s.Layout.All() {
			broker.Append(c)
		}
		stable := int64(math.MaxInt64)
		for _, p := range broker.Entries() {
			if p.CurrentTxnFirstOffset >= 0 {
				stable = min(stable, p.CurrentTxnFirstOffset-1)
			}
		}
		for lost := -1; lost < len(s.Layout.Batches); lost++ {
			var o Outcomes
			each(t, s, func(i int, b *recordbatch.Batch) {
				if i == lost {
					o.Lose(b.LastOffset()+1, nil)
				} else {
					o.Add(b)
				}
			})
			if last := o.Stable(); lost < 0 && (last != stable || !o.IsFinal(last)) {
				t.Fatalf("seed %d: a consumer reads up to %d, want %d", seed, last, stable)
			}
			undecided := int64(0)
			each(t, s, func(i int, b *recordbatch.Batch) {
				want := slices.ContainsFunc(broker.Aborted, func(a batchtest.AbortedTxn) bool {
					return a.ProducerID == b.ProducerID && a.FirstOffset <= b.BaseOffset() && b.BaseOffset() <= a.LastOffset
				})
				switch got := o.Aborted(b); {
				case i == lost, b.IsControl() && o.Hides(b):
				case got == nil && (lost >= 0 || b.BaseOffset() > stable):
					undecided += int64(b.Count)
				case got == nil || *got != want || o.Hides(b) != want:
					t.Fatalf("seed %d, batch %d lost: offset %d: want aborted %v", seed, lost, b.BaseOffset(), want)
				}
			})
			if o.Undecided() != undecided {
				t.Fatalf("seed %d, batch %d lost: %d records are undecided, want %d", seed, lost, o.Undecided(), undecided)
			}
		}
	}
}

func drawn(picture string) *batchtest.Segment {
	return notation.Parse(picture).Encode(func(b notation.Batch) batchtest.Batch { return b.Build(1, b.Record()) })[0]
}

func TestCleanedLogs(t *testing.T) {
	snapshot := func(offset, openSince int64) Snapshot {
		return NewSnapshot(offset, []statefile.ProducerEntry{{ProducerID: 1, CurrentTxnFirstOffset: openSince}})
	}
	for _, c := range []struct {
		log      string
		snapshot Snapshot
		gets     string // offsets; "?" follows one whose outcome is unknown
	}{
		{"(A) a", Snapshot{}, "1"},
		{"(A) a", snapshot(2, -1), "1"},
		{"a (A) a", snapshot(3, 1), "0"},
		{"a (A) a", snapshot(1, -1), "0"},
		{"(A) a A a", snapshot(4, 2), "1"},
		{"a A (+) a", Snapshot{}, "0"},
		{"a A (+) a", snapshot(4, 1), "0"},
		{"a A (+) a", snapshot(4, -1), "0 1? 3"},
		{"A (+) A + a", Snapshot{}, "0? 2 4"},
		{"A (+) A - a", Snapshot{}, "4"},
		{"a A + a", snapshot(4, 1), "0"},
		{"a A + a +", snapshot(4, 1), "0 1 3"},
		{"a A + a", snapshot(9, 1), "0 1 3"}, // a broker deletes a snapshot past the end
	} {
		log, o := drawn(c.log), Outcomes{Snapshot: c.snapshot}
		each(t, log, func(_ int, b *recordbatch.Batch) { o.Add(b) })
		var gets []string
		each(t, log, func(i int, b *recordbatch.Batch) {
			if b.Count == 0 || o.Hides(b) || b.BaseOffset() > o.Stable() {
				return
			}
			if gets = append(gets, strconv.Itoa(i)); o.Aborted(b) == nil {
				gets[len(gets)-1] += "?"
			}
		})
		if got := strings.Join(gets, " "); got != c.gets {
			t.Errorf("%s with %+v: a consumer gets %q, want %q", c.log, c.snapshot, got, c.gets)
		}
	}
}

func TestAnAbortThatBeginsLater(t *testing.T) {
	log := drawn("A A . A -")
	var o Outcomes
	each(t, log, func(_ int, b *recordbatch.Batch) {
		if open, isOpen := o.OpenOf(1); b.IsControl() && isOpen && open.Records == 3 {
			o.LoseBefore(1, 2, 2)
		}
		o.Add(b)
	})
	each(t, log, func(_ int, b *recordbatch.Batch) {
		isEarlier := b.BaseOffset() < 2
		if o.Hides(b) == isEarlier || isEarlier && o.Aborted(b) != nil {
			t.Errorf("offset %d has the wrong outcome", b.BaseOffset())
		}
	})
	if got := o.Undecided(); got != 2 {
		t.Errorf("%d records are undecided", got)
	}
}
