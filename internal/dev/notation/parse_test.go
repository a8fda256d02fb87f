package notation

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestEachKindOfBatch(t *testing.T) {
	for drawing, want := range map[string]Batch{
		"a":       {Key: sharedKey, Value: "a"},
		"1":       {Key: "1", Value: "1"},
		"k17=new": {Key: "k17", Value: "new"},
		"k=":      {Key: "k"},
		"A":       {Key: sharedKey, Value: "A", Producer: 1, Transactional: true},
		"K=v'!":   {Key: "k", Value: "v", Producer: 2, Transactional: true, ToDamage: true},
		"+":       {Kind: Commit, Producer: 1, Transactional: true},
		"(-)'":    {Kind: Abort, Producer: 2, Transactional: true, Empty: true},
		"*":       {Key: sharedKey, Value: "*", Producer: 1},
		"_":       {Empty: true},
		"?":       {Kind: Damage},
	} {
		if diff := cmp.Diff([]Batch{want}, Parse(drawing).Batches()); diff != "" {
			t.Errorf("%s:\n%s", drawing, diff)
		}
	}
}

func TestOffsetsEpochsAndSequences(t *testing.T) {
	idempotent := func(offset int64, epoch int32, producer int64, sequence int32) Batch {
		return Batch{Offset: offset, Epoch: epoch, Key: sharedKey, Value: "*", Producer: producer, Sequence: sequence}
	}
	want := Log{
		Segments: []Segment{
			{Base: 2, End: 4, Batches: []Batch{idempotent(2, 0, 1, 0)}},
			{Base: 4, End: 6, Batches: []Batch{idempotent(4, 2, 2, 0), idempotent(5, 2, 1, 1)}},
			{Base: 6, End: 6},
		},
		End:           6,
		Epochs:        []batchtest.EpochStart{{Epoch: 0, Offset: 0}, {Epoch: 2, Offset: 4}, {Epoch: 3, Offset: 6}},
		HighWatermark: 5,
		CleanerOffset: 4,
	}
	got := Parse("~~*.<| //*'^* /|")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if !got.Segments[0].HasGap() || got.Segments[1].HasGap() {
		t.Error("only the first segment has a gap")
	}
}

func TestMistakesPanic(t *testing.T) {
	for _, drawing := range []string{"a#", "a~", "|~", "(ab)", "(", "a'", "?!", "a=1|b=1", "a|b=1", "="} {
		t.Run(drawing, func(t *testing.T) {
			defer func() {
				if _, explained := recover().(string); !explained {
					t.Error("no panic explains the mistake")
				}
			}()
			Parse(drawing)
		})
	}
}
