package verdict

import (
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// Role says whether a copy can be elected as the leader after the next startup.
type Role int

// The roles.
const (
	// Follower certainly can't be elected before it has caught up. Backups have this role too.
	Follower Role = iota
	// Candidate may be elected, although nothing shows that it has every committed record.
	Candidate
	// InSync may be elected, and must have every committed record.
	InSync
)

// Copy is a replica, or a backup of one. Its methods compare it with the partition's history, which is the
// sequence of leader epochs that Decide has chosen as authoritative.
//
// The embedded inventory.Replica summarises its files.
type Copy struct {
	*inventory.Replica
	Node int32
	Role Role
	// LastInSync means that the partition is offline until this replica returns: it is the only one in
	// sync, and its broker has crashed.
	LastInSync bool
	// TornWithoutLeader means that its log ends in torn, zeroed or damaged bytes after a crash, and that no leader is known to be running.
	TornWithoutLeader bool
	// Backup is set for a copy that only supplies batches.
	Backup bool
	// Downloaded is set for a backup that consists of segments from remote storage. The log went on after these.
	Downloaded bool
	// IsMoveTarget is set for a -future directory. It may begin at any offset, so it doesn't show that earlier records were deleted.
	IsMoveTarget bool
	// KeepsDeleted means that the copy has missed tombstones, and still has keys that the others
	// have deleted.
	KeepsDeleted bool
	// Refused means that a repair based on this copy's compacted part has failed its final check.
	Refused bool
	// RemoteSegments holds the base offsets of the segments that are only available on another machine.
	RemoteSegments map[int64]bool

	// DivergesAt is the offset at which the copy diverges from the partition's history. From
	// UnconfirmedFrom on, a later leader may have replaced its records, although no file shows that
	// any more. Decide sets both, and uses leaderepoch.NoLimit if there is no such offset.
	DivergesAt, UnconfirmedFrom int64
}

// MayLead reports whether the copy can be elected.
func (c *Copy) MayLead() bool { return c.Role != Follower }

// Distrusted reports whether its compacted part may only be copied if the operator asks for that.
func (c *Copy) Distrusted() bool { return c.KeepsDeleted || c.Refused }

// EndLost reports whether the log may have gone on past its last intact batch.
// That is so if it has no segments, if damage follows that batch, or if other evidence shows a higher end.
func (c *Copy) EndLost() bool {
	return len(c.Segments) == 0 || c.TailDamaged || c.HighestKnownEnd() > c.IntactEnd()
}

// BeforeDivergence returns the offsets before the copy diverges.
func (c *Copy) BeforeDivergence() offsets.Spans { return offsets.Between(0, c.DivergesAt) }

// Diverged returns the offsets of the records that the copy has after it diverges.
func (c *Copy) Diverged() offsets.Spans { return c.PresentOffsets().Minus(c.BeforeDivergence()) }

// Unconfirmed returns the offsets of the copy's records that don't visibly diverge, but that a later
// leader may have replaced.
func (c *Copy) Unconfirmed() offsets.Spans {
	return c.PresentOffsets().Intersect(offsets.Between(c.UnconfirmedFrom, c.DivergesAt))
}

// PresentOrCompacted returns the offsets before the copy diverges at which it either has an intact batch, or knows
// that compaction has removed the records.
func (c *Copy) PresentOrCompacted() offsets.Spans {
	return c.PresentOffsets().Plus(c.Compacted()).Intersect(c.BeforeDivergence())
}

// CleanedEnd returns where its compacted part ends. The batches from there on are those
// that the leader wrote, so they are the same in every copy.
func (c *Copy) CleanedEnd() int64 { return min(c.CleanedTo, c.PresentOffsets().End(), c.DivergesAt) }

// committedEnd returns the offset below which the copy knows its records to be committed.
func (c *Copy) committedEnd() int64 {
	switch {
	// The checkpoint of the high watermarks is damaged, so any record may be committed.
	case c.WatermarkLost:
		return c.IntactEnd()
	case c.HighWatermark > c.HighestKnownEnd(): // the entry is for a deleted topic of this name, or predates a truncation
		return 0
	}
	return c.HighWatermark
}

// heldWithoutSubstituteMarkers returns the offsets of the copy's intact batches, without the transaction markers that a
// repair wrote in place of lost ones.
func (c *Copy) heldWithoutSubstituteMarkers() offsets.Spans {
	var all []offsets.Span
	for run := range c.Runs() {
		if !run.SubstitutesLostData {
			all = append(all, run.Span)
		}
	}
	return offsets.Union(all...)
}

// heldUncompacted returns the offsets of the original batches between the compacted part and the
// divergence.
func (c *Copy) heldUncompacted() offsets.Spans {
	return c.heldWithoutSubstituteMarkers().Intersect(offsets.Between(c.CleanedEnd(), c.DivergesAt))
}

// epochLog returns what the copy shows about leader epochs.
func (c *Copy) epochLog() leaderepoch.Log {
	l := leaderepoch.Log{Epochs: c.Epochs, Inferred: c.EpochsInferred, End: c.HighestKnownEnd()}
	for run := range c.Runs() {
		l.Runs = append(l.Runs, leaderepoch.Run{First: run.First, Last: run.Last, Epoch: run.Epoch})
	}
	return l
}

// latestCheckpointedEpoch returns the latest epoch in its leader-epoch-checkpoint, or −1.
func (c *Copy) latestCheckpointedEpoch() int32 {
	if c.EpochsInferred {
		return -1
	}
	return c.Epochs.Latest()
}

// Onward returns the set of all offsets at or above offset.
func Onward(offset int64) offsets.Spans { return offsets.Between(offset, math.MaxInt64) }
