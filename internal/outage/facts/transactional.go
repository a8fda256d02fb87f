package facts

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// ShowsTransactions reports whether the replica's files show transactions, so that some lost offsets may have been markers.
// known is false if neither a batch nor a producer snapshot is left that could show them.
func (r *Replica) ShowsTransactions(lost offsets.Spans) (shows, known bool) {
	if r.Partition == nil || r.State == nil {
		return false, false
	}
	for _, end := range r.State.SegmentEnds {
		shows = shows || end.Transactional
		known = known || end.Batches > 0
	}
	hasAborts := func(s logdir.Segment) bool { return s.TxnIndex != nil && s.TxnIndex.Size > 0 }
	if shows || slices.ContainsFunc(r.Partition.Segments, hasAborts) {
		return true, true
	}
	hadTransaction := func(p statefile.ProducerEntry) bool { return p.InTransaction() || p.CoordinatorEpoch >= 0 }
	for _, file := range r.snapshotsAfter(lost) {
		snapshot := logdir.Parse(file, statefile.ReadProducerSnapshot)
		if snapshot.OK() && slices.ContainsFunc(snapshot.Value.Entries, hadTransaction) {
			return true, true
		}
		known = known || snapshot.OK()
	}
	return false, known
}

// snapshotsAfter returns the first producer snapshot after each of some offsets, which knows who has written it.
func (r *Replica) snapshotsAfter(spans offsets.Spans) (files []*logdir.Entry) {
	var previous int64
	for i := range r.Partition.Snapshots {
		file := &r.Partition.Snapshots[i]
		if spans.Touches(offsets.Span{First: previous, Last: file.ParsedName.BaseOffset - 1}) {
			files = append(files, file)
		}
		previous = file.ParsedName.BaseOffset
	}
	return files
}
