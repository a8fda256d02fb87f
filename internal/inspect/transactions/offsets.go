package transactions

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

// Nobody can produce the records of __consumer_offsets again. If an abort has to hide some, a reset of the group takes
// their place.

func (s *source) hasCommittedOffsets() bool {
	return s.partition.ParsedName.Topic == topics.ConsumerOffsets.String()
}

// resetsFor returns the commands that commit the offsets of an open transaction again.
func (s *source) resetsFor(ctx context.Context, t *Transaction) (resets []advice.Command) {
	// The replay of the transactions has reported any damage or error.
	result, _ := groups.Load(ctx, s.store.Only(s.partition), groups.All, topiclog.Findings{})
	for _, g := range result.Groups {
		for _, o := range pendingOffsets(g.Offsets, t.ProducerID) {
			reset := s.store.Tools().ResetOffsets(g.Name).Flag("--topic", fmt.Sprintf("%s:%d", o.Topic, o.Partition))
			resets = append(resets, reset.Flag("--to-offset", text.Int(int64(o.Offset))).Args("--execute"))
		}
	}
	return resets
}

// pendingOffsets returns those of a group's offsets that a producer's commit would put into effect.
func pendingOffsets(all []groups.Offset, producerID int64) (pending []groups.Offset) {
	for _, o := range all {
		replaces := func(other groups.Offset) bool {
			return !other.Pending && other.Topic == o.Topic && other.Partition == o.Partition && other.RecordOffset > o.RecordOffset
		}
		if o.Pending && o.ProducerID == producerID && !slices.ContainsFunc(all, replaces) {
			pending = append(pending, o)
		}
	}
	return pending
}

// stepToAbortAndResetGroups returns the advice for committed offsets whose marker no broker has.
func (r *Report) stepToAbortAndResetGroups(t *Transaction) advice.Step {
	step := r.stepToAbort(t, "stop the group's consumers. When the broker is running, abort the transaction")
	step.Why = "the commit marker is lost, and the partition has no other replica, so only an abort can end the transaction. That discards its offsets"
	if r.resets == nil {
		step.Later = []advice.Step{advice.Do("check the offsets of the group", advice.Kafsck("groups").Paths(r.scan.partition.Path))}
	} else {
		step.Later = []advice.Step{advice.Do("commit those offsets again, so that the group doesn't repeat records", r.resets...)}
	}
	return step
}
