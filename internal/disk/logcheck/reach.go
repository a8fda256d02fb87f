package logcheck

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file answers how far a log once reached. Any of the files may be outdated, so each caller chooses the kinds that it
// believes.

// Vote says that a log once ended at an offset, or went on past it.
type Vote struct {
	Kind logdir.Kind
	File string
	End  int64
	// NoProducers means that the file is a producer snapshot without entries.
	NoProducers bool
	epoch       int32  // the leader epoch that begins at End
	formerDisk  string // the log dir of File, if the partition is now in another one
}

// Votes are what several files say about the end of one log.
type Votes []Vote

// VotesOf returns the votes of some kinds of file: producer snapshots, leader epochs, or a checkpoint of the log dir. The
// checkpoints of a disk from which the partition was moved count too, unless they may be stale.
func VotesOf(p *logdir.Partition, kinds ...logdir.Kind) (votes Votes) {
	for _, kind := range kinds {
		switch kind {
		case logdir.KindProducerSnapshot:
			for i := range p.Snapshots {
				file := &p.Snapshots[i]
				isEmpty := file.Size <= statefile.EmptySnapshotSize
				votes = append(votes, Vote{Kind: kind, File: file.Path, End: file.ParsedName.BaseOffset, NoProducers: isEmpty})
			}
		case logdir.KindLeaderEpochCheckpoint:
			for _, entry := range p.ValidEpochs() {
				votes = append(votes, Vote{Kind: kind, File: p.LeaderEpochs.Path, End: entry.StartOffset, epoch: entry.Epoch})
			}
		default:
			current, _ := FormerVotes(p, kind)
			isSuperseded := current != nil && p.WasMovedHere()
			if end, listed := p.Checkpointed(kind); listed && !isSuperseded {
				votes = append(votes, Vote{Kind: kind, File: p.LogDir().Checkpoint(kind).Path, End: end})
			}
			votes = append(votes, current...)
		}
	}
	return votes
}

// FormerVotes returns the votes of one kind of checkpoint on the disks from which a partition was moved. A running broker
// has none, because it moves and recreates partitions by itself, and its disks aren't read at the same moment.
func FormerVotes(p *logdir.Partition, kind logdir.Kind) (current, mayBeStale Votes) {
	lines := p.FormerLines(kind)
	if lines == nil || situation.IsRunning(p) {
		return nil, nil
	}
	for _, line := range lines {
		vote := Vote{Kind: kind, File: line.LogDir.Checkpoint(kind).Path, End: line.Offset, formerDisk: line.LogDir.Path}
		if line.MayBeStale {
			mayBeStale = append(mayBeStale, vote)
		} else {
			current = append(current, vote)
		}
	}
	return current, mayBeStale
}

// Reach returns the highest end among the votes, or −1.
func (votes Votes) Reach() int64 {
	end := int64(unknown)
	for _, vote := range votes {
		end = max(end, vote.End)
	}
	return end
}

// ClaimsPast returns the evidence that a log went on past the offset at which it ends now.
func (votes Votes) ClaimsPast(end int64) (claims []finding.Claim) {
	for _, vote := range votes {
		if vote.End > end {
			claims = append(claims, finding.Claim{File: vote.File, Says: vote.says() + vote.where(), LastOffset: vote.End - 1})
		}
	}
	return claims
}

func (v Vote) where() string {
	if v.formerDisk == "" {
		return ""
	}
	return " while the partition was in " + v.formerDisk
}

func (v Vote) says() string {
	switch v.Kind {
	case logdir.KindProducerSnapshot:
		return fmt.Sprintf("it was written when the log had reached offset %d", v.End)
	case logdir.KindLeaderEpochCheckpoint:
		return fmt.Sprintf("leader epoch %d begins at offset %d", v.epoch, v.End)
	case logdir.KindRecoveryPoints:
		return fmt.Sprintf("the log was flushed up to offset %d", v.End)
	case logdir.KindCleanerOffsets:
		return fmt.Sprintf("the log was compacted up to offset %d", v.End)
	}
	return fmt.Sprintf("the high watermark was %d", v.End)
}

// recordedEnd returns the log end offset that the broker wrote down at its last clean shutdown, or −1. That is the
// recovery point, or the offset of the newest producer snapshot.
func (s *Segment) recordedEnd() int64 {
	if s.Partition == nil {
		return unknown
	}
	end := VotesOf(s.Partition, logdir.KindProducerSnapshot).Reach()
	if point, known := situation.Of(s.Partition).ClosedEnd(); known {
		end = max(end, point)
	}
	return end
}
