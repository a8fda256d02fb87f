package situation

import (
	"sort"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file decides where a replica's log starts. DeleteRecords leaves the records in their segment, and only moves the
// log start offset. A broker records that in two files: at once as the start of the first leader epoch, and within a
// minute in log-start-offset-checkpoint. Only the checkpoint counts at startup, but only the epochs are in the
// partition's own directory, and so are certain to belong to its log:
//
//	log      checkpoint  first epoch
//	120-159  240         240          StartConfirmed: a power cut has taken the end of a purged log
//	120-239  200         0, or none   StartBelieved
//	0-119    240         0, or none   StartPastEnd: somebody has restored a backup, unless another replica confirms 240
//	0-299    no line     135          StartBelieved at 0, and Likely is 135

// LogStart is what the files show about the log start offset of one replica.
type LogStart struct {
	// Value is the first offset that a consumer can fetch after startup: the checkpointed offset, or the first base
	// offset if the checkpoint has no line or is StartPastEnd. It is 0 if no file shows it.
	Value     int64
	Certainty Certainty
	// Likely is a higher log start offset that only the leader epochs suggest, or 0. It is no proof, because a broker
	// that is killed before its next checkpoint serves those records again, and because a leader-epoch-checkpoint that
	// was lost begins anew. So mention it, but hide no record for it.
	Likely int64

	checkpoint Fact[int64]
	replayFrom int64
}

// Certainty is how well a log start offset is known.
type Certainty uint8

// The degrees of certainty.
const (
	// StartUnknown means that there is no usable checkpoint, and that records of the first segment may be deleted.
	StartUnknown Certainty = iota
	// StartBelieved means that the checkpoint is within the log, that another given replica confirms or reaches it, or
	// that no record of the first segment was deleted.
	StartBelieved
	// StartConfirmed means that the first leader epoch begins at or above the checkpoint, even if the log ends earlier.
	StartConfirmed
	// StartPastEnd means that the checkpoint is past the end of every given replica and isn't confirmed, so it may belong
	// to other files. It excuses nothing, but it makes startup delete every segment.
	StartPastEnd
)

// LogStartOf returns only the LogStart of a partition. A broker only writes a line into log-start-offset-checkpoint if
// the log doesn't start with its first segment.
func LogStartOf(p *logdir.Partition) LogStart {
	s := LogStart{checkpoint: checkpointed(p, logdir.KindLogStarts)}
	epochs := p.ValidEpochs()
	first := p.FirstBase()
	switch {
	case s.HasLine():
		s.Certainty = certaintyOfLine(p, s.checkpoint.Value)
		s.Value = s.checkpoint.Value
		if s.Certainty == StartPastEnd && s.Value <= SharedLogStartOf(append([]*logdir.Partition{p}, p.OtherReplicas()...)) {
			s.Certainty = StartBelieved
		}
		if s.Certainty == StartPastEnd {
			s.Value = first
		}
	case s.checkpoint.Known(), len(epochs) > 0 && epochs[0].StartOffset <= first:
		s.Certainty = StartBelieved
		s.Value = first
	}
	s.replayFrom = s.DeletedBelow()
	if len(epochs) == 0 || epochs[0].StartOffset <= max(s.Value, first) {
		return s
	}
	firstEpochStart := epochs[0].StartOffset
	if !s.checkpoint.Known() || IsRunning(p) { // the broker may be using a later start than the checkpoint
		s.replayFrom = firstEpochStart
	}
	if !isFirstEpochOfLog(p, firstEpochStart) {
		s.Likely = firstEpochStart
	}
	return s
}

// BelievesLogStart reports whether a replica's own files confirm or reach an offset from a checkpoint.
func BelievesLogStart(p *logdir.Partition, offset int64) bool {
	return certaintyOfLine(p, offset) != StartPastEnd
}

// certaintyOfLine compares a partition's line in log-start-offset-checkpoint with its own files.
func certaintyOfLine(p *logdir.Partition, offset int64) Certainty {
	if epochs := p.ValidEpochs(); len(epochs) > 0 && epochs[0].StartOffset >= offset {
		return StartConfirmed
	}
	// A running broker has either loaded the line or written it, and may have appended to the log since it was listed.
	if offset <= p.NewestBase() || IsRunning(p) {
		return StartBelieved
	}
	// A log that can't be read is no reason to doubt the line.
	if end, err := p.EndOfBatches(); offset <= end || err != nil {
		return StartBelieved
	}
	// A directory without records can't be a restored backup, so its high watermark shows how far its log went.
	if highWatermark, _ := p.Checkpointed(logdir.KindHighWatermarks); offset <= highWatermark && p.IsEmpty() {
		return StartBelieved
	}
	return StartPastEnd
}

// isFirstEpochOfLog reports whether the log explains by itself why its epochs begin at an offset. Either the earlier batches have
// no epoch, or there are none, as in a follower that has fetched a compacted log.
func isFirstEpochOfLog(p *logdir.Partition, offset int64) bool {
	earlier := sort.Search(len(p.Segments), func(i int) bool { return p.Segments[i].BaseOffset >= offset })
	if earlier == 0 {
		return false
	}
	first := p.Segments[earlier-1].Log.FirstHeader()
	if first == nil {
		return false
	}
	// The log cleaner of Kafka 4 converts v0 and v1 messages to v2 batches with the epoch −1.
	hasNoEpoch := first.IsLegacy() || first.PartitionLeaderEpoch < 0
	hasNoEarlierBatch := earlier == 1 && first.BaseOffset() >= offset
	return hasNoEpoch || hasNoEarlierBatch
}

// Known reports whether any file shows the offset, if only the leader epochs.
func (s LogStart) Known() bool { return s.Certainty != StartUnknown || s.replayFrom > 0 }

// HasLine reports whether log-start-offset-checkpoint lists the partition.
func (s LogStart) HasLine() bool { return s.checkpoint.Source == CheckpointLine }

// Checkpointed returns the offset that a broker would read at startup, which is 0 without a line in the checkpoint. Use
// it to predict what a broker does, and DeletedBelow to decide which records matter.
func (s LogStart) Checkpointed() int64 { return s.checkpoint.Value }

// DeletedBelow returns the offset below which the records were deleted on purpose, or 0. Such records are never lost,
// saved or at stake. Unlike Value, it is never taken from the first segment, because earlier segments may be lost.
func (s LogStart) DeletedBelow() int64 {
	if s.Certainty == StartPastEnd {
		return 0
	}
	return s.Checkpointed()
}

// ReplayFrom returns the highest offset at which a recovery or the log cleaner may have begun to follow the transactions
// when it last wrote the indexes. It is 0 unless records were deleted without their segment, or the topic is tiered.
func (s LogStart) ReplayFrom() int64 { return s.replayFrom }

// StartOfCopy is what one copy of a partition contributes to SharedLogStart.
type StartOfCopy struct {
	// Checkpointed is its line in the checkpoint, and Believed means that its own files confirm or reach that offset.
	Checkpointed int64
	Believed     bool
	// End is the offset after its last batch.
	End int64
}

// SharedLogStart returns the offset below which the records of a partition were deleted. That is the highest checkpoint of
// any copy, except for one that is past the end of every copy and isn't confirmed.
func SharedLogStart(copies []StartOfCopy) (start int64) {
	var end int64
	for _, c := range copies {
		end = max(end, c.End)
	}
	for _, c := range copies {
		if c.Believed || c.Checkpointed <= end {
			start = max(start, c.Checkpointed)
		}
	}
	return start
}

// SharedLogStartOf is SharedLogStart for partition directories.
func SharedLogStartOf(replicas []*logdir.Partition) int64 {
	copies := make([]StartOfCopy, len(replicas))
	needsEnds := false
	for i, p := range replicas {
		line := checkpointed(p, logdir.KindLogStarts)
		copies[i] = StartOfCopy{Checkpointed: line.Value, Believed: line.Source != CheckpointLine || BelievesLogStart(p, line.Value)}
		needsEnds = needsEnds || !copies[i].Believed
	}
	if needsEnds {
		for i, p := range replicas {
			copies[i].End, _ = p.EndOfBatches() // a log that can't be read confirms nothing
		}
	}
	return SharedLogStart(copies)
}
