package salvage

import (
	"context"
	"fmt"
	"iter"
	"math"
	"math/bits"

	"github.com/kafsck/kafsck/recordbatch"
)

// windowBytes limits the size of the batches that are held while their order is
// decided.
const windowBytes = 8 << 20

// stream yields the intact batches of one replica by rising offsets, and
// reports what it leaves out.
type stream struct {
	replica *Replica
	number  int // among the replicas
	logs    []*logFile
	options *Options
	report  *reporter
	decoder recordbatch.Decoder

	// The reading of the files, which runs ahead.
	pull     func() ([]*candidate, error, bool)
	stopPull func()
	open     openLogs
	read     []*candidate // not yet in the window
	spare    []*candidate // released
	ended    bool
	lost     bool  // damage since the last batch
	framed   *span // see candidate
	damage   damage
	island   *island
	claimed  int64 // last offset of the damaged batches since the last intact one
	healable Healable
	waiting  []waitingLeft
	ioErrors int64 // bytes
	failure  error // the first I/O error

	// The order of the batches.
	window     []*candidate
	spans      []span
	bytes      int64
	breaks     int
	due        int64
	last       recordbatch.Batch // its header
	outOfPlace bool              // there was a batch out of place since the last one in order
	kept       recent
	// gapsBelow is the end of the last segment that was written with gaps or thinned batches.
	gapsBelow int64

	// Its part in a merge.
	head      *candidate
	stance    stance
	overruled bool // its last batch gave way, so the offsets after that say nothing
	cleanedTo int64
}

func newStream(ctx context.Context, r *Replica, logs []*logFile, o *Options, report *reporter) *stream {
	s := &stream{replica: r, logs: logs, options: o, report: report, open: openLogs{}}
	s.decoder.Within(ctx)
	s.last.BaseSequence = -1
	s.pull, s.stopPull = iter.Pull2(s.readAll(ctx))
	return s
}

// stop ends the reading. It also closes the logs of batches that were only read ahead.
func (s *stream) stop() {
	s.stopPull()
	for f := range s.open {
		s.open[f] = 1
		s.open.release(f)
	}
}

// next returns the next batch, or nil at the end.
func (s *stream) next() (*candidate, error) {
	for {
		if err := s.fill(); err != nil || len(s.window) == 0 {
			s.reportBefore(math.MaxInt, math.MaxInt64)
			return nil, err
		}
		s.healHeader()
		i, verdict := choose(s.spans, s.due, s.breaks)
		if c := s.window[i]; verdict == moved && c.first < c.log.base { // a wrong offset that fits an earlier segment's hole
			i, verdict = 0, inOrder
		}
		c := s.window[i]
		if verdict == inOrder && c.last-c.log.base > math.MaxInt32 && !s.supported(c) {
			verdict = outOfPlace
		}
		if verdict == inOrder && (c.first < c.log.base && c.from == 0 || s.strayed(c)) {
			verdict = outOfPlace
		}
		s.remove(i)
		if i == 0 {
			s.reportBefore(c.log.number, c.from)
		}
		switch verdict {
		case inOrder, moved:
			c.moved = verdict == moved
			s.take(c)
			return c, nil
		case outOfPlace:
			s.outOfPlace = true
			s.leave(c, OutOfPlace, "what comes after it contradicts its base offset")
		case tooLow:
			switch {
			case s.kept.has(&c.batch):
				s.leave(c, Duplicate, "an earlier batch is the same")
			case c.last >= s.due:
				s.leave(c, Overlap, fmt.Sprintf("earlier batches have the offsets up to %d", s.due-1))
			default:
				s.outOfPlace = true
				s.leave(c, OutOfPlace, fmt.Sprintf("earlier batches have the offsets up to %d", s.due-1))
			}
		}
	}
}

