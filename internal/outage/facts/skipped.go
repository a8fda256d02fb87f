package facts

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// SkippedCheck names a rule that a size limit has switched off.
type SkippedCheck string

// The rules. A full check only ever skips the last two.
const (
	SkippedCoordinatorLoad SkippedCheck = "coordinator-load"
	SkippedGhosts          SkippedCheck = "ghost-transactions"
	SkippedGroups          SkippedCheck = "stranded-groups"
	SkippedHanging         SkippedCheck = "hanging-transactions"
	SkippedLockedOut       SkippedCheck = "locked-out-producers"
	SkippedOutcomes        SkippedCheck = "transaction-outcomes"
	SkippedProducers       SkippedCheck = "producer-state"
)

func (s *Report) skip(check SkippedCheck) {
	if i, found := slices.BinarySearch(s.Skipped, check); !found {
		s.Skipped = slices.Insert(s.Skipped, i, check)
	}
}

// mayReplay reports whether a rule may replay so many bytes of the coordinators' logs, and otherwise notes it as skipped.
// A power cut is what causes the faults that these rules find, so it lifts the limit of a quick check.
func (s *Report) mayReplay(size int64, check SkippedCheck, afterPowerCut bool) bool {
	if !s.Quick() || size <= topiclog.QuickLimit || afterPowerCut {
		return true
	}
	s.skip(check)
	return false
}

// noteLimits notes the limits that the check of a partition's own files has reached.
func (s *Report) noteLimits(u *checks.Surveyed) {
	if u.HitGhostLimit {
		s.skip(SkippedGhosts)
	}
	if u.HitProducerLimit {
		s.skip(SkippedProducers)
	}
}

// noteUndecoded notes that the check has only verified the checksums of a coordinator's partition.
func (s *Report) noteUndecoded(r *Replica) {
	hasCoordinator := topics.ForDirectory(r.Name.String()) != topics.None && !r.Name.IsMetadata()
	isLoadedAtStartup := hasCoordinator && r.loadedAsPartition() && !r.LogDir.Evidence.BrokerRunning
	if isLoadedAtStartup && !s.InDepth(r.Name) && topiclog.ExceedsQuickLimit(r.Partition.Logs()) {
		s.skip(SkippedCoordinatorLoad)
	}
}
