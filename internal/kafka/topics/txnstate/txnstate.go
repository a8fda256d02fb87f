package txnstate

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// State is the last state that a coordinator stored for a transactional id.
type State struct {
	ID string `json:"transactionalId"`
	// State is Kafka's name: Empty, Ongoing, PrepareCommit, PrepareAbort,
	// CompleteCommit, CompleteAbort, Dead or PrepareEpochFence.
	State         string `json:"state"`
	ProducerID    int64  `json:"producerId"`
	ProducerEpoch int16  `json:"producerEpoch"`
	// PreviousProducerID is that of the last completed transaction. NextProducerID
	// and NextProducerEpoch are reserved for the producer. −1 means none.
	PreviousProducerID int64             `json:"previousProducerId"`
	NextProducerID     int64             `json:"nextProducerId"`
	NextProducerEpoch  int16             `json:"nextProducerEpoch"`
	TimeoutMs          int32             `json:"timeoutMs"`
	Partitions         []TopicPartitions `json:"partitions"` // of the current transaction, by topic
	LastUpdate         int64             `json:"lastUpdateTimestamp"`
	Start              int64             `json:"startTimestamp"` // −1 if none began
	// PendingMs is the age of the current transaction, relative to the largest
	// timestamp in the log; −1 if there is none. Expired means that it is older than
	// its timeout, after which a coordinator aborts it.
	PendingMs     int64  `json:"pendingMs"`
	Expired       bool   `json:"expired"`
	ClientVersion int16  `json:"clientTransactionVersion"` // transaction version of the client
	Partition     string `json:"partition"`                // of __transaction_state
	RecordOffset  int64  `json:"recordOffset"`             // of the record in __transaction_state
	// LastCommit is when the coordinator last accepted a commit, or 0 if its log shows none.
	LastCommit int64 `json:"-"`

	// ownsEpoch means that a prepared transaction is the only one of its epoch. Only readDecisions sets it.
	ownsEpoch bool
}

// Pending reports whether there is a current transaction. It holds back
// read_committed consumers on its partitions.
func (s *State) Pending() bool { return s.PendingMs >= 0 }

// TopicPartitions are partitions of a topic.
type TopicPartitions struct {
	Topic      string  `json:"topic"`
	Partitions []int32 `json:"partitions"`
}

// Result is the result of Load.
type Result struct {
	States     []State // by transactional id
	Partitions []topiclog.Replayed
	Skipped    int64 // number of records that could not be decoded, or have a newer type
}

// Load reads the transactional ids up to the offset or time in at. The targets are log directories, or partitions
// or logs of __transaction_state. If something can't be read, it returns
// the rest together with the error.
func Load(ctx context.Context, targets []*logdir.Target, at typed.Moment, to topiclog.Findings) (*Result, error) {
	logs, err := topiclog.Logs(ctx, targets, topics.TransactionState)
	logs = slices.DeleteFunc(logs, func(l topiclog.Log) bool { return len(l.Source.Logs) == 0 })
	var result *Result
	begin := func(to topiclog.Findings) topiclog.Visitor {
		result = &Result{}
		return visitorOf(result, logs, at, to)
	}
	done, readErr := topiclog.ReplayBest(ctx, logs, at.Offset, begin, to.Until(at))
	if errors.Is(readErr, topiclog.ErrManyPartitions) { // an offset was given, but it only has a meaning in one partition
		return nil, readErr
	}
	result.Partitions = done
	result.age(at.Time)
	return result, errors.Join(err, readErr)
}

// visitorOf returns what adds the states in some logs to a result, up to a moment.
func visitorOf(result *Result, logs []topiclog.Log, at typed.Moment, to topiclog.Findings) topiclog.Visitor {
	states := map[string]State{} // of one partition
	logIndex := 0
	hasStopped := false // a coordinator ignores the rest of a partition after a record that it can't decode
	return topiclog.Visitor{
		Findings: to,
		Record: func(r *topiclog.Record) {
			switch {
			case r.Timestamp > at.Time: // after the requested time
			case hasStopped:
			case r.Damaged():
				result.Skipped++
				hasStopped = true
			case r.Err != nil:
				result.Skipped++
			case r.Value == nil: // a tombstone
				delete(states, r.Key.Get("transactionalId").Text())
			default:
				s := stateOf(r)
				s.Partition = logs[logIndex].Source.Name
				s.LastCommit = states[s.ID].LastCommit
				if s.State == "PrepareCommit" {
					s.LastCommit = s.LastUpdate
				}
				states[s.ID] = s
			}
		},
		End: func() { // called after each of the logs, in order
			result.States = slices.AppendSeq(result.States, maps.Values(states))
			clear(states)
			hasStopped = false
			logIndex++
		},
	}
}

func stateOf(r *topiclog.Record) State {
	v := r.Value
	s := State{
		ID: r.Key.Get("transactionalId").Text(), State: topics.TransactionStates[v.Get("transactionStatus").Int],
		ProducerID: v.Get("producerId").Int, ProducerEpoch: int16(v.Get("producerEpoch").Int),
		PreviousProducerID: v.Get("previousProducerId").Int, NextProducerID: v.Get("nextProducerId").Int,
		NextProducerEpoch: int16(v.Get("nextProducerEpoch").Int), TimeoutMs: int32(v.Get("transactionTimeoutMs").Int),
		Partitions: partitionsOf(v.Get("transactionPartitions")), LastUpdate: v.Get("transactionLastUpdateTimestampMs").Int,
		Start: v.Get("transactionStartTimestampMs").Int, ClientVersion: int16(v.Get("clientTransactionVersion").Int),
		RecordOffset: r.Offset,
	}
	return s
}

func partitionsOf(v *message.Value) []TopicPartitions {
	list := make([]TopicPartitions, len(v.Items))
	for i := range v.Items {
		list[i] = TopicPartitions{v.Items[i].Get("topic").Text(), v.Items[i].Get("partitionIds").Ints()}
		slices.Sort(list[i].Partitions)
	}
	slices.SortFunc(list, func(a, b TopicPartitions) int { return cmp.Compare(a.Topic, b.Topic) })
	return list
}

// age calculates the age of current transactions, and sorts the states.
func (r *Result) age(until int64) {
	ends := map[string]int64{}
	for _, p := range r.Partitions {
		ends[p.Partition] = min(p.LastTimestamp, until)
	}
	for i := range r.States {
		s := &r.States[i]
		s.PendingMs = -1
		switch s.State {
		case "Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence":
			s.PendingMs = max(0, ends[s.Partition]-max(s.Start, 0))
			s.Expired = s.PendingMs > int64(s.TimeoutMs)
		}
	}
	slices.SortFunc(r.States, func(a, b State) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Partition, b.Partition))
	})
}
