package lookup

import (
	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file has the log's search for a timestamp.
//
// If the user asks for the record with the largest timestamp (MaxTimestamp, or −3 in ListOffsets), the caller has
// already determined that timestamp, and made it the target time.
//
// Unlike a broker, the lookup tests each index entry that it relies on against the log (timeFits, TimeFits). If one
// is wrong, it scans the log instead, and reportIndexFaults reports what is wrong with the segment's indexes.

// byTime finds the first record at or after the target time, as a broker does for a ListOffsets request.
// It searches only the first segment whose largest timestamp reaches the target.
func (l *lookup) byTime() error {
	p, target := l.partition, l.result.Target.Timestamp
	largest := int64(-1)
	for i := range p.Segments {
		s := &p.Segments[i]
		c, err := l.largestTimestamp(s, target)
		if err != nil {
			return err
		}
		// When it looks for the largest timestamp, a broker ignores the modification times of files.
		eligible := c.Source != FromModTime || l.result.Target.Special != MaxTimestamp
		c.Chosen = eligible && c.Timestamp >= target
		l.result.Considered = append(l.result.Considered, c)
		if c.Source != FromModTime {
			largest = max(largest, c.Timestamp)
		}
		if !c.Chosen {
			continue
		}
		if err := l.walkTime(s, target); err != nil {
			return err
		}
		if l.result.Found == nil {
			l.result.Why = NoTimeInside // the chosen segment has no such record, and a broker tries no other
			return l.findMissed(p.Segments[i+1:])
		}
		return nil
	}
	l.result.Why, l.result.LargestTimestamp = NoSuchTime, largest
	if l.result.Target.Special == MaxTimestamp {
		return l.firstWithoutTimestamp()
	}
	return nil
}

// firstWithoutTimestamp answers MaxTimestamp if no record has a timestamp. A broker then takes −1 for the largest one,
// and so returns the first record of the first segment, even a deleted one. It looks into only one batch, so there is
// no answer if that is empty or has the format v0 (RecordBatch.offsetOfMaxTimestamp).
func (l *lookup) firstWithoutTimestamp() error {
	s := &l.partition.Segments[0]
	f, err := l.openSegment(s)
	if err != nil {
		return err
	}
	w := Walk{Segment: s, LogSize: f.size, FromOffset: s.BaseOffset, Offset: l.searchOffset(s.BaseOffset)}
	lacksTimestamp := func(r *recordbatch.Record) bool { return r.Timestamp == indexfile.NoTimestamp }
	err = l.scanHeaders(0, func(step *logcheck.Step) (more bool, err error) {
		b := step.Batch
		w.countBatch(b)
		if b.MaxTimestamp != indexfile.NoTimestamp {
			w.lastSkipped = b.Position
			return true, nil
		}
		w.FetchPosition = b.Position
		if b.Magic > 0 {
			l.result.Found, w.Records, err = l.findRecord(step, lacksTimestamp)
		}
		return false, err
	})
	if l.result.Found != nil {
		l.result.Why = NotAbsent
		l.result.Walks = append(l.result.Walks, w)
	}
	return err
}

// findMissed searches the segments after the one in which a broker gives up. That happens
// if the only records that are late enough in it are below the log start offset, or if it
// was chosen by its modification time. It sets l.result.Missed to the record that the broker misses, if any.
func (l *lookup) findMissed(later []logdir.Segment) error {
	target, walks := l.result.Target.Timestamp, l.result.Walks
	defer func() { l.result.Walks, l.result.Found = walks, nil }() // the result shows what a broker does
	for i := range later {
		s := &later[i]
		c, err := l.largestTimestamp(s, target)
		if err == nil && c.Source != FromModTime && c.Timestamp >= target {
			err = l.walkTime(s, target)
		}
		if err != nil {
			return err
		}
		if l.result.Found != nil {
			l.result.Missed = &Missed{s, *l.result.Found}
			break
		}
	}
	return nil
}

// lowestOffset returns the offset below which a lookup by time ignores records. For the
// special timestamp MaxTimestamp, a broker also considers deleted records that are still on its disk.
func (l *lookup) lowestOffset() int64 {
	if l.result.Target.Special == MaxTimestamp {
		return l.partition.Segments[0].BaseOffset
	}
	return l.partition.LogStart
}

// largestTimestamp returns the largest timestamp of a segment, but stops early at one that reaches the
// target. It uses the last entry of the .timeindex, if that matches the log, and scans the log after that
// entry (Kafka's LogSegment.largestTimestamp and loadLargestTimestamp). For a log without timestamps, it returns
// the file's modification time. The result's Source says which of the three it was.
func (l *lookup) largestTimestamp(s *logdir.Segment, target int64) (Considered, error) {
	c := Considered{Segment: s, Timestamp: -1, Source: FromLog, lastSlotTimestamp: indexfile.NoTimestamp, end: s.BaseOffset}
	// The index searches and scans below work on the segment that was opened last.
	if _, err := l.openSegment(s); err != nil {
		return c, err
	}
	from, indexed := int64(0), false
	// If the .timeindex has no usable entry, the scan below begins at position 0.
	x := l.timeIndex()
	if x.state == IndexUsed {
		e, err := x.reader.Entry(x.entries - 1)
		c.lastSlotTimestamp = e.Timestamp
		c.lastEntryOffset = e.Offset
		if err != nil {
			x.reportUnreadable(l, err)
		} else if position := l.positionOf(e.Offset); !l.probe().TimeFits(e, position) {
			l.reportIndexFaults()
		} else {
			c.Timestamp = e.Timestamp
			c.Source = FromTimeIndex
			indexed = true
			from = position
		}
	}
	c.unreadable = x.state == IndexUnreadable
	if x.zeros > 0 {
		c.lastSlotTimestamp = 0
		c.looksActive = indexed && l.offsetIndex().zeros > 0
	}
	if indexed && c.Timestamp >= target {
		return c, nil
	}
	err := l.scanHeaders(from, func(step *logcheck.Step) (bool, error) {
		b := step.Batch
		c.end = max(c.end, lastOffsetOf(step)+1) // in the newest segment, a failed lookup checks whether this offset was lost
		if b.MaxTimestamp > c.Timestamp {
			c.Timestamp, c.Source = b.MaxTimestamp, FromLog
		}
		keepScanning := c.Timestamp < target
		return keepScanning, nil
	})
	listing := l.partition.listing
	// The segment is closed if another one follows it, or if the broker was shut down cleanly.
	closed := listing.NextBaseOffset(s.BaseOffset) >= 0 || l.partition.known.Closed()
	if indexed && closed && c.Timestamp >= target {
		// The log has a later timestamp than its .timeindex, which is only normal in an active segment.
		l.reportIndexFaults()
	}
	if c.Timestamp >= 0 && x.state == IndexMissing {
		l.reportMissing(indexfile.Time)
	}
	if c.Timestamp < 0 && !l.partition.wasEmptied(s) {
		c.Timestamp, c.Source = s.Log.ModTime.UnixMilli(), FromModTime
	}
	return c, err
}

// wasEmptied reports whether a rolled segment has an empty log, but still has the .timeindex of its records. A broker
// goes by that index, so the modification time of the log must not end the search there.
func (p *Partition) wasEmptied(s *logdir.Segment) bool {
	keepsTimes := s.TimeIndex != nil && s.TimeIndex.Size >= indexfile.TimeEntrySize && p.useOf(s) == indexcheck.Trusted
	return s.Log.Size == 0 && keepsTimes && p.listing.NextBaseOffset(s.BaseOffset) >= 0
}

// walkTime searches one segment and adds the walk to the result.
func (l *lookup) walkTime(s *logdir.Segment, target int64) error {
	f, err := l.openSegment(s)
	if err != nil {
		return err
	}
	// If no entry of the .timeindex applies, search.Used is false, and search.Entry has the segment's base offset.
	search := l.searchTime(target)
	w := Walk{Segment: s, LogSize: f.size, Time: &search}
	w.FromOffset = max(search.Entry.Offset, l.lowestOffset())
	w.Offset = l.searchOffset(w.FromOffset) // the search in the .index, as w.Time is that in the .timeindex
	// The scan starts at 0 if the .index has no entry or a wrong one. startPosition also reports a wrong one.
	w.StartPosition = l.startPosition(&w.Offset, w.FromOffset)
	// An entry below the log start offset doesn't decide where the scan begins, so it isn't checked.
	startsAtEntry := search.Used() && search.Entry.Offset >= l.lowestOffset()
	if startsAtEntry && !l.probe().TimeFits(search.Entry, w.StartPosition) {
		// Record whether the entry is wrong or leads to damage in the log, and scan the whole segment instead.
		search.State = l.rejectEntry(indexfile.Time, search.Slot)
		w.StartPosition = 0
	}
	reaches := func(step *logcheck.Step) bool { return step.Batch.MaxTimestamp >= target }
	matches := func(r *recordbatch.Record) bool { return r.Timestamp >= target && r.Offset >= l.lowestOffset() }
	if err := l.scan(&w, reaches, matches); err != nil {
		return err
	}
	l.result.Walks = append(l.result.Walks, w)
	return nil
}
