package verdict

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// Given is the input of Decide that doesn't come from the copies' own files.
type Given struct {
	// LeaderEpoch is the partition's leader epoch in the newest metadata, or −1 if there is no
	// metadata. It shows whether a later leader may have replaced the last records of a copy.
	LeaderEpoch int32
	// Unclean means that unclean.leader.election.enable is known to be set, so that even committed records may have
	// been replaced.
	Unclean bool
	// Preferred is the copy that the operator lets win wherever copies differ, or nil.
	Preferred *Copy
	// LastLeader is the copy of the broker that led last, or nil. LedEpoch is its epoch as leader.
	LastLeader *Copy
	LedEpoch   int32
}

// Verdict is the result of comparing the copies of one partition: which offsets the partition
// should have, and which of them each copy lacks.
//
// A Copy is a replica, or a Backup that only supplies batches. Three offsets say how far its log goes. In the
// drawings of this file, a digit is a record of that leader epoch, and x is a damaged record:
//
//	00011111    the partition's history (Epochs)
//	00000xx     a copy with DivergesAt 3, IntactEnd 5 and HighestKnownEnd 7
//
// If a copy doesn't diverge, its DivergesAt is NoLimit, which is above every offset. Sets of offsets are nil if they
// are empty.
//
// A copy whose Role is InSync must have every committed record. MayLead is true for those copies, and for any other
// replica that might be elected before it has caught up.
type Verdict struct {
	Given
	Copies []*Copy
	// Epochs is the authoritative history of leader epochs.
	Epochs leaderepoch.History
	// LogStart is the offset below which the records were deleted (situation.SharedLogStart). Start is higher if the first
	// segment of some replica begins later. That replica has deleted the earlier records, so they don't count as Lost.
	LogStart, Start int64
	// Committed is the highest high watermark, and End the highest log end.
	Committed, End int64
	// Lost are offsets that existed, and that no copy has.
	Lost offsets.Spans
	// TailLost means that records with unknown offsets may have followed End, so Lost may not be the whole loss.
	TailLost bool
	// Disputed are the copies with committed records that the next startup would truncate.
	Disputed []*Copy
}

// Decide compares the copies of one partition. There must be at least one.
func Decide(copies []*Copy, given Given) *Verdict {
	v := &Verdict{Given: given, Copies: copies}
	v.chooseHistory() // sets v.Epochs, v.Disputed, and DivergesAt of each copy
	v.findBounds()
	var missing, known offsets.Spans
	for _, c := range copies {
		known = known.Plus(c.PresentOrCompacted())
		if !c.Backup {
			missing = missing.Plus(v.Holes(c))
		}
	}
	v.Lost = missing.Plus(v.betweenCopies()).Minus(known).Intersect(Onward(v.Start))
	v.TailLost = v.tailLost()
	return v
}

// betweenCopies returns the offsets that come after one copy and before another, so that the files of neither show them.
// For example, an outdated replica ends at 287, and a backup begins at 324.
func (v *Verdict) betweenCopies() offsets.Spans {
	var reached offsets.Spans
	for _, c := range v.Copies {
		reached = reached.Plus(offsets.Between(c.Start(), min(c.HighestKnownEnd(), c.DivergesAt, v.End)))
	}
	if reached == nil {
		return nil
	}
	return offsets.Between(reached[0].First, reached.End()).Minus(reached)
}

// findBounds sets LogStart, Start, Committed and End. Nothing counts past the offset at which a copy diverges, and a
// backup only extends End by the batches that it really has.
func (v *Verdict) findBounds() {
	var starts []situation.StartOfCopy
	for _, c := range v.Copies {
		starts = append(starts, situation.StartOfCopy{Checkpointed: c.LogStart, Believed: c.LogStartBelieved, End: c.IntactEnd()})
	}
	v.LogStart = situation.SharedLogStart(starts)
	v.End = v.LogStart // the log has been there, even if every copy has since lost those deleted records
	for _, c := range v.Copies {
		if c.Backup {
			v.End = max(v.End, c.PresentOffsets().Intersect(c.BeforeDivergence()).End())
			continue
		}
		committed := min(c.committedEnd(), c.DivergesAt)
		v.Committed = max(v.Committed, committed)
		// From UnconfirmedFrom on, a later leader may have replaced the copy's records, so they don't extend End.
		v.End = max(v.End, committed, min(c.HighestKnownEnd(), c.DivergesAt, c.UnconfirmedFrom))
		if len(c.Segments) > 0 && !c.IsMoveTarget {
			v.Start = max(v.Start, min(c.Start(), c.DivergesAt))
		}
	}
	v.Start = max(v.Start, v.LogStart)
}

