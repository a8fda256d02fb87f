package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// input is a copy with one segment. Without batches, it has no files.
type input struct {
	log      string
	standing Standing
	// misplaced has the wrong base offsets of batches, by their right ones.
	misplaced      map[int64]int64
	abortUnindexed bool
	// aborts replace the entries of the .txnindex, for a drawing that lacks a marker.
	aborts []batchtest.AbortedTxn
}

func write(t *testing.T, name, drawing string) Copy {
	t.Helper()
	return input{log: drawing}.write(t, name)
}

func (in input) write(t *testing.T, name string) Copy {
	t.Helper()
	drawn := notation.Parse(in.log)
	batches := drawn.Batches()
	aborts := in.aborts
	if aborts == nil && !in.abortUnindexed {
		aborts = abortsOf(batches)
	}
	dir := filepath.Join(t.TempDir(), name, "t-0")
	if len(batches) > 0 {
		err := errors.Join(os.MkdirAll(dir, 0o755),
			os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".log")), in.encode(batches), 0o644),
			os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".txnindex")), batchtest.AppendTxnIndex(nil, aborts...), 0o644),
			os.WriteFile(filepath.Join(dir, "leader-epoch-checkpoint"), batchtest.EpochCheckpoint(drawn.Epochs...), 0o644))
		if err != nil {
			t.Fatal(err)
		}
	}
	c := copyAt(dir)
	c.Path = name
	c.Standing = in.standing
	c.CleanedTo = drawn.CleanerOffset
	c.HighWatermark = max(drawn.HighWatermark, 0)
	return c
}

func (in input) encode(batches []notation.Batch) (log []byte) {
	const time = 1_760_000_000_000
	for _, b := range batches {
		if b.Kind == notation.Damage {
			log = append(log, batchtest.Noise(uint64(b.Offset), 70)...)
			continue
		}
		b.Sequence = 0 // a batch must be the same in a copy that lacks earlier ones
		built := b.Build(time, b.Record())
		if wrong, found := in.misplaced[b.Offset]; found {
			built.BaseOffset = wrong
		}
		log = built.Append(log)
	}
	return log
}

// abortsOf returns the entries for the .txnindex of a log with one producer.
func abortsOf(batches []notation.Batch) (aborts []batchtest.AbortedTxn) {
	openedAt := int64(-1)
	for _, b := range batches {
		if b.Kind == notation.Abort && openedAt >= 0 {
			aborts = append(aborts, batchtest.AbortedTxn{ProducerID: b.Producer, FirstOffset: openedAt, LastOffset: b.Offset})
		}
		switch {
		case b.Kind == notation.Abort, b.Kind == notation.Commit:
			openedAt = -1
		case b.Transactional && openedAt < 0:
			openedAt = b.Offset
		}
	}
	return aborts
}

func lost(first, last int64) offsets.Spans { return offsets.Spans{{First: first, Last: last}} }

