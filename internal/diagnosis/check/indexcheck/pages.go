package indexcheck

import (
	"math"
	"slices"
)

// pageSize is the unit in which file systems lose data, or write it to the wrong file.
const pageSize = 4096

// fewPages is the number of pages up to which every page of an index is sampled.
const fewPages = 16

// point has the two values of an entry that must rise. One is its offset, and the other its position,
// timestamp or last stable offset.
type point struct{ offset, value int64 }

// sampler is given all entries of an index, and chooses the sample that a quick check compares with
// the log.
//
// A page of zeros or garbage is easy to find, because it breaks the order of the entries. A page
// from another, similar index may keep the order, and checking every page against the log would be
// too slow. Two signs make such a page suspicious: the step (the difference between consecutive
// entries) at its boundary is unusual, or it shares fewer offsets with the segment's other index
// than the neighbouring pages do.
//
// The other index is the .timeindex for an .index, and the reverse.
type sampler struct {
	width      int    // of an entry, bytes
	slots      int    // entries so far
	last       point  // the previous entry
	all        []page // by page number
	boundaries []boundary
}

// page describes the entries that begin in one page.
type page struct {
	entries     int
	shared      int   // entries whose offset the other index has too
	lastWhole   int   // slot of the last entry that also ends here
	least, most point // the smallest and the largest step between its entries
}

// boundary is a step between two entries that aren't within one page.
type boundary struct {
	slot int // of the later entry
	page int // the later one
	step point
}

// add takes the next entry of the index. An entry can begin in one page and end in the next, because the page
// size isn't a multiple of every entry size.
func (p *sampler) add(at point) {
	begin := p.slots * p.width
	number, endsIn := begin/pageSize, (begin+p.width-1)/pageSize
	if number == len(p.all) {
		p.all = append(p.all, page{lastWhole: p.slots, least: point{math.MaxInt64, math.MaxInt64}})
	}
	own := &p.all[number]
	own.entries++
	if endsIn == number {
		own.lastWhole = p.slots
	}
	switch step := (point{at.offset - p.last.offset, at.value - p.last.value}); {
	case p.slots == 0: // the first entry has no step
	case (begin-p.width)/pageSize != endsIn: // the previous entry begins in an earlier page than this one ends in
		p.boundaries = append(p.boundaries, boundary{p.slots, endsIn, step})
	default:
		own.least = point{min(own.least.offset, step.offset), min(own.least.value, step.value)}
		own.most = point{max(own.most.offset, step.offset), max(own.most.value, step.value)}
	}
	p.slots, p.last = p.slots+1, at
}

// markShared notes that the other index has the offset of a slot too.
func (p *sampler) markShared(slot int) { p.all[slot*p.width/pageSize].shared++ }

// sample returns the slots to compare with the log, in order: the first and the last, one of each page that
// shares too few offsets, and the two around each unusual boundary. For a small index it returns one of every
// page.
func (p *sampler) sample() []int {
	if p.slots == 0 {
		return nil
	}
	slots := []int{0, p.slots - 1}
	for number := range p.all {
		if len(p.all) <= fewPages || p.sharesTooFew(number) {
			slots = append(slots, p.all[number].lastWhole)
		}
	}
	for _, s := range p.boundaries {
		if len(p.all) > fewPages && !p.usual(s) {
			slots = append(slots, s.slot-1, s.slot)
		}
	}
	slices.Sort(slots)
	return slices.Compact(slots)
}

// usual reports whether the step at a boundary is between the smallest and the largest step within the two pages
// next to it.
func (p *sampler) usual(s boundary) bool {
	a, b := &p.all[s.page-1], &p.all[min(s.page, len(p.all)-1)]
	offsetFits := min(a.least.offset, b.least.offset) <= s.step.offset && s.step.offset <= max(a.most.offset, b.most.offset)
	valueFits := min(a.least.value, b.least.value) <= s.step.value && s.step.value <= max(a.most.value, b.most.value)
	return offsetFits && valueFits
}

// sharesTooFew reports whether the fraction of a page's entries that the other index shares is below 3/4 of that
// fraction in a page next to it. For example, 50% next to 80% is too few. A neighbour with only a few shared
// offsets says nothing.
func (p *sampler) sharesTooFew(number int) bool {
	const enoughShared = 32
	own := &p.all[number]
	return slices.ContainsFunc(p.all[max(0, number-1):min(number+2, len(p.all))], func(near page) bool {
		return near.shared >= enoughShared && 4*own.shared*near.entries < 3*near.shared*own.entries
	})
}
