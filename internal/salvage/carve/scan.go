package carve

import (
	"context"
	"io"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file searches a disk image or a damaged file for record batches. The pieces of a file begin at sector
// boundaries, so another file can only begin there. No checksum covers the first 17 bytes of a batch, so if a sector
// boundary falls within them, the base offset may be "foreign": it may consist of the bytes of another file.
//
// A finder collects the runs of all sources. For a batch or a run, from and to are byte positions, first and last
// are offsets, and expected is last+1. A run's tail has the last sequence numbers of its producers. A place is a
// point from which an interrupted search can continue.

// Source is a file to look for batches in.
type Source struct {
	Path   string
	Reader io.ReaderAt
	Size   int64
}

// scanner builds runs (series of consecutive batches) from the batches of one source. It holds back the
// newest batch until the next one shows whether its base offset, which no checksum covers, can be right.
type scanner struct {
	finder *finder
	source int
	run    *run   // the current run
	held   *batch // the newest batch, not yet in a run
	// If damaged batches follow the newest one, these are the position and the offset after them.
	damageEnd, offsetAfterDamage int64
	ended                        int64 // position where the last run ends
}

// scan searches a source from a place on.
func (f *finder) scan(ctx context.Context, source int, at place) error {
	s := scanner{finder: f, source: source, ended: at.ended}
	defer s.finish()
	var decoder recordbatch.Decoder
	in := &f.sources[source]
	for chunk, err := range recordbatch.NewScanner(in.Reader, in.Size, recordbatch.Options{Image: true, From: at.from}).Chunks() {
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
					// Save the progress. The argument false means only if the last save was long enough ago.
					if err := f.save(place{source, b.Position, s.ended}, false); err != nil {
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
			default:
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
	if in := position - from; in == 0 || in > zerosAtEnds {
		return nil, nil
	}
	head, err := f.read(source, from, recordbatch.HeaderSize)
	if err != nil {
		return nil, err
	}
	var b recordbatch.Batch
	if !recordbatch.LikelyHeader(&b, head, from) || b.Size > maxCut || !f.spend(b.Size) { // spend charges the read budget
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
		s.finish()
	} else {
		s.addHeld(b)
	}
	s.held = b
}

// addHeld adds the newest batch to a run. next is the one that follows it in the
// file; nil if there is none.
func (s *scanner) addHeld(next *batch) {
	b := s.held
	s.held = nil
	if s.run != nil {
		// Check whether b begins another file. At a sector boundary, a lower offset or a broken producer
		// sequence is enough. Elsewhere, the next batch must confirm the lower offset, which may be damaged.
		goesBack := b.first <= s.run.last
		atSector := b.from%sector == 0
		// compareProducer returns contradiction if the producer's epoch falls, or its sequence skips more numbers
		// than there are offsets between the run and b.
		breaksAtSector := atSector && (goesBack || compareProducer(s.run.tail, &b.producer, b.first-s.run.expected()) == contradiction)
		confirmedByNext := next != nil && next.first == b.expected()
		if breaksAtSector || goesBack && confirmedByNext {
			s.end()
		}
	}
	if s.run == nil {
		if mayHaveForeignOffset(b.from) && next != nil && next.first != b.expected() {
			return // the bytes of its base offset probably belong to another file
		}
		s.run = &run{span: span{-1, -1}, source: s.source, from: b.from, prior: s.ended} // −1: no offsets yet
	}
	last := s.run.last
	outOfPlace := b.first <= last
	if next != nil && next.first > last && next.first <= b.last {
		// The two batches overlap, so one has a wrong offset, unless next begins another file. b is to blame
		// if next isn't at a sector boundary, or if b would exactly fill the gap before next.
		fillsGap := next.first == last+1+b.last-b.first+1
		outOfPlace = outOfPlace || next.from%sector != 0 || fillsGap
	}
	// A batch that is out of place stays in the run's bytes, but its offsets are ignored.
	s.run.add(b, outOfPlace)
	s.finder.copies.note(int32(len(s.finder.runs)), b) // to recognise other runs with the same batches
}

// finish ends the current run.
func (s *scanner) finish() {
	if s.held != nil {
		s.addHeld(nil)
	}
	s.end()
}

// end hands the current run to the finder, unless none of its batches had usable offsets. Unlike finish, it leaves
// the held batch alone.
func (s *scanner) end() {
	if s.run == nil {
		return
	}
	s.ended = s.run.to
	if s.run.last >= 0 {
		s.finder.add(s.run)
	}
	s.run = nil
}