func TestShapes(t *testing.T) {
	type results map[string]Kind // 0 passes
	whole, compacted := Repair{Reach: Whole}, Repair{Reach: Whole, Compacted: true}
	for _, c := range []struct {
		name    string
		plan    Repair
		inputs  []input // the first is the replica before
		results results
	}{
		{"a hole is filled", whole, []input{
			{log: "a=1 ?   c=1 d=1"},
			{log: "a=1 b=1 c=1 d=1"},
		}, results{
			"a=1 b=1 c=1 d=1": 0,
			"a=1 .   c=1 d=1": Lost,
			"a=1 b=1 c=1":     Lost,
			"a=1 b=2 c=1 d=1": Conflict,
		}},
		{"a preferred copy needs the marker of what it takes from another", compacted, []input{
			{log: "?   . B=1 + c=1 <", standing: Preferred},
			{log: "A=1 - B=1 + c=1"},
		}, results{
			"A=1 - B=1 + c=1": 0,
			"A=1 . B=1 + c=1": Ending,
		}},
		{"a batch between damage and a cleaner's gap is believed", compacted, []input{
			{log: "a=1 b=1 c=1 d=1 ?   d=2"},
			{log: "a=1 ?   c=1 .   e=1 d=2 <"},
		}, results{
			"a=1 b=1 c=1 .   e=1 d=2": 0,
		}},
		{"a loss is named", Repair{Reach: Whole, GivenUp: lost(1, 1)}, []input{
			{log: "a=1 ? c=1 d=1"},
		}, results{
			"a=1 . c=1 d=1": 0,
			"a=1 . .   d=1": Lost,
		}},
		{"the log starts later", Repair{Reach: Whole, LogStart: 2}, []input{
			{log: "a=1 b=1 c=1 d=1"},
		}, results{
			".   .   c=1 d=1": 0,
			".   .   .   d=1": Lost,
		}},
		{"a follower fetches the rest", Repair{}, []input{
			{log: "a=1 ?   c=1", standing: Behind},
			{log: "a=1 b=1 c=1 d=1", standing: InSync},
		}, results{
			"a=1": 0,
		}},
		{"nobody has the rest", Repair{}, []input{
			{log: "a=1 b=1 c=1"},
			{log: "a=1 b=1"},
		}, results{
			"a=1 b=1": Dropped,
		}},
		{"a base offset is wrong", whole, []input{
			{log: "a=1 b=1 c=1 d=1 e=1 f=1", misplaced: map[int64]int64{1: 5, 5: 99}},
			{log: "a=1 b=1 c=1 d=1 e=1"},
		}, results{
			"a=1 b=1 c=1 d=1 e=1 f=1": 0,
			"a=1 b=1 .   d=1 e=1 f=1": Lost,
		}},
		{"the operator prefers a copy", whole, []input{
			{log: "a=1 b=1 c=1"},
			{log: "a=1 b=2 ?   d=1", standing: Preferred},
		}, results{
			"a=1 b=2 c=1 d=1": 0,
			"a=1 b=1 c=1 d=1": Conflict,
			"a=1 b=2 .   d=1": Lost,
		}},

		{"a former leader", Repair{}, []input{
			{log: "a=1 ?"},
			{log: "a=1 b=1   c=1 d=1"},
			{log: "a=1 b=1 / c=2"},
		}, results{
			"a=1 b=1 / c=2":     0,
			"a=1 b=1   c=1 d=1": Superseded,
		}},
		{"a former leader keeps its tail for the start to truncate", Repair{}, []input{
			{log: "a=1 ?     c=1   d=1"},
			{log: "a=1 b=1 / c=2"},
		}, results{
			"a=1 b=1   c=1   d=1": 0,
			"a=1 b=1":             0,
			"a=1 b=1   c=1 / d=2": Superseded,
		}},
		{"a former leader has only kept its records below the log start", Repair{Reach: Whole, LogStart: 2}, []input{
			{log: "a=1 / b=2   c=2 ?   e=2"},
			{log: "a=1   b=1 / c=2 d=2 e=2", standing: InSync},
		}, results{
			"a=1 / b=2 c=2 d=2 e=2": 0,
			"a=1 / b=2 c=2 .   e=2": Lost,
		}},
		{"a former leader's records reach the log start", Repair{Reach: Whole, LogStart: 2}, []input{
			{log: "a=1   b=1 ?"},
			{log: "a=1 / b=2 c=2"},
		}, results{
			"a=1 b=1 c=1": Superseded,
		}},
		{"the only leader is gone", whole, []input{
			{log: "", standing: InSync},
			{log: "a=1 b=1", standing: Behind},
		}, results{
			"a=1 b=1": Unproven,
		}},
		{"the only leader is gone, but its high watermark is left", Repair{Reach: 2}, []input{
			{log: ".   .   ^", standing: InSync},
			{log: "a=1 b=1 c=1", standing: Behind},
		}, results{
			"a=1 b=1":     0,
			"a=1 b=1 c=1": Unproven,
		}},
		{"the only leader is gone, and that is named", Repair{Reach: Whole, GivenUp: lost(2, math.MaxInt64)}, []input{
			{log: "", standing: InSync},
			{log: "a=1 b=1", standing: Behind},
		}, results{
			"a=1 b=1": 0,
		}},
		{"the epoch that ended a former leader's tail is gone", whole, []input{
			{log: "a=1 b=1", standing: InSync},
			{log: "a=1 b=1 c=1", standing: Behind},
		}, results{
			"a=1 b=1":     0,
			"a=1 b=1 c=1": Unproven,
		}},
		{"the only in-sync replica ends in damage", whole, []input{
			{log: "a=1 b=1 ?", standing: InSync},
			{log: "a=1 b=1 c=1", standing: Behind},
		}, results{
			"a=1 b=1 c=1": 0,
		}},
		{"another in-sync replica ends intact", whole, []input{
			{log: "a=1 b=1 ?", standing: InSync},
			{log: "a=1 b=1", standing: InSync},
			{log: "a=1 b=1 c=1", standing: Behind},
		}, results{
			"a=1 b=1 c=1": Unproven,
		}},
		{"the in-sync replica lacks a later epoch", whole, []input{
			{log: "a=1 b=1", standing: InSync},
			{log: "a=1 b=1 / c=1", standing: Behind},
		}, results{
			"a=1 b=1 / c=1": 0,
		}},
		{"no copy is known to be in sync", whole, []input{
			{log: "a=1 b=1"},
			{log: "a=1 b=1 c=1", standing: Behind},
		}, results{
			"a=1 b=1 c=1": 0,
		}},
		{"an epoch without records on a replica that can't lead", Repair{}, []input{
			{log: "a=1 b=1", standing: InSync},
			{log: "a=1 b=1", standing: InSync},
			{log: "a=1 /", standing: Behind},
		}, results{
			"a=1 b=1": 0,
			"a=1":     Dropped,
		}},

		{"zeros end in a base offset", compacted, []input{
			{log: "?   ?   c=1 . e=1 f=1", misplaced: map[int64]int64{2: 0}},
			{log: ".   b=1 c=1 . e=1 f=1"},
		}, results{
			".   b=1 c=1 . e=1 f=1": 0,
			"c=1 .   .   . e=1 f=1": Lost,
		}},
		{"a tombstone is lost", compacted, []input{
			{log: "a=1 ?   ?  c=1 d=1"},
			{log: ".   b=1 a= c=1 d=1"},
			{log: ".   b=1 .  c=1 d=1"},
		}, results{
			".   b=1 a= c=1 d=1": 0,
			"a=1 b=1 a= c=1 d=1": 0,
			".   b=1 .  c=1 d=1": 0,
			"a=1 b=1 .  c=1 d=1": KeyBack,
			".   .   a= c=1 d=1": Lost,
		}},
		{"the last batch lies behind a gap and before a loss", Repair{Reach: Whole, Compacted: true, GivenUp: lost(3, 3)}, []input{
			{log: "a=1 .   b=2 ?"},
			{log: "a=1 b=1 b=2 ? c=1"},
		}, results{
			"a=1 .   b=2 . c=1": 0,
		}},
		{"an old directory is extended", compacted, []input{
			{log: "a=1 b=1"},
			{log: ".   b=1 . c=1"},
		}, results{
			".   b=1 . c=1": 0,
			"a=1 b=1 . c=1": KeyBack,
		}},
		{"a follower has missed a tombstone", compacted, []input{
			{log: "a=1 b=1 .  c=1 ?   e=1"},
			{log: ".   b=1 a= c=1 d=1 e=1"},
		}, results{
			"a=1 b=1 .  c=1 d=1 e=1": 0,
		}},
		{"a batch is gone without a trace", compacted, []input{
			{log: "a=1 .   c=1 d=1"},
			{log: "a=1 b=1 c=1 d=1"},
		}, results{
			"a=1 b=1 c=1 d=1": 0,
			"a=1 .   c=1 d=1": KeyLost,
		}},
		{"an older value is left", compacted, []input{
			{log: "a=1 ?   . c=1 d=1"},
			{log: "a=1 a=2 . c=1 d=1"},
			{log: "a=1 .   . c=1 d=1"},
		}, results{
			"a=1 .   . c=1 d=1": KeyLost,
		}},
		{"another cleaner has seen more", Repair{Compacted: true}, []input{
			{log: "a=1 b=1"},
			{log: ".   b=1 a=2"},
		}, results{
			"a=1 b=1":     0,
			".   b=1 a=2": 0,
			".   b=1":     KeyLost,
		}},
		{"the cleaner's offset is too high", compacted, []input{
			{log: "a=1"},
			{log: ".     a= b=1 < c=1"},
		}, results{
			".     a= b=1 < c=1": 0,
			"a=1 < a= b=1   c=1": 0,
			"a=1   a= b=1 < c=1": TombstoneSkipped,
		}},

		{"a marker is damaged", whole, []input{
			{log: "A=1 ? B=1 +"},
			{log: "A=1 - B=1 +"},
		}, results{
			"A=1 - B=1 +": 0,
			"A=1 + B=1 +": Conflict,
		}},
		{"a cleaner has removed a marker", compacted, []input{
			{log: "A=1 ? B=1 + c=1"},
			{log: "A=1 - B=1 + c=1"},
			{log: ".   . B=1 + c=1"},
		}, results{
			".   . B=1 + c=1": 0,
			"A=1 . B=1 + c=1": Ending,
		}},
		{"all cleaners have removed a marker", compacted, []input{
			{log: "A=1 ? b=1 c=1"},
			{log: ".   . b=1 c=1"},
		}, results{
			".   . b=1 c=1": 0,
			"A=1 . b=1 c=1": Hanging,
		}},
		{"a marker may be in the lost end", Repair{Reach: Whole, GivenUp: lost(2, 3)}, []input{
			{log: "b=1 A=1 ? ?"},
		}, results{
			"b=1 A=1 . +": 0,
			"b=1 A=1":     Hanging,
		}},
		{"an abort of deleted records is lost", Repair{Reach: Whole, LogStart: 2, DeletedBelow: 2, GivenUp: lost(2, 2)}, []input{
			{log: "A=1 - ? C=1 +"},
		}, results{
			"A=1 . . C=1 +": 0,
		}},
		{"live records follow deleted ones in an aborted transaction", Repair{Reach: Whole, LogStart: 1, DeletedBelow: 1, GivenUp: lost(2, 2)}, []input{
			{log: "A=1 B=1 ? C=1 +", aborts: []batchtest.AbortedTxn{{ProducerID: 1, FirstOffset: 0, LastOffset: 2}}},
		}, results{
			"A=1 B=1 . C=1 +": Ending,
		}},
		{"the operator has decided", Repair{Reach: Whole, GivenUp: lost(2, 3), Decided: map[int64]Outcome{1: Aborted}}, []input{
			{log: "b=1 A=1 ? ?"},
		}, results{
			"b=1 A=1 . -": 0,
			"b=1 A=1 . +": Ending,
			"b=1 A=1":     Hanging,
		}},
		{"the transaction is known to be open", Repair{Reach: Whole, GivenUp: lost(2, 3), Decided: map[int64]Outcome{1: Open}}, []input{
			{log: "b=1 A=1 ? ?"},
		}, results{
			"b=1 A=1": 0,
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			repair := c.plan
			repair.Before = c.inputs[0].write(t, "before")
			for i, other := range c.inputs[1:] {
				repair.Others = append(repair.Others, other.write(t, fmt.Sprint("other", i)))
			}
			for drawing, want := range c.results {
				repair.Result = write(t, "result", drawing)
				if err := checkBothWays(t, repair); kindOf(t, err) != want {
					t.Errorf("%s: %v, want kind %d", drawing, err, want)
				}
			}
		})
	}
}

