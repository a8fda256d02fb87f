package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
)

// This file has the rules that choose the remedy for a damaged log. They read no file. There are three remedies:
// leave the log to broker startup (logForecast), fill it with batches from the other copies of the partition
// (fill), or move it away so that the broker fetches it again (fetchSource). A copy is a replica or a backup,
// and a decision is a question that the operator must answer.

// logForecast is what broker startup would do with a log if the repair left it alone.
type logForecast struct {
	// fails means that the log doesn't load. keepsZeros means that zeros stay at its end, so that consumers
	// can't reach the records that the broker appends after them.
	fails, keepsZeros bool
	// wrongRecords means that it has intact records that the operator rejects, or committed records that startup
	// would truncate because the last leader lacks them.
	wrongRecords bool
	// harmful means that some damage either costs records at startup, or stays in the log. damageStays is the
	// second case: startup neither repairs that damage nor truncates the log there.
	harmful, damageStays bool
	// holes are the offsets that are damaged or missing.
	holes offsets.Spans
	// end is the log end offset after startup. reached is the end that the replica's own files show it to have had,
	// and requiredEnd the end that it needs to have every acknowledged record.
	end, reached, requiredEnd int64
	// inSync means that the replica may be elected after startup. mustCatchUp means that it needs records past its
	// end before startup, for example because it may have lost them as their leader.
	inSync, mustCatchUp bool
	// compacted means that the topic is compacted, and hasRecords that the replica has any intact batch.
	compacted, hasRecords bool
}

// usable reports whether the broker can go on with the log that startup leaves.
func (f logForecast) usable() bool {
	return !f.fails && !f.keepsZeros && !f.wrongRecords
}

// keepsAll reports whether startup removes the damage, and keeps every record that the replica
// must have. That is the case for the torn last batch that a crash leaves.
//
// For example, let end and reached be 90, and requiredEnd 100. That is enough for a replica that is out of sync,
// because it has lost nothing and fetches the rest. It isn't enough for one that may be elected.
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
	// A hole below the new log end stays, because a follower only fetches from its log end on.
	holeStays := f.holes.Intersect(offsets.Between(0, f.end)) != nil
	// The lost range may have had tombstones that the leader has since compacted away. This replica would never
	// get them, and would keep the values that they deleted.
	mayMissTombstones := f.compacted && f.holes != nil && f.hasRecords
	return f.usable() && !f.damageStays && !holeStays && !mayMissTombstones
}

// fill has the possible obstacles to repairing a log with batches from the other copies.
type fill struct {
	// needsFetch means that some batches are on another machine.
	needsFetch bool
	// leavesHoles means that some offsets are in no copy. mixesCompacted means that other copies have some only
	// in their compacted parts, and mixing those parts can bring back deleted keys. takesUnconfirmed means that
	// some come from a copy whose records a later leader may have replaced.
	leavesHoles, mixesCompacted, takesUnconfirmed bool
	// ownEndLost means that this replica may have had records after its last intact batch. allEndsLost means that
	// the partition may have had records after the highest log end of all copies.
	ownEndLost, allEndsLost bool
	// Intact batches differ between the copies, or the last leader lacks committed records.
	conflict, disputed bool
	// Malformed records with a valid checksum are only replaced if the operator prefers a copy.
	malformed, copyPreferred bool

	// These keep the repair from writing. pendingSwap means that the directory has .swap files that startup will
	// put in place. mayBeUnmounted means that the log dir is empty, and the operator hasn't confirmed that it is
	// a new disk.
	pendingSwap, mayBeUnmounted, diskFull bool
}

// isEnough reports whether the fill gives a complete log without a decision.
func (f fill) isEnough() bool {
	// Either alone is no obstacle: another copy has this replica's lost end, or this replica never had the lost end.
	endLost := f.ownEndLost && f.allEndsLost
	complete := !f.leavesHoles && !f.mixesCompacted && !f.takesUnconfirmed && !endLost
	agreed := !f.conflict && !f.disputed
	staysMalformed := f.malformed && !f.copyPreferred
	writable := !f.pendingSwap && !f.mayBeUnmounted && !f.diskFull
	return !f.needsFetch && complete && agreed && !staysMalformed && writable
}

// fetchSource is a stopped replica that would have to supply the records again if a damaged replica were moved away.
type fetchSource struct {
	// inSync means that it may be elected. complete means that it is intact, and has all committed records.
	inSync, complete bool
	// leftToStartup means that startup removes its damage. refetched means that it then starts without some of
	// its records, and has to fetch them again itself.
	leftToStartup, refetched bool
	findings                 []*finding.Finding
	// unloadable means that the group coordinator can't load it.
	unloadable bool
}

// servesAll reports whether the replica can lead after startup, and has every committed record.
func (s fetchSource) servesAll() bool {
	spoiled := slices.ContainsFunc(s.findings, func(f *finding.Finding) bool {
		// ByHand findings have no automatic repair. SpoilsRecords matches malformed records under a valid
		// checksum.
		needsOperator := f.Code.Class() == finding.ByHand && survey.NeedsAction(f)
		return needsOperator || survey.SpoilsRecords(f)
	})
	fixedByStartup := s.leftToStartup && !s.refetched
	intact := s.complete || fixedByStartup
	return s.inSync && intact && !spoiled && !s.unloadable
}
