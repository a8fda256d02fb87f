package carve

import (
	"context"
	"io"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file searches a disk image or a damaged file for record batches. The pieces of a file begin at sector
// boundaries, so another file can only begin there. No checksum covers the first 17 bytes of a batch, so if a sector
// boundary falls within them, the base offset may be "foreign": it may consist of the bytes of another file.

// Source is a file to look for batches in.
type Source struct {
	Path   string
	Reader io.ReaderAt
	Size   int64
}

// scanner builds runs from the batches of one source. It holds back the newest batch until the next one shows whether
// its base offset, which no checksum covers, can be right.
type scanner struct {
	finder *finder
	source int
	run    *run   // the current run
	held   *batch // the newest batch, not yet in a run
	// If damaged batches follow the newest one, these are the position and the offset after them.
	damageEnd, offsetAfterDamage int64
	previousRunEnd               int64 // the byte position at which the previous run ends
}

// scan searches a source from the position at.from on. It saves its progress between runs, so that an interrupted
// search can resume there.
func (f *finder) scan(ctx context.Context, source int, at resumePoint) error {
	s := scanner{finder: f, source: source, previousRunEnd: at.ended}
	defer s.flush()
	var decoder recordbatch.Decoder
	in := &f.sources[source]
	options := recordbatch.Options{Image: true, From: at.from}
	for chunk, err := range recordbatch.NewScanner(in.Reader, in.Size, options).Chunks() {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			chunk.Release()
			return err
		}
		for i := range chunk.Items {
			b := &chunk.Items[i].Batch
			switch {
			case chunk.Items[i].Err == nil:
				s.next(newBatch(&decoder, b))
				if s.run == nil { // nothing depends on the bytes before b
					if err := f.saveIfDue(resumePoint{source, b.Position, s.previousRunEnd}); err != nil {
						chunk.Release()
						return err
					}
				}
			case s.held == nil: // this and the following cases are damaged or unrecognisable bytes
				// Bytes before the first batch are of no use.
			case chunk.Items[i].IsBatch() && s.inSameFile(b.Position, b.Offset):
				// A damaged batch of the same file doesn't end the run.
				s.damageEnd = b.EndPosition()
				s.offsetAfterDamage = b.LastOffset() + 1
			default: // the bytes may be the rest of an intact batch that begins inside the held one
				b, err := f.overlappedBatch(source, s.held.to)
				if err != nil {
					chunk.Release()
					return err
				}
				if b != nil {
					s.next(newBatch(&decoder, b))
				}
			}
		}
		chunk.Release()
	}
	return nil
}

// zerosAtEnds is the longest overlap that overlappedBatch looks for. A batch begins with its 8-byte base offset,
// whose high bytes are usually zeros.
const zerosAtEnds = 7

// overlappedBatch returns an intact batch that begins just before position, where another batch seems to
// end, or nil. Batches often begin and end with zeros. If a file was fragmented within the last zeros of a
// batch, the first zeros of the next file on the disk complete that batch, and the scan misses the next one.
func (f *finder) overlappedBatch(source int, position int64) (*recordbatch.Batch, error) {
	from := position - position%sector
	if overlap := position - from; overlap == 0 || overlap > zerosAtEnds {
		return nil, nil
	}
	head, err := f.read(source, from, recordbatch.HeaderSize)
	if err != nil {
		return nil, err
	}
	var b recordbatch.Batch
	if !recordbatch.LikelyHeader(&b, head, from) || b.Size > maxBatchSize || !f.spendReadBudget(b.Size) {
		return nil, nil
	}
	if b.Data, err = f.read(source, from, b.Size); err != nil || !recordbatch.Intact(b.Data) {
		return nil, err
	}
	return &b, nil
}

// inSameFile reports whether the batch at position belongs to the same file as the
// newest one: it follows that one, or a damaged one of known length, or begins
// in the sector in which that one ends.
func (s *scanner) inSameFile(position, offset int64) bool {
	adjacent := position == s.held.to
	afterDamagedBatch := position == s.damageEnd && offset == s.offsetAfterDamage
	sharesSector := position-position%sector < s.held.to && !mayHaveForeignOffset(position)
	return adjacent || afterDamagedBatch || sharesSector
}

// next handles the next batch, and adds the previous one to a run.
func (s *scanner) next(b *batch) {
	if s.held == nil {
		s.held = b
		return
	}
	if !s.inSameFile(b.from, b.first) {
		s.addHeld(nil)
		s.flush()
	} else {
		s.addHeld(b)
	}
	s.held = b
}

// addHeld adds the held batch to the current run, or begins a new run with it. next is the batch that follows it
// in the file, or nil.
func (s *scanner) addHeld(next *batch) {
	b := s.held
	s.held = nil
	if s.run != nil && s.beginsOtherFile(b, next) {
		s.endRun()
	}
	if s.run == nil {
		if mayHaveForeignOffset(b.from) && next != nil && next.first != b.nextOffset() {
			return // the bytes of its base offset probably belong to another file
		}
		noOffsetsYet := span{-1, -1}
		s.run = &run{span: noOffsetsYet, source: s.source, from: b.from, previousRunEnd: s.previousRunEnd}
	}
	// A batch that is out of place stays in the run's bytes, but its offsets are ignored.
	s.run.add(b, s.isOutOfPlace(b, next))
	s.finder.copies.note(int32(len(s.finder.runs)), b) // to recognise other runs with the same batches
}

// beginsOtherFile reports whether b belongs to another file than the current run, although it comes right after
// it on the disk. At a sector boundary, a lower offset or a broken producer sequence is enough. Elsewhere, a lower
// offset may just be damaged, so the next batch must confirm it.
func (s *scanner) beginsOtherFile(b, next *batch) bool {
	goesBack := b.first <= s.run.last
	if b.from%sector != 0 {
		return goesBack && next != nil && next.first == b.nextOffset()
	}
	// compareProducer returns contradiction if the producer's epoch falls, or its sequence skips more numbers than
	// there are offsets between the run and b.
	return goesBack || compareProducer(s.run.lastProducers, &b.producer, b.first-s.run.nextOffset()) == contradiction
}

// isOutOfPlace reports whether the base offset of b is probably damaged, because b doesn't fit between the current
// run and the next batch.
func (s *scanner) isOutOfPlace(b, next *batch) bool {
	if b.first <= s.run.last {
		return true
	}
	nextFitsRunButNotB := next != nil && next.first > s.run.last && next.first <= b.last
	if !nextFitsRunButNotB {
		return false
	}
	// Either b has a wrong offset, or next begins another file, which it only can at a sector boundary. Even there,
	// b is to blame if it would exactly fill the gap: for example, if the run ends with 9, b has 70-74, and next
	// begins with 15.
	offsetCount := b.last - b.first + 1
	fillsGap := next.first == s.run.nextOffset()+offsetCount
	return next.from%sector != 0 || fillsGap
}

// flush adds the held batch, if any, to a run, and ends that run.
func (s *scanner) flush() {
	if s.held != nil {
		s.addHeld(nil)
	}
	s.endRun()
}

// endRun hands the current run to the finder, unless none of its batches had usable offsets.
func (s *scanner) endRun() {
	if s.run == nil {
		return
	}
	s.previousRunEnd = s.run.to
	if s.run.last >= 0 {
		s.finder.add(s.run)
	}
	s.run = nil
}
