package logcheck

import (
	"context"
	"errors"
	"io"
	"iter"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Step is a batch or a damaged range of a log, with the result of a Walk.
type Step struct {
	// Batch is valid until the next step. It is nil for damage that isn't a batch.
	Batch *recordbatch.Batch
	// Damaged means that the bytes are not a batch with a right checksum.
	Damaged bool
	// Fault and True are as in a Verdict.
	Fault Fault
	True  *offsets.Span
	// Finding is nil if nothing is wrong, or if the finding of an earlier step covers this one.
	Finding *finding.Finding
}

// InPlace reports whether the step is an intact batch whose offsets can be believed.
func (s *Step) InPlace() bool { return !s.Damaged && !s.Fault.Misplaced() }

// Step passes what a scan has found to Batch or to Damage. damage is nil for an intact batch. The next step
// overwrites the result, so that none is allocated or copied for each batch.
func (w *Walk) Step(b *recordbatch.Batch, damage *recordbatch.CorruptError, next *recordbatch.Item) *Step {
	step := &w.step
	*step = Step{}
	step.Batch = b
	if damage != nil {
		step.Damaged = true
		step.Finding = w.Damage(b, damage)
	} else if v := w.Batch(b, next); v != nil {
		step.Fault = v.Fault
		step.True = v.True
		step.Finding = v.Finding
	}
	return step
}

// StepInChunk is Step for the item with index i of a chunk.
func (w *Walk) StepInChunk(chunk *recordbatch.Chunk, i int) *Step {
	item := &chunk.Items[i]
	if !item.IsBatch() {
		return w.Step(nil, item.Err, nil)
	}
	return w.Step(&item.Batch, item.Err, ItemAfter(chunk, i))
}

// ItemAfter returns the item after the one with index i, or nil at the end of the chunk.
func ItemAfter(chunk *recordbatch.Chunk, i int) *recordbatch.Item {
	if i+1 == len(chunk.Items) {
		return nil
	}
	return &chunk.Items[i+1]
}

// Steps scans the log. An error comes from reading the file, and ends the scan.
func (w *Walk) Steps() iter.Seq2[*Step, error] { return w.StepsFrom(w.log.From) }

// StepsFrom is Steps for a caller who has already passed the batches before a position to the walk.
func (w *Walk) StepsFrom(position int64) iter.Seq2[*Step, error] {
	return func(yield func(*Step, error) bool) {
		options := recordbatch.Options{File: w.log.File, From: position, Base: max(w.log.Base, 0)}
		for chunk, err := range recordbatch.NewScanner(w.log.Reader, w.log.Size, options).Chunks() {
			if err != nil {
				yield(&Step{}, err)
				return
			}
			more := true
			for i := 0; more && i < len(chunk.Items); i++ {
				more = yield(w.StepInChunk(chunk, i), nil)
			}
			chunk.Release()
			if !more {
				return
			}
		}
	}
}

// Headers is like Steps, but only reads headers as long as each one agrees with the next. From the first one that
// doesn't, it verifies the checksums, because a damaged header must not make an intact batch look wrong.
func (w *Walk) Headers() iter.Seq2[*Step, error] {
	return func(yield func(*Step, error) bool) {
		var held *recordbatch.Batch // waits for the header after it
		var next recordbatch.Item
		agreed := true
		for header, err := range recordbatch.Headers(w.log.Reader, w.log.Size, w.log.From) {
			if err != nil && !isDamage(err) {
				yield(&Step{}, err)
				return
			}
			agreed = err == nil && w.believes(header) && (held == nil || agrees(held, header.Offset))
			if !agreed {
				break
			}
			next.Batch.Offset = header.Offset
			if held != nil && !yield(w.Step(held, nil, &next), nil) {
				return
			}
			held = header
		}
		switch {
		case agreed && held == nil: // the log has no batch
		case held == nil:
			w.Steps()(yield)
		case agreed && w.endsSegment(held):
			yield(w.Step(held, nil, nil), nil)
		default:
			w.StepsFrom(held.Position)(yield)
		}
	}
}

// Finish takes all steps, for a caller who needs only the map. After an error, the map covers what was read before.
func (w *Walk) Finish(steps iter.Seq2[*Step, error]) (Map, error) {
	for _, err := range steps {
		if err != nil {
			return w.seen, err
		}
	}
	return w.seen, nil
}

func isDamage(err error) bool {
	_, damaged := errors.AsType[*recordbatch.CorruptError](err)
	return damaged
}

// believes reports whether a header is enough for the walk. In the formats v0 and v1, it doesn't show the first offset,
// and one flipped bit can hide that the message is a wrapper.
func (w *Walk) believes(header *recordbatch.Batch) bool {
	return !header.IsLegacy() || w.log.SkipsWrappers
}

// agrees reports whether a header is possible before a batch with the base offset next.
func agrees(header *recordbatch.Batch, next int64) bool {
	countsAgree := header.LastOffsetDelta >= 0 && hasOffsetForEachRecord(header)
	isPossibleAlone := header.IsLegacy() || countsAgree
	return isPossibleAlone && header.LastOffset() < next
}

func hasOffsetForEachRecord(header *recordbatch.Batch) bool {
	return int64(header.Count) <= int64(header.LastOffsetDelta)+1
}

// endsSegment reports whether the last header of a file needs no checksum to be believed.
func (w *Walk) endsSegment(header *recordbatch.Batch) bool {
	if w.log.Next < 0 {
		return agrees(header, math.MaxInt64) && !LacksRecords(header)
	}
	return agrees(header, w.log.Next)
}

// Scan yields the steps of the logs that [logdir.View.Batches] reads. Errors are as there, except for damage.
// mayBeCompacted is as in a Log.
func Scan(ctx context.Context, v *logdir.View, o logdir.ScanOptions, mayBeCompacted func() bool) iter.Seq2[Step, error] {
	return func(yield func(Step, error) bool) {
		var walk *Walk
		o.Opened = func(log *logdir.Entry, r io.ReaderAt, size, from int64) {
			walk = NewWalk(ctx, Log{Segment: SegmentOf(log, v.Loaded()), Reader: r, Size: size, From: from, MayBeCompacted: mayBeCompacted})
		}
		for b, err := range v.Batches(o) {
			var step Step
			if damage, damaged := errors.AsType[*recordbatch.CorruptError](err); damaged || err == nil {
				step = *walk.Step(b, damage, nil)
				err = nil
			}
			if !yield(step, err) {
				return
			}
		}
	}
}

// Assessor knows what the findings about a log mean where that log is. Package assess implements it. The readers that the
// store needs itself can't import that package, so a command hands it to them.
type Assessor interface {
	Scan(ctx context.Context, v *logdir.View, o logdir.ScanOptions) iter.Seq2[Step, error]
	Rate(p *logdir.Partition, log *logdir.Entry, f *finding.Finding)
}

// End returns the offset after the last intact batch of a partition. A misplaced batch counts where it belongs, if that
// is known. End reads only the end of the newest log, as far as its index allows.
func End(ctx context.Context, v *logdir.View) (end int64, err error) {
	// The largest offset makes the scan skip as much as it can. An empty log ends at its base offset.
	o := logdir.ScanOptions{From: math.MaxInt64, Begin: func(log *logdir.Entry) { end = log.ParsedName.BaseOffset }}
	for step, err := range Scan(ctx, v, o, nil) {
		switch {
		case err != nil:
			return end, err
		case step.InPlace():
			end = step.Batch.LastOffset() + 1
		case step.True != nil:
			end = step.True.Last + 1
		}
	}
	return end, nil
}
