package carve

import (
	"context"
	"io"

	"github.com/kafsck/kafsck/recordbatch"
)

// Source is a file to look for batches in.
type Source struct {
	Path   string
	Reader io.ReaderAt
	Size   int64
}

// scanner builds runs from the batches of one source.
type scanner struct {
	finder *finder
	source int
	run    *run   // the current run
	held   *batch // the newest batch, not yet in a run
	// bridge is where damaged batches after the newest one end, and expected the
	// offset after them.
	bridge, expected int64
	ended            int64 // position where the last run ends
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
					if err := f.save(place{source, b.Position, s.ended}, false); err != nil {
						chunk.Release()
						return err
					}
				}
			case s.held == nil:
			case chunk.Items[i].IsBatch() && s.touches(b.Position, b.Offset):
				s.bridge, s.expected = b.EndPosition(), b.LastOffset()+1
			default:
				b, err := f.covered(source, s.held.to)
				if err != nil {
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

// zerosAtEnds is how many zeros batches often begin or end with: the high bytes of an
// offset.
const zerosAtEnds = 7

// covered returns an intact batch whose first bytes seem to be the last ones of
// a batch that ends at position; nil if there is none. Batches often begin and
// end with zeros: if a file system cut one before its last bytes, the first
// bytes of another file may complete it.
func (f *finder) covered(source int, position int64) (*recordbatch.Batch, error) {
	from := position - position%sector
	if in := position - from; in == 0 || in > zerosAtEnds {
		return nil, nil
	}
	head, err := f.read(source, from, recordbatch.HeaderSize)
	if err != nil {
		return nil, err
	}
	var b recordbatch.Batch
	if !recordbatch.LikelyHeader(&b, head, from) || b.Size > maxCut || !f.affords(b.Size) {
		return nil, nil
	}
	if b.Data, err = f.read(source, from, b.Size); err != nil || !recordbatch.Intact(b.Data) {
		return nil, err
	}
	return &b, nil
}

// touches reports whether the batch at position belongs to the same file as the
// newest one: it follows that one, or a damaged one of known length, or begins
// in the sector in which that one ends.
func (s *scanner) touches(position, offset int64) bool {
	return position == s.held.to || position == s.bridge && offset == s.expected ||
		position-position%sector < s.held.to && !mayHaveForeignOffset(position)
}

// next handles the next batch, and adds the previous one to a run.
func (s *scanner) next(b *batch) {
	if s.held == nil {
		s.held = b
		return
	}
	if !s.touches(b.from, b.first) {
		s.place(nil)
		s.finish()
	} else {
		s.place(b)
	}
	s.held = b
}

// place adds the newest batch to a run. next is the one that follows it in the
// file; nil if there is none.
func (s *scanner) place(next *batch) {
	b := s.held
	s.held = nil
	if s.run != nil {
		// Another file may begin at a sector. Elsewhere, two batches that continue each
		// other show it: a single one may have a wrong offset.
		back := b.first <= s.run.last
		if b.from%sector == 0 && (back || goOn(s.run.tail, &b.producer, b.first-s.run.expected()) == contradiction) ||
			back && next != nil && next.first == b.expected() {
			s.end()
		}
	}
	if s.run == nil {
		if mayHaveForeignOffset(b.from) && next != nil && next.first != b.expected() {
			return
		}
		s.run = &run{span: span{-1, -1}, source: s.source, from: b.from, prior: s.ended}
	}
	last := s.run.last
	outOfPlace := b.first <= last
	if next != nil && next.first > last && next.first <= b.last {
		// One of the two has a wrong offset, unless next belongs to another
		// file.
		outOfPlace = outOfPlace || next.from%sector != 0 || next.first == last+1+b.last-b.first+1
	}
	s.run.add(b, outOfPlace)
	s.finder.copies.note(int32(len(s.finder.runs)), b)
}

// finish ends the current run.
func (s *scanner) finish() {
	if s.held != nil {
		s.place(nil)
	}
	s.end()
}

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
