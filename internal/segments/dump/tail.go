package dump

import (
	"cmp"
	"errors"
	"io"
	"iter"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// place identifies a record in a log by the position of its batch and its offset. The offset alone
// isn't enough, because a damaged log can have the same offset twice.
type place struct {
	position, offset int64
}

// tailStart is where the output of kafsck dump --tail begins in a .log file. A nil tailStart skips nothing.
type tailStart struct {
	first place
	// scanFrom is the position at which the dump begins to read: 0, or one that the index confirms. It may be before
	// first, because no checksum covers a base offset, and only the earlier batches can show that it is damaged.
	scanFrom int64
}

// skipsBatch reports whether a batch comes before the batch with the first record to show.
func (t *tailStart) skipsBatch(b *recordbatch.Batch) bool {
	return t != nil && b.Position < t.first.position
}

// skipsRecord reports whether a record is in the batch of the first one, but before it.
func (t *tailStart) skipsRecord(b *recordbatch.Batch, r *recordbatch.Record) bool {
	return t != nil && b.Position == t.first.position && r.Offset < t.first.offset
}

// lastRecords returns the .log files of a partition that hold the last Options.Tail records,
// and stores the place of the first of these records in r.tailStarts. It counts only records that pass the
// filters, and no transaction markers. Damage is reported later, when the logs are dumped.
func (r *run) lastRecords(logs []logdir.Entry) []logdir.Entry {
	r.tailStarts = map[string]*tailStart{}
	search := tailSearch{run: r, missing: r.Tail}
	search.renderer.decoder.Within(r.ctx) // share the run's limits on memory and decompression
	for i := range slices.Backward(logs) {
		start, err := search.inLog(&logs[i])
		if err != nil {
			// The records before an unreadable log are not the last ones. Its dump reports the error.
			return logs[i:]
		}
		if start != nil {
			r.tailStarts[logs[i].Path] = start
			return logs[i:]
		}
	}
	return logs
}

// tailSearch counts records from the end of a partition backwards.
type tailSearch struct {
	*run
	renderer renderer // only decodes records and applies the dump's filters; the search prints nothing
	missing  int64    // records that are still to be found
}

// window is a range of positions in an open log. It begins with a batch.
type window struct {
	entry    *logdir.Entry
	log      io.ReaderAt
	size     int64 // of the log
	from, to int64
}

// inLog searches one log. It returns nil if records are still missing afterwards.
//
// A log can only be read forwards, so the search takes the part after the last index entry,
// and then the parts before it, each twice as many offsets long as the one before.
func (s *tailSearch) inLog(e *logdir.Entry) (start *tailStart, err error) {
	f, size, err := e.Open()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if s.renderer.logDump, err = s.newLogDump(e, f, size); err != nil {
		return nil, err
	}
	s.renderer.schemaDecoder = nil // it is for the previous log
	if !s.filtersByContent() {
		s.renderer.decoding = decoding{} // a record that is only counted must not make a decoder read the whole log
	}
	segment := e.Partition().SegmentOf(e)
	w := window{entry: e, log: ratelimit.Until(s.ctx, f), size: size, from: size}
	// step is how many offsets the next window goes back.
	for offset, step := s.ToOffset, s.missing; w.from > 0; step = min(step, math.MaxInt64/2) * 2 {
		// The window ends where the previous one began. It begins where the index leads for offset, or at 0.
		w.to = w.from
		w.from = segment.Position(f, w.to, offset)
		found := int64(0)
		for _, err := range s.selected(w) {
			if err != nil {
				return nil, err
			}
			found++
		}
		if found >= s.missing {
			first, err := s.after(w, found-s.missing)
			return &tailStart{first: first, scanFrom: w.from}, err
		}
		s.missing -= found
		offset = max(w.firstOffset(), 0) - step
	}
	return nil, nil
}

// firstOffset returns the offset in the first header of the window, or 0 without one.
func (w window) firstOffset() int64 {
	if header := logdir.HeaderIn(w.log, w.to, w.from); header != nil {
		return header.Offset
	}
	return 0
}

// after skips the first n selected records of a window, and returns the place of the next one.
func (s *tailSearch) after(w window, n int64) (place, error) {
	for p, err := range s.selected(w) {
		if err != nil || n == 0 {
			return p, err
		}
		n--
	}
	return place{position: w.from}, nil // a running broker has truncated the log
}

// selected yields the records of a window that the dump would print.
func (s *tailSearch) selected(w window) iter.Seq2[place, error] {
	return func(yield func(place, error) bool) {
		filter := &s.renderer
		options := recordbatch.Options{From: w.from, Base: max(filter.base, 0)}
		walk := s.newWalk(w.entry, w.log, w.size, w.from)
		for b, err := range recordbatch.NewScanner(w.log, w.to, options).Batches() {
			damage, isDamage := errors.AsType[*recordbatch.CorruptError](err)
			if err != nil && !isDamage {
				yield(place{}, cmp.Or(s.ctx.Err(), err))
				return
			}
			// The walk may read ahead, so it only takes steps if their results matter.
			filter.batchIsUnchecked = s.leavesOutUnchecked() && !walk.Step(b, damage, nil).InPlace()
			if b == nil || b.IsControl() || !b.HasContent() || !filter.selectsBatch(b) || s.isTornBeforeZeros(w.entry, damage) {
				continue
			}
			for filter.decoder.Reset(b); filter.decoder.Next(); {
				r := filter.decoder.Record()
				if s.leavesOutUnchecked() && filter.isUnchecked(r) {
					continue
				}
				if _, selected := filter.selects(b, r); !selected {
					continue
				}
				if s.OmitsUncommitted() && filter.needsStatus(b) && isUncommitted(s.lookahead.Status(w.entry, b)) {
					break
				}
				if !yield(place{b.Position, r.Offset}, nil) {
					return
				}
			}
		}
	}
}
