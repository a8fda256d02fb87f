package indexcheck

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/text"
)

// This file tells the operator what a wrong index entry does to consumers. It follows the broker's binary search to
// find the keys, offsets or timestamps, whose lookup ends at that entry. Such a lookup fails if the entry leads past
// the wanted record or to a place where no batch begins, but is only slower if it leads to an earlier batch.
//
// Ranges of keys include both ends.

func emptyKeyRange() (low, high int64) { return 0, -1 }

// keysEndingAt returns the range of keys whose lookup ends at a slot. The range is empty if low is above
// high. It follows AbstractIndex.indexSlotRangeFor, which searches the "warm" entries at the end of the
// index first, and stops at an equal key. Each entry that the search compares on its way to the slot narrows the
// range. For example, with the keys 10, 20 and 30, the lookups of 20 to 29 end at slot 1.
func (s *slots) keysEndingAt(slot int, key func(slot int) int64) (low, high int64) {
	high = math.MaxInt64
	// The search narrows the slots from leftSlot to rightSlot, while low and high are keys.
	leftSlot, rightSlot := s.Kind.WarmFirstSlot(s.searched()), s.searched()-1
	findsOwnKey := false // whether a lookup of the slot's own key ends at the slot
	switch {
	case slot > leftSlot:
		low = key(leftSlot) + 1
	case slot < leftSlot:
		high = key(leftSlot)
		leftSlot, rightSlot = 0, leftSlot
		low = key(0)
	default: // the first warm slot: a search can end there whether or not it takes the warm entries
		low, findsOwnKey = key(leftSlot), true
	}
	for leftSlot < rightSlot {
		middle := (leftSlot + rightSlot + 1) / 2
		switch k := key(middle); {
		case middle > slot:
			high, rightSlot = min(high, k-1), middle-1
		case middle < slot:
			low, leftSlot = max(low, k+1), middle
		default:
			findsOwnKey = low <= k && k <= high
			low, leftSlot = max(low, k), middle
		}
	}
	// Keys that are out of order can leave no range. The search for the slot's own key still stops there.
	if findsOwnKey && low > high {
		return key(slot), key(slot)
	}
	return low, high
}

// searched returns how many slots a broker searches. If nothing trims a preallocated
// file, the broker reads its zeros as entries.
func (s *slots) searched() int {
	zerosIgnored := s.logEnd.Newest && s.logEnd.Growing
	// If the check didn't cover all entries before the zeros, only the checked ones are considered.
	checkedInPart := len(s.states) < s.Layout.Entries
	if zerosIgnored || checkedInPart {
		return len(s.states)
	}
	return s.Layout.Slots // the entries and the zeros
}

// harm is the range of offsets or timestamps whose lookups fail because of a wrong entry.
type harm struct {
	slot      int
	low, high int64
}

// worstHarm returns the wrong entry from slot first to last that breaks the most
// lookups; false if none does.
func (s *slots) worstHarm(first, last int, misdirected func(slot int) (low, high int64)) (worst harm, ok bool) {
	for slot := first; slot <= last; slot++ {
		if !s.states[slot].wrong() {
			continue
		}
		if low, high := misdirected(slot); low <= high && (!ok || high-low > worst.high-worst.low) {
			worst, ok = harm{slot, low, high}, true
		}
	}
	return worst, ok
}

// consequences says for each finding about wrong entries how they affect consumers.
// Entries at which no lookup goes wrong are called harmless only if that holds
// for the whole file. Otherwise their finding describes the worst harm in the file.
// misdirected returns the keys whose lookups a slot breaks, and explain writes the text.
func (s *slots) consequences(all []finding.Finding, misdirected func(slot int) (low, high int64), explain func(f *finding.Finding, h harm, harmful bool)) {
	worstInFile, harmful := s.worstHarm(0, len(s.states)-1, misdirected)
	for i := range all {
		switch f := &all[i]; {
		case f.Broker != "": // it already has a consequence
		case s.logEnd.Size < 0: // the segment has no .log
			f.Broker = "without the log, kafsck can't tell how this affects consumers"
		default:
			h, own := s.worstHarm(int(f.Slot), int(f.LastSlot()), misdirected)
			if !own {
				h = worstInFile
			}
			explain(f, h, harmful)
		}
	}
}

// key returns the offset that a broker reads at a slot. The zeros after the last entry read as the base offset.
func (x *Offsets) key(slot int) int64 {
	if slot >= len(x.entries) {
		return x.base
	}
	return x.base + int64(x.entries[slot].offset)
}

