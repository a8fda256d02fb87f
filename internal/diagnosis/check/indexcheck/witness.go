package indexcheck

import (
	"io"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/recordbatch"
)

// A log that was cut between two batches looks intact, but its indexes may still have entries for the lost batches.
// This file decides whether such entries prove a loss.

// An entry past the end of a log proves that the log was longer, but garbage points there too. So such an entry
// counts only if a broker could have written the whole index: all entries rise, and the last step, which is the
// difference between the last two entries, is of a usual size.
const (
	usualStepBytes   = 64 << 20
	usualStepOffsets = 1 << 20
	// latestTimestamp is the limit for a step in time. It allows for producers that send microseconds.
	latestTimestamp = 1 << 52
	// A step is wide if it is above the usual size. If an index has more than habitSteps wide steps, they are normal
	// for it, so its last step may be wide too, up to four times the widest earlier one.
	habitSteps = 8
)

// series tracks how one field, such as the position, changes from each entry of an index to the next.
type series struct {
	wide         int // steps above the usual size
	last         int64
	step, widest int64 // the last step, and the widest before it
	endsWide     bool
	falls        bool
}

func (s *series) add(value, usualStep int64) {
	s.falls = s.falls || value < s.last
	s.widest = max(s.widest, s.step)
	s.step = value - s.last
	s.last = value
	s.endsWide = s.step > usualStep
	if s.endsWide {
		s.wide++
	}
}

// credible reports whether a broker could have written the values: they never fall, and the last
// step is either of a usual size or comparable to many earlier ones.
func (s *series) credible() bool {
	wideByHabit := s.wide > habitSteps && s.step/4 <= s.widest
	lastStepFits := !s.endsWide || wideByHabit
	return !s.falls && lastStepFits
}

// offsetSeries follows the entries of an .index.
type offsetSeries struct{ offsets, positions series }

func (s *offsetSeries) add(offset, position int32) {
	s.offsets.add(int64(offset), usualStepOffsets)
	s.positions.add(int64(position), usualStepBytes)
}

func (s *offsetSeries) credible() bool {
	return s.offsets.step > 0 && s.positions.step > 0 && s.offsets.credible() && s.positions.credible()
}

// OffsetPast returns the offset of the last entry of an .index, if it proves that the log was once longer. The log now
// ends at the byte position end, and next is the offset after its last batch. log may be nil if end is 0.
//
// Kafka preallocates an index with zeros, and trims it to its entries when it closes the segment. Only a trimmed file
// is proof, because a preallocated one still has the entries that a follower truncated
// (AbstractIndex.truncateToEntries).
func OffsetPast(r *indexfile.OffsetReader, log io.ReaderAt, end, next int64) (offset int64, ok bool) {
	last, err := r.Entry(r.Slots() - 1) // fails for an empty index
	// The file must be trimmed: it has no partial entry (Remainder), and its last entry isn't zero. That entry must
	// be past the end of the log in both position and offset.
	if err != nil || r.Remainder() != 0 || last.Position == 0 || int64(last.Position) < end || last.Offset < next {
		return 0, false
	}
	var all offsetSeries
	const noNextSegment = -1
	screen := Screen{Log: log, LogSize: end, Next: noNextSegment}
	// inLog means that some entry points into the remaining log, and matches means that such an entry fits its
	// batch.
	inLog, matches := false, false
	for e, err := range r.Entries() {
		// An entry contradicts itself if its position is past the end, but its offset is in the log.
		contradicts := int64(e.Position) >= end && e.Offset < next
		if err != nil || contradicts {
			return 0, false
		}
		all.add(e.RelativeOffset, e.Position)
		if all.offsets.falls || all.positions.falls {
			return 0, false
		}
		// One matching entry is enough to show that the index belongs to this log, which may be damaged.
		if !matches && e.Offset < next {
			inLog, matches = true, screen.offsetFits(e)
		} else if !matches && int64(e.Position) < end {
			// The position is in the log, but the offset isn't. Kafka 2.0 to 4.0.0 index an append of several
			// batches with its first position and its last offset, so the end of such an append may be lost. The
			// entry then fits if batches lead from its position to the end of the log.
			anyBatch := func(*recordbatch.Batch) bool { return true }
			inLog, matches = true, screen.batchFits(int64(e.Position), next-1, anyBatch)
		}
	}
	mayBelongToLog := !inLog || matches
	return last.Offset, all.credible() && mayBelongToLog
}

