package compare

import "github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"

// This file compares the checksums of one range of offsets, and finds the odd copies. Checksums can be subtracted: if a
// copy lacks exactly one batch, the difference shows that batch's offsets.

// cell is a range of offsets for which a digest stores one checksum. Each copy of the partition
// covers all or part of it.
type cell struct {
	first, width int64
	copies       []member
}

// member is the part of a cell that a copy covers: the offsets from begin up to, but not including, end. sum is
// the checksum of its batches there, and sum.N their number.
type member struct {
	copy       int // index in the list of copies
	begin, end int64
	sum        digest.Sum
}

// compare returns the first difference in the cell. It only compares copies that cover the same offsets,
// so that a replica doesn't count as different just because it lags or has a higher log start offset.
func (c cell) compare() (d difference, differ bool) {
	for len(c.copies) > 0 {
		first := c.copies[0]
		var alike, rest []member
		for _, m := range c.copies {
			if m.begin == first.begin && m.end == first.end {
				alike = append(alike, m)
			} else {
				rest = append(rest, m)
			}
		}
		if d, differ := c.vote(alike); differ {
			return d, true
		}
		c.copies = rest
	}
	return d, false
}

// vote finds the copies whose checksum differs from the majority's checksum.
func (c cell) vote(members []member) (d difference, differ bool) {
	votes := map[digest.Sum]int{}
	for _, m := range members {
		votes[m.sum]++
	}
	if len(votes) == 1 {
		return d, false
	}
	majority := members[0].sum
	tie := false
	for sum, n := range votes {
		switch {
		case sum == majority:
		case n > votes[majority]:
			majority = sum
			tie = false
		case n == votes[majority]:
			tie = true
		}
	}
	if tie {
		return c.breakTie(members), true
	}
	d = difference{first: members[0].begin, last: members[0].end - 1, lacks: true}
	located := true // whether all odd copies so far lack the same single batch
	for _, m := range members {
		if m.sum == majority {
			continue
		}
		missing := majority.Minus(m.sum)
		first, last, singleBatch := missing.Locate(c.first, c.width)
		sameAsOtherOddCopies := len(d.odd) == 0 || d.first == first && d.last == last
		located = located && singleBatch && sameAsOtherOddCopies
		if located {
			d.first = first
			d.last = last
		} else {
			d.first = members[0].begin
			d.last = members[0].end - 1
		}
		d.odd = append(d.odd, m.copy)
		d.lacks = d.lacks && missing.N > 0
		// Fewer batches could also mean different batches, unless exactly one batch or all of them are missing.
		d.provesLoss = d.provesLoss || missing.N > 0 && (singleBatch || m.sum.N == 0)
	}
	d.exact = located
	return d, true
}

// breakTie compares copies without a majority. If there are two, and one lacks a single batch or all
// batches, that copy is the odd one. Otherwise it is unknown which copy is wrong.
func (c cell) breakTie(members []member) difference {
	d := difference{first: members[0].begin, last: members[0].end - 1}
	if len(members) != 2 {
		return d
	}
	a, b := members[0], members[1]
	if a.sum.N < b.sum.N {
		a, b = b, a // b has fewer batches
	}
	missing := a.sum.Minus(b.sum)
	first, last, singleBatch := missing.Locate(c.first, c.width)
	if singleBatch {
		d.first = first
		d.last = last
		d.exact = true
	}
	d.lacks = missing.N > 0
	if d.lacks && (singleBatch || b.sum.N == 0) {
		d.odd = []int{b.copy}
		d.provesLoss = true
	}
	return d
}
