package indexcheck

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// This file follows the broker's binary search in an index whose entries may be in any order. Instead of trying every
// key, it works out for a slot which keys, offsets or timestamps, lead to it.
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

// MayMislead reports whether a broker reads any entry that doesn't fit the log. Call it after End.
func (s *slots) MayMislead() bool { return slices.ContainsFunc(s.states, state.wrong) }

// key returns the offset that a broker reads at a slot. The zeros after the last entry read as the base offset.
func (x *Offsets) key(slot int) int64 {
	if slot >= len(x.entries) {
		return x.base
	}
	return x.base + int64(x.entries[slot].offset)
}

// key returns the timestamp that a broker reads at a slot, which is 0 in the zeros after the last entry.
func (x *Times) key(slot int) int64 {
	if slot >= len(x.entries) {
		return 0
	}
	return x.entries[slot].timestamp
}

// offsetSearch returns a function that gives the slot at which the lookup of an offset ends. That is −1 if the lookup
// finds no entry or only zeros, and so begins at position 0.
func (x *Offsets) offsetSearch() func(offset int64) (slot int) {
	type reachable struct {
		low  int64
		slot int
	}
	var all []reachable
	for slot := range x.states {
		if low, high := x.keysEndingAt(slot, x.key); low <= high {
			all = append(all, reachable{low, slot})
		}
	}
	slices.SortFunc(all, func(a, b reachable) int { return cmp.Compare(a.low, b.low) })
	return func(offset int64) int {
		i := sort.Search(len(all), func(i int) bool { return all[i].low > offset }) - 1
		if i < 0 {
			return -1
		}
		if _, high := x.keysEndingAt(all[i].slot, x.key); offset > high {
			return -1
		}
		return all[i].slot
	}
}

// position returns the position that a broker reads at a slot, which is 0 in the zeros after the last entry.
func (x *Offsets) position(slot int) int64 {
	if slot >= len(x.entries) {
		return 0
	}
	return int64(x.entries[slot].position)
}

// fetchEndsBoundedBy returns the positions at which a fetch can end so that the broker takes the offset of a slot for
// the end of that fetch (OffsetIndex.fetchUpperBoundOffset). The broker searches by position. It takes the entry that
// it hits exactly, or else the one after the slot at which the search ends.
func (x *Offsets) fetchEndsBoundedBy(slot int) (low, high int64) {
	own := x.position(slot)
	if slot == 0 {
		return 0, min(own-1, x.position(x.Kind.WarmFirstSlot(x.searched())))
	}
	low, high = x.keysEndingAt(slot-1, x.position)
	if hitsPrevious := slot > 1 && low == x.position(slot-1); hitsPrevious {
		low++
	}
	if from, to := x.keysEndingAt(slot, x.position); from <= own && own <= to {
		if low > high {
			low = own
		}
		high = own
	}
	return low, high
}
