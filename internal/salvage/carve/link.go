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
// torn if an incomplete batch follows it. Its from and to are byte positions, first and last are offsets, and
// head and tail are the sequences of its producers at its beginning and its end.
//
// A source is one of the scanned images or files, and a sector has 512 bytes. A group is a set of runs that are
// known to belong together; its beginning and ending are the runs with its lowest and highest offsets. expected
// returns the offset after the last one of a run or group. compareProducers returns producerContinues if a
// producer's sequence continues from one run into the other, unknown if they share no producer, and otherwise a
// contradiction.

// link finds out which runs belong to one partition.
func (f *finder) link(ctx context.Context) error {
	f.byFirst = slices.Clone(f.runs)
	slices.SortStableFunc(f.byFirst, func(a, b *run) int { return cmp.Compare(a.first, b.first) })
	f.groups = newGroups(f.runs)
	for _, p := range f.copied { // pairs of runs that have the same batches
		f.groups.join(p.a, p.b)
	}
	for i, r := range f.runs {
		if err := ctx.Err(); err != nil {
			return err
		}
		// The file system may have stored the batch after r in two pieces. joinCutBatch looks for the second piece
		// just before another run, next.
		joined, next, err := f.joinCutBatch(r)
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
	f.joinDamagedLogs()
	// Stronger evidence goes first: a producer that continues, and only then offsets alone.
	f.joinConsecutive(producerContinues)
	f.joinConsecutive(unknown)
	return nil
}

// damagedBetween reports whether run a and the next run in the source, b, belong to one file with damage
// between them. It accepts two kinds of damage: a batch in which only the length is wrong, and a damaged
// header after which a producer continues its sequence.
func (f *finder) damagedBetween(a, b *run) (bool, error) {
	size := b.from - a.to
	// If a ends at a sector boundary, the bytes after it may just be another file. maxCut is the size of the
	// largest batch to consider.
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
		// Zeros up to the next sector are the end of a file, and not damage.
		hasData := len(rest) >= recordbatch.HeaderSize && len(bytes.Trim(rest, "\x00")) > 0
		return hasData && compareProducers(a, b) == producerContinues, err
	}
	if between.Offset < a.expected() || between.LastOffset() >= b.first || !f.spend(size) { // spend charges the read budget
		return false, nil
	}
	data, err := f.read(a.source, a.to, size)
	if err != nil || int64(len(data)) < size {
		return false, err
	}
	// If the checksum fits all bytes up to b, they are one batch with a wrong length.
	// sumOf returns the CRC table for the batch's format, and the position in the batch at which the checksum
	// starts.
	s := sumOf(&between)
	return crc32.Checksum(data[s.start:], s.table) == between.CRC, nil
}

// joinDamagedLogs joins the runs of each source that is itself a damaged log, not
// an image of a disk: it begins with a batch, offsets rise from run to run, and
// the producers continue, if there are any.
func (f *finder) joinDamagedLogs() {
	for first := 0; first < len(f.runs); {
		next := first + 1
		isOneLog := f.runs[first].from == 0
		for ; next < len(f.runs) && f.runs[next].source == f.runs[first].source; next++ {
			a, b := f.runs[next-1], f.runs[next]
			by := compareProducers(a, b)
			noProducers := len(a.tail)+len(b.head) == 0
			isOneLog = isOneLog && b.first > a.last && (by == producerContinues || by == unknown && noProducers)
		}
		for i := first + 1; isOneLog && i < next; i++ {
			f.groups.join(int32(first), int32(i))
			f.runs[i-1].torn = false
		}
		first = next
	}
}

// joinConsecutive joins two groups if the offsets of the second continue where the first ends, and if
// comparing their producers gives the evidence by. The second group must begin a file, and the first must
// end one. If several groups fit, none is joined.
func (f *finder) joinConsecutive(by evidence) {
	all := f.groups.all()
	begin, end := make(map[int64][]*group), make(map[int64][]*group)
	for _, g := range all {
		// A file begins at a sector boundary, but its first batch may seem to begin a few bytes away from it. Up
		// to zerosAtEnds (7) bytes after the boundary are accepted. So are up to 16 bytes before it, because the
		// checksum doesn't cover the start of a batch, so bytes of another file can pass for it
		// (mayHaveForeignOffset).
		if from := g.beginning.from; from%sector <= zerosAtEnds || mayHaveForeignOffset(from) {
			begin[g.first] = append(begin[g.first], g)
		}
		if !g.ending.torn {
			end[g.expected()] = append(end[g.expected()], g)
		}
	}
	type link struct{ a, b *group }
	var links []link
	fit := func(a, b *group) bool {
		return positionsFit(a.ending, b.beginning) && compareProducers(a.ending, b.beginning) == by
	}
	for _, a := range all {
		// b must be the only possible successor of a, and a the only possible predecessor of b.
		b := only(begin[a.expected()], func(other *group) bool { return fit(a, other) })
		if !a.ending.torn && b != nil && a == only(end[b.first], func(other *group) bool { return fit(other, b) }) {
			links = append(links, link{a, b})
		}
	}
	for _, l := range links {
		f.groups.join(l.a.ending.number, l.b.beginning.number)
	}
}

// positionsFit reports whether b may come after a, judging by their positions on the disk. That is so if b
// begins at a sector boundary, like a file. It is also so if a ends and b begins at the same position within
// a sector: the file was then fragmented so near the edge of a batch that foreign bytes happened to complete it.
func positionsFit(a, b *run) bool { return b.from%sector == 0 || b.from%sector == a.to%sector }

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
