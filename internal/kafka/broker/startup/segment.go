package startup

import (
	"fmt"
	"math"

	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// segment is a segment that the simulated broker has opened at startup (LogSegment). Its methods
// find offsets as Kafka does, trusting the index and the batch headers, so that damage misleads
// them in the same way. They read the real files, but change only the in-memory model of the
// directory.
type segment struct {
	l      *load // the simulated loading of the partition; l.dir is the model of its directory
	base   int64
	suffix string // suffix of all its files, such as ".swap"
	log    *file  // the .log in the model, whose size reflects any simulated truncation
	// disordered means that its recovery found offsets that don't rise, so it may have records past the end offset
	// that the broker computes.
	disordered bool
	// hasUnreadTail means that the latest search for its end has stopped before the end of the file, at a length that points
	// past it. Intact batches may follow.
	hasUnreadTail bool
}

func (s *segment) name(ext string) string { return fileName(s.base, ext) + s.suffix }

// openSegment opens the .log of a segment (LogSegment.open), and creates it if
// it is missing. Indexes are opened when they are first used.
func (l *load) openSegment(base int64) (*segment, error) { return l.openWithSuffix(base, "") }

// openWithSuffix is openSegment for files whose names have a suffix, such as .swap.
func (l *load) openWithSuffix(base int64, suffix string) (*segment, error) {
	s := &segment{l: l, base: base, suffix: suffix}
	s.log = l.dir.create(s.name(extLog), 0)
	if s.log.size > maxSegment {
		return nil, l.failureOnDisk(throw(classKafka,
			"The size of segment %s (%d) is larger than the maximum allowed segment size of %d",
			l.dir.abs(s.log.name), s.log.size, maxSegment), s.log.name, noPosition)
	}
	return s, nil
}

// walk passes the batches from position from up to position to to visit, until visit returns false. It reads only
// their headers, and verifies no checksums.
func (s *segment) walk(from, to int64, visit visitor) error {
	return s.walkOrSearch(plainWalk, from, to, visit)
}

type visitor = func(h *logsegment.Headers, b *recordbatch.Batch) (more bool, err error)

// walkMode says why a broker reads batch headers. In Kafka 0.8.1 to 0.10.1, a search throws at a batch length that is
// too small, whereas other walks just end there.
type walkMode int

const (
	plainWalk walkMode = iota
	searchForOffset
)

// walkOrSearch implements walk. It returns Kafka's exceptions with their file and position.
func (s *segment) walkOrSearch(mode walkMode, from, to int64, visit visitor) error {
	r, closeFile, err := s.l.open(s.log)
	if err != nil {
		return err
	}
	defer closeFile()
	h := logsegment.NewHeaders(r, s.log.size, from, to, s.l.dir.abs(s.log.name), s.l.options.Version)
	if mode == searchForOffset {
		h.Search() // only switches the mode of h.Next
	}
	for n := 0; ; n++ {
		if n%4096 == 0 && s.l.ctx.Err() != nil {
			return s.l.ctx.Err()
		}
		b, thrown, err := h.Next()
		switch {
		case err != nil:
			return err
		case thrown != nil && n == 0 && from > 0: // a wrong index entry may have led into the middle of a batch
			return s.l.failureOnDisk(thrown, s.log.name, h.Position())
		case thrown != nil: // a batch should begin here; if only zeros follow, they are reported as the cause
			return s.l.blameZeroTail(s.l.failureOnDisk(thrown, s.log.name, h.Position()), r, h.Position(), s.log.size)
		case b == nil:
			return nil
		}
		if more, err := visit(h, b); err != nil || !more {
			return s.l.failureOnDisk(err, s.log.name, b.Position)
		}
	}
}

// translateOffset finds the position of the batch that contains an offset or follows
// it (LogSegment.translateOffset).
func (s *segment) translateOffset(target int64) (position int64, found bool, err error) {
	// The offset index gives the position at which the search begins.
	from, err := s.lookup(target)
	if err != nil {
		return 0, false, err
	}
	from = max(from, 0) // no search begins before the start of the file, whatever an entry contains
	search := logsegment.OffsetSearch{Target: target, Decompressor: &s.l.decompressor}
	err = s.walkOrSearch(searchForOffset, from, s.log.size, search.Visit)
	return search.Position, search.Found && err == nil, err
}

// nextOffset returns the offset after the last batch, as a broker finds it with
// the help of the index (LogSegment.readNextOffset).
func (s *segment) nextOffset() (int64, error) {
	// last is the offset of the last index entry, or the base offset if there is none.
	last, err := s.lastIndexed()
	if err != nil {
		return 0, err
	}
	from, found, err := s.translateOffset(last)
	if err != nil || !found {
		return s.base, err
	}
	next := s.base
	err = s.walk(from, s.log.size, func(_ *logsegment.Headers, b *recordbatch.Batch) (bool, error) {
		next = b.LastOffset() + 1
		s.hasUnreadTail = b.EndPosition() < s.log.size
		return true, nil
	})
	return next, err
}

// overflows reports whether the last batch is out of the range of the indexes
// (LogSegment.hasOverflow).
func (s *segment) overflows() (bool, error) {
	next, err := s.nextOffset()
	return err == nil && next > s.base && !fits(s.base, next-1), err
}

// fits reports whether an index of a segment with this base offset can store an
// offset.
func fits(base, offset int64) bool {
	relative := offset - base
	return relative >= 0 && relative <= math.MaxInt32
}

// truncateTo truncates the segment to an offset (LogSegment.truncateTo) and
// returns how many bytes it removed.
func (s *segment) truncateTo(offset int64) (int64, error) {
	position, found, err := s.translateOffset(offset)
	if err != nil {
		return 0, err
	}
	if f := s.l.dir.files[s.name(extIndex)]; f != nil && f.index != nil {
		f.index = f.index.truncateTo(offset, s.base)
	}
	if !found {
		return 0, nil
	}
	cut := s.log.size - position
	s.log.size = position
	return cut, nil
}

// String returns the segment's name as in Kafka's messages.
func (s *segment) String() string {
	return fmt.Sprintf("LogSegment(baseOffset=%d, size=%d)", s.base, s.log.size)
}
