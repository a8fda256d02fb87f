package indexfile

import "fmt"

// Search is the result of a lookup, and how it was found.
type Search[E any] struct {
	// Slot is the slot of the entry found, or -1.
	Slot int
	// Entry is the entry in Slot. If Slot is -1, it is what Kafka uses instead:
	// (base offset, position 0), or (timestamp -1, base offset).
	Entry E
	// Compared lists the slots that were compared, in order: the first one of
	// the warm section, slot 0 if that one was not small enough, then the
	// midpoints. Slot 0 is listed twice if it was compared twice. Reading Entry
	// at the end is not listed.
	Compared []int32
	// Warm means that the search stayed in the warm section.
	Warm bool
}

// bound is which of the two neighbors of a target a search returns.
type bound bool

const (
	largestLower  bound = false
	smallestUpper bound = true
)

// search is AbstractIndex.indexSlotRangeFor of 2.1 and newer. It finds the slot
// with the largest key ≤ target, or the smallest > target (or an equal one, if
// the search happens to hit it). With unsorted keys it returns the same slot as
// Kafka. key reads the key from an entry's bytes.
//
// entries is the number of slots to search, from slot 0. Compared slots are
// appended to compared, which becomes s.Compared.
func (r *Reader[E]) search(target int64, entries int, want bound, key func(b []byte, base int64) int64, compared []int32) (s Search[E], err error) {
	s.Slot, s.Compared = -1, compared
	if entries < 0 || entries > r.slots {
		return s, fmt.Errorf("%ssearch over %d entries of %d: %w", prefix(r.File), entries, r.slots, ErrNoSlot)
	}
	if r.Position(entries) > maxMapped {
		return s, fmt.Errorf("%ssearch over %d entries: %w", prefix(r.File), entries, ErrTooLarge)
	}
	if entries == 0 {
		return s, nil
	}

	// compare returns the sign of key(slot) - target, or 0 with err set.
	compare := func(slot int) int {
		b, e := r.slot(slot)
		if e != nil {
			err = e
			return 0
		}
		s.Compared = append(s.Compared, int32(slot))
		switch k := key(b, r.base); {
		case k < target:
			return -1
		case k > target:
			return 1
		}
		return 0
	}

	// Kafka first tries the warm section: the last 8 KiB of entries, which are likely to be in the page cache.
	lo, hi := r.WarmFirstSlot(entries), entries-1
	c := compare(lo)
	if err != nil {
		return s, err
	}
	s.Warm = c < 0
	if !s.Warm {
		lo, hi = 0, lo
		c = compare(0)
		if err != nil {
			return s, err
		}
		if c > 0 {
			if want == smallestUpper {
				s.Slot = 0
			}
			return s, nil
		}
	}

	for lo < hi {
		mid := (lo + hi + 1) / 2
		c = compare(mid)
		if err != nil {
			return s, err
		}
		switch {
		case c > 0:
			hi = mid - 1
		case c < 0:
			lo = mid
		default:
			s.Slot = mid
			return s, nil
		}
	}
	switch {
	case want == largestLower:
		s.Slot = lo
	case lo < entries-1:
		s.Slot = lo + 1
	}
	return s, nil
}

// finish sets s.Entry to the entry of the slot found, or to fallback if there is no
// slot.
func (r *Reader[E]) finish(s Search[E], fallback E, err error) (Search[E], error) {
	s.Entry = fallback
	if err == nil && s.Slot >= 0 {
		s.Entry, err = r.Entry(s.Slot)
	}
	return s, err
}
