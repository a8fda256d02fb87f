package logcheck

import (
	"math/bits"

	"github.com/kafsck/kafsck/internal/disk/situation"
)

// unlikelyGap is the gap size from which a one-bit difference in the offset is taken as damage.
// Fewer than one in a thousand compaction gaps of that size look like a flipped bit.
const unlikelyGap = 1024

// TrueFirst returns the offset at which the misplaced batch of a window really begins, if its neighbours or the other
// files of the partition leave only one place for it.
func (s *Segment) TrueFirst(fault Fault, w *Window) (first int64, known bool) {
	b := w.Batch
	expected := s.expected(w.Previous)
	end := expected + b.width()
	switch {
	case fault == LastTooHigh || fault == WrongHeader:
		return b.First, true
	case !fault.Misplaced() || b.hidesFirst || b.repeats(w.Before):
		return 0, false
	case fault == JumpsAtEnd:
		return s.trueFirstAtEnd(w)
	case b.skipsSequence(w.Before) && !w.AfterFault: // a batch is missing before it
		return 0, false
	case len(w.Ahead) > 0 && w.Ahead[0].First == end:
		return expected, !w.Ahead[0].skipsSequence(b)
	case len(w.inFile()) > 0:
		return 0, false
	case !w.AfterFault && (end == s.Next || BatchEndsAt(s.Partition, end)):
		return expected, true
	}
	return s.trueFirstAtEnd(w)
}

// trueFirstAtEnd returns the offset at which the last batch of a partition really begins, if its header is wrong. No
// later batch can show that, but a snapshot or a checkpoint may show where the log ended. For example, the batch has 5
// records and should begin at 100, but its header says 4196. If the high watermark is 105, it begins at 100. Without
// such a file, a single flipped bit explains a gap that compaction can't have caused.
func (s *Segment) trueFirstAtEnd(w *Window) (first int64, wrong bool) {
	b, p := w.Batch, s.Partition
	expected := s.expected(w.Previous)
	endsPartition := len(w.Ahead) == 0 && w.Complete && s.Next < 0 && p != nil
	switch {
	case !endsPartition || b.First == expected || b.hidesFirst || b.placeholder:
		return 0, false
	case BatchEndsAt(p, b.Last+1) && b.First > expected:
		return 0, false
	// The fault may hide any number of offsets, so count back from the log end instead. The recovery point is only
	// known to be that end after a clean shutdown.
	case w.AfterFault:
		end, endKnown := situation.Of(p).ClosedEnd()
		first = end - b.Count()
		return first, endKnown && !w.BeforeDamage && first >= expected && b.IsOneBitFrom(first)
	case b.skipsSequence(w.Before): // the gap is real
		return 0, false
	case BatchEndsAt(p, expected+b.Count()):
		return expected, true
	case !b.IsOneBitFrom(expected):
		return 0, false
	}
	// The formats v0 and v1 have no placeholder, so a loss that was accepted leaves a gap in any log.
	mayBeRealGap := b.legacy || w.allowsGaps()
	return expected, b.First-expected >= unlikelyGap || !mayBeRealGap
}

// OneBitApart reports whether one flipped bit turns an offset into another.
func OneBitApart(a, b int64) bool { return bits.OnesCount64(uint64(a^b)) == 1 }