// take makes c the last batch in order.
func (s *stream) take(c *candidate) {
	if s.outOfPlace {
		c.afterLoss, c.framed, s.outOfPlace = true, nil, false
	}
	if c.room = (span{s.dueIn(c.log), math.MaxInt64}); len(s.window) > 0 {
		c.room.last = s.window[0].first - 1
	}
	if c.first > c.room.first && !c.afterLoss && c.log.named || c.healed == nil && c.rewritten() {
		s.gapsBelow = max(c.last+1, c.log.next)
	}
	s.due, s.last = c.last+1, c.batch
	s.last.Data = nil
	s.kept.add(&c.batch)
}

// dueIn returns the offset with which the next batch begins if none is missing in its file.
func (s *stream) dueIn(log *logFile) int64 { return max(s.due, log.base) }

// strayed reports whether the other files of the partition contradict the offset of c, the
// first batch in the window, where no batch after it does.
func (s *stream) strayed(c *candidate) bool {
	due := s.dueIn(c.log)
	if c.first == due || c.afterLoss || s.outOfPlace || s.replica.partition == nil || !c.log.named || c.batch.IsLegacy() ||
		len(s.window) > 1 && s.window[1].first == c.last+1 || s.replica.endsAt(c.last+1) {
		return false
	}
	if c.first < due || c.log.next >= 0 && c.last >= c.log.next {
		return s.replica.endsAt(due + c.last + 1 - c.first)
	}
	// Only compaction and a salvage leave gaps. The cleaner spares the active segment, and
	// a salvage ends with a snapshot.
	if c.log.next >= 0 || len(s.window) > 1 || s.gapsBelow > c.log.base {
		return false
	}
	return s.replica.endsAt(due+c.last+1-c.first) || oneBitApart(c.first, due) && followsOn(&s.last, &c.batch)
}

func oneBitApart(a, b int64) bool { return bits.OnesCount64(uint64(a^b)) == 1 }

// supported reports whether the batch after c in the file also has an offset
// that is too large for the segment. Then the segment really grew that way; a
// single such offset is damage.
func (s *stream) supported(c *candidate) bool {
	return len(s.window) > 1 && s.window[1].log == c.log && s.window[1].first > c.last && s.window[1].first-c.last <= math.MaxInt32
}

// leave reports a candidate that isn't kept.
func (s *stream) leave(c *candidate, reason, message string) {
	s.left(c.left(reason, message))
	c.release()
}

// overrule leaves out a batch that other replicas contradict.
func (s *stream) overrule(c *candidate, reason, message string) {
	s.overruled = true
	s.leave(c, reason, message)
}

func (s *stream) left(l *Left) { s.report.left(s.number, l) }

// reportBefore reports the waiting ranges before a place.
func (s *stream) reportBefore(number int, position int64) {
	n := 0
	for n < len(s.waiting) {
		w := &s.waiting[n]
		if w.number > number || w.number == number && w.left.Position >= position {
			break
		}
		s.left(w.left)
		n++
	}
	s.waiting = s.waiting[n:]
}

func (s *stream) fill() error {
	for !s.ended && len(s.window) < windowBatches && (s.bytes < windowBytes || len(s.window) < 2) {
		if len(s.read) == 0 {
			read, err, ok := s.pull()
			if s.read, s.ended = read, !ok; err != nil {
				return err
			}
			continue
		}
		c := s.read[0]
		s.read = s.read[1:]
		if n := len(s.spans); n > 0 && broken(s.spans[n-1], c.span) {
			s.breaks++
		}
		s.window, s.spans = append(s.window, c), append(s.spans, c.span)
		s.bytes += c.batch.Size
	}
	return nil
}

func (s *stream) remove(i int) {
	s.bytes -= s.window[i].batch.Size
	if i > 0 {
		copy(s.window[1:], s.window[:i])
		copy(s.spans[1:], s.spans[:i])
	}
	s.window, s.spans = s.window[1:], s.spans[1:]
	if s.breaks > 0 {
		s.recount()
	}
}

// recount counts how many times the offsets in the window are out of order.
func (s *stream) recount() {
	s.breaks = 0
	for j := 1; j < len(s.spans); j++ {
		if broken(s.spans[j-1], s.spans[j]) {
			s.breaks++
		}
	}
}