func TestARestoredAbortMustBeIndexed(t *testing.T) {
	err := checkBothWays(t, Repair{
		Reach:  Whole,
		Before: write(t, "before", "A=1 ? B=1 +"),
		Others: []Copy{write(t, "other0", "A=1 - B=1 +")},
		Result: input{log: "A=1 - B=1 +", abortUnindexed: true}.write(t, "result"),
	})
	if kindOf(t, err) != AbortUnindexed {
		t.Error(err)
	}
}

func TestRefusalNamesItsProof(t *testing.T) {
	err := Check(t.Context(), Repair{
		Before:    write(t, "before", "b=1 a=1 ?   c=1 d=1"),
		Others:    []Copy{write(t, "cleaned", "b=1 . . c=1 d=1"), write(t, "peer", "b=1 . a= c=1 d=1")},
		Result:    write(t, "result", "b=1 a=1 .   c=1 d=1"),
		Compacted: true,
	})
	if why, _ := errors.AsType[*Refusal](err); why == nil || why.Offset != 1 || string(why.Key) != "a" || why.Witness != "peer" {
		t.Errorf("%#v", err)
	}
}

// However few keys fit into memory, the one that is wrong is found.
func TestLittleRoom(t *testing.T) {
	const keys = 40
	var values, gone string
	for i := range keys {
		values, gone = values+fmt.Sprintf(" k%d=1", i), gone+" ."
	}
	// All keys are suspects: an input has lost them.
	repair := Repair{Reach: Whole, Compacted: true, Before: write(t, "before", gone+" y=1 z=1"), Others: []Copy{write(t, "other", values+" y=1 z=1")}}
	for _, lacking := range []int{-1, 0, 17, keys - 1} {
		repair.Result = write(t, "result", strings.Replace(values, fmt.Sprintf(" k%d=1", lacking), " .", 1)+" y=1 z=1")
		if err := check(t.Context(), repair, littleRoom); !errors.Is(err, ErrTooManyKeys) {
			t.Errorf("without a file: %v", err)
		}
		err := checkBothWays(t, repair)
		if why, _ := errors.AsType[*Refusal](err); cmp.Or(why, &Refusal{Offset: -1}).Offset != int64(lacking) {
			t.Errorf("without offset %d: %v", lacking, err)
		}
	}
}

func TestInterruptIsNoRefusal(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := Check(ctx, Repair{Before: write(t, "before", "a=1 b=1"), Result: write(t, "result", "a=1")}); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
