package facts

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// This file replays __transaction_state, once for all rules that need the latest state of a producer.

const transactionTopic = "__transaction_state"

// coordinators are the partitions of a cluster's __transaction_state that are available, whether chosen or not.
type coordinators struct {
	logs []*coordinatorLog
	size int64 // of these logs, in bytes
	// partitions is how many the topic has. Without metadata, the highest available one counts as the last.
	partitions int
	// byProducer is nil until the logs are replayed.
	byProducer map[int64]storedState
}

// coordinatorLog is the replica of one partition that is furthest ahead.
type coordinatorLog struct {
	*Replica
	allReplicasGiven bool
	lostPowerAlone   bool
	// mayBeRestored means that a repair may bring later states back.
	mayBeRestored bool
	// isReplayed means that no fault hides a state.
	isReplayed bool
	// lostEnd is nil until hasLostEnd is asked.
	lostEnd *bool
}

// storedState is the state of a producer, with the log that has it.
type storedState struct {
	*txnstate.State
	log *coordinatorLog
}

// coordinatorsOf returns the coordinators of a replica's cluster.
func (s *Report) coordinatorsOf(of *Replica) *coordinators {
	id := of.LogDir.clusterID()
	if c := s.coordinators[id]; c != nil {
		return c
	}
	c := &coordinators{}
	s.coordinators[id] = c
	for _, replicas := range s.knownPartitions(id) {
		if replicas[0].Name.Topic != transactionTopic {
			continue
		}
		r, allReplicasGiven := furthestLoaded(replicas)
		c.logs = append(c.logs, &coordinatorLog{
			Replica:          r,
			allReplicasGiven: allReplicasGiven,
			lostPowerAlone:   s.lostPowerAlone(r),
			mayBeRestored:    slices.ContainsFunc(replicas, (*Replica).logNeedsRepair),
		})
		c.size += storedSize(r.Partition)
		c.partitions = int(r.Name.Partition) + 1
	}
	if cluster := of.LogDir.Evidence.Cluster; cluster != nil {
		anyTopicID := statefile.ZeroUUID
		if topic := cluster.Topic(transactionTopic, anyTopicID); topic != nil {
			c.partitions = len(topic.Partitions)
		}
	}
	return c
}

// states returns the latest state of each producer.
func (c *coordinators) states(ctx context.Context) map[int64]storedState {
	if c.byProducer != nil {
		return c.byProducer
	}
	c.byProducer = map[int64]storedState{}
	for _, log := range c.logs {
		for _, state := range log.replay(ctx) {
			// A producer whose epochs run out gets a new id while its transaction ends.
			c.byProducer[state.PreviousProducerID] = storedState{&state, log}
			c.byProducer[state.ProducerID] = storedState{&state, log}
		}
	}
	return c.byProducer
}

// mayHaveForgotten reports whether later states of a producer may be lost. An unknown producer's states may have been in any log.
func (c *coordinators) mayHaveForgotten(ctx context.Context, stored storedState) bool {
	if stored.log == nil {
		return c.anyHasLostEnd(ctx)
	}
	return stored.log.hasLostEnd(ctx)
}

func (c *coordinators) anyHasLostEnd(ctx context.Context) bool {
	return slices.ContainsFunc(c.logs, func(log *coordinatorLog) bool { return log.hasLostEnd(ctx) })
}

// hasLostEnd reports whether the coordinator is going to start without its last states. A loss that a backup or a correction
// may still undo only counts once a repair has given it up, because a transaction that was ended can't be reopened.
func (log *coordinatorLog) hasLostEnd(ctx context.Context) bool {
	if log.lostEnd == nil {
		isCut := log.HasProvedLostEnd() || log.remnant != noRemnant || slices.ContainsFunc(log.Findings, log.isLeftToStartup)
		// The cleaner keeps the name of the first segment, so this log is what a repair leaves of a lost directory.
		beginsAnew := log.State.StartOffset > 0 && log.State.StartOffset == log.State.EndOffset
		log.lostEnd = new(isCut || beginsAnew || log.endWasGivenUp(ctx))
	}
	return *log.lostEnd
}

// isLeftToStartup reports whether a finding is about unreadable bytes that startup cuts off the end of the log, which needs no
// repair. That may also be what a disk had stored there earlier, unlike a crash.IsLostEnd.
func (log *coordinatorLog) isLeftToStartup(f *finding.Finding) bool {
	prediction := log.Prediction
	if prediction == nil || log.mayBeRestored || f.Severity != finding.Error || !f.Code.IsUnreadable() {
		return false
	}
	return prediction.Lost.IntactBatches == 0 && log.StartupTruncates(f)
}

// hasCorrectableEnd reports whether a repair gets a batch back from the damage at the end of the log. For example, a flipped
// bit in the length of the last batch makes it look torn.
func (log *coordinatorLog) hasCorrectableEnd(ctx context.Context) bool {
	damage := log.trailingDamage()
	if damage == nil {
		return false
	}
	newest := intact.Logs([]logdir.Entry{*log.Partition.Newest().Log}, log.Partition)
	rest := intact.NewCursor(intact.Read(ctx, newest, intact.Options{Heal: true, MayBeCompacted: true, FromPosition: damage[0].Finding.Position}))
	defer rest.Stop()
	return rest.Peek() != nil || rest.Err != nil // a log that can't be read may hide a state too
}

// replay returns nothing if the log has any other fault than a lost end, because that could hide a later state.
func (log *coordinatorLog) replay(ctx context.Context) []txnstate.State {
	hidesRecords := func(f *finding.Finding) bool {
		isAtEnd := crash.IsLostEnd(log.Partition, f) || log.isLeftToStartup(f)
		return f.Severity == finding.Error && f.Code.Area() != finding.AreaIndex && !isAtEnd
	}
	damaged := slices.ContainsFunc(log.Findings, hidesRecords) || log.hasCorrectableEnd(ctx)
	// Beside a running broker, the coordinator's log must be seen later than all other partitions.
	now, err := log.Partition.Relist()
	if err != nil || damaged {
		return nil
	}
	targets := []*logdir.Target{{Path: log.Path, Partition: now}}
	result, err := txnstate.Load(ctx, targets, typed.Newest, topiclog.Unrated(func(f finding.Finding) { damaged = damaged || hidesRecords(&f) }))
	if err != nil || damaged || result.Skipped > 0 {
		return nil
	}
	log.isReplayed = true
	return result.States
}

// all reports whether every partition of the topic was replayed, and meets a condition.
func (c *coordinators) all(meets func(*coordinatorLog) bool) bool {
	fails := func(log *coordinatorLog) bool { return !log.isReplayed || !meets(log) }
	return len(c.logs) > 0 && len(c.logs) == c.partitions && !slices.ContainsFunc(c.logs, fails)
}

// atStartup returns the state of a producer, or the zero value, and whether its coordinator is going to start with just that.
func (c *coordinators) atStartup(ctx context.Context, producerID int64) (state storedState, isLatest bool) {
	isFinal := func(log *coordinatorLog) bool {
		return log.lostPowerAlone || log.allReplicasGiven && !log.LogDir.Evidence.BrokerRunning
	}
	if stored, known := c.states(ctx)[producerID]; known {
		return stored, isFinal(stored.log)
	}
	return storedState{}, c.all(isFinal)
}
