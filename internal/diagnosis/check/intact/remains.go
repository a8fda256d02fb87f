package intact

import (
	"context"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Remains is what a log still shows of its damaged batches. A repair and its check both take it as evidence that no
// transaction marker was lost at some offsets.
type Remains struct {
	// Data has the offsets of each damaged batch whose header shows that it wasn't a marker, in the order of the file.
	Data []offsets.Span
	// End is the offset after the last batch if the log ends with an intact one, and otherwise −1.
	End int64
}

// RemainsOf reads a log from the position of a batch on. What can't be read is no evidence.
func RemainsOf(ctx context.Context, log *logdir.Entry, from int64) Remains {
	remains := Remains{End: -1}
	f, size, err := log.Open()
	if err != nil {
		return remains
	}
	defer f.Close()
	// Without the next segment and the other files, only the batches show where the offsets of damage end.
	segment := logcheck.Segment{Base: log.ParsedName.BaseOffset, Next: -1}
	walk := logcheck.NewWalk(ctx, logcheck.Log{Segment: segment, Reader: f, Size: size, From: from})
	for step, err := range walk.Steps() {
		if err != nil {
			return remains
		}
		if hole := step.Finding; isOneDamagedBatch(step) && !mayBeMarker(step.Batch) {
			remains.Data = append(remains.Data, offsets.Span{First: hole.Offset, Last: hole.LastOffset})
		}
	}
	if end, isIntact := walk.EndOffset(); isIntact && size > 0 {
		remains.End = end
	}
	return remains
}

// isOneDamagedBatch reports whether a step is exactly one batch with a wrong checksum, whose header fits its neighbours.
func isOneDamagedBatch(step *logcheck.Step) bool {
	b, f := step.Batch, step.Finding
	if b == nil || f == nil || f.Code != finding.BatchCRCMismatch {
		return false
	}
	return f.EndPosition == b.EndPosition() && f.Offset <= b.Offset && b.Offset <= f.LastOffset
}

// mayBeMarker also checks the size, since the attributes of a damaged batch may be wrong.
func mayBeMarker(b *recordbatch.Batch) bool { return b.Size == logcheck.MarkerSize || b.IsControl() }
