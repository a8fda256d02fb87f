package lookup

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/sanity"
)

// A lookup finds an offset or a timestamp in a partition through the indexes, as a broker does. l.open is the
// segment that it is searching. This file runs the full check of that segment's indexes, to explain a wrong
// entry.

// reportIndexFaults reports what is wrong with the indexes of the open segment. The lookup itself
// only notices that an entry is wrong, so the findings come from the check that sanity-check uses.
func (l *lookup) reportIndexFaults() {
	if x := l.checkedIndexes(); x != nil {
		// Faults are the warnings and errors about the indexes, and Damage those about the .log.
		for _, f := range append(x.Faults(), x.Damage...) {
			l.report(f)
		}
	}
}

// checkedIndexes checks the indexes of the open segment, once. It returns nil with
// Options.NoIndex, or if the context was cancelled.
func (l *lookup) checkedIndexes() *sanity.Indexes {
	f := l.open
	if f.checked == nil && !l.options.NoIndex {
		f.checked = l.checkIndexes()
	}
	return f.checked
}

// checkIndexes checks the indexes that the lookup uses: the .index, and for a lookup by time also the
// .timeindex.
func (l *lookup) checkIndexes() *sanity.Indexes {
	segment := l.open.segment.Only(logdir.KindOffsetIndex)
	if l.result.Target.ByTime {
		segment.TimeIndex = l.open.segment.TimeIndex
	}
	listing := l.partition.listing
	// A .swap file has the same offsets as the segments that it replaces. Leave those out of the listing,
	// so that the check doesn't report an overlap when the user has named the .swap file.
	// listing is the whole directory, and l.partition.Segments has only the segments that the lookup searches.
	if segment.Log.File.Suffix == logdir.Swap {
		listing = new(*listing)
		listing.Segments = l.partition.Segments
	}
	x, err := sanity.CheckSegment(l.ctx, l.partition.store, listing, &segment, 1) // 1 worker
	if err != nil {
		return nil // the context has ended, which the next read reports
	}
	return x
}
