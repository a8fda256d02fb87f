package txnstate

import (
	"context"
	"math"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/internal/topics/topiclog"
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
	// OnCoordinatorClock means that the coordinator's own broker wrote that marker.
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
	// ByEpoch means that the producer epoch connects the record with the transaction, and no clock.
	ByEpoch bool
	// OnlyPrepared means that the coordinator has decided the outcome, but may not have sent the markers. That proves no loss.
	OnlyPrepared bool
}

// ReadCompletions replays the coordinators' logs, and returns the completions of those open transactions that have one.
// It ignores errors, because an unreadable record proves nothing.
func ReadCompletions(ctx context.Context, dirs []*logdir.Dir, clusterID string, open []Open) map[Open]Completion {
	search := completionSearch{open: map[int64][]Open{}, found: map[Open]Completion{}, latest: map[int64]*State{}}
	for _, t := range open {
		search.open[t.ProducerID] = append(search.open[t.ProducerID], t)
	}
	logs, _ := topiclog.Logs(ctx, dirsOfCluster(dirs, clusterID), topics.TransactionState)
	for _, log := range logs {
		search.read(ctx, log)
	}
	for t := range search.found {
		// With two clocks, the previous transaction may only seem to have begun after its own marker. After a restart, the
		// last batches may belong to the pending one.
		latest := search.latest[t.ProducerID]
		mayStillRun := latest.ProducerEpoch == t.Epoch && latest.includes(t.Topic, t.Partition)
		if mayStillRun && (!t.OnCoordinatorClock || t.SpansRestart) {
			delete(search.found, t)
		}
	}
	return search.found
}

type completionSearch struct {
	open   map[int64][]Open // by producer id
	latest map[int64]*State
	found  map[Open]Completion
}

func (c *completionSearch) read(ctx context.Context, log topiclog.Log) {
	var nextOffset, gaplessSince int64
	_, _ = topiclog.Replay(ctx, []topiclog.Log{log}, topiclog.All, topiclog.Visitor{Record: func(r *topiclog.Record) {
		if r.Err != nil {
			return
		}
		if r.Offset != nextOffset {
			gaplessSince = r.Timestamp
		}
		nextOffset = r.Offset + 1
		if r.Value == nil || c.open[r.Value.Get("producerId").Int] == nil {
			return
		}
		state := stateOf(r)
		prepared := c.latest[state.ProducerID]
		c.latest[state.ProducerID] = &state
		onlyPrepared := state.State == "PrepareCommit" || state.State == "PrepareAbort"
		if onlyPrepared {
			prepared = &state
		} else if !state.completes(prepared) {
			return
		}
		for _, t := range c.open[state.ProducerID] {
			if !prepared.ends(t) {
				continue
			}
			committed := prepared.State == "PrepareCommit"
			if earlier, hasEarlier := c.found[t]; hasEarlier && !earlier.OnlyPrepared {
				earlier.MayBeLater = earlier.MayBeLater || t.SpansRestart && committed != earlier.Committed
				c.found[t] = earlier
				continue
			}
			c.found[t] = Completion{
				Path:         log.Source.Path,
				Timestamp:    r.Timestamp,
				Committed:    committed,
				MayBeLater:   prepared.ClientVersion < epochPerTransaction && gaplessSince > t.PreviousMarker,
				ByEpoch:      prepared.ClientVersion >= epochPerTransaction,
				OnlyPrepared: onlyPrepared,
			}
		}
	}})
}

// completes reports whether the state completes the previous one, which may be nil. Only that one lists the partitions.
func (s *State) completes(previous *State) bool {
	if previous == nil {
		return false
	}
	commits := previous.State == "PrepareCommit" && s.State == "CompleteCommit"
	aborts := previous.State == "PrepareAbort" && s.State == "CompleteAbort"
	return commits || aborts
}

// ends reports whether a prepared commit or abort has sent a marker that would have ended an open transaction.
func (s *State) ends(t Open) bool {
	if !s.includes(t.Topic, t.Partition) {
		return false
	}
	if s.ClientVersion >= epochPerTransaction {
		return s.ProducerEpoch == t.Epoch+1
	}
	// Several transactions share an epoch, but each begins after the markers of the previous one.
	followsPreviousMarker := s.Start >= t.PreviousMarker && s.LastUpdate > t.PreviousMarker
	fencesProducer := s.State == "PrepareAbort" && s.ProducerEpoch == t.Epoch+1
	isOfEpoch := s.ProducerEpoch == t.Epoch || fencesProducer
	return followsPreviousMarker && isOfEpoch
}
