package indexcheck

import (
	"context"
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file works out what damaged indexes do to lookups by time, and to retention. A broker takes the last entry of the
// .timeindex for the largest timestamp of the segment (LogSegment.largestTimestamp), by which it chooses the segment and
// deletes it. Within the segment, the .timeindex gives an offset, the .index turns that into a position, and the broker
// scans the log from there (LogSegment.findOffsetByTimestamp).

// timeSearch is how the lookups of a range of times begin their scan.
type timeSearch struct {
	latest   int64 // of those times
	offset   int64 // which the .timeindex gives
	position int64 // which the .index gives for it
	// indexMisleads means that the position is wrong for the offset. Otherwise the offset is wrong for the times.
	indexMisleads bool
}

// wrongTimeSearches yields the searches in the segment that fail, or that begin after the record that they should find.
func (s *Loaded) wrongTimeSearches(ctx context.Context) iter.Seq[timeSearch] {
	return func(yield func(timeSearch) bool) {
		index, times := s.OffsetCheck(ctx), s.times()
		slotOf := index.offsetSearch()
		reaching := s.timesReachingSegment(index, times)
		// try examines the lookups of the times from low to high, which begin at an offset.
		try := func(low, high, offset int64) (more bool) {
			low, high = max(low, reaching.First), min(high, reaching.Last)
			offset = max(offset, s.LogStart)
			if low > high {
				return true
			}
			slot := slotOf(offset)
			if slot < 0 || index.states[slot] == unchecked || index.states[slot] == stale {
				return true
			}
			e := &index.entries[slot]
			search := timeSearch{latest: high, offset: offset, position: int64(e.position), indexMisleads: true}
			if e.position == 0 {
				return true
			}
			if e.atBatch() {
				lastPassed := index.base + int64(e.before)
				passesAnswer := e.largestBefore >= low && lastPassed >= s.LogStart
				if !passesAnswer {
					return true
				}
				search.latest = min(high, e.largestBefore)
				search.indexMisleads = lastPassed >= offset
			}
			return yield(search)
		}
		if !try(0, times.latestWithoutEntry(), index.base) {
			return
		}
		for slot := range times.states {
			low, high := times.keysEndingAt(slot, times.key)
			if times.states[slot] != stale && !try(low, high, index.base+int64(times.entries[slot].offset)) {
				return
			}
		}
	}
}

// latestWithoutEntry returns the latest time for which the search finds no entry.
func (x *Times) latestWithoutEntry() int64 {
	if x.searched() == 0 {
		return math.MaxInt64
	}
	return min(max(x.key(0), 0)-1, x.key(x.Kind.WarmFirstSlot(x.searched())))
}

// timesReachingSegment returns the times that a broker searches in this segment, and for which it has a record. Earlier
// times than that of its first record are left to the segments before it.
func (s *Loaded) timesReachingSegment(index *Offsets, times *Times) offsets.Span {
	reaching := offsets.Span{First: 0, Last: index.largest}
	if s.End.LastOffset < s.LogStart {
		reaching.Last = -1
	}
	if last := times.LastSlotTime(); s.Use == Trusted && last >= 0 {
		reaching.Last = min(reaching.Last, last)
	}
	if s.IsFirst {
		return reaching
	}
	for first, err := range recordbatch.Headers(s.Log, s.End.Size, 0) {
		if err == nil && !first.IsLegacy() {
			reaching.First = max(0, min(first.BaseTimestamp, first.MaxTimestamp))
		}
		break
	}
	return reaching
}

// LastSlotTime returns the timestamp in the last slot that a broker reads, or −1 if there is none.
func (x *Times) LastSlotTime() int64 {
	if x.searched() == 0 {
		return -1
	}
	return x.key(x.searched() - 1)
}

// endsInZeros reports whether a broker reads zeros as the last entry.
func (x *Times) endsInZeros() bool { return x.searched() > len(x.states) }

func (x *Times) lastIsWrong() bool {
	return !x.endsInZeros() && len(x.states) > 0 && x.states[len(x.states)-1].wrong()
}

// endIsFaulty reports whether the newest .timeindex of a copy ends in a way that an active segment doesn't explain.
func (x *Times) endIsFaulty() bool {
	endsEarly := x.LastSlotTime() < x.largest && x.severityOfEarlyEnd(Copied) > finding.Info
	return x.lastIsWrong() || x.endsInZeros() || endsEarly
}

// timeEffectsOfOffsets returns what the wrong entries of the .index do to lookups by time. Unlike a fetch, such a lookup
// doesn't raise a negative position to 0.
func (s *Loaded) timeEffectsOfOffsets(ctx context.Context) (effects []finding.Effect) {
	for search := range s.wrongTimeSearches(ctx) {
		switch {
		case !search.indexMisleads:
		case search.position >= 0:
			return []finding.Effect{{Harm: finding.WrongTimeLookups, Text: "lookups by time go wrong"}}
		default:
			effects = []finding.Effect{{Harm: finding.WrongTimeLookups, Text: "lookups by time can throw IllegalArgumentException"}}
		}
	}
	return effects
}

// timeEffects returns the harm that the .timeindex does.
func (s *Loaded) timeEffects(ctx context.Context) []finding.Effect {
	effects := s.effectsOfLastTime()
	if s.NeverExpires {
		effects = finding.WithoutRetention(effects)
	}
	if s.Times.refusesWrites() {
		effects = append(effects, finding.Effect{
			Harm: finding.WritesRefused,
			Text: "producers can fail: the broker refuses writes once it has to add an entry after the last one, whose offset is too high",
		})
	}
	if !s.Times.MayMislead() {
		return effects
	}
	var latest *timeSearch
	for search := range s.wrongTimeSearches(ctx) {
		if !search.indexMisleads && (latest == nil || search.latest > latest.latest) {
			latest = &search
		}
	}
	if latest != nil {
		effects = append(effects, finding.Effect{
			Harm: finding.WrongTimeLookups,
			Text: fmt.Sprintf("lookups of times up to %s can start too late, at offset %d, and miss records", s.Times.shownTime(latest.latest), latest.offset),
		})
	}
	return effects
}

// effectsOfLastTime returns the harm if the broker takes a wrong value for the largest timestamp of the segment.
func (s *Loaded) effectsOfLastTime() []finding.Effect {
	x := s.Times
	last := x.LastSlotTime()
	endsInZeros := x.endsInZeros()
	bothLackTimes := last < 0 && x.largest < 0
	if !s.Use.ReadsLastSlot(x) || last == x.largest || bothLackTimes {
		return nil
	}
	both := func(retention finding.Harm, retentionText, lookupText string) []finding.Effect {
		return []finding.Effect{{Harm: retention, Text: retentionText}, {Harm: finding.WrongTimeLookups, Text: lookupText}}
	}
	switch {
	case endsInZeros && x.largest < 0:
		return []finding.Effect{{Harm: finding.EarlyRetention, Text: zerosMisdate(&x.logEnd)}}
	case endsInZeros:
		return both(finding.EarlyRetention, zerosMisdate(&x.logEnd), "lookups by time skip the segment")
	case last < 0:
		return finding.Undated
	case last < x.largest:
		return both(finding.EarlyRetention, "retention may delete the segment early, because it seems older than it is", "lookups of later times skip the segment")
	case !x.lastIsWrong(): // damage of the log may hide the record with that time
		return nil
	}
	lookups := fmt.Sprintf("lookups by time don't reach later segments for times up to %s, and find nothing", x.shownTime(last))
	if s.End.Newest {
		lookups = "a lookup of the largest timestamp finds nothing"
	}
	return both(finding.LateRetention, "retention keeps the segment too long, because it seems newer than it is", lookups)
}

// refusesWrites reports whether appends to the segment can fail. After a clean shutdown, the broker continues the newest
// .timeindex, and TimeIndex.maybeAppend throws if a new entry has a lower offset than the last one.
func (x *Times) refusesWrites() bool {
	end := &x.logEnd
	isContinued := end.isActive() && (!end.Growing || end.Copied) && !x.Layout.Preallocated()
	last := len(x.states) - 1
	if !isContinued || last < 0 {
		return false
	}
	nextOffset := max(x.base, end.LastOffset+1)
	isAhead := x.states[last].wrong() && x.base+int64(x.entries[last].offset) > nextOffset
	// The broker only adds an entry for a later timestamp, which no record will have if the last one is far in the future.
	const year = 365 * 24 * time.Hour
	isLogEmpty := end.Size == 0 // nothing shows what time it is
	isReachable := isLogEmpty || x.key(last) <= x.largest+year.Milliseconds()
	return isAhead && isReachable
}