// tailLost reports whether records with unknown offsets may have followed v.End. One in-sync replica whose log has an
// intact end, at or above the high watermark, rules that out.
func (v *Verdict) tailLost() bool {
	inSync := v.where(func(c *Copy) bool { return c.Role == InSync })
	hasAllAcknowledged := func(c *Copy) bool { return !c.EndLost() && c.IntactEnd() >= v.Committed }
	if slices.ContainsFunc(inSync, hasAllAcknowledged) {
		return false
	}
	// If only out-of-sync replicas still have records, nothing shows how far the log went.
	hasRecords := func(c *Copy) bool { return !c.Backup && c.HighestKnownEnd() > 0 }
	inSyncGone := len(inSync) > 0 && !slices.ContainsFunc(inSync, hasRecords)
	if inSyncGone && slices.ContainsFunc(v.Copies, hasRecords) {
		return true
	}
	// The active segment is never uploaded, so it is lost if only a download reaches the end.
	knowsEnd := func(c *Copy) bool { return !c.Downloaded && c.HighestKnownEnd() >= v.End }
	isDownloaded := func(c *Copy) bool { return c.Downloaded }
	if slices.ContainsFunc(v.Copies, isDownloaded) && !slices.ContainsFunc(v.Copies, knowsEnd) {
		return true
	}
	return slices.ContainsFunc(v.Copies, func(c *Copy) bool {
		if c.DivergesAt != leaderepoch.NoLimit || c.Backup { // the end of such a copy isn't the partition's end
			return false
		}
		// The end of c's log is gone, and no file shows how far it went (EndUnknown). The last offsets that it is
		// known to have had are also the partition's last, and no copy has them. After a crash the checkpoints are
		// out of date, so more may be lost than they prove.
		lostKnownEnd := c.EndUnknown && c.HighestKnownEnd() == v.End && v.Lost.End() == v.End
		damagedAtEnd := c.TailDamaged && c.IntactEnd() == v.End // damaged bytes follow the partition's last batch
		return lostKnownEnd || damagedAtEnd
	})
}

func (v *Verdict) where(is func(*Copy) bool) []*Copy {
	return slices.DeleteFunc(slices.Clone(v.Copies), func(c *Copy) bool { return !is(c) })
}

// First returns the first offset that a copy should have.
func (v *Verdict) First(c *Copy) int64 {
	first := c.Start() // where its first segment begins, or an earlier offset that it is known to have lost
	if !c.HeadGone || len(c.Epochs) == 0 {
		return first
	}
	// The oldest segments of c are gone although no retention applies. It should reach back to its
	// first leader epoch, as far as any copy still has those records.
	for _, o := range v.Copies {
		if held := o.PresentOffsets(); held != nil {
			first = min(first, max(c.Epochs[0].StartOffset, held[0].First))
		}
	}
	return first
}

// Holes returns the offsets that a copy had, and no longer holds. These are the offsets that its own files prove to
// be damaged or gone (Missing), and any gap in which another copy has a batch of the partition's history. Gaps are
// normal in the compacted part of a log, so in both copies only the offsets after that part (CleanedEnd) count.
func (v *Verdict) Holes(c *Copy) offsets.Spans {
	had := offsets.Between(max(v.First(c), v.LogStart), min(c.HighestKnownEnd(), c.DivergesAt))
	holes := had.Intersect(c.Missing)
	// A transaction marker that a repair wrote in place of a lost one counts as a gap, because another copy may have
	// the original.
	gaps := had.Intersect(Onward(c.CleanedEnd())).Minus(c.heldWithoutSubstituteMarkers())
	for _, o := range v.Copies {
		if gaps == nil || o == c {
			continue
		}
		uncleaned := o.heldUncompacted()
		for _, gap := range gaps {
			if uncleaned.Touches(gap) {
				holes = append(holes, gap)
			}
		}
	}
	return offsets.Union(holes...)
}

// CommittedPastEnd returns the committed offsets past the end of a copy, or past the offset at which it diverges.
func (v *Verdict) CommittedPastEnd(c *Copy) offsets.Spans {
	return offsets.Between(max(v.Start, min(c.HighestKnownEnd(), c.DivergesAt)), v.Committed)
}

// Damaged reports whether a copy has damaged bytes or holes, even after the offset at which it
// diverges.
func (v *Verdict) Damaged(c *Copy) bool {
	lostAfterDivergence := c.Missing.End() > c.DivergesAt
	return c.Damaged() || v.Holes(c) != nil || lostAfterDivergence
}

// InSyncButLacksCommitted reports whether a copy lacks committed records although it is in sync.
func (v *Verdict) InSyncButLacksCommitted(c *Copy) bool {
	return c.Role == InSync && v.CommittedPastEnd(c) != nil
}

