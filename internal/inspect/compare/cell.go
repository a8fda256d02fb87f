package compare

import "github.com/kafsck/kafsck/internal/replicas/digest"

// A digest summarises a replica with checksums, so that replicas can be compared without their records.
// This file compares the checksums of one range of offsets, and finds the "odd" copies that differ from
// the majority. Checksums can be subtracted: if a copy lacks exactly one batch, the difference shows that
// batch's offsets.

// cell is a range of offsets for which a digest stores one checksum. Each copy of the partition
// covers all or part of it.
type cell struct {
	first, width int64
	copies       []member
}

// member is the part of a cell that a copy has.
type member struct {
	copy       int
	begin, end int64
	sum        digest.Sum
}

// compare compares copies that cover the same part of the cell, so a replica that
// lags or was trimmed earlier doesn't differ.
func (c *cell) compare() (d difference, differ bool) {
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

// vote finds the copies that differ from most others.
func (c *cell) vote(members []member) (d difference, differ bool) {
	votes := map[digest.Sum]int{}
	most, tie := members[0].sum, false
	for _, m := range members {
		votes[m.sum]++
	}
	if len(votes) == 1 {
		return d, false
	}
	for sum, n := range votes {
		switch {
		case sum == most:
		case n > votes[most]:
			most, tie = sum, false
		case n == votes[most]:
			tie = true
		}
	}
	d = difference{first: members[0].begin, last: members[0].end - 1, lacks: true}
	if tie {
		return c.pair(members), true
	}
	located := true
	for _, m := range members {
		if m.sum == most {
			continue
		}
		missing := most.Minus(m.sum)
		first, last, one := missing.Locate(c.first, c.width)
		if one && located && (len(d.odd) == 0 || d.first == first && d.last == last) {
			d.first, d.last = first, last
		} else {
			d.first, d.last, located = members[0].begin, members[0].end-1, false
		}
		d.odd = append(d.odd, m.copy)
		d.lacks = d.lacks && missing.N > 0
		d.proves = d.proves || missing.N > 0 && (one || m.sum.N == 0)
	}
	d.exact = located
	return d, true
}

// pair compares copies without a majority. The one that lacks a batch is considered wrong. If they
// differ otherwise, it is unknown which is wrong.
func (c *cell) pair(members []member) difference {
	d := difference{first: members[0].begin, last: members[0].end - 1}
	if len(members) != 2 {
		return d
	}
	a, b := members[0], members[1]
	if a.sum.N < b.sum.N {
		a, b = b, a
	}
	missing := a.sum.Minus(b.sum)
	first, last, one := missing.Locate(c.first, c.width)
	if one {
		d.first, d.last, d.exact = first, last, true
	}
	d.lacks = missing.N > 0
	if d.lacks && (one || b.sum.N == 0) {
		d.odd, d.proves = []int{b.copy}, true
	}
	return d
}
