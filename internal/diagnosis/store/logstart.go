package store

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
)

// LogStartLostAtStartup is the one rule by which kafsck doubts a log start offset. It returns nil unless the checkpoint has
// forgotten the partition, its leader epochs show a deletion, and startup would bring back records that matter.
func (s *Store) LogStartLostAtStartup(p *logdir.Partition) *situation.SuggestedStart {
	if !situation.CheckpointForgot(p) {
		return nil
	}
	start := s.SuggestedLogStart(p)
	if start == nil || !start.Remote && s.hasExpiredBefore(p, start.Offset) {
		return nil
	}
	return start
}

// LostLogStart is LogStartLostAtStartup for the commands that prepare no startup. They accept the files of a new partition,
// such as those that a CI job has captured, because nothing is wrong with them.
func (s *Store) LostLogStart(p *logdir.Partition) *situation.SuggestedStart {
	if situation.MayAwaitFirstCheckpoint(p) {
		return nil
	}
	return s.LogStartLostAtStartup(p)
}

// SuggestedLogStart returns the log start offset that only the leader epochs show, or nil. Unlike LostLogStart, it also
// answers for a copy without a checkpoint, and for a directory such as -delete that no checkpoint lists. No command fails about those.
func (s *Store) SuggestedLogStart(p *logdir.Partition) *situation.SuggestedStart {
	isCopy := p.LogDir().Checkpoint(logdir.KindLogStarts).Absent() && !situation.IsInUse(p.LogDir())
	hasNoCheckpoint := isCopy || p.ParsedName.Marker != logdir.NoMarker
	epochs := p.ValidEpochs()
	if !hasNoCheckpoint && !situation.CheckpointForgot(p) || len(epochs) == 0 || epochs[0].StartOffset <= 0 {
		return nil
	}
	if offset := epochs[0].StartOffset; offset < p.FirstBase() {
		// Without a checkpoint, a broker starts the log with the oldest remote segment.
		if remote := s.Bounds(p); !remote.Enabled.On || !remote.MayBeStored(0, offset-1) {
			return nil
		}
		return &situation.SuggestedStart{Offset: offset, Timestamp: -1, Remote: true}
	}
	// Today's policy excuses no other topic: to delete records of a compacted one, an operator changes its policy for a moment.
	if compactedByKafka(p.ParsedName.Topic) && s.NeverExpires(p) {
		return nil
	}
	return situation.SuggestedStartOf(p)
}

// hasExpiredBefore reports whether a known retention.ms deletes every segment that begins before an offset. A segment expires by
// its newest record, and serves the older ones until then. retention.bytes doesn't count, because an idle partition keeps its
// oldest segment for ever.
func (s *Store) hasExpiredBefore(p *logdir.Partition, offset int64) bool {
	config := s.Config(p)
	if !config.RetentionMs.Known || !s.DeletesByRetention(p, config) {
		return false
	}
	limits := retention.Limits{Ms: config.RetentionMs.Value}
	for _, segment := range p.Segments {
		if segment.BaseOffset >= offset || segment.Log == nil {
			continue
		}
		if newest, err := retention.Newest(&segment); err != nil || !limits.Expired(newest, s.Now()) {
			return false
		}
	}
	return true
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
