package salvage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"

	"github.com/kafsck/kafsck/recordbatch"
)

// waitingLeft is a range that is reported after the batches before it.
type waitingLeft struct {
	number int
	left   *Left
}

// readAll yields the intact batches of all files in order, some at a time: handing each
// over by itself costs more than reading a small one.
func (s *stream) readAll(ctx context.Context) iter.Seq2[[]*candidate, error] {
	return func(yield func([]*candidate, error) bool) {
		var some []*candidate
		var bytes int64
		add := func(c *candidate, err error) bool {
			if err != nil {
				return yield(nil, err)
			}
			if some, bytes = append(some, c), bytes+c.batch.Size; bytes < 32<<10 {
				return true
			}
			full := some
			some, bytes = some[:0], 0
			return yield(full, nil)
		}
		for _, log := range s.logs {
			if !s.readLog(ctx, log, add) {
				return
			}
		}
		yield(some, nil)
	}
}

func (s *stream) newCandidate() (c *candidate) {
	if n := len(s.spare); n > 0 {
		c, s.spare = s.spare[n-1], s.spare[:n-1]
		*c = candidate{}
		return c
	}
	return new(candidate)
}

// isFramed reports whether damage is exactly one batch, b, with a wrong checksum.
func isFramed(b *recordbatch.Batch, damage *recordbatch.CorruptError) bool {
	if b == nil || damage == nil {
		return false
	}
	f := finding.FromCorrupt(damage)
	return f.Code == finding.BatchCRCMismatch && f.EndPosition <= b.EndPosition()
}

// lose records damage before the next batch.
func (s *stream) lose(item *recordbatch.Item) {
	switch base := item.Batch.BaseOffset(); {
	case !item.IsBatch() || !isFramed(&item.Batch, item.Err) || base < s.damage.due:
		s.framed = nil
	case !s.lost:
		s.framed = &span{base, base}
	case s.framed != nil:
		s.framed.last = max(s.framed.last, base)
	}
	s.lost = true
}

func (s *stream) readLog(ctx context.Context, log *logFile, yield func(*candidate, error) bool) bool {
	s.island, s.claimed = new(island), -1
	// Data between two parts of a carved log is lost.
	s.lost = s.lost || log.parts != nil && log.number > 0
	if len(log.parts) > 1 {
		return s.readCut(ctx, log, yield)
	}
	f, size, err := log.open()
	if err != nil {
		// A whole file that can't be read must not hide the others.
		s.fail(err)
		s.lost, s.framed = true, nil
		s.wait(log, &Left{File: log.path, FirstOffset: -1, LastOffset: -1, Reason: Unreadable, Message: err.Error()})
		return true
	}
	s.open[f]++
	defer s.open.release(f)
	disk := &tolerant{r: f}
	defer func() { s.fail(disk.first) }()
	options := recordbatch.Options{File: log.path, Base: log.base}
	if len(log.parts) == 1 {
		options.From, options.To = log.parts[0].Position, log.parts[0].EndPosition
	}
	scanner := recordbatch.NewScanner(disk, size, options)
	for chunk, err := range scanner.Chunks() {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			chunk.Release()
			yield(nil, err)
			return false
		}
		if !s.readChunk(log, f, disk, chunk, yield) {
			return false
		}
	}
	return s.healDamage(log, disk, -1, yield)
}

func (s *stream) readChunk(log *logFile, f *logdir.File, disk *tolerant, chunk *recordbatch.Chunk, yield func(*candidate, error) bool) bool {
	held := &heldChunk{chunk: chunk, users: 1, log: f}
	s.open[f]++
	defer held.release(s.open)
	for i := range chunk.Items {
		item := &chunk.Items[i]
		if item.Err != nil {
			s.damaged(log, disk, item)
			continue
		}
		if !s.healDamage(log, disk, item.Batch.BaseOffset(), yield) {
			return false
		}
		held.users++
		c := s.newCandidate()
		c.batch, c.log, c.stream, c.chunk, c.afterLoss, c.framed = item.Batch, log, s, held, s.lost, s.framed
		c.from, c.to = c.batch.Position, c.batch.EndPosition()
		if len(log.parts) > 1 {
			c.from, c.to, c.rest = log.parts[0].Position, log.parts[0].EndPosition, &log.parts[1]
		}
		c.first, c.last, c.records = s.decoder.Span(&c.batch)
		if c.first <= s.claimed { // one of the two offsets is wrong
			s.leaveIsland()
			c.framed = nil
		}
		s.island.bytes += c.batch.Size
		c.island, s.claimed = s.island, -1
		s.lost, s.framed = false, nil
		// The surrounding batches show a wrong base offset; only the first
		// batch has none before it.
		between := s.damage.due > log.base
		if c.first >= s.damage.due {
			s.damage.due = c.last + 1
		}
		if c.first < log.base && !between && (c.from > 0 || !oneBitApart(c.first, log.base)) {
			s.wait(log, c.left(OutOfPlace, fmt.Sprintf("its offset is below %d, the base offset of the segment", log.base)))
			s.lost = true
			c.release()
			continue
		}
		if !yield(c, nil) {
			c.release()
			return false
		}
	}
	return true
}

// leaveIsland records a damaged place whose content is unknown.
func (s *stream) leaveIsland() {
	s.island.ends = true
	s.island = &island{after: true}
}

// damaged records bytes that aren't an intact batch.
func (s *stream) damaged(log *logFile, disk *tolerant, item *recordbatch.Item) {
	finding := finding.FromCorrupt(item.Err)
	severity := finding.Severity
	if p := s.replica.listing(); p != nil {
		p.Excuse(&finding)
	}
	l := &Left{
		File: log.path, Position: finding.Position, EndPosition: finding.EndPosition,
		FirstOffset: Offset(finding.Offset), LastOffset: Offset(finding.LastOffset),
		Reason: string(finding.Code), Message: finding.Message,
	}
	if item.IsBatch() {
		l.EndPosition = max(l.EndPosition, item.Batch.EndPosition())
		l.Batches = 1
	}
	if finding.Severity < severity {
		l.Reason, l.Message = BeingWritten, finding.Broker
	} else {
		s.lose(item)
		s.damage.add(l)
	}
	if item.IsBatch() {
		s.claimed = max(s.claimed, item.Batch.LastOffset())
	} else {
		s.leaveIsland()
	}
	if n := disk.unreadable(l.Position, l.EndPosition); n > 0 {
		s.ioErrors += n
		l.Reason, l.Message = Unreadable, fmt.Sprintf("%d bytes of it can't be read: %v", n, disk.first)
	}
	s.wait(log, l)
}

func (s *stream) wait(log *logFile, l *Left) {
	s.waiting = append(s.waiting, waitingLeft{log.number, l})
}

func (s *stream) fail(err error) {
	if s.failure == nil && err != nil && !errors.Is(err, io.EOF) {
		s.failure = err
	}
}
