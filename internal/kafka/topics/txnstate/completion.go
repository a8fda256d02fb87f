package txnstate

import (
	"context"
	"maps"
	"math"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A coordinator only stores CompleteCommit or CompleteAbort once every partition of the transaction has its marker. So
// that record proves that the markers existed. This file finds it for a transaction that a partition shows as open.

// UnknownTime is the Open.PreviousMarker that is later than any transaction.
const UnknownTime = math.MaxInt64

// Open is a transaction that has no marker in one partition.
type Open struct {
	Topic      string
	Partition  int32
	ProducerID int64
	Epoch      int16
	// SpansRestart means that its batches have several leader epochs. If a marker was lost at that restart, they belong to several
	// transactions, which can have the same producer epoch before Kafka 4.
	SpansRestart bool
	// PreviousMarker is the timestamp of the producer's last marker in the partition, 0 if it has never had one, or
	// UnknownTime. It comes from a broker's clock, unlike the timestamps of the records.
	PreviousMarker int64
	// MarkerMayBeGone means that the marker of an earlier transaction may have been removed since PreviousMarker, by compaction
	// or together with a deleted topic of the same name.
	MarkerMayBeGone bool
	// OnCoordinatorClock means that the coordinator's own broker wrote the previous marker.
	OnCoordinatorClock bool
}

// Completion is the record with which a coordinator has completed a transaction, or else has prepared that.
type Completion struct {
	Path      string // of the partition of __transaction_state
	Timestamp int64
	Committed bool
	// MayBeLater means that the outcome may belong to a later transaction, because compaction or damage has left a gap before
	// the record, or because the open batches span a restart. It still proves that a marker is missing, but not which one.
	MayBeLater bool
	// MayBeEarlier means that the outcome is only a suggestion, because it may belong to an earlier transaction.
	MayBeEarlier bool
	// ByEpoch means that the producer epoch connects the record with the transaction, and no clock.
	ByEpoch bool
	// OnlyPrepared means that the coordinator has decided the outcome, but may not have sent the markers. That proves no loss.
	OnlyPrepared bool
}

// ReadCompletions replays the coordinators' logs, and returns the completions of those open transactions that have one.
func ReadCompletions(ctx context.Context, targets []*logdir.Target, open []Open) map[Open]Completion {
	byProducer, found := map[int64][]Open{}, map[Open]Completion{}
	for _, t := range open {
		byProducer[t.ProducerID] = append(byProducer[t.ProducerID], t)
	}
	isWanted := func(producerID int64) bool { return byProducer[producerID] != nil }
	latest := readDecisions(ctx, targets, isWanted, func(d decision) {
		for _, t := range byProducer[d.prepared.ProducerID] {
			switch earlier, hasEarlier := found[t]; {
			case !d.prepared.ends(t):
			case hasEarlier && !earlier.OnlyPrepared:
				if d.Committed != earlier.Committed {
					earlier.MayBeLater = earlier.MayBeLater || t.SpansRestart
					earlier.MayBeEarlier = earlier.MayBeEarlier || t.MarkerMayBeGone
					found[t] = earlier
				}
			default:
				d.MayBeLater = !d.ByEpoch && d.gaplessSince > t.PreviousMarker
				d.MayBeEarlier = !d.ByEpoch && !t.OnCoordinatorClock
				found[t] = d.Completion
			}
		}
	})
	maps.DeleteFunc(found, func(t Open, c Completion) bool { return c.mayBeOfAnother(t) && latest[t.ProducerID].mayBeAbout(t) })
	return found
}

// mayBeOfAnother reports whether the completion can't tell an open transaction from the one that its producer has pending. With two
// clocks, the previous transaction may only seem to have begun after its own marker. After a restart, the last batches may belong
// to the pending one.
func (c Completion) mayBeOfAnother(t Open) bool {
	mayHaveHadMarker := t.MarkerMayBeGone && !c.OnlyPrepared
	return !c.ByEpoch && (!t.OnCoordinatorClock || t.SpansRestart || mayHaveHadMarker)
}

// mayBeAbout reports whether the state has a pending transaction with the partition and the epoch of an open one.
func (s *State) mayBeAbout(t Open) bool {
	isPrepared := s.State == "PrepareCommit" || s.State == "PrepareAbort"
	switch {
	case !s.includes(t.Topic, t.Partition):
		return false
	case isPrepared && s.ClientVersion >= epochPerTransaction:
		return s.ProducerEpoch == t.Epoch+1
	}
	fencesProducer := s.State == "PrepareAbort" && s.ProducerEpoch == t.Epoch+1
	return s.ProducerEpoch == t.Epoch || fencesProducer
}

// ends reports whether a prepared commit or abort has sent a marker that would have ended an open transaction.
func (s *State) ends(t Open) bool {
	// Where several transactions share an epoch, each begins after the markers of the previous one.
	followsPreviousMarker := s.Start >= t.PreviousMarker && s.LastUpdate > t.PreviousMarker
	return s.mayBeAbout(t) && (s.ownsEpoch || followsPreviousMarker)
}