// misdirected returns the offsets whose lookup ends at an entry and starts to read
// the log after the record, or where no batch begins. For example, an entry for offset 20 points at the batch that
// begins with offset 25, and the next entry is for offset 30. The lookups of 20 to 24 then miss their records.
func (x *Offsets) misdirected(slot int) (low, high int64) {
	e := &x.entries[slot]
	if e.position <= 0 { // LogSegment.translateOffset begins at 0 then
		return emptyKeyRange()
	}
	low, high = x.keysEndingAt(slot, x.key)
	if e.atBatch() { // a batch begins at the position, and e.before is the last relative offset before it
		high = min(high, x.base+int64(e.before))
	}
	return max(low, x.base), min(high, x.logEnd.LastOffset)
}

// beforeLog returns the offsets whose lookup ends at an entry with a negative
// position. Unlike a fetch, LogSegment.findOffsetByTimestamp doesn't raise such a position to 0.
func (x *Offsets) beforeLog(slot int) (low, high int64) {
	if x.entries[slot].position >= 0 {
		return emptyKeyRange()
	}
	low, high = x.keysEndingAt(slot, x.key)
	return max(low, x.base), min(high, x.logEnd.LastOffset)
}

// explain sets the consequence of a finding, which covers the slots from f.Slot to f.LastSlot(). harmful means that
// some entry of the file breaks lookups, and h is then the harm to describe.
func (x *Offsets) explain(f *finding.Finding, h harm, harmful bool) {
	f.Broker = "lookups find the right records, but read more of the log than needed"
	if x.logEnd.Size == 0 || x.Outlives() { // the log is empty, or was once longer and the index is otherwise valid
		f.Broker = "lookups find no records for these entries in this log, and a new index can't change that"
	}
	if harmful {
		offsets := fmt.Sprintf("offsets %d to %d", h.low, h.high)
		if h.low == h.high {
			offsets = fmt.Sprintf("offset %d", h.low)
		}
		f.Broker = "lookups of " + offsets + " " + x.failure(&x.entries[h.slot]) + x.harmBeyond(h)
		// If the harmful entry is one of this finding's own, the finding gets the offsets of the failing lookups.
		// Detail keeps the offset that the finding's first entry alone would give, because the v1 fingerprint in
		// SARIF output identifies the finding by that offset.
		if f.Slot <= int64(h.slot) && int64(h.slot) <= f.LastSlot() {
			first := f.Offset
			if low, high := x.misdirected(int(f.Slot)); low <= high {
				first = low
			}
			f.Offset, f.LastOffset = h.low, h.high
			if first != f.Offset {
				f.Detail.OffsetOfFirstEntry = &first
			}
		}
	}
	// A negative position doesn't break a fetch, but it does break a lookup by time.
	if _, negative := x.worstHarm(int(f.Slot), int(f.LastSlot()), x.beforeLog); negative && !harmful {
		f.Broker, harmful = "fetches find the right records; a lookup by time that uses this entry throws IllegalArgumentException", true
	}
	coversLastEntry := f.LastSlot() == int64(len(x.states)-1)
	if coversLastEntry && x.losesLogEnd() {
		lost := fmt.Sprintf("after a clean shutdown, the broker assumes that the log ends at offset %d", x.base)
		f.Detail.AtStartup = lost
		if harmful {
			lost = f.Broker + "; " + lost
		}
		f.Broker = lost
	}
}

// countMisdirected counts the offsets whose lookups fail because of any entry.
func (x *Offsets) countMisdirected() (total int64) {
	for slot, s := range x.states {
		if !s.wrong() {
			continue
		}
		if low, high := x.misdirected(slot); low <= high {
			total += high - low + 1
		}
	}
	return total
}

// harmBeyond returns a clause with the total from countMisdirected (x.misdirectedOffsets), or "" if h already covers
// all failing lookups.
func (x *Offsets) harmBeyond(h harm) string {
	others := x.misdirectedOffsets - (h.high - h.low + 1)
	if others <= 0 {
		return ""
	}
	return "; in all, the wrong entries of this file affect " + text.Count(x.misdirectedOffsets, "offset")
}

// failure describes a fetch that starts at the position of a wrong entry.
func (x *Offsets) failure(e *offsetEntry) string {
	switch {
	case int64(e.position) >= x.logEnd.Size && x.logEnd.Newest:
		return "start past the end of the log and find nothing: consumers hang"
	case int64(e.position) >= x.logEnd.Size:
		return "start past the end of the log and find nothing: consumers skip to the next segment"
	case !e.atBatch():
		return "start inside a batch and fail, or miss their records"
	}
	return "start too late and miss their records"
}