// Complete reports whether a copy is intact, and has all that is committed.
func (v *Verdict) Complete(c *Copy) bool {
	return len(c.Segments) > 0 && !v.Damaged(c) && v.CommittedPastEnd(c) == nil
}

// RequiredEnd returns the offset up to which a repair must fill a copy. One that can't be elected leader only
// needs what it had, because it fetches the rest. Any other needs every record that may have been acknowledged. The
// high watermarks on disk are too old to show which those are, so it is filled up to v.End. But if an in-sync replica
// has an intact end, nothing past that end was acknowledged:
//
//	0000xx      c, whose end is damaged, is filled up to offset 7
//	0000000     in sync, with an intact end
//	000000000   not in sync; v.End is 9
func (v *Verdict) RequiredEnd(c *Copy) int64 {
	ownEnd := max(min(c.HighestKnownEnd(), c.DivergesAt), v.wroteUpTo(c), v.mayHaveReached(c))
	// An end is intact if it is certain, and reaches the high watermark. The log may still have holes before it.
	hasIntactEnd := func(o *Copy) bool {
		endKnown := !o.EndLost() && !v.lacksWatermark(o)
		return endKnown && min(o.IntactEnd(), o.DivergesAt) >= v.Committed
	}
	if !c.MayLead() || hasIntactEnd(c) {
		return ownEnd
	}
	requiredEnd := v.End
	if v.lacksWatermark(c) { // c may even have had the possibly replaced records that v.End leaves out
		for _, o := range v.Copies {
			requiredEnd = max(requiredEnd, o.PresentOffsets().Intersect(o.BeforeDivergence()).End())
		}
	}
	for _, o := range v.Copies {
		if o.Role == InSync && hasIntactEnd(o) && !o.TornWithoutLeader {
			requiredEnd = min(requiredEnd, o.IntactEnd(), o.DivergesAt)
		}
	}
	return max(ownEnd, requiredEnd)
}

// wroteUpTo returns how far the last leader's log must have gone, or 0 for any other copy. A follower
// fetches only what its leader has, so this needs no high watermark:
//
//	000111      has led in epoch 1
//	00011111    has fetched two more records of that epoch
func (v *Verdict) wroteUpTo(c *Copy) (end int64) {
	if c != v.LastLeader || !c.MayLead() {
		return 0
	}
	for _, o := range v.Copies {
		fetched := min(o.PresentOffsets().End(), o.DivergesAt)
		if epoch, ok := o.Epochs.At(fetched - 1); ok && epoch == v.LedEpoch {
			end = max(end, fetched)
		}
	}
	return end
}

// mayHaveReached returns the end of the longest copy if a crash may have taken records from one that can be elected, and
// otherwise 0. That is the case for the only in-sync replica (LastInSync), and for a torn end, unless it follows a former
// leader's records. Once such a replica leads, the others delete whatever it lacks. Their last records may have been
// acknowledged, because the high watermarks on disk are some seconds old:
//
//	00000/      torn; after a crash of all brokers, it is as likely to be elected as the last leader
//	00000000
//	   ^        the checkpointed high watermark
func (v *Verdict) mayHaveReached(c *Copy) (end int64) {
	mayLeadTorn := c.TornWithoutLeader && c.MayLead() && c.Diverged() == nil
	if !c.LastInSync && !mayLeadTorn {
		return 0
	}
	for _, o := range v.Copies {
		end = max(end, min(o.PresentOffsets().End(), o.DivergesAt, o.UnconfirmedFrom))
	}
	return end
}

// MayHaveLost returns the offsets past the end of an electable copy that it may have lost, rather
// than never fetched. That is the case if it wrote them as the leader, if it is the last in-sync replica, if its end is
// torn, or if it has also lost its high watermark, which would distinguish a loss from lag:
//
//	000111      in sync
//	0001        in sync; its high watermark is gone
//	    ^       the others' checkpoints; they are some seconds old
func (v *Verdict) MayHaveLost(c *Copy) offsets.Spans {
	requiredEnd := max(v.wroteUpTo(c), v.mayHaveReached(c))
	if c.MayLead() && v.lacksWatermark(c) {
		requiredEnd = v.RequiredEnd(c)
	}
	return offsets.Between(max(v.Start, min(c.HighestKnownEnd(), c.DivergesAt)), requiredEnd)
}

// lacksWatermark reports whether a copy with records has no high watermark, although it should. A repair never writes
// one, so this stays true until the broker has run.
func (v *Verdict) lacksWatermark(c *Copy) bool {
	entryMissing := c.HighWatermark == 0 && v.Committed > 0 && c.PresentOffsets() != nil && !c.WatermarkOptional
	return c.WatermarkLost || entryMissing
}
