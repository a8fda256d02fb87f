package intact

import (
	"context"
	"fmt"
	"iter"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// windowBytes is the total size of the waiting batches at which the window takes no more (see windowFull).
const windowBytes = 8 << 20

// Reader returns the usable batches of one replica in offset order. A scan finds the batches with
// valid checksums. Because no checksum covers a base offset, these wait in a window until the
// batches after them show whether their offsets are right.
type Reader struct {
	logs    []*Log
	options Options
	decoder recordbatch.Decoder

	// The scan of the files, which runs ahead of the window.
	pull     func() ([]*Entry, error, bool) // returns the next group of scanned batches
	stopPull func()
	open     openLogs
	logIndex int      // the index in logs of the log that is being scanned
	read     []*Entry // scanned batches that aren't in the window yet
	spare    []*Entry // released entries, for reuse
	ended    bool     // the scan has passed the end of the last log
	resumed  bool     // the scan began inside a file, and has found no batch yet
	island   *Island  // the current series of intact batches, which may be a damaged record's value

	// The damage that the scan has passed since the last intact batch.
	inDamage bool   // whether there is any
	damage   damage // its positions
	// damagedBases is the range of the base offsets in it, if it consists only of complete batches with wrong
	// checksums. Otherwise it is nil, and the damage may hide any offset.
	damagedBases *offsets.Span
	declaredLast int64 // the highest last offset in the headers of those batches, or −1

	// What the Reader reports beside the batches.
	healable   Healable      // counts the damaged batches that could be corrected ("healed"), as by flipping a bit back
	unreported []waitingLeft // skipped byte ranges, held back until the batches before them leave the window
	unreadable int64         // bytes
	failure    error         // the first I/O error

	// The window of batches whose order is being decided.
	window       []*Entry
	summaries    []logcheck.Batch  // of each batch in the window
	bytes        int64             // the total size of those batches
	expected     int64             // the offset that should come next
	lastReturned recordbatch.Batch // only its header
	before       logcheck.Batch    // the last batch that has left the window, even if it was dropped
	outOfPlace   bool              // a batch was dropped after that one, and no other has its true offsets
	kept         Recent            // the latest batches returned, for recognising duplicates
	gapsBelow    int64             // the end of the last segment with signs of compaction
}

// NewReader starts to read logs of one replica. The caller closes it.
func NewReader(ctx context.Context, logs []*Log, o Options) *Reader {
	r := &Reader{logs: logs, options: o, open: openLogs{}}
	r.decoder.Within(ctx) // shares the run's limits on memory and decompression
	r.pull, r.stopPull = iter.Pull2(r.scanAll(ctx))
	return r
}

// Close ends the reading. It also closes the logs of batches that were not released.
func (r *Reader) Close() {
	r.stopPull()
	for f := range r.open {
		// r.open counts the users of each file. Make this the last one, so that release closes the file.
		r.open[f] = 1
		r.open.release(f)
	}
}

// Expected returns the offset after the last batch that Next has returned.
func (r *Reader) Expected() int64 { return r.expected }

// Ahead returns some of the next batches, whose order isn't decided yet.
func (r *Reader) Ahead() []*Entry { return r.window }

// GapsBelow returns the end offset of the last segment read so far that shows signs of compaction,
// or 0. Offsets that are missing below it may have been removed by the log cleaner.
func (r *Reader) GapsBelow() int64 { return r.gapsBelow }

// EndsDamaged reports whether damaged bytes follow the last batch. Next must have returned nil.
func (r *Reader) EndsDamaged() bool { return r.inDamage }

// EndsOutOfPlace reports whether the log ends with a batch whose base offset is wrong. Next must
// have returned nil.
func (r *Reader) EndsOutOfPlace() bool { return r.outOfPlace }

// Healable returns how many damaged batches and records could be healed. They are only counted with
// Options.CountHealable.
func (r *Reader) Healable() Healable { return r.healable }

// Unreadable returns how many bytes the disk failed to read.
func (r *Reader) Unreadable() int64 { return r.unreadable }

// Failure returns the first I/O error. The Reader continues after such errors.
func (r *Reader) Failure() error { return r.failure }

// Next returns the next batch, or nil at the end. The caller releases it, after which the Reader reuses its memory.
func (r *Reader) Next() (*Entry, error) {
	for {
		if err := r.fill(); err != nil || len(r.window) == 0 {
			r.reportBefore(math.MaxInt, math.MaxInt64) // all that remain
			return nil, err
		}
		fault := r.healHeader(r.checkFirst())
		i, placement := r.classifyNext(fault)
		e := r.window[i]
		// Skipped bytes are reported in file order. If e isn't the first in the window, batches that precede it in
		// the file are still waiting, so the report waits too.
		if i == 0 {
			r.reportBefore(e.logIndex, e.FromPosition)
		}
		if placement == inOrder || placement == moved {
			r.before = r.summaries[i]
			r.before.Place(r.expectedIn(e.Log))
			r.remove(i)
			e.Moved = placement == moved
			r.take(e)
			return e, nil
		}
		if next := r.successor(); next != nil && (placement == refused || placement == overlapped) {
			next.inheritLoss(e)
		}
		if placement == overlapped && e.First < r.supersedingOverlap().resumesAt {
			r.outOfPlace = true // its first offsets are lost with it
		}
		left := r.leaveOut(e, placement, fault)
		if left.Reason == OutOfPlace {
			r.locateMisplaced(left, fault)
			r.outOfPlace = true
		}
		r.before = r.summaries[i]
		r.remove(i)
		r.left(left)
		if r.options.OnMisfit != nil && left.Reason != Duplicate {
			r.options.OnMisfit(e)
		}
		e.Release()
	}
}

// successor returns the batch after the first one in the window, or nil.
func (r *Reader) successor() *Entry {
	if len(r.window) < 2 {
		return nil
	}
	return r.window[1]
}

// leaveOut describes a batch that isn't kept, with the most specific reason.
func (r *Reader) leaveOut(e *Entry, p placement, fault logcheck.Fault) *Left {
	earlier := fmt.Sprintf("earlier batches have the offsets up to %d", r.expected-1)
	switch {
	case p == refused:
		return e.Left(Overlap, "a later batch reuses its base offset, so the broker probably refused this one after a failed append")
	case p == overlapped:
		return e.Left(Overlap, fmt.Sprintf("a later batch goes back to offset %d, and the log continues from that batch", r.supersedingOverlap().resumesAt))
	case fault == logcheck.BelowBase && !r.kept.Has(&e.Batch):
		return e.Left(OutOfPlace, fmt.Sprintf("the offsets begin below %d, the base offset in the segment's file name", e.Log.BaseOffset))
	case p == outOfPlace:
		return e.Left(OutOfPlace, "the batch's offsets don't fit what comes after it in the log, and are probably damaged")
	case p == maybeZeroed:
		return e.Left(OutOfPlace, "the zeros before the batch may have overwritten part of its base offset, and nothing confirms that offset")
	case r.kept.Has(&e.Batch):
		return e.Left(Duplicate, "an earlier batch is the same")
	case e.Last >= r.expected && !r.hasOwnPlace():
		return e.Left(Overlap, earlier)
	}
	return e.Left(OutOfPlace, earlier)
}

// hasOwnPlace reports whether the first batch in the window, which is too low, would fit between its neighbours.
func (r *Reader) hasOwnPlace() bool {
	e := r.window[0]
	s, w := e.Log.segment(), r.firstWindow()
	if _, known := s.TrueFirst(logcheck.GoesBack, &w); known {
		return true
	}
	room := s.Displaced(logcheck.GoesBack, &w)
	followsInFile := w.Before != nil && w.Before.File == e.logIndex
	return followsInFile && room.First >= 0 && room.Continue-room.First >= e.Count()
}

func (r *Reader) mayBeCompacted() bool { return r.options.MayBeCompacted }

// take accepts e as the next batch of the log.
func (r *Reader) take(e *Entry) {
	if r.outOfPlace {
		// A batch was dropped before e. Its true offsets are unknown, so any skipped offset may have been in it.
		e.AfterLoss = true
		e.damagedBases = nil // the damage may hide any offset
		r.outOfPlace = false
	}
	// Room is the range of offsets between the previous batch and the next one. If e touches neither end of it, no
	// neighbor confirms its base offset.
	e.Room = offsets.Span{First: r.expectedIn(e.Log), Last: math.MaxInt64}
	if len(r.window) > 0 {
		e.Room.Last = r.window[0].First - 1
	}
	rewritten := e.Healed == nil && logcheck.Compacted(&e.Batch) // by the log cleaner
	// Both are signs of compaction: AfterGap means that the file skips offsets before e without any damage.
	if rewritten || e.AfterGap() {
		r.gapsBelow = max(e.Last+1, e.Log.NextBaseOffset)
	}
	r.expected = e.Last + 1
	r.lastReturned = e.Batch
	r.lastReturned.Data = nil
	r.kept.Add(&e.Batch)
}

// expectedIn returns the offset with which the next batch begins if none is missing in its file.
func (r *Reader) expectedIn(log *Log) int64 { return max(r.expected, log.BaseOffset) }

// left reports a range of bytes that the Reader skips ("leaves out"). r may be nil.
func (r *Reader) left(l *Left) {
	if r != nil && r.options.OnLeft != nil {
		r.options.OnLeft(l)
	}
}

// reportBefore reports the queued ranges of skipped bytes that come before a position in the log
// r.logs[logIndex].
func (r *Reader) reportBefore(logIndex int, position int64) {
	for len(r.unreported) > 0 && r.unreported[0].before(logIndex, position) {
		waiting := r.unreported[0]
		r.unreported = r.unreported[1:]
		if waiting.damage != nil {
			r.completeDamage(waiting)
		}
		r.left(waiting.left)
	}
}

// completeDamage joins the queued ranges that belong to the same fault to a damaged range that has just left the
// queue, and takes its offsets from the neighbours.
func (r *Reader) completeDamage(d waitingLeft) {
	s := r.logs[d.logIndex].segment()
	for len(r.unreported) > 0 && r.unreported[0].follows(d) {
		next := r.unreported[0]
		if next.damage != nil && next.damage.Framed {
			d.damage.NextFirst = next.damage.Header.First
			break
		}
		if !d.left.isDamage() || !next.left.isDamage() || !s.SameFault(finding.Code(d.left.Reason), finding.Code(next.left.Reason)) {
			break
		}
		d.left.EndPosition = next.left.EndPosition
		d.damage.Whole = false
		r.unreported = r.unreported[1:]
	}
	if r.knowsPrevious(d.logIndex) {
		w := r.surroundings(d.logIndex, r.summaries)
		locate(d.left, s.Lost(&w, *d.damage))
	}
}

// windowFull reports whether enough batches are waiting. However large they are, it takes two to compare
// offsets.
func (r *Reader) windowFull() bool {
	if r.bytes >= windowBytes {
		return len(r.window) >= 2
	}
	return len(r.window) > logcheck.WindowBatches
}

// fill moves batches from the scan into the window until it is full.
func (r *Reader) fill() error {
	for !r.ended && !r.windowFull() {
		if len(r.read) == 0 {
			read, err, ok := r.pull()
			r.read = read
			r.ended = !ok
			if err != nil {
				return err
			}
			continue
		}
		e := r.read[0]
		r.read = r.read[1:]
		r.window = append(r.window, e)
		r.summaries = append(r.summaries, logcheck.Batch{})
		e.summarize(&r.summaries[len(r.summaries)-1])
		r.bytes += e.Batch.Size
	}
	return nil
}

// remove takes the batch with index i out of the window.
func (r *Reader) remove(i int) {
	r.bytes -= r.window[i].Batch.Size
	if i > 0 {
		copy(r.window[1:], r.window[:i])
		copy(r.summaries[1:], r.summaries[:i])
	}
	r.window = r.window[1:]
	r.summaries = r.summaries[1:]
}
