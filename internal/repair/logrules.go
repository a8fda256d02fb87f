package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
)

// This file has the rules that choose the remedy for a damaged log. They read no file.

// logForecast is what broker startup would do with a log if the repair left it alone.
type logForecast struct {
	// fails means that the log doesn't load. keepsZeros means that zeros stay at its end.
	fails, keepsZeros bool
	// wrongRecords means that it has intact records that are disputed, or that the operator rejects.
	wrongRecords bool
	// harmful means that startup doesn't remove all damage without a loss. damageStays means that
	// some damage isn't even removed by truncation.
	harmful, damageStays bool
	// holes are the offsets that are damaged or missing.
	holes offsets.Spans
	// end is the log end offset after startup. reached is the end that the replica's own files
	// show, and requiredEnd the end that it needs to have every acknowledged record.
	end, reached, requiredEnd int64
	// mustCatchUp means that it needs the records past its end before startup, because it may be elected.
	inSync, mustCatchUp   bool
	compacted, hasRecords bool
}

// usable reports whether the broker can go on with the log that startup leaves.
func (f logForecast) usable() bool {
	return !f.fails && !f.keepsZeros && !f.wrongRecords
}

// keepsAll reports whether startup removes the damage, and keeps every record that the replica
// must have. That is the case for the torn last batch that a crash leaves.
func (f logForecast) keepsAll() bool {
	requiredEnd := f.requiredEnd
	if !f.inSync { // nothing says that it had more than its own files show
		requiredEnd = min(requiredEnd, f.reached)
	}
	complete := f.holes == nil && !f.mustCatchUp && f.end >= requiredEnd
	return f.usable() && complete && !f.harmful
}

// truncatesDamage reports whether startup cuts off all damage, so that the replica is correct once
// it has fetched the rest from a leader.
func (f logForecast) truncatesDamage() bool {
	holeStays := f.holes.Intersect(offsets.Between(0, f.end)) != nil
	// The leader may have removed tombstones from the lost range, whose values this replica keeps.
	mayMissTombstones := f.compacted && f.holes != nil && f.hasRecords
	return f.usable() && !f.damageStays && !holeStays && !mayMissTombstones
}

// fill has the possible obstacles to repairing a log with batches from the other copies.
type fill struct {
	// needsFetch means that some batches are on another machine.
	needsFetch bool
	// Some offsets are in no copy, only in a compacted part, or only in a former leader's log.
	leavesHoles, mixesCompacted, takesUnconfirmed bool
	// The last records are lost in this replica, and in every copy that had them.
	ownEndLost, allEndsLost bool
	// Intact batches differ between the copies, or the last leader lacks committed records.
	conflict, disputed bool
	// Malformed records with a valid checksum are only replaced if the operator prefers a copy.
	malformed, copyPreferred bool

	pendingSwap, mayBeUnmounted, diskFull bool
}

// isEnough reports whether the fill gives a complete log without a decision.
func (f fill) isEnough() bool {
	endLost := f.ownEndLost && f.allEndsLost
	complete := !f.leavesHoles && !f.mixesCompacted && !f.takesUnconfirmed && !endLost
	agreed := !f.conflict && !f.disputed
	staysMalformed := f.malformed && !f.copyPreferred
	writable := !f.pendingSwap && !f.mayBeUnmounted && !f.diskFull
	return !f.needsFetch && complete && agreed && !staysMalformed && writable
}

// fetchSource is a stopped replica from which another one would fetch after it was moved away.
type fetchSource struct {
	inSync, complete bool
	// leftToStartup means that startup removes its damage, and refetched that this costs records.
	leftToStartup, refetched bool
	findings                 []*finding.Finding
	// unloadable means that the group coordinator can't load it.
	unloadable bool
}

// servesAll reports whether the replica can lead after startup, and has every committed record.
func (s fetchSource) servesAll() bool {
	spoiled := slices.ContainsFunc(s.findings, func(f *finding.Finding) bool {
		needsOperator := f.Code.Class() == finding.ByHand && survey.NeedsAction(f)
		return needsOperator || survey.SpoilsRecords(f)
	})
	fixedByStartup := s.leftToStartup && !s.refetched
	intact := s.complete || fixedByStartup
	return s.inSync && intact && !spoiled && !s.unloadable
}
