package lookup

import (
	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/sanity"
)

// This file runs the full check of the searched segment's indexes, to explain a wrong entry.

// reportIndexFaults reports what is wrong with the indexes of the open segment. The lookup itself
// only notices that an entry is wrong, so the findings come from the check that sanity-check uses.
func (l *lookup) reportIndexFaults() {
	if x := l.checkedIndexes(); x != nil {
		for _, f := range append(x.Faults(), x.Damage...) {
			l.reportChecked(f)
		}
	}
}

// explainLongScan reports an .index that has lost its entries, or ends in zeros. That takes all of both indexes, so it is
// only checked if the scan has gone well past the last entry, or if a broker would read the zeros.
func (l *lookup) explainLongScan(w *Walk) {
	search := &w.Offset
	pastLastEntry := search.State == IndexEmpty || search.State == IndexUsed && search.Slot == search.Entries-1
	usualDistance := w.StartPosition / int64(max(search.Entries, 1))
	isLong := pastLastEntry && w.lastSkipped-w.StartPosition > usualDistance
	p, s := l.partition, w.Segment
	brokerReadsZeros := search.Zeros > 0 && p.useOf(s) == indexcheck.Trusted
	if !isLong && !brokerReadsZeros {
		return
	}
	pairing := indexcheck.NewPairing(p.listing, p.known, s.Log, l.open.log, l.open.size, p.store.LikelyInterval)
	if pairing == nil {
		return
	}
	entries := indexcheck.ReadOffsets(s.Index, s.BaseOffset)
	if entries != nil && pairing.Finding(entries, indexcheck.TimeEntriesIn(s.TimeIndex, s.BaseOffset)) != nil {
		l.reportIndexFaults()
	}
}

// rejectEntry reports why entry number slot doesn't fit the log. It returns IndexLies if the entry is wrong, and
// IndexAtDamage if the log is damaged or truncated where the entry leads. In both cases, the lookup then ignores the
// entry, and scans the segment from its beginning.
func (l *lookup) rejectEntry(kind indexfile.Kind, slot int) IndexState {
	l.reportIndexFaults()
	check := l.checkOf(kind)
	if check == nil {
		return IndexLies
	}
	leadsToDamage := check.Entry(slot).Status != indexcheck.Wrong && l.logDamaged()
	if l.logWasCut() || leadsToDamage {
		return IndexAtDamage
	}
	return IndexLies
}

// logWasCut reports whether an otherwise valid .index has entries past the end of the log, which shows that the log was
// once longer. The indexes must have been checked.
func (l *lookup) logWasCut() bool {
	offsets := l.checkedIndexes().Offsets
	return offsets != nil && offsets.Outlives()
}

// checkOf returns the check of one index of the open segment, or nil if it can't be checked.
func (l *lookup) checkOf(kind indexfile.Kind) indexcheck.Checker {
	switch x := l.checkedIndexes(); {
	case x == nil:
	case kind == indexfile.Offset && x.Offsets != nil:
		return x.Offsets
	case kind == indexfile.Time && x.Times != nil:
		return x.Times
	}
	return nil
}

// checkedIndexes checks the indexes of the open segment, once. It returns nil with
// Options.NoIndex, or if the context was cancelled.
func (l *lookup) checkedIndexes() *checks.Indexes {
	f := l.open
	if f.checked == nil && !l.options.NoIndex {
		f.checked = l.checkIndexes()
	}
	return f.checked
}

// checkIndexes checks the indexes that the lookup uses: the .index, and for a lookup by time also the
// .timeindex.
func (l *lookup) checkIndexes() *checks.Indexes {
	segment := l.open.segment.Only(logdir.KindOffsetIndex)
	if l.result.Target.ByTime {
		segment.TimeIndex = l.open.segment.TimeIndex
	}
	listing := l.partition.listing
	// A .swap file has the same offsets as the segments that it replaces. Leave those out of the listing,
	// so that the check doesn't report an overlap when the user has named the .swap file.
	// listing is the whole directory, and l.partition.Segments has only the segments that the lookup searches.
	if segment.Log.ParsedName.Suffix == logdir.Swap {
		listing = new(*listing)
		listing.Segments = l.partition.Segments
	}
	x, err := sanity.In(l.partition.store).CheckSegment(l.ctx, listing, &segment, 1) // 1 worker
	if err != nil {
		return nil // the context has ended, which the next read reports
	}
	return x
}