// LastTimedOffset returns the offset of the last entry of a trimmed .timeindex,
// if a broker could have written the file.
func LastTimedOffset(r *indexfile.TimeReader) (offset int64, ok bool) {
	if zero, err := r.IsZero(r.Slots() - 1); zero || err != nil || r.Remainder() != 0 {
		return 0, false
	}
	var offsets, times series
	for e, err := range r.Entries() {
		if err != nil {
			return 0, false
		}
		offsets.add(int64(e.RelativeOffset), usualStepOffsets)
		times.add(e.Timestamp, latestTimestamp)
	}
	return r.BaseOffset() + offsets.last, times.step > 0 && times.credible() && offsets.credible()
}

// TimedOffsetPast returns the offset of the last entry of a .timeindex, if it proves that an intact
// log went on after position end and offset next−1. nextBase is the base offset of the following
// segment, or −1.
//
// A time entry has no position, so a damaged offset also points past the log. However, such an entry
// still has the timestamp of a batch in the log, whereas the entry of a lost batch has a later one.
// To rule out the index of another segment, all earlier entries must match their batches. If there
// are none, the last entry must name the offset just before the following segment.
func TimedOffsetPast(r *indexfile.TimeReader, log io.ReaderAt, end, next, nextBase int64) (offset int64, ok bool) {
	last, err := r.Entry(r.Slots() - 1) // fails for an empty index
	inNextSegment := nextBase >= 0 && last.Offset >= nextBase
	if err != nil || last.Offset < next || inNextSegment {
		return 0, false
	}
	if _, credible := LastTimedOffset(r); !credible {
		return 0, false
	}
	// Walk the batches and the entries side by side. entry is the next one that has to match its batch.
	matched := 0
	entry, _ := r.Entry(matched) // LastTimedOffset has read all entries
	for b, err := range recordbatch.Headers(log, end, 0) {
		if err != nil || b.MaxTimestamp > entry.Timestamp {
			return 0, false
		}
		// b comes before the entry's batch. If b already has the last entry's timestamp, that entry belongs to b
		// and merely has a damaged offset.
		if entry.Offset > b.LastOffset() {
			if b.MaxTimestamp == last.Timestamp {
				return 0, false
			}
			continue
		}
		if b.MaxTimestamp != entry.Timestamp {
			return 0, false
		}
		matched++
		entry, _ = r.Entry(matched) // it exists, because the last entry is past the log and never matches
	}
	return last.Offset, matched > 0 || last.Offset == nextBase-1
}

// Outlives reports whether the log was once longer: the .index has entries past its end, and is otherwise valid. x
// compares that index with the log batch by batch. Call Outlives after x.End has completed the comparison, when
// x.states has the result for each entry.
func (x *Offsets) Outlives() bool {
	// If the next segment continues the log, nothing was lost. The index may come from a replica that rolled later.
	reachesNextSegment := x.Batches > 0 && x.logEnd.LastOffset+1 == x.logEnd.Next
	if reachesNextSegment || !slices.Contains(x.states, pastLog) {
		return false
	}
	var all offsetSeries
	valid := x.Layout.Remainder == 0
	for i, s := range x.states {
		all.add(x.entries[i].offset, x.entries[i].position)
		// The entry of an append of several batches may have its position in the log and its offset past the end.
		// Its state is then offsetRange (no offset of the segment). That is accepted if the next entry is pastLog,
		// which means that both its position and its offset are past the end.
		straddles := s == offsetRange && i+1 < len(x.states) && x.states[i+1] == pastLog
		valid = valid && (!s.wrong() || s == pastLog || straddles)
	}
	return valid && all.credible()
}
