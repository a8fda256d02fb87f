package carve

import (
	"bytes"
	"cmp"
	"context"
	"hash/crc32"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// A scan of a disk image finds runs, but no file names. This file groups the runs that belong to one partition, by
// checksums, offsets and producer sequences.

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
		// just before another run, next. If an incomplete batch follows r, it also marks r as torn.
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
	// Stronger evidence goes first: a producer whose sequence continues from one run into the next. Only then are runs
	// that share no producer (unknown) joined by their offsets alone. Runs with contradicting producers stay apart.
	f.joinConsecutive(producerContinues)
	f.joinConsecutive(unknown)
	return nil
}

// damagedBetween reports whether run a and the next run in the source, b, belong to one file with damage
// between them. It accepts two kinds of damage: a damaged header after which a producer continues its sequence,
// and a batch in which only the length is wrong.
func (f *finder) damagedBetween(a, b *run) (bool, error) {
	size := b.from - a.to
	endsAtSector := a.to%sector == 0 // the bytes after a may then just be another file
	tooFarApart := size > maxBatchSize
	if a.source != b.source || endsAtSector || tooFarApart || b.first <= a.last {
		return false, nil
	}
	header, err := f.read(a.source, a.to, min(size, recordbatch.HeaderSize))
	if err != nil || int64(len(header)) < recordbatch.HeaderSize {
		return false, err
	}
	var between recordbatch.Batch
	if recordbatch.LikelyHeader(&between, header, a.to) {
		return f.onlyLengthWrong(a, &between, b)
	}
	// Either the header is damaged, or the file ends with a. In that case, zeros fill the rest of the sector.
	rest, err := f.read(a.source, a.to, sector-a.to%sector)
	fileGoesOn := len(rest) >= recordbatch.HeaderSize && len(bytes.Trim(rest, "\x00")) > 0
	return fileGoesOn && compareProducers(a, b) == producerContinues, err
}

// onlyLengthWrong reports whether all bytes between the runs a and b are one batch, with the given header. That
// is so if its offsets fit between the runs, and its checksum matches these bytes, whatever length it declares.
// Once the budget for such extra reads is used up, it reports false.
func (f *finder) onlyLengthWrong(a *run, header *recordbatch.Batch, b *run) (bool, error) {
	size := b.from - a.to
	offsetsFit := header.Offset >= a.nextOffset() && header.LastOffset() < b.first
	if !offsetsFit || !f.spendReadBudget(size) {
		return false, nil
	}
	data, err := f.read(a.source, a.to, size)
	if err != nil || int64(len(data)) < size {
		return false, err
	}
	s := sumOf(header) // the CRC table for the batch's format, and the position at which the checksum starts
	return crc32.Checksum(data[s.start:], s.table) == header.CRC, nil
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
			noProducers := by == unknown && len(a.lastProducers)+len(b.firstProducers) == 0
			producersFit := by == producerContinues || noProducers
			isOneLog = isOneLog && b.first > a.last && producersFit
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
	beginningAt := make(map[int64][]*group)  // the groups that may begin a file, by their first offset
	endingBefore := make(map[int64][]*group) // the groups that may end a file, by the offset after their last
	for _, g := range all {
		// A file begins at a sector boundary, but the scan may find its first batch slightly off. The group may begin
		// up to zerosAtEnds (7) bytes after the boundary. It may also begin up to 16 bytes before it
		// (mayHaveForeignOffset): no checksum covers the start of a batch, so bytes of another file can pass for it.
		if from := g.firstRun.from; from%sector <= zerosAtEnds || mayHaveForeignOffset(from) {
			beginningAt[g.first] = append(beginningAt[g.first], g)
		}
		if !g.lastRun.torn {
			endingBefore[g.nextOffset()] = append(endingBefore[g.nextOffset()], g)
		}
	}
	type link struct{ a, b *group }
	var links []link
	fit := func(a, b *group) bool {
		return positionsFit(a.lastRun, b.firstRun) && compareProducers(a.lastRun, b.firstRun) == by
	}
	for _, a := range all {
		// b must be the only possible successor of a, and a the only possible predecessor of b.
		b := only(beginningAt[a.nextOffset()], func(other *group) bool { return fit(a, other) })
		if !a.lastRun.torn && b != nil && a == only(endingBefore[b.first], func(other *group) bool { return fit(other, b) }) {
			links = append(links, link{a, b})
		}
	}
	for _, l := range links {
		f.groups.join(l.a.lastRun.number, l.b.firstRun.number)
	}
}

// positionsFit reports whether b may come after a, judging by their positions on the disk. That is so if b begins
// at a sector boundary, like a file. It is also so if a ends and b begins at the same position within a sector, as
// two fragments of one file do. The file is then split within a few bytes of the edge of a batch, and the bytes
// next to the fragment on the disk happen to complete that batch, so that it doesn't look cut.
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
