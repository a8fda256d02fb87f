package store

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/broker/retention"
	"github.com/kafsck/kafsck/internal/check/tier"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/outcome"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/topics/remotelog"
)

// LostLogStart is the one rule by which all commands doubt a log start offset. It returns nil unless the checkpoint has
// forgotten the partition, its leader epochs show a deletion, and startup would bring back records that matter.
func (s *Store) LostLogStart(p *logdir.Partition) *situation.SuggestedStart {
	if !situation.CheckpointForgot(p) {
		return nil
	}
	start := s.SuggestedLogStart(p)
	if start == nil || s.hasExpiredBefore(p, start) {
		return nil
	}
	return start
}

// SuggestedLogStart returns the log start offset that only the leader epochs show, or nil. Unlike LostLogStart, it also
// answers for a copy without a checkpoint, about which no command fails.
func (s *Store) SuggestedLogStart(p *logdir.Partition) *situation.SuggestedStart {
	hasNoCheckpoint := p.LogDir().Checkpoint(logdir.KindLogStarts).Absent() && !situation.IsInUse(p.LogDir())
	epochs := p.ValidEpochs()
	if !hasNoCheckpoint && !situation.CheckpointForgot(p) || len(epochs) == 0 || epochs[0].StartOffset <= 0 {
		return nil
	}
	first := epochs[0]
	if first.StartOffset < p.FirstBase() {
		return suggestedRemoteStart(s.Bounds(p), first)
	}
	start := situation.SuggestedStartOf(p)
	if start == nil || s.NeverExpires(p) { // neither DeleteRecords nor retention shortens a log that is only compacted
		return nil
	}
	start.Supported = start.Supported && !hasWholeUploadBefore(s.Bounds(p), start.Offset)
	return start
}

// suggestedRemoteStart is situation.SuggestedStartOf for epochs that begin before the first local segment. Without a
// checkpoint, a broker starts the log with the oldest remote segment.
func suggestedRemoteStart(remote tier.Range, first statefile.EpochEntry) *situation.SuggestedStart {
	if !remote.Enabled.On || !remote.MayBeStored(0, first.StartOffset-1) {
		return nil
	}
	hasOtherEpochBefore := func(s remotelog.Segment) bool {
		epoch, isKnown := leaderepoch.History(s.Epochs).At(first.StartOffset - 1)
		return !s.Deleted && s.Offsets.Has(first.StartOffset-1) && isKnown && epoch != first.Epoch
	}
	continuesEpoch := remote.SplitsUpload(first.StartOffset) && !slices.ContainsFunc(remote.Catalog.Segments, hasOtherEpochBefore)
	return &situation.SuggestedStart{
		Offset: first.StartOffset, Remote: true, Supported: continuesEpoch && !hasWholeUploadBefore(remote, first.StartOffset),
	}
}

func hasWholeUploadBefore(remote tier.Range, offset int64) bool {
	return slices.ContainsFunc(remote.Catalog.Segments, func(s remotelog.Segment) bool { return !s.Deleted && s.Offsets.Last < offset })
}

// hasExpiredBefore reports whether the records before a start are older than a known retention.ms. That is usual on a follower,
// which takes the start from a leader whose segments begin at other offsets. retention.bytes doesn't count, because an idle
// partition keeps its oldest segment for ever.
func (s *Store) hasExpiredBefore(p *logdir.Partition, start *situation.SuggestedStart) bool {
	c, before := s.Config(p), start.Before
	if before == nil || !s.DeletesByRetention(p, c) {
		return false
	}
	isTooOld := before.MaxTimestamp >= 0 && retention.Limits{Ms: c.RetentionMs.Value}.Expired(before.MaxTimestamp, s.Now())
	return c.RetentionMs.Known && isTooOld
}

// LostLogStartError is how a command that reads records reports a LostLogStart. It is something to decide, and no failure.
type LostLogStartError struct {
	Partition *logdir.Partition
	Offset    int64
}

func (e LostLogStartError) Error() string {
	return fmt.Sprintf("%s: %s has lost its log start offset, and the leader epochs suggest that the records before offset %d are deleted. "+
		"To decide whether they are, run kafsck repair on the log dir", e.Partition.Path, logdir.KindLogStarts, e.Offset)
}

// UnknownLogStart returns an error if log-start-offset-checkpoint can't be read, or is damaged while no leader epochs stand in
// for it. Nothing then shows whether records were deleted.
func UnknownLogStart(p *logdir.Partition) error {
	file := p.LogDir().Checkpoint(logdir.KindLogStarts)
	if file.Damaged() && !situation.LogStartOf(p).Known() {
		return file.Err
	}
	return file.Unread()
}

// Outcome is that of something to decide.
func (LostLogStartError) Outcome() outcome.Outcome { return outcome.Damage }
