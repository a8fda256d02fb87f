package metadata

import (
	"context"
	"errors"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// metadataRemedy is what the plan does with a damaged copy.
type metadataRemedy int

const (
	leaveMetadata       metadataRemedy = iota // startup fixes it, or a controller's copy must be decided first
	refetchFromMajority                       // it is moved away, and the running controllers replace it
	refetchAsBroker                           // it is moved away, because no vote depends on it
	askForVoters                              // the operator has to supply the state of the other controllers
	fetchSegments                             // segments have to come from another machine first
	repairInPlace                             // its lost offsets are filled in from the other copies
	restoreFromCopy                           // the newest intact copy replaces it
)

// damagedMetadata is what the remedy for a copy depends on.
type damagedMetadata struct {
	// mayVote means that the node may be a controller.
	mayVote bool
	// votersSeen means that the copies of all controllers are available, and majorityRuns that
	// the saved output of kafka-metadata-quorum.sh shows a majority that has caught up without this node.
	votersSeen, majorityRuns bool
	absent                   bool // the node's metadata log doesn't exist, or has only been formatted
	// repairable means that a repair loses no record. It may need segments from other machines.
	repairable, needsFetch bool
	// harmless means that startup removes the damage, as it does a torn tail.
	harmless bool
	// onlyEndIsCut means that it does so by cutting off unreadable bytes, and that the rest of the log knows all partitions.
	onlyEndIsCut bool
	// controllerRestored means that a controller gets another node's copy in this plan, and
	// controllerWaits that a controller's copy waits for a decision.
	controllerRestored, controllerWaits bool
}

func (m damagedMetadata) remedy() metadataRemedy {
	switch {
	case !m.mayVote:
		return m.remedyForBroker()
	case m.onlyEndIsCut && !m.repairable: // no copy has those records, and a rebuild would only lose more
		return leaveMetadata
	case !m.votersSeen:
		return m.remedyWithoutVoters()
	case !m.repairable:
		return restoreFromCopy
	case m.needsFetch:
		return fetchSegments
	}
	return repairInPlace
}

func (m damagedMetadata) remedyForBroker() metadataRemedy {
	// A controller that gets another node's copy may end up with fewer records. A broker's copy must never be
	// ahead of the controllers, so in that case it is fetched again even if it could be repaired.
	if m.repairable && !m.needsFetch && !m.controllerRestored {
		return repairInPlace
	}
	if m.controllerWaits { // this may be the best copy that is left
		return leaveMetadata
	}
	return refetchAsBroker
}

// remedyWithoutVoters returns the remedy for a possible controller if the copy of some other controller isn't
// available. It never writes the log: with fewer records, the node could vote for a leader that lacks committed
// ones.
func (m damagedMetadata) remedyWithoutVoters() metadataRemedy {
	switch {
	case m.repairable && m.harmless:
		return leaveMetadata
	case !m.majorityRuns:
		return askForVoters
	case m.absent: // there is nothing to move away, and the node fetches the log by itself
		return leaveMetadata
	}
	return refetchFromMajority
}

// isRepairable reports whether a copy can be repaired in place without losing a record.
func isRepairable(ctx context.Context, l *rewrite.Log, cluster *survey.Cluster) (bool, error) {
	r, changes := l.Replica, l.Target.Changes()
	emptied := changes && r.PresentOffsets() == nil
	if r.HasNoMetadata() || emptied {
		return false, nil
	}
	if l.Holes() != nil || rewrite.Losses(l) != nil {
		return false, nil
	}
	// An incomplete last batch may be all that is left of many lost records. So if a node may be elected and gets no
	// records back, truncating its log is only a repair if its remaining metadata knows all partitions.
	own, _ := cluster.Store.OwnMetadata(r.LogDir.Evidence.Listing)
	leaderIsCut := r.MayLead() && changes && l.Target.Restored == nil
	if leaderIsCut && own != nil && unknownPartition(own, cluster, l.Partition.ClusterID) != "" {
		return false, nil
	}
	var snapshots []metadataSnapshot
	for _, e := range r.Listing.KRaftSnapshots {
		snapshots = append(snapshots, metadataSnapshot{end: e.ParsedName.BaseOffset, damaged: r.FoundIn(e.Path, survey.DamagesMetadata)})
	}
	stays := func(f *finding.Finding) bool { return survey.DamagesMetadata(f) && outlastsRepair(f.Code, changes) }
	if !metadataLogUsable(r.Start(), l.Target.End, snapshots) || r.Found(stays) {
		return false, nil
	}
	if ask.Fetch(l) != nil {
		return true, nil // it is checked once the segments are here
	}
	err := l.Check(ctx)
	if _, refused := errors.AsType[*rewrite.Refusal](err); refused {
		return false, nil
	}
	return true, err
}

// metadataSnapshot is a .checkpoint file of the metadata log.
type metadataSnapshot struct {
	end     int64 // the offset after its last record
	damaged bool
}

// metadataLogUsable reports whether a node can replay all metadata from a log with the offsets
// from start up to end, once its damaged snapshots are moved away. The log must begin at 0 or
// continue an intact snapshot, and it must have the records of every damaged snapshot.
func metadataLogUsable(start, end int64, snapshots []metadataSnapshot) bool {
	hasBeginning := start == 0
	for _, s := range snapshots {
		// A damaged snapshot is only dispensable if the log reaches its end. The snapshot at offset 0 has the
		// first records, which the first leader copies into the log, so for that one the log must not be empty.
		if s.damaged && end < max(1, s.end) {
			return false
		}
		if !s.damaged && s.end >= start {
			hasBeginning = true
		}
	}
	return hasBeginning
}

// outlastsRepair reports whether an error in a metadata log is still there after a repair in place. If so, the copy
// isn't repairable. logIsRewritten means that the repair changes the log's segments.
func outlastsRepair(code finding.Code, logIsRewritten bool) bool {
	switch {
	case code == finding.KRaftCheckpointMalformed, code == finding.QuorumStateMalformed:
		return false // these files are moved away or replaced
	case code.Class() == finding.BadContent:
		return true // its checksum is right, so the batch is copied as it is
	}
	return !logIsRewritten
}

// metadataOutcome is what the plan does to one node's copy of the metadata log.
type metadataOutcome struct {
	mayVote bool
	// fromMajority means that the node fetches the log from controllers that are running.
	fromMajority           bool
	replaced, gainsRecords bool
	// waitsFor is the decision that the metadata log waits for, or nil.
	waitsFor *decision.Decision
}

// mayChangeISR reports whether the controllers may start with other records than kafsck has read.
func (m metadataOutcome) mayChangeISR() bool {
	awaitsFetch := m.waitsFor != nil && m.waitsFor.Kind == decision.Fetch
	getsOtherRecords := m.replaced || m.gainsRecords || awaitsFetch
	return m.mayVote && getsOtherRecords && !m.fromMajority
}