// losesLogEnd reports whether a broker fails to find the end of the log at startup. The broker looks up
// the offset of the last entry, and reads on from there (LogSegment.readNextOffset).
func (x *Offsets) losesLogEnd() bool {
	end, target := &x.logEnd, x.key(x.searched()-1)
	// Only the newest segment decides where the log ends. If that segment is damaged, its true end is unknown.
	if !end.Newest || x.Batches == 0 || end.Damaged {
		return false
	}
	// past means that the lookup of target ends at a wrong entry that points at or past the end of the log.
	_, past := x.worstHarm(0, len(x.states)-1, func(slot int) (low, high int64) {
		if int64(x.entries[slot].position) < end.Size {
			return emptyKeyRange()
		}
		low, high = x.keysEndingAt(slot, x.key)
		return max(low, target), min(high, target)
	})
	return past || target > end.LastOffset
}

// key returns the timestamp that a broker reads at a slot, which is 0 in the zeros after the last entry.
func (x *Times) key(slot int) int64 {
	if slot >= len(x.entries) {
		return 0
	}
	return x.entries[slot].timestamp
}

// misdirected returns the times whose lookup ends at an entry whose offset is past
// their record. The entry's field before is the largest timestamp before the batch that it points at.
func (x *Times) misdirected(slot int) (low, high int64) {
	low, high = x.keysEndingAt(slot, x.key)
	return max(low, 0), min(high, x.entries[slot].before)
}

// explain is like Offsets.explain, for a .timeindex.
func (x *Times) explain(f *finding.Finding, h harm, harmful bool) {
	var parts []string
	if x.refusesWrites() {
		parts = append(parts, "producers can fail: the broker refuses writes once it has to add an entry after the last one, whose offset is too high")
	}
	if harmful {
		parts = append(parts, fmt.Sprintf("lookups of times up to %d start at offset %d, and may miss records", h.high, x.base+int64(x.entries[h.slot].offset)))
	}
	// A broker takes the last entry for the segment's largest timestamp (LogSegment.largestTimestamp), and uses that
	// for retention and to choose the segment for a lookup.
	switch last := len(x.states) - 1; {
	case !x.states[last].wrong() || x.searched() > len(x.states) || x.key(last) == x.largest:
		// The broker gets the right largest timestamp, or reads the zeros that zeroTail reports.
	case x.key(last) < 0:
		parts = append(parts, "the broker uses the .log file's modification time for retention and for lookups by timestamp")
	case x.key(last) < x.largest:
		parts = append(parts, fmt.Sprintf("retention uses %d as the time of the last record and may delete the segment early, and lookups of later times skip it", x.key(last)))
	default:
		parts = append(parts, fmt.Sprintf("retention uses %d as the time of the last record; lookups by time don't reach later segments", x.key(last)))
	}
	f.Broker = cmp.Or(strings.Join(parts, "; "), "lookups by time find the right records")
}

// refusesWrites reports whether appends to the segment can fail. After a clean shutdown, the broker continues the newest
// .timeindex, and TimeIndex.maybeAppend throws if a new entry has a lower offset than the last one.
func (x *Times) refusesWrites() bool {
	end := &x.logEnd
	isContinued := end.Newest && (!end.Growing || end.Copied) && !x.Layout.Preallocated()
	last := len(x.states) - 1
	isAhead := x.states[last].wrong() && x.base+int64(x.entries[last].offset) > end.LastOffset+1
	// The broker only adds an entry for a later timestamp, which no record will have if the last one is far in the future.
	const year = 365 * 24 * time.Hour
	isReachable := x.key(last) <= x.largest+year.Milliseconds()
	return isContinued && isAhead && isReachable
}

// zeroTail raises the severity of zeros at the end of a .timeindex that nobody
// trims: retention deletes the segment because of them (KAFKA-10207). Kafka
// 0.10.1 left files of only zeros beside the older segments that it found. So the severity stays as it is if the
// file has no entry and the segment's last batch is older than format v2.
func (x *Times) zeroTail(all []finding.Finding) {
	leftByUpgrade := !x.v2 && len(x.states) == 0
	for i := range all {
		// The broker takes a zero for the largest timestamp, although the segment has later ones.
		misdated := all[i].Code == finding.TimeIndexPreallocated && x.searched() > len(x.states) && x.largest > 0
		if misdated && !leftByUpgrade {
			all[i].Severity = finding.Error
		}
	}
}
