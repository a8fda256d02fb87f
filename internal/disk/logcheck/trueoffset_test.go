package logcheck

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// closedAt returns the newest segment of a partition whose broker was shut down cleanly with the log ending at an offset.
func closedAt(t *testing.T, end int64) Segment {
	return stoppedAt(t, batchtest.LogDir{Clean: true}, end)
}

// stoppedAt is closedAt for any log dir.
func stoppedAt(t *testing.T, dir batchtest.LogDir, end int64) Segment {
	t.Helper()
	root := t.TempDir()
	log := batchtest.NewSegment(0, batchtest.NewBatch(end-1, 1000, batchtest.KV("k", "v")))
	dir.Partitions = []*batchtest.Partition{{Topic: "t", Segments: []*batchtest.Segment{log}}}
	if err := dir.Write(root); err != nil {
		t.Fatal(err)
	}
	p, err := logdir.Disk.Partition(filepath.Join(root, "t-0"))
	if err != nil {
		t.Fatal(err)
	}
	p.Snapshots = nil // only the checkpoints show the end
	return Segment{Next: -1, Partition: p}
}

func sequenced(first int64, sequence int32) Batch {
	b := full(first, first+9)
	b.producerID = 7
	b.baseSequence = sequence
	return b
}

// The log has reached offset 9, and the misplaced batch has ten records.
func TestWhereAMisplacedBatchBelongs(t *testing.T) {
	lone := Segment{Next: -1}
	closed := closedAt(t, 50)
	crashed := stoppedAt(t, batchtest.LogDir{}, 50)
	placeholder := full(104, 113)
	placeholder.placeholder = true
	for _, c := range []struct {
		name    string
		segment Segment
		fault   Fault
		batch   Batch
		window  Window
		want    int64
	}{
		{"the next batch leaves one place", lone, Jumps, full(75, 84), Window{Ahead: tens(20)}, 10},
		{"it leaves more", lone, Jumps, full(75, 84), Window{Ahead: tens(21)}, unknown},
		{"the batch isn't misplaced", lone, Overflows, full(75, 84), Window{Ahead: tens(20)}, unknown},
		{"it is there twice", lone, GoesBack, full(0, 9), Window{Before: new(full(0, 9)), Ahead: tens(20)}, unknown},
		{"a batch is missing before it", lone, Jumps, sequenced(75, 20), Window{Before: new(sequenced(0, 0)), Ahead: tens(20)}, unknown},
		{"that may be the damaged one", lone, Jumps, sequenced(75, 20), Window{Before: new(sequenced(0, 0)), AfterFault: true, Ahead: tens(20)}, 10},
		{"a batch is missing after it", lone, Jumps, sequenced(75, 0), Window{Ahead: []Batch{sequenced(20, 20)}}, unknown},
		{"the next segment leaves one place", Segment{Next: 20}, JumpsOut, full(75, 84), Window{}, 10},
		{"but damage may have had it", Segment{Next: 20}, JumpsOut, full(75, 84), Window{AfterFault: true}, unknown},
		{"a snapshot confirms one place", Segment{Next: 90, Partition: newestWithSnapshot(t, 20).Partition}, JumpsOut, full(99, 108), Window{}, 10},
		{"a snapshot shows the end", newestWithSnapshot(t, 20), JumpsAtEnd, full(75, 84), Window{}, 10},
		{"a snapshot confirms the batch", newestWithSnapshot(t, 84), JumpsAtEnd, full(74, 83), Window{}, unknown},
		{"but not one that goes back", newestWithSnapshot(t, 12), GoesBack, full(2, 11), Window{}, 10},
		{"no single bit explains it", newestWithSnapshot(t, 0), JumpsAtEnd, full(75, 84), Window{}, unknown},
		{"a small gap of a compacted log", newestWithSnapshot(t, 0), JumpsAtEnd, full(522, 531), Window{SawGaps: true}, unknown},
		{"an unlikely gap", newestWithSnapshot(t, 0), JumpsAtEnd, full(1034, 1043), Window{SawGaps: true}, 10},
		{"after damage, it ends the closed log", closed, JumpsAtEnd, full(104, 113), Window{AfterFault: true}, 40},
		{"but the log wasn't closed", crashed, JumpsAtEnd, full(104, 113), Window{AfterFault: true}, unknown},
		{"but not by one bit", closed, JumpsAtEnd, full(105, 114), Window{AfterFault: true}, unknown},
		{"but more damage follows", closed, JumpsAtEnd, full(104, 113), Window{AfterFault: true, BeforeDamage: true}, unknown},
		{"but it is a placeholder", closed, JumpsAtEnd, placeholder, Window{AfterFault: true}, unknown},
		{"but it has no room there", closedAt(t, 19), JumpsAtEnd, full(73, 82), Window{AfterFault: true}, unknown},
		{"it has just enough room there", closedAt(t, 20), JumpsAtEnd, full(74, 83), Window{AfterFault: true}, 10},
	} {
		w := &c.window
		w.Previous = 9
		w.Batch = &c.batch
		w.Complete = true
		w.MayBeCompacted = never
		if first, known := c.segment.TrueFirst(c.fault, w); known != (c.want != unknown) || known && first != c.want {
			t.Errorf("%s: %d, %v; want %d", c.name, first, known, c.want)
		}
	}
}

func TestWhichSequencesShowAMissingBatch(t *testing.T) {
	otherProducer := sequenced(10, 20)
	otherProducer.producerID++
	otherEpoch := sequenced(10, 20)
	otherEpoch.producerEpoch++
	for name, c := range map[string]struct {
		before, batch Batch
		want          bool
	}{
		"the next sequence":   {sequenced(0, 0), sequenced(10, 10), false},
		"a later one":         {sequenced(0, 0), sequenced(10, 20), true},
		"another producer":    {sequenced(0, 0), otherProducer, false},
		"another epoch":       {sequenced(0, 0), otherEpoch, false},
		"after a marker":      {sequenced(0, -1), sequenced(10, 20), false},
		"a coordinator's own": {sequenced(0, 0), sequenced(10, 0), false},
	} {
		if c.batch.skipsSequence(&c.before) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestAWrongEndOrHeaderLeavesTheFirstOffsetOfABatch(t *testing.T) {
	s := Segment{Next: -1}
	w := &Window{Previous: 9, Batch: new(compactedTo(12, 40, 3)), Ahead: tens(20, 30), MayBeCompacted: never}
	for _, fault := range []Fault{LastTooHigh, WrongHeader} {
		if first, known := s.TrueFirst(fault, w); first != 12 || !known {
			t.Errorf("fault %d: %d, %v", fault, first, known)
		}
	}
}
