package merge

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// Options are the operator's decisions.
type Options struct {
	// AcceptLoss gives up records that can't be restored safely.
	AcceptLoss bool
	// OwnGivenUp are offsets whose loss the operator has accepted, although this replica still has records there.
	// Those may be obsolete writes of a former leader, so the replica's log is dropped from the first such offset on.
	OwnGivenUp offsets.Spans
	// OwnBase keeps the replica's own compacted part, even if records are missing from it.
	OwnBase bool
	// CatchUp copies all records, even uncommitted ones, to a replica that may be elected.
	CatchUp bool
	// ReplacesLostDirectory does the same for any replica, because its disk is gone.
	ReplacesLostDirectory bool
	// Overwrite takes everything from the preferred copy, even where the replica has intact
	// batches.
	Overwrite bool
	// OpenEnd lets the target end with the last intact batch, even if later ones are lost.
	OpenEnd bool
	// Begin is the offset below which the target has nothing, not even a hole, because remote storage has those offsets.
	// No copy may have a batch there.
	Begin int64
	// RoomUpTo extends the log by a hole up to this offset, for markers that it never had. That hole is no loss.
	RoomUpTo int64
	// MayBeginLater lets the log begin after its lost beginning.
	MayBeginLater bool
	// MayBeTiered means that the broker may upload the segments to remote storage.
	MayBeTiered bool
	// MustEndInBatch means that the log may end neither in a hole nor in a gap, even if new records then reuse offsets.
	MustEndInBatch bool
	// PlaceholdersFrom is the offset from which the log's message format has placeholders.
	PlaceholdersFrom int64
}

// merger plans the repaired log (the Target) of one replica, own. A draft is a Target under construction. Sets of
// offsets are nil if they are empty.
type merger struct {
	*verdict.Verdict
	Options
	own *verdict.Copy
}

// limit returns the offset from which the replica's own batches are dropped. That is normally the offset at which it
// diverges from the partition's leader epochs.
func (m *merger) limit() int64 {
	if m.dropsGivenUp() {
		return m.OwnGivenUp[0].First
	}
	return m.own.DivergesAt
}

func (m *merger) dropsGivenUp() bool { return m.OwnGivenUp != nil }

// Unchanged returns the target of a replica whose log stays as it is. Its End is the log end offset that the replica is
// known to have reached, even if it has since lost its last records.
func Unchanged(c *verdict.Copy) *Target {
	return &Target{Copy: c, BaseCopy: c, End: c.HighestKnownEnd(), DropFrom: leaderepoch.NoLimit}
}

// Repair returns the log that the replica c must have after a repair, and the segments that must change.
func Repair(v *verdict.Verdict, c *verdict.Copy, o Options) *Target {
	m := &merger{v, o, c}
	f := m.best()
	f.finish() // adds the holes that remain, and works out which segments change
	return &f.Target
}

// best tries the possible bases, beginning with the replica itself, and returns the first draft whose
// OnlyInOtherCompactedParts is empty. Those are offsets that the draft lacks, and that other copies have only in their
// compacted parts, which must not be mixed with the base's.
func (m *merger) best() *draft {
	anyCompacted := slices.ContainsFunc(m.Copies, func(c *verdict.Copy) bool { return c.CleanedEnd() > 0 })
	// m.Preferred is the copy that the operator named with --prefer, or nil. Without compaction, all copies have the
	// same batches, so it only becomes the base for Overwrite.
	baseMatters := anyCompacted || m.Overwrite
	if baseMatters && m.Preferred != nil {
		// join is the exception to the rule of one base: it fills holes in the compacted part from other copies
		// too.
		return m.join(m.Preferred)
	}
	own := m.draftWithBase(m.own)
	// Before a repaired log is written, it is replayed as a consumer would read it. Refused means that a log with this
	// base has failed that check, for example because a deleted key came back.
	if own.OnlyInOtherCompactedParts == nil && !m.own.Refused {
		return own
	}
	for _, base := range m.bases() {
		f := m.draftWithBase(base)
		// Unconfirmed are records in the draft that a later leader may have replaced. An operator who accepts a loss
		// gets the loss rather than such records.
		hasUnwantedRecords := m.AcceptLoss && f.Unconfirmed != nil
		if f.OnlyInOtherCompactedParts == nil && !hasUnwantedRecords {
			return f
		}
	}
	// No base is enough. The offsets that are only in other compacted parts are either given up, or remain for the
	// operator to decide.
	if m.AcceptLoss {
		own.Lost = own.Lost.Plus(own.OnlyInOtherCompactedParts)
		own.OnlyInOtherCompactedParts = nil
	}
	return own
}

// bases returns the other copies that may be the base, the most trusted first.
func (m *merger) bases() []*verdict.Copy {
	if m.OwnBase {
		return nil
	}
	// A copy is Distrusted if it was refused as a base, or has missed tombstones.
	unfit := func(c *verdict.Copy) bool { return c == m.own || c.PresentOffsets() == nil || c.Distrusted() }
	others := slices.DeleteFunc(slices.Clone(m.Copies), unfit)
	// Prefer replicas to backups, then copies with all committed records, undamaged ones, those with fewer
	// segments to fetch from another machine, and those that are compacted further.
	slices.SortStableFunc(others, func(a, b *verdict.Copy) int {
		return cmp.Or(
			order.TrueFirst(!a.Backup, !b.Backup),
			order.TrueFirst(m.CommittedPastEnd(a) == nil, m.CommittedPastEnd(b) == nil),
			order.TrueFirst(!m.Damaged(a), !m.Damaged(b)),
			cmp.Compare(len(a.RemoteSegments), len(b.RemoteSegments)),
			cmp.Compare(b.CleanerOffset, a.CleanerOffset),
			cmp.Compare(a.Node, b.Node))
	})
	return others
}

// end returns the offset that the repaired log must reach.
func (m *merger) end() int64 {
	// A follower only needs what it had. A replica that may be elected needs all that may have been acknowledged.
	end := max(m.RequiredEnd(m.own), m.Begin)
	if m.dropsGivenUp() {
		end = m.limit()
	}
	// A replica that may be elected is filled up to the highest log end of all copies in two cases: if the operator
	// asks for that, and if the end of its own log is dropped.
	catchesUp := m.CatchUp || m.dropsGivenUp()
	if catchesUp && m.own.MayLead() || m.ReplacesLostDirectory {
		end = max(end, m.End)
	}
	if !m.OpenEnd {
		return end
	}
	// With OpenEnd, stop after the last offset that some copy has intact, or knows to be compacted away.
	var known offsets.Spans
	for _, c := range m.Copies {
		known = known.Plus(c.PresentOrCompacted())
	}
	return min(end, max(known.End(), m.Begin))
}
