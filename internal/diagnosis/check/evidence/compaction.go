package evidence

import "fmt"

// Policy is the known cleanup.policy of a topic.
type Policy uint8

// The policies.
const (
	PolicyUnknown Policy = iota // use the cluster's metadata, if available
	PolicyDelete                // not compacted: a gap between segments is a loss
	PolicyCompact               // compacted: such a gap is normal
)

// ParsePolicy parses the name of a policy.
func ParsePolicy(name string) (Policy, error) {
	switch name {
	case "auto":
		return PolicyUnknown, nil
	case "delete":
		return PolicyDelete, nil
	case "compact", "compact,delete", "delete,compact":
		return PolicyCompact, nil
	}
	return PolicyUnknown, fmt.Errorf("cleanup policy %q: auto, delete or compact", name)
}

// Compaction says what the log cleaner may have done to a replica, and so whether a gap in its offsets can be
// normal. Package store creates it.
//
// The log dir's cleaner-offset-checkpoint has a line for each compacted partition, with the offset that the
// cleaner has reached. That offset, CleanedTo, may explain a gap below it. But it proves neither that the log
// ever reached that offset nor that these files were cleaned, because a line has only the topic's name, not its
// id, and isn't stored in the partition directory. For example, Kafka keeps the line of a topic that was deleted
// while the broker was down, and a new topic of that name inherits it. And a partition directory that was
// restored from a backup is older than its line.
//
// Compaction can also leave gaps above CleanedTo. A follower that fetches a compacted log copies the leader's
// gaps, and the cleaner writes its line only after it has replaced the segments.
type Compaction struct {
	// Policy is also PolicyCompact if the topic was compacted earlier, because the gaps remain.
	Policy Policy
	// CleanedTo is the replica's line in cleaner-offset-checkpoint, 0 if there is none.
	CleanedTo int64
	// Checkpointed means that the checkpoint could be read. Only then does a missing line
	// show that this broker's cleaner has finished no pass.
	Checkpointed bool
	// Active is the base offset of the newest segment, which a cleaner never touches.
	Active int64
}

// Foreign reports whether the checkpoint line was certainly not written for these files, because it points past
// the start of the active segment, which no cleaner can reach. Either the line belongs to an earlier topic of
// the same name, or the directory is older than the line, or it has lost its newest segments.
func (c Compaction) Foreign() bool { return c.CleanedTo > c.Active }

// Reach returns the offset below which the replica's own cleaner may have removed records,
// if the topic is compacted.
// Without a readable checkpoint, that is everything below the active segment.
func (c Compaction) Reach() int64 {
	if !c.Checkpointed {
		return c.Active
	}
	return c.CleanedTo
}

// Possible reports whether the replica may be compacted, without looking at its batches. That is
// the case if the policy is compact, or if neither the policy nor the checkpoint is known.
// If only the checkpoint is known, a line in it would have made the policy PolicyCompact.
func (c Compaction) Possible() bool {
	if c.Policy == PolicyUnknown {
		return !c.Checkpointed
	}
	return c.Policy == PolicyCompact
}
