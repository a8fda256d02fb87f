package logcheck

import (
	"io"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// No checksum covers the base offset of a batch, so damage to it only shows in a comparison with the
// neighbouring batches. The rules for that are methods of Segment, which knows the base offsets of this segment
// and the next. They take a Window, which is a batch with the batches before and after it. A Batch has the
// header fields that the rules need; its End is the position after it.

// Walk checks the offsets of the batches of one log, which the caller passes to it in order. It serves dump,
// lookup and rebuild-index, and returns the result for each batch immediately. If that depends on the following
// batch, which the caller may not have yet, Walk reads that batch from the file.
type Walk struct {
	segment        Segment
	log            io.ReaderAt
	size           int64
	mayBeCompacted func() bool

	previous    int64 // the last offset so far, −1 before the first batch
	before      Batch // the previous batch; its End is 0 if there is none
	afterDamage bool  // damage or a batch with wrong offsets came last, so the next offset is unknown
	skippedHead bool  // the walk begins inside the file, and has not seen a batch yet

	gap       int64 // position of the batch before the first gap in the offsets, −1 if there is none
	gapsLegal bool  // a batch was compacted, or has a format in which gaps can't be seen
}

// NewWalk returns a walk that begins at position from of a log. mayBeCompacted reports whether
// the settings or the files of the partition allow for gaps.
func NewWalk(s Segment, log io.ReaderAt, size, from int64, mayBeCompacted func() bool) *Walk {
	return &Walk{segment: s, log: log, size: size, mayBeCompacted: mayBeCompacted, previous: -1, skippedHead: from > 0, gap: -1}
}

// Damage returns the finding for bytes that are not an intact batch. An incomplete batch or zeros at the end of the
// log, as a crash leaves them, are an error here too: the broker recovers from them, but the caller wanted to read
// those bytes and can't. A running broker may have rolled the segment since the walk began, so the caller passes the
// finding to [logdir.Partition.DowngradeIfInUse].
func (w *Walk) Damage(e *recordbatch.CorruptError) finding.Finding {
	w.afterDamage = true
	f := finding.FromCorrupt(e)
	if !f.Code.IsTail() {
		return f
	}
	w.segment.refineTail(&f)
	f.Severity = finding.Error
	if p := w.segment.Partition; p != nil && w.segment.Next < 0 {
		excuseIfDeleted(&f, p.ParsedName.Marker)
	}
	return f
}

// Batch returns what is wrong with the offsets of an intact batch, or nil. next is the item that
// follows it in the scan, or nil if the caller doesn't have it.
func (w *Walk) Batch(b *recordbatch.Batch, next *recordbatch.Item) *finding.Finding {
	if w.skippedHead {
		// The earlier batches are unknown, so assume that this one continues them.
		w.skippedHead, w.previous = false, b.Offset-1
	}
	first, last := w.offsetsOf(b, w.previous)
	if b.IsLegacy() || Compacted(b) {
		w.gapsLegal = true
	}
	var f *finding.Finding
	if w.segment.Continues(w.previous, first, last) {
		w.previous = last
	} else {
		f = w.check(b, next)
	}
	w.before.set(b, first, last)
	w.afterDamage = f != nil
	return f
}

// check handles a batch that doesn't simply continue the log.
func (w *Walk) check(b *recordbatch.Batch, next *recordbatch.Item) *finding.Finding {
	var batch, following Batch
	first, last := w.offsetsOf(b, w.previous)
	batch.set(b, first, last)
	window := Window{Previous: w.previous, Batch: &batch}
	if w.before.End > 0 {
		window.Before = &w.before
	}
	if successor := w.successor(b, next); successor != nil {
		following.set(successor, successor.Offset, successor.LastOffset())
		window.Next = &following
	}
	// No later batch can confirm this offset. If this is the partition's last batch, MisplacedLast uses the
	// other files to decide whether its base offset is too high. Damage or a placeholder would explain a gap.
	if window.Next == nil && !w.afterDamage && !IsPlaceholder(b) {
		allowsGaps := func() bool { return w.gapsLegal || w.gap >= 0 || w.mayBeCompacted() }
		if f := w.segment.MisplacedLast(window, allowsGaps); f != nil {
			w.previous = f.LastOffset // the finding has the offsets at which the batch belongs
			return f
		}
	}
	var fault Fault
	// Order doesn't advance previous to misplaced offsets, so that the following batches don't look wrong too.
	fault, w.previous = w.segment.Order(window)
	if fault != InOrder {
		return new(w.segment.Describe(fault, window))
	}
	// The batch is in order but doesn't continue the previous one, so there is a gap before it.
	if w.gap < 0 && !w.afterDamage {
		w.gap = w.before.Position
	}
	return nil
}

// Gap returns the position of the batch before the first gap in the offsets, or 0 if the file
// begins with the gap. It returns false if there is no gap, or if damage or the batches
// themselves explain all gaps.
func (w *Walk) Gap() (position int64, ok bool) { return w.gap, w.gap >= 0 && !w.gapsLegal }

// EndOffset returns the offset after the last batch of the log. It returns false if the walk hasn't
// reached the end of the file, or if the log ends in damage.
func (w *Walk) EndOffset() (offset int64, ok bool) {
	return w.previous + 1, w.before.End == w.size && !w.afterDamage
}

// offsetsOf returns the first and the last offset of a batch. The header of a compressed v0 or v1 message only
// has the last one, so such a message is assumed to begin right after the offset previous.
func (w *Walk) offsetsOf(b *recordbatch.Batch, previous int64) (first, last int64) {
	last = max(b.Offset, b.LastOffset())
	if b.IsLegacy() && b.Codec() != recordbatch.CodecNone {
		return w.segment.WrapperFirst(previous, last), last
	}
	return b.Offset, last
}

// successor returns the batch directly after b, or nil if damage or the end of the file follows.
func (w *Walk) successor(b *recordbatch.Batch, next *recordbatch.Item) *recordbatch.Batch {
	if next != nil {
		if next.Err != nil {
			return nil
		}
		return &next.Batch
	}
	for header, err := range recordbatch.Headers(w.log, w.size, b.EndPosition()) {
		if err != nil {
			return nil
		}
		// Only the header was read. If its offset overlaps b, it makes b look wrong, so verify its checksum
		// first.
		if header.Offset <= b.LastOffset() && !w.isIntact(header) {
			return nil
		}
		return new(*header)
	}
	return nil
}

func (w *Walk) isIntact(header *recordbatch.Batch) bool {
	options := recordbatch.Options{From: header.Position, To: header.EndPosition()}
	for _, err := range recordbatch.NewScanner(w.log, w.size, options).Batches() {
		return err == nil
	}
	return false
}

func (b *Batch) set(header *recordbatch.Batch, first, last int64) {
	b.Position, b.End = header.Position, header.EndPosition()
	b.First, b.Last, b.LastRecord = first, last, -1 // a header doesn't show the offset of the last record
	b.CRC, b.Magic = header.CRC, header.Magic
	b.ProducerID, b.ProducerEpoch, b.BaseSequence = header.ProducerID, header.ProducerEpoch, header.BaseSequence
}
