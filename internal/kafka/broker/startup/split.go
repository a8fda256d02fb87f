package startup

import (
	"errors"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// An index stores offsets in 32 bits, relative to the segment's base offset. If a starting broker finds an offset that
// doesn't fit into that range, it tries to split the segment into several. This file simulates the split on an
// in-memory model of the directory, including the exceptions with which it fails.

// splitBuffer is how many bytes of batches a split copies at once, up to Kafka 4.0. Each buffer gets at most one
// index entry, which has its last offset and its first position.
const splitBuffer = 1 << 20

// piece is a segment that a split creates.
type piece struct {
	base     int64
	from, to int64 // its byte range in the original .log
	index    *indexfile.OffsetBuilder
}

// split divides a segment whose offsets don't fit (LocalLog.splitOverflowedSegment). Kafka only looks at the
// last batch to decide whether a segment overflows. If that batch fits, an earlier offset must be damaged: Kafka
// then refuses the split, and fails to load the log.
func (l *load) split(s *segment) error {
	path := l.dir.abs(s.log.name)
	required := "" // the prefix that Scala's require adds to a message
	if l.options.Version.Before(4) {
		required = "requirement failed: "
	}
	if s.suffix != "" { // such as .swap
		return throw(classIllegalArg, "%sCannot split file %s", required, path)
	}
	overflows, err := s.overflows()
	if err != nil {
		return err
	}
	if !overflows {
		if l.options.Version.Before(4) {
			return throw(classIllegalArg, "requirement failed: Split operation is only permitted for segments with overflow")
		}
		return throw(classIllegalArg, "Split operation is only permitted for segments with overflow, and the problem path is %s", path)
	}
	pieces, err := l.pieces(s)
	if err != nil {
		return err
	}
	l.replaceBySplit(s, pieces)
	return nil
}

// pieces returns the segments that a split creates. Each begins with a batch
// and continues as long as offsets fit. Each batch is read once, however many
// pieces there are.
func (l *load) pieces(s *segment) (all []piece, err error) {
	p := pieceBuilder{options: &l.options}
	end := int64(0)
	err = s.walk(0, s.log.size, func(h *logsegment.Headers, b *recordbatch.Batch) (bool, error) {
		// p.index is nil until the piece has begun. A batch that doesn't fit ends the piece, and begins the
		// next.
		if p.index != nil && !fits(p.base, b.LastOffset()) {
			if err := p.flush(); err != nil {
				return false, err
			}
			all = append(all, p.piece)
			p = pieceBuilder{options: &l.options}
		}
		if p.index == nil {
			base, err := h.BaseOffset(&s.l.decompressor)
			if err != nil {
				return false, err
			}
			if err := p.begin(base, b.Position); err != nil {
				return false, err
			}
			if !fits(p.base, b.LastOffset()) {
				return false, throw(classIllegalState, "Failed to append records from position %d in %s", b.Position, s)
			}
		}
		end = b.EndPosition()
		return true, p.append(b)
	})
	if err == nil {
		err = p.flush()
	}
	if err == nil && end < s.log.size {
		err = throw(classNoSuchElement, "") // Kafka begins a piece at the remaining bytes, but finds no batch
	}
	if err != nil {
		return nil, l.indexException(err, p.base)
	}
	return append(all, p.piece), nil
}

// pieceBuilder builds a piece. Batches are appended one by one since 4.1,
// before that a buffer at a time.
type pieceBuilder struct {
	piece
	options *Options
	since   int64 // bytes since the last index entry
	// Up to 4.0, these are the size, the position and the last offset of the batches in the buffer.
	buffered, bufferedFrom, bufferedLast int64
}

func (p *pieceBuilder) begin(base, position int64) (err error) {
	p.base = base
	p.from = position
	p.to = position
	p.index, err = indexfile.NewOffsetBuilder(base, p.options.MaxIndexSize)
	return err
}

func (p *pieceBuilder) append(b *recordbatch.Batch) error {
	p.to = b.EndPosition()
	if !p.options.Version.Before(4, 1) {
		return p.entry(b.LastOffset(), b.Position, b.Size)
	}
	if p.buffered > 0 && p.buffered+b.Size >= splitBuffer {
		if err := p.flush(); err != nil {
			return err
		}
	}
	if p.buffered == 0 {
		p.bufferedFrom = b.Position
	}
	p.buffered += b.Size
	p.bufferedLast = b.LastOffset()
	return nil
}

// flush appends the content of the buffer.
func (p *pieceBuilder) flush() error {
	if p.buffered == 0 {
		return nil
	}
	size := p.buffered
	p.buffered = 0
	return p.entry(p.bufferedLast, p.bufferedFrom, size)
}

// entry accounts for size appended bytes. It first adds an index entry for them, if more than
// index.interval.bytes were appended since the last one.
func (p *pieceBuilder) entry(offset, position, size int64) error {
	if p.since > p.options.Interval {
		if err := p.index.Append(offset, int32(position-p.from)); err != nil {
			return err
		}
		p.since = 0
	}
	p.since += size
	return nil
}

// indexException returns the exception for an entry that an index refuses.
func (l *load) indexException(err error, base int64) error {
	if refused, ok := errors.AsType[*indexfile.AppendError](err); ok {
		return refused.Kafka(l.dir.abs(fileName(base, extIndex) + sufCleaned))
	}
	if size, ok := errors.AsType[*indexfile.SizeError](err); ok {
		return size.Kafka()
	}
	return err
}

// replaceBySplit replaces the old segment with the new ones in the model, and records that in the prediction.
func (l *load) replaceBySplit(s *segment, pieces []piece) {
	l.recordSplit(s, pieces)
	old := *s.log
	// Kafka only deletes the old segment if it is already among the loaded ones.
	loaded := floor(l.segments, s.base)
	inLog := loaded != nil && loaded.base == s.base
	if inLog {
		for _, ext := range l.exts() {
			l.dir.rename(s.name(ext), s.name(ext)+sufDeleted)
		}
		if pieces[0].base != s.base {
			l.unloadSegment(s.base)
			l.markSnapshotDeleted(s.base)
		}
	}
	for _, p := range pieces {
		// No bytes are copied. The new .log refers to a range of the real file (source), and remembers the name that
		// this file had before startup (origin).
		l.dir.put(&file{
			name: fileName(p.base, extLog), size: p.to - p.from, source: old.source, from: old.from + p.from, origin: old.origin,
		})
		size := int64(len(p.index.Bytes()))
		// With an unknown order, the model keeps all entries of the index.
		l.dir.put(&file{name: fileName(p.base, extIndex), size: size, index: newBuiltIndex(p.index, p.base, orderUnknown)})
		l.dir.put(&file{name: fileName(p.base, extTime), size: indexfile.TimeEntrySize})
		l.add(&segment{l: l, base: p.base, log: l.dir.files[fileName(p.base, extLog)]})
	}
}

// unloadSegment removes a segment from the list of loaded segments.
func (l *load) unloadSegment(base int64) {
	if i, found := search(l.segments, base); found {
		l.segments = append(l.segments[:i:i], l.segments[i+1:]...)
	}
}
