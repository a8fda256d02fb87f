package lookup

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Damage is how damage in a log affects the search for the record at an offset or a time (the target).
type Damage uint8

// The effects, from the mildest to the worst.
const (
	NoDamage       Damage = iota
	DamageOnTheWay        // the result is right, but a broker has to read past damage to get there
	DamageAtTarget        // the target is where no batch is readable; any record that was found comes later
	DamageInFound         // the search has ended at a damaged batch
)

// AffectsResult reports whether the lookup might have given another result without the damage.
func (d Damage) AffectsResult() bool { return d >= DamageAtTarget }

// Damage returns the worst effect of the damage that the lookup has met. It is derived from the findings, because
// some of them may turn out after the search to be a running broker's unfinished work.
func (r *Result) Damage() Damage {
	worst := NoDamage
	// A lookup by time skips each segment whose readable batches are all older than the target. For example, the target
	// is 12:00, and the readable batches end at 11:00. If the segment's .timeindex says 13:00 (lastSlotTimestamp), the
	// record may be in its damaged part. That doesn't apply if a wrong .timeindex is known to mislead the broker
	// (Misled).
	for _, c := range r.Considered {
		onlyIndexReachesTarget := !c.Chosen && r.indexedTime(c) >= r.Target.Timestamp
		if onlyIndexReachesTarget && r.Misled == nil && r.damagedBetween(c.Segment, 0, math.MaxInt64) {
			worst = DamageAtTarget
		}
	}
	for i := range r.Walks {
		var found *Found
		if i == len(r.Walks)-1 {
			found = r.Found
		}
		worst = max(worst, r.damageIn(&r.Walks[i], found))
	}
	return worst
}

// indexedTime returns the largest timestamp of a segment according to its .timeindex, or else its modification time.
func (r *Result) indexedTime(c Considered) int64 {
	if c.lastSlotTimestamp < 0 && r.Target.Special != MaxTimestamp {
		return c.Segment.Log.ModTime.UnixMilli()
	}
	return c.lastSlotTimestamp
}

// damageIn returns the effect of damage on a walk, the search of one segment. found is nil if it found nothing.
func (r *Result) damageIn(w *Walk, found *Found) Damage {
	end := int64(math.MaxInt64)
	if found != nil {
		end = found.BatchPosition
	}
	batchHasTarget := found != nil && !r.Target.ByTime && found.BatchBaseOffset <= r.Target.Offset
	// A broker scans from the .index entry (w.Offset.Entry), which is unknown if the lookup ignored the index.
	brokerMeetsDamage := w.Offset.State != IndexIgnored && r.damagedBetween(w.Segment, int64(w.Offset.Entry.Position), end)
	switch {
	case found != nil && r.damagedBetween(w.Segment, end, end+found.BatchSize):
		return DamageInFound
	case !batchHasTarget && r.damagedBetween(w.Segment, w.lastSkipped, end):
		// lastSkipped is the position of the last batch before the target, so damage from there on may hide the target.
		return DamageAtTarget
	case brokerMeetsDamage, w.Offset.State == IndexAtDamage: // the latter: the entry points at damaged bytes
		return DamageOnTheWay
	}
	return NoDamage
}

// damagedBetween reports whether the lookup found an error between two positions of a segment's log.
func (r *Result) damagedBetween(s *logdir.Segment, from, to int64) bool {
	return slices.ContainsFunc(r.Findings, func(f finding.Finding) bool {
		// An Unchecked code only says that something could not be checked.
		isDamage := f.Severity == finding.Error && f.Position >= 0 && !f.Code.Unchecked()
		overlaps := f.Position < to && f.EndPosition > from
		return f.File == s.Log.Path && isDamage && overlaps
	})
}
