package carve

import (
	"bytes"
	"cmp"
	"context"
	"hash/crc32"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// A scan of a disk image finds runs (series of consecutive batches), but no file names. This file
// groups the runs that belong to one partition, by checksums, offsets and producer sequences. A run is
// torn if an incomplete batch follows it.

// link finds out which runs belong to one partition.
func (f *finder) link(ctx context.Context) error {
	f.byFirst = slices.Clone(f.runs)
	slices.SortStableFunc(f.byFirst, func(a, b *run) int { return cmp.Compare(a.first, b.first) })
	f.groups = newGroups(f.runs)
	for _, p := range f.copied {
		f.groups.join(p.a, p.b)
	}
	for i, r := range f.runs {
		if err := ctx.Err(); err != nil {
			return err
		}
		joined, next, err := f.cutBatch(r)
		if err != nil {
			return err
		}
		if joined != nil {
			r.torn = false
			f.groups.joinCut(joined, r.number, next.number)
			continue
		}
		if i+1 == len(f.runs) {
			break
		}
		damaged, err := f.damagedBetween(r, f.runs[i+1])
		if err != nil {
			return err
		}
		if damaged {
			r.torn = false
			f.groups.join(r.number, r.number+1)
		}
	}
	f.damagedLogs()
	f.follow(goesOn)
	f.follow(unknown)
	return nil
}

// damagedBetween reports whether run a and the next one in the source, b, belong
// to one file with damage between them. The bytes there must be
// a batch with only a wrong length, or one with a damaged header while a
// producer continues after it. An intact header that leads elsewhere belongs to
// a batch in two pieces, and zeros up to the next sector are the end of a file.
func (f *finder) damagedBetween(a, b *run) (bool, error) {
	size := b.from - a.to
	if a.source != b.source || a.to%sector == 0 || size > maxCut || b.first <= a.last {
		return false, nil
	}
	head, err := f.read(a.source, a.to, min(size, recordbatch.HeaderSize))
	if err != nil || int64(len(head)) < recordbatch.HeaderSize {
		return false, err
	}
	var between recordbatch.Batch
	if !recordbatch.LikelyHeader(&between, head, a.to) {
		rest, err := f.read(a.source, a.to, sector-a.to%sector)
		return len(rest) >= recordbatch.HeaderSize && len(bytes.Trim(rest, "\x00")) > 0 && compare(a, b) == goesOn, err
	}
	if between.Offset < a.expected() || between.LastOffset() >= b.first || !f.affords(size) {
		return false, nil
	}
	data, err := f.read(a.source, a.to, size)
	if err != nil || int64(len(data)) < size {
		return false, err
	}
	s := sumOf(&between)
	return crc32.Checksum(data[s.start:], s.table) == between.CRC, nil
}

// damagedLogs joins the runs of each source that is itself a damaged log, not
// an image of a disk: it begins with a batch, offsets rise from run to run, and
// the producers continue, if there are any.
func (f *finder) damagedLogs() {
	for first := 0; first < len(f.runs); {
		next := first + 1
		one := f.runs[first].from == 0
		for ; next < len(f.runs) && f.runs[next].source == f.runs[first].source; next++ {
			a, b := f.runs[next-1], f.runs[next]
			by := compare(a, b)
			one = one && b.first > a.last && (by == goesOn || by == unknown && len(a.tail)+len(b.head) == 0)
		}
		for i := first + 1; one && i < next; i++ {
			f.groups.join(int32(first), int32(i))
			f.runs[i-1].torn = false
		}
		first = next
	}
}

// follow joins two groups if the offsets of the second continue where the
// first ends, and the producers match: they continue (goesOn), or there are none in
// common (unknown). The second group must begin a file, and the first must end
// one. If several groups fit, none is joined.
func (f *finder) follow(by evidence) {
	all := f.groups.all()
	begin, end := make(map[int64][]*group), make(map[int64][]*group)
	for _, g := range all {
		if from := g.beginning.from; from%sector <= zerosAtEnds || mayHaveForeignOffset(from) {
			begin[g.first] = append(begin[g.first], g)
		}
		if !g.ending.torn {
			end[g.expected()] = append(end[g.expected()], g)
		}
	}
	type link struct{ a, b *group }
	var links []link
	for _, a := range all {
		b := only(begin[a.expected()], func(b *group) bool { return follows(a.ending, b.beginning) && compare(a.ending, b.beginning) == by })
		if !a.ending.torn && b != nil && a == only(end[b.first], func(a *group) bool { return follows(a.ending, b.beginning) && compare(a.ending, b.beginning) == by }) {
			links = append(links, link{a, b})
		}
	}
	for _, l := range links {
		f.groups.join(l.a.ending.number, l.b.beginning.number)
	}
}

// follows reports whether b may come after a, judging by their places on the
// disk. Either b begins a file. Or both are cut at the same place in a sector,
// so near to the start or end of a batch that bytes of another file complete
// it.
func follows(a, b *run) bool { return b.from%sector == 0 || b.from%sector == a.to%sector }

// only returns the only element that ok accepts, or nil if there are none or
// several.
func only(all []*group, ok func(*group) bool) (one *group) {
	for _, g := range all {
		switch {
		case !ok(g):
		case one != nil:
			return nil
		default:
			one = g
		}
	}
	return one
}
