package repair

import (
	"github.com/kafsck/kafsck/internal/finding"
)

// This file has the rules for a damaged copy of the metadata log. They read no file.

// metadataRemedy is what the plan does with such a copy.
type metadataRemedy int

const (
	leaveMetadata       metadataRemedy = iota // startup deals with it, or it waits for another copy
	refetchFromMajority                       // it is moved away, and the running controllers replace it
	refetchAsBroker                           // it is moved away, because no vote depends on it
	askForVoters                              // the operator has to show the other controllers
	fetchSegments                             // segments have to come from another machine first
	repairInPlace                             // its holes are filled from the other copies
	restoreFromCopy                           // the newest intact copy replaces it
)

// damagedMetadata is what the remedy for a copy depends on.
type damagedMetadata struct {
	// mayVote means that the node may be a controller.
	mayVote bool
	// votersSeen means that the copies of all controllers are available, and majorityRuns that
	// a majority of them has caught up without this node.
	votersSeen, majorityRuns bool
	absent                   bool
	// repairable means that a repair loses no record. It may need segments from other machines.
	repairable, needsFetch bool
	// harmless means that startup removes the damage, as it does a torn tail.
	harmless bool
	// controllerRestored means that a controller gets another node's copy in this plan, and
	// controllerWaits that a controller's copy waits for a decision.
	controllerRestored, controllerWaits bool
}

func (m damagedMetadata) remedy() metadataRemedy {
	switch {
	case !m.mayVote:
		return m.remedyForBroker()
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
	// A restored controller may have fewer records, and a broker's copy must never be newer.
	if m.repairable && !m.needsFetch && !m.controllerRestored {
		return repairInPlace
	}
	if m.controllerWaits { // this may be the best copy that is left
		return leaveMetadata
	}
	return refetchAsBroker
}

// remedyWithoutVoters never writes a controller's log: with fewer records, it could vote for
// a leader that lacks committed ones.
func (m damagedMetadata) remedyWithoutVoters() metadataRemedy {
	switch {
	case m.repairable && m.harmless:
		return leaveMetadata
	case !m.majorityRuns:
		return askForVoters
	case m.absent:
		return leaveMetadata
	}
	return refetchFromMajority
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
		// The snapshot at offset 0 has the first records, which the first leader copies into the log.
		if s.damaged && end < max(1, s.end) {
			return false
		}
		if !s.damaged && s.end >= start {
			hasBeginning = true
		}
	}
	return hasBeginning
}

// outlastsRepair reports whether an error in a metadata log is still there after a repair in place.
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
	waitsFor *Decision
}

// mayChangeISR reports whether the controllers may start with other records than kafsck has read.
// Nothing then proves that a replica can't be elected.
func (m metadataOutcome) mayChangeISR() bool {
	awaitsFetch := m.waitsFor != nil && m.waitsFor.Kind == Fetch
	getsOtherRecords := m.replaced || m.gainsRecords || awaitsFetch
	return m.mayVote && getsOtherRecords && !m.fromMajority
}
