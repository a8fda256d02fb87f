package rebuild_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch"
)

var replaceDamaged = rebuild.Options{InPlace: true, OnlyDamaged: true}

// cutBefore truncates a log before the batch with this number.
func (b broker) cutBefore(segment, batch int) {
	log := read(b, b.file(segment, ".log"))
	var position int64
	for range batch {
		var header recordbatch.Batch
		recordbatch.ParseHeader(&header, log[position:], position)
		position = header.EndPosition()
	}
	b.must(os.Truncate(b.file(segment, ".log"), position))
}

func TestOneRunIsEnoughWhereverALogIsCut(t *testing.T) {
	for _, drawing := range []string{"aaaa|aaaa|aaaa", "A-A-|A-A-|A+A-"} {
		for _, crashed := range []bool{false, true} {
			for cut := range 12 {
				b := draw(t, drawing)
				if crashed {
					b.crash()
				}
				b.cutBefore(cut/4, cut%4)
				b.plans(replaceDamaged)
				if again := filesThat(b.plans(replaceDamaged), areWritten); again != "" {
					t.Errorf("%s cut at %d, crashed %t: a second run writes %s", drawing, cut, crashed, again)
				}
			}
		}
	}
}

func TestTheLastEvidenceOfALossIsKept(t *testing.T) {
	for hasCheckpoints, want := range map[bool]string{true: "0.index 0.timeindex", false: "0.index"} {
		b := draw(t, "aaaa")
		b.cutBefore(0, 2)
		if !hasCheckpoints {
			b.remove("../*-checkpoint")
			_ = os.Remove(filepath.Join(b.root, "t-0", "00000000000000000004.snapshot"))
		}
		if got := filesThat(b.plans(replaceDamaged), areWritten); got != want {
			t.Errorf("with checkpoints %t: wrote %q, want %q", hasCheckpoints, got, want)
		}
	}
}

func TestNoRebuildHidesACut(t *testing.T) {
	for _, o := range []rebuild.Options{replaceDamaged, {InPlace: true}} {
		for cut := 1; cut < 6; cut++ {
			for _, gone := range []string{"*.timeindex", "leader-epoch-checkpoint"} {
				b := draw(t, "aaaaaa")
				b.cutBefore(0, cut)
				b.remove("../*-checkpoint", gone)
				_ = os.Remove(filepath.Join(b.root, "t-0", "00000000000000000006.snapshot"))
				b.plans(o)
				if again := b.plans(rebuild.Options{}); len(again[0].Lost) == 0 {
					t.Errorf("cut at %d, without %s: nothing shows the loss any more", cut, gone)
				}
			}
		}
	}
}
