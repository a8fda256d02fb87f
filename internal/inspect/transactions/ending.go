package transactions

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text"
)

// An open transaction blocks read_committed consumers. This file has the advice on ending one in a running cluster.
// Kafka's tool can only abort a transaction, which does harm if it was committed and this log has lost the marker.

// wasCommitted reports whether the coordinator's log shows a commit.
func (t *Transaction) wasCommitted() bool { return t.Decided != nil && *t.Decided == Committed }

// stepToEnd returns the advice for a transaction that is open in the partition that r describes. It returns no advice
// (the zero step) if the directory isn't a topic's partition, or is marked for deletion.
func (r *Report) stepToEnd(t *Transaction) advice.Step {
	switch dir := r.scan.partition.ParsedName; {
	case logdir.CheckTopic(dir.Topic) != nil || dir.Marker == logdir.Delete:
		return advice.Step{}
	case t.Decided == nil: // the coordinator has no outcome, or its log isn't available
		return r.stepToAbort(t, fmt.Sprintf("a running coordinator normally ends an open transaction when it times out. "+
			"If producer %d is no longer running, and its transaction stays open anyway, abort it", t.ProducerID))
	case !t.wasCommitted():
		return r.stepToAbort(t, "abort the transaction, as its coordinator did")
	case r.onlyReplica:
		return r.stepToSaveAndAbort(t)
	}
	return advice.Step{
		Why:         "don't abort this transaction, because that would hide committed records",
		Instruction: "move the leadership of " + r.Partition + " to a replica that has the commit marker",
		More: []advice.Step{
			advice.Do("on such a replica, kafsck transactions --all lists the transaction as committed"),
			advice.Do("only if no replica has the marker, unblock the consumers with an abort, which hides the committed records"),
		},
	}
}

// stepToSaveAndAbort returns the advice for a committed transaction whose marker no broker has.
func (r *Report) stepToSaveAndAbort(t *Transaction) advice.Step {
	dump := advice.Kafsck("dump", "--format", "json", "--print-data-log").
		Flag("--producer-id", text.Int(t.ProducerID)).
		Flag("--from-offset", text.Int(t.FirstOffset)).
		Paths(r.scan.partition.Path)
	step := advice.Do("first save the records, so that you can produce them again", dump.With(advice.RedirectTo, advice.Placeholder("FILE")))
	step.Why = "the commit marker is lost, and the partition has no other replica, so only an abort can unblock the consumers. That also hides the committed records from them"
	step.Later = []advice.Step{
		r.stepToAbort(t, "when the broker is running, abort the transaction"),
		advice.Do("produce the records in FILE again"),
	}
	return step
}

// stepToAbort returns the instruction together with the command of Kafka's tool that aborts the transaction.
func (r *Report) stepToAbort(t *Transaction, instruction string) advice.Step {
	dir := r.scan.partition.ParsedName
	return r.scan.store.Tools().Abort(instruction, advice.OpenTransaction{
		Topic:            dir.Topic,
		Partition:        dir.Partition,
		FirstOffset:      t.FirstOffset,
		ProducerID:       t.ProducerID,
		ProducerEpoch:    t.ProducerEpoch,
		CoordinatorEpoch: t.CoordinatorEpoch,
	})
}

// isOnlyReplica reports whether the cluster's metadata assigns the partition to a single broker.
func (s *scan) isOnlyReplica() bool {
	topic := s.store.Config(s.partition).Topic
	if topic == nil { // no metadata log has the topic, as with ZooKeeper
		return false
	}
	assigned := topic.Partitions[s.partition.ParsedName.Partition]
	return assigned != nil && len(assigned.Replicas) == 1
}
