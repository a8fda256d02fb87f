package refetch

import (
	"io"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// After a clean shutdown, the broker keeps the indexes of the active segment as they are, and appends to them. Entries
// for records that the log has lost then get in the way:
//
//	.index      the next entry has a lower offset, so the append fails with an InvalidOffsetException
//	.timeindex  likewise, if the new records have later timestamps than the lost ones
//	.txnindex   the entries are repeated, or hide other records that get the same offsets
//
// The files are read here, because the check takes such entries for evidence of the loss, and needn't report them.

// keepsEntriesPastEnd reports whether startup leaves the active segment with an index entry at or after the log end offset.
func keepsEntriesPastEnd(r *survey.Replica) bool {
	prediction := r.CheckResult.Prediction
	if prediction == nil || r.Listing == nil {
		return false
	}
	active := r.Listing.AfterSwaps().Newest()
	if active == nil {
		return false
	}
	rebuildsIt := func(d startup.Decision) bool { return d.File == active.Log.Path && d.Rebuilds() }
	if slices.ContainsFunc(prediction.Decisions, rebuildsIt) {
		return false
	}
	return highestIndexedOffset(active) >= prediction.LogEnd
}

// highestIndexedOffset returns the highest offset in any index of a segment, or −1. A file that can't be read has a
// finding of its own.
func highestIndexedOffset(s *logdir.Segment) int64 {
	highest := int64(-1)
	note := func(file *logdir.Entry, read func(io.ReaderAt, int64) (int64, error)) {
		if parsed := logdir.Parse(file, read); parsed.OK() {
			highest = max(highest, parsed.Value)
		}
	}
	note(s.Index, func(f io.ReaderAt, size int64) (int64, error) {
		return highestIn(&indexfile.NewOffsetReader(f, size, s.BaseOffset).Reader, func(e indexfile.OffsetEntry) int64 { return e.Offset }), nil
	})
	note(s.TimeIndex, func(f io.ReaderAt, size int64) (int64, error) {
		return highestIn(&indexfile.NewTimeReader(f, size, s.BaseOffset).Reader, func(e indexfile.TimeEntry) int64 { return e.Offset }), nil
	})
	note(s.TxnIndex, func(f io.ReaderAt, size int64) (int64, error) {
		return highestIn(&indexfile.NewTxnReader(f, size, s.BaseOffset).Reader, func(e indexfile.TxnEntry) int64 { return e.LastOffset }), nil
	})
	return highest
}

func highestIn[E any](index *indexfile.Reader[E], offsetOf func(E) int64) int64 {
	highest := int64(-1)
	for e, err := range index.Entries() {
		if err == nil {
			highest = max(highest, offsetOf(e))
		}
	}
	return highest
}
