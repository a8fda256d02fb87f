package facts

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// reserveRoomForMarkers sets RoomForMarkers where a repair may give up the end of a log, whatever has taken it. With
// ZooKeeper, no file lists the replicas, and the operator decides whether there are more.
func (s *Report) reserveRoomForMarkers(ctx context.Context) {
	for _, replicas := range s.Partitions() {
		if !slices.ContainsFunc(replicas, (*Replica).mayLackUnknownEnd) {
			continue
		}
		ahead, allReplicasGiven := furthestLoaded(replicas)
		if mayBeAll := allReplicasGiven || !ahead.Copies.Known; !mayBeAll {
			continue
		}
		for _, end := range s.furthestUsableEnds(ctx, replicas) {
			switch {
			case !end.isGivenUp:
			case end.openTransactions > 0:
				end.RoomForMarkers = end.roomForMarkers(replicas)
			case end.Name.Topic == transactionTopic && end.EndIsTorn:
				// The repair removes the torn end. A placeholder still shows the next check that states were lost there.
				end.RoomForMarkers = offsets.Between(end.offset, end.offset+1)
			}
		}
	}
}

// mayLackUnknownEnd reports whether the log of a crashed broker ends too early or in damage. After a clean shutdown, the
// recovery point shows the real end, so each lost marker has its own offset.
func (r *Replica) mayLackUnknownEnd() bool {
	if !r.loadedAsPartition() || r.Name.IsMetadata() || !situation.HasCrashed(r.Partition) {
		return false
	}
	return r.HasProvedLostEnd() || r.State.LostEnd() != nil || r.trailingDamage() != nil || r.hasAbortPastEnd()
}

// hasAbortPastEnd reports whether a .txnindex shows that a log went on, and that log needs a repair for any reason. The repair
// then ends the open transactions, even if no other file shows that the end is lost.
func (r *Replica) hasAbortPastEnd() bool {
	return r.hasOtherDamage() && r.Abandoned == nil && r.indexedAbortsFrom(r.State.EndOffset) != nil
}

// usableEnd is where the batches of a replica end that a repair can keep.
type usableEnd struct {
	*Replica
	offset int64
	// isGivenUp means that later offsets have existed, which a repair gives up unless another copy has them.
	isGivenUp        bool
	openTransactions int64
	// endsWithCorrectedBatch means that a repair can correct the damage at the end of the newest segment.
	endsWithCorrectedBatch bool
}

// furthestUsableEnds returns the ends of the replicas that are furthest ahead. At least one replica must be loaded.
func (s *Report) furthestUsableEnds(ctx context.Context, replicas []*Replica) (ends []usableEnd) {
	for _, r := range replicas {
		if r.loadedAsPartition() {
			ends = append(ends, s.usableEndOf(ctx, r))
		}
	}
	compare := func(a, b usableEnd) int {
		return cmp.Or(cmp.Compare(a.lastEpoch(), b.lastEpoch()), cmp.Compare(a.offset, b.offset))
	}
	furthest := slices.MaxFunc(ends, compare)
	return slices.DeleteFunc(ends, func(end usableEnd) bool { return compare(end, furthest) < 0 })
}

func (s *Report) usableEndOf(ctx context.Context, r *Replica) usableEnd {
	end := usableEnd{Replica: r, offset: r.State.EndOffset}
	if !r.mayLackUnknownEnd() {
		return end
	}
	damage := r.trailingDamage()
	switch {
	case r.LostEnd: // a repair keeps the same batches as startup
		end.offset = r.endBeforeTrailingDamage()
		end.openTransactions = r.countOpenTransactions()
	case s.InDepth(r.Name) && r.Partition.Newest() != nil:
		end.readLastBatches(ctx)
	}
	damageIsRewritten := damage != nil && r.hasOtherDamage() && r.Abandoned == nil && !end.endsWithCorrectedBatch
	damageWasAcknowledged := damage != nil && r.checkpointedEnd() > end.offset
	lossIsProved := r.HasProvedLostEnd() || r.State.LostEnd() != nil || r.hasAbortPastEnd()
	end.isGivenUp = lossIsProved || damageWasAcknowledged || damageIsRewritten
	return end
}

// readLastBatches is for a log with other damage, which a repair skips or corrects, whereas startup may truncate the log
// there. It begins at the latest producer snapshot that has a segment.
func (end *usableEnd) readLastBatches(ctx context.Context) {
	isOpen := map[int64]bool{} // by producer
	var logs []logdir.Entry
	for _, segment := range slices.Backward(end.Partition.Segments) {
		if segment.Log == nil {
			continue
		}
		logs = append(logs, *segment.Log)
		end.offset = segment.BaseOffset
		if producers, ok := window.Producers(segment); ok {
			for _, p := range producers {
				isOpen[p.ProducerID] = p.InTransaction()
			}
			break
		}
	}
	for e, err := range intact.Read(ctx, intact.Logs(logs, end.Partition), intact.Options{Heal: true, MayBeCompacted: true}) {
		if err != nil {
			break // the check of the files has reported it
		}
		end.offset = e.Last + 1
		end.endsWithCorrectedBatch = e.Healed != nil && e.ToPosition == end.Partition.Newest().Log.Size
		if e.Batch.IsTransactional() && e.Records > 0 {
			isOpen[e.Batch.ProducerID] = !e.Batch.IsControl()
		}
	}
	for _, open := range isOpen {
		if open {
			end.openTransactions++
		}
	}
}

// roomForMarkers allows for a .txnindex that has outlasted the end of its log, in any of the replicas. A repair writes an
// abort marker at the offset that the index names, and puts no other marker there.
func (end *usableEnd) roomForMarkers(replicas []*Replica) offsets.Spans {
	logEnd := end.offset
	aborts := map[int64]indexfile.TxnEntry{} // by the offset of the marker
	for _, other := range replicas {
		for _, abort := range other.indexedAbortsFrom(logEnd) {
			aborts[abort.LastOffset] = abort
		}
	}
	roomEnd := logEnd + end.openTransactions
	for _, marker := range slices.Sorted(maps.Keys(aborts)) {
		switch endsOpenTransaction := aborts[marker].FirstOffset < logEnd; {
		case endsOpenTransaction && marker >= roomEnd:
			// A placeholder follows, because a last batch after a gap may look as if its offset were damaged.
			roomEnd = marker + 2
		case !endsOpenTransaction && marker < roomEnd:
			roomEnd++
		}
	}
	return offsets.Between(logEnd, roomEnd)
}

// indexedAbortsFrom returns the entries whose markers are at or after an offset. Their .txnindex may have lost its log.
func (r *Replica) indexedAbortsFrom(offset int64) (aborts []indexfile.TxnEntry) {
	if !r.loadedAsPartition() {
		return nil
	}
	for _, segment := range slices.Backward(r.Partition.Segments) {
		if segment.TxnIndex != nil {
			aborts = append(aborts, abortsInIndex(segment, offset)...)
		}
		if segment.BaseOffset <= offset {
			break
		}
	}
	return aborts
}

func abortsInIndex(segment logdir.Segment, offset int64) (aborts []indexfile.TxnEntry) {
	file, size, err := segment.TxnIndex.Open()
	if err != nil {
		return nil // the check of the files has reported it
	}
	defer file.Close()
	for entry, err := range indexfile.NewTxnReader(file, size, segment.BaseOffset).Entries() {
		fitsSegment := entry.LastOffset-segment.BaseOffset <= math.MaxInt32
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
