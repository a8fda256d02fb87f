package facts

import (
	"maps"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
)

// reserveRoomForMarkers sets RoomForMarkers where a repair may give up a lost end. With ZooKeeper, no file lists the
// replicas, and the operator decides whether there are more.
func (s *Report) reserveRoomForMarkers() {
	for _, replicas := range s.Partitions() {
		open, allReplicasGiven := openAfterCrash(replicas)
		for _, r := range open {
			mayBeAll := allReplicasGiven || !r.Copies.Known
			if mayBeAll && r.HasProvedLostEnd() {
				r.RoomForMarkers = r.roomForMarkers(replicas)
			}
		}
	}
}

// roomForMarkers allows for a .txnindex that has outlasted the end of its log, in any of the replicas. A repair writes an
// abort marker at the offset that the index names, and puts no other marker there.
func (r *Replica) roomForMarkers(replicas []*Replica) offsets.Spans {
	logEnd := r.State.EndOffset
	aborts := map[int64]indexfile.TxnEntry{} // by the offset of the marker
	for _, other := range replicas {
		for _, abort := range other.indexedAbortsFrom(logEnd) {
			aborts[abort.LastOffset] = abort
		}
	}
	end := logEnd + r.countOpenTransactions()
	for _, marker := range slices.Sorted(maps.Keys(aborts)) {
		switch endsOpenTransaction := aborts[marker].FirstOffset < logEnd; {
		case endsOpenTransaction && marker >= end:
			// A placeholder follows, because a last batch after a gap may look as if its offset were damaged.
			end = marker + 2
		case !endsOpenTransaction && marker < end:
			end++
		}
	}
	return offsets.Between(logEnd, end)
}

// indexedAbortsFrom returns the entries of the newest .txnindex whose markers are at or after an offset.
func (r *Replica) indexedAbortsFrom(offset int64) (aborts []indexfile.TxnEntry) {
	if !r.loadedAsPartition() {
		return nil
	}
	newest := r.Partition.Newest()
	if newest == nil || newest.TxnIndex == nil {
		return nil
	}
	file, size, err := newest.TxnIndex.Open()
	if err != nil {
		return nil // the check of the files has reported it
	}
	defer file.Close()
	for entry, err := range indexfile.NewTxnReader(file, size, newest.BaseOffset).Entries() {
		fitsSegment := entry.LastOffset-newest.BaseOffset <= math.MaxInt32
		if err != nil || !fitsSegment {
			break
		}
		if entry.LastOffset >= offset {
			aborts = append(aborts, entry)
		}
	}
	return aborts
}

func (r *Replica) countOpenTransactions() (open int64) {
	if r.Prediction != nil {
		return int64(len(r.Prediction.Open))
	}
	for _, f := range r.Findings {
		if f.Code == finding.TransactionOpen {
			open += f.Count()
		}
	}
	return open
}
