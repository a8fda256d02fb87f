package lookup

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// This file decides which index entries a broker sees. That depends on the use of the segment:
//
//   - Trusted: every slot of the files, even zeros.
//   - Active and Copied: the current entries. The broker has their number and the largest timestamp in memory.
//   - Rebuilt: right entries, for which those stand in that fit the log.

// useOf returns what a broker does with the indexes of a segment. Only a running broker has Active ones.
func (p *Partition) useOf(s *logdir.Segment) indexcheck.Use {
	if s.Index == nil || s.Log.ParsedName.Suffix == logdir.Swap {
		return indexcheck.Rebuilt
	}
	return indexcheck.UseAfterStartup(p.known, p.listing.NextBaseOffset(s.BaseOffset))
}

// useOf also considers what the check of the segment has shown, such as a .txnindex for which startup recovers it.
func (b *brokerSearch) useOf(s *logdir.Segment) indexcheck.Use {
	isReplaced := func(f finding.Finding) bool {
		return f.Does(finding.RecoveryAtStartup) && logdir.SiblingPath(f.File, logdir.KindLog) == s.Log.Path
	}
	if !b.partition.known.Running() && slices.ContainsFunc(b.result.Findings, isReplaced) {
		return indexcheck.Rebuilt
	}
	return b.partition.useOf(s)
}

// slotsFor returns how many slots a broker searches.
func (x *index[E]) slotsFor(use indexcheck.Use) int {
	if use == indexcheck.Trusted {
		return x.entries + x.stale + x.zeros
	}
	return x.entries
}

// consider returns what a broker takes for the largest timestamp of segment number i (LogSegment.largestTimestamp).
// known has the segments that the log's search has already examined.
func (b *brokerSearch) consider(i int, known []Considered, target int64) (c Considered, err error) {
	if i < len(known) {
		c = known[i]
	} else if c, err = b.largestTimestamp(&b.partition.Segments[i], target); err != nil {
		return c, err
	}
	use := b.useOf(c.Segment)
	var times *indexcheck.Times
	if use == indexcheck.Copied {
		if times, err = b.checkCopiedTimes(&c, target); err != nil {
			return c, err
		}
	}
	if times != nil {
		c.lastSlotTimestamp = times.LastSlotTime()
	}
	switch {
	case !use.ReadsLastSlot(times):
	case c.unreadable:
		return c, errUnpredictable
	case c.lastSlotTimestamp < 0:
		c.Timestamp = c.Segment.Log.ModTime.UnixMilli()
		c.Source = FromModTime
	default:
		c.Timestamp = c.lastSlotTimestamp
		c.Source = FromTimeIndex
	}
	return c, nil
}

// checkCopiedTimes returns the check of the newest .timeindex of a copy, and reports its faults if they mislead a broker.
// That check reads all headers of the log, so the result is nil unless the file looks wrong.
func (b *brokerSearch) checkCopiedTimes(c *Considered, target int64) (*indexcheck.Times, error) {
	if c.unreadable {
		return nil, errUnpredictable
	}
	if !b.timesLookWrong(c, target) {
		return nil, nil
	}
	if _, err := b.openSegment(c.Segment); err != nil {
		return nil, err
	}
	checked := b.checkedIndexes()
	if checked == nil {
		return nil, b.ctx.Err()
	}
	if indexcheck.Copied.ReadsLastSlot(checked.Times) {
		b.reportIndexFaults()
	}
	return checked.Times, nil
}

// timesLookWrong reports whether the lookup has met a fault in a segment's .timeindex, or whether its last slot would
// change the answer, and the segment fails the quick check.
func (b *brokerSearch) timesLookWrong(c *Considered, target int64) bool {
	file := c.Segment.TimeIndex
	if file == nil {
		return false
	}
	if slices.ContainsFunc(b.result.Findings, func(f finding.Finding) bool { return f.File == file.Path }) {
		return true
	}
	changesAnswer := (c.lastSlotTimestamp >= target) != (c.Timestamp >= target)
	if seeksLargest := target == math.MaxInt64; seeksLargest {
		changesAnswer = c.lastSlotTimestamp != c.Timestamp
	}
	p := b.partition
	return changesAnswer && !c.looksActive && sanity.In(p.store).Suspects(b.ctx, p.listing, []logdir.Segment{*c.Segment}) != nil
}

// checkedWalk returns the walk of the log's search through the open segment, or nil.
func (b *brokerSearch) checkedWalk() *Walk {
	for i := range b.result.Walks {
		if w := &b.result.Walks[i]; w.Segment == b.open.segment {
			return w
		}
	}
	return nil
}

// timeEntryFor searches the .timeindex of the open segment.
func (b *brokerSearch) timeEntryFor(target int64) Search[indexfile.TimeEntry] {
	use := b.useOf(b.open.segment)
	x := b.timeIndex()
	slots := x.slotsFor(use)
	if w := b.checkedWalk(); w != nil && target == b.result.Target.Timestamp && w.Time.confirmedAmong(slots) {
		return *w.Time
	}
	s := x.search(b.lookup, target, slots)
	if s.Used() && s.Slot < x.entries && !b.timeFits(s.Entry) {
		s.State = stateOfUnfit(b.rejectEntry(indexfile.Time, s.Slot), use)
	}
	return s
}

// offsetEntryFor searches the .index of the open segment.
func (b *brokerSearch) offsetEntryFor(target int64) Search[indexfile.OffsetEntry] {
	use := b.useOf(b.open.segment)
	x := b.offsetIndex()
	slots := x.slotsFor(use)
	if w := b.checkedWalk(); w != nil && target == w.FromOffset && w.Offset.confirmedAmong(slots) {
		return w.Offset
	}
	s := x.search(b.lookup, target, slots)
	if s.Used() && s.Slot < x.entries && !b.offsetFits(s.Entry) {
		s.State = stateOfUnfit(b.rejectEntry(indexfile.Offset, s.Slot), use)
	}
	return s
}

// confirmedAmong reports whether the log's search has covered so many slots, and has accepted the result. The broker's
// search for the same key then needn't be repeated.
func (s *Search[E]) confirmedAmong(slots int) bool { return s.State == IndexUsed && s.Entries == slots }

// stateOfUnfit returns what a broker does with an entry that the log's search would reject.
func stateOfUnfit(rejected IndexState, use indexcheck.Use) IndexState {
	switch {
	case use == indexcheck.Rebuilt:
		return IndexReplaced
	case rejected == IndexLies:
		return IndexMisleads
	}
	return IndexUsed // the log is at fault
}

// beginWalk searches the .index of the open segment for an offset, and adds a walk that starts at the result. times is
// the preceding search in the .timeindex, or nil.
func (b *brokerSearch) beginWalk(times *Search[indexfile.TimeEntry], offset int64) (*Walk, error) {
	w := Walk{Segment: b.open.segment, Time: times, FromOffset: offset, FetchPosition: -1}
	w.Offset = b.offsetEntryFor(offset)
	w.LogSize = b.open.size // opening the index may have shown that the log has grown
	if w.Offset.State == IndexUnreadable || times != nil && times.State == IndexUnreadable {
		return nil, errUnpredictable
	}
	if w.Offset.Used() {
		w.StartPosition = int64(w.Offset.Entry.Position)
	}
	b.answer.Walks = append(b.answer.Walks, w)
	return &b.answer.Walks[len(b.answer.Walks)-1], nil
}
