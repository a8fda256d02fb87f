package refetch

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/files"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// StartupKeepsAll reports whether startup removes the damage of a log, and keeps every record that the replica has had.
func StartupKeepsAll(l *rewrite.Log) bool { return forecastFor(l).keepsAll() }

// StartupTruncatesDamage reports whether startup cuts off all damage of a log. That is only a remedy for a replica that
// can't be elected before it has fetched the rest again.
func StartupTruncatesDamage(l *rewrite.Log) bool { return forecastFor(l).truncatesDamage() }

// StartupKeepsTheRest reports whether the only fault of a replica is that segments are gone, and the broker would serve
// the others as they are. A lost end doesn't qualify, because consumers would skip the records that reuse its offsets.
// Nor does a gap in a log with transactions, because it may have had their markers.
func StartupKeepsTheRest(l *rewrite.Log) bool {
	r, forecast := l.Replica, forecastFor(l)
	hasOtherFault := slices.ContainsFunc(r.CheckResult.Problems(), func(problem *facts.Problem) bool {
		return problem.TruncatedAtStartup || !problem.Harmless && problem.Code != finding.RecordsMissing
	})
	present := r.PresentOffsets()
	if present == nil || hasOtherFault || r.Damaged() || !forecast.usable() || forecast.end < forecast.reached {
		return false
	}
	return !r.Transactional || forecast.holes.End() <= present[0].First
}

// forecastFor returns what startup would do with the present log of a replica in a log dir.
func forecastFor(l *rewrite.Log) logForecast {
	p, r := l.Partition, l.Replica
	isHarmless := func(problem *facts.Problem) bool { return problem.Harmless }
	isRemoved := func(problem *facts.Problem) bool { return problem.Harmless || problem.TruncatedAtStartup }
	wrongRecords := p.Disputed(r) || r.Differs || l.Terms.RecordsInAcceptedHoles(r) != nil
	// Startup can't correct damaged batches as kafsck can, so those count as holes too.
	holes := p.Verdict.Holes(&r.Copy).Plus(r.Healed())
	return logForecast{
		fails:           !loads(r),
		keepsZeros:      keepsZeros(r),
		keepsFaultyFile: keepsEntriesPastEnd(r) || files.KeepsFault(l),
		wrongRecords:    wrongRecords,
		harmful:         !allLogProblems(r, isHarmless),
		damageStays:     !allLogProblems(r, isRemoved),
		holes:           holes,
		end:             endAfterStart(r),
		reached:         r.HighestKnownEnd(),
		requiredEnd:     p.Verdict.RequiredEnd(&r.Copy),
		inSync:          r.Role == verdict.InSync,
		compacted:       p.Compacted(),
		hasRecords:      r.PresentOffsets() != nil,
		lossIsRecent:    lossIsRecent(r),
	}
}

// lossIsRecent reports whether a crash has only taken records whose tombstones the leader keeps for long yet. The replica is
// then like one that was stopped a little earlier. Half of delete.retention.ms is left for the outage and the fetching.
func lossIsRecent(r *survey.Replica) bool {
	period, known := r.CheckResult.LostPeriod()
	return known && period.Milliseconds() < r.Config.DeleteRetentionMs.Value/2
}

// logForecast is what broker startup would do with a log if the repair left it alone.
type logForecast struct {
	// fails means that the log doesn't load. keepsZeros means that zeros stay at its end, so that consumers
	// can't reach the records that the broker appends after them.
	fails, keepsZeros bool
	// keepsFaultyFile means that an index or a producer snapshot would refuse appends or mislead clients, and can only be
	// replaced together with the damaged log.
	keepsFaultyFile bool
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
	// inSync means that the replica may be elected after startup.
	inSync bool
	// compacted means that the topic is compacted, and hasRecords that the replica has any intact batch.
	compacted, hasRecords bool
	// lossIsRecent means that the holes are only the last moments before a crash.
	lossIsRecent bool
}

// usable reports whether the broker can go on with the log that startup leaves.
func (f logForecast) usable() bool {
	return !f.fails && !f.keepsZeros && !f.keepsFaultyFile && !f.wrongRecords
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
	complete := f.holes == nil && f.end >= requiredEnd
	return f.usable() && complete && !f.harmful
}

// truncatesDamage reports whether startup cuts off all damage, so that the replica is correct once
// it has fetched the rest from a leader.
func (f logForecast) truncatesDamage() bool {
	// A hole below the new log end stays, because a follower only fetches from its log end on.
	holeStays := f.holes.Intersect(offsets.Between(0, f.end)) != nil
	// The lost range may have had tombstones that the leader has since compacted away. This replica would never
	// get them, and would keep the values that they deleted.
	mayMissTombstones := f.compacted && f.holes != nil && f.hasRecords && !f.lossIsRecent
	return f.usable() && !f.damageStays && !holeStays && !mayMissTombstones
}

// allLogProblems reports whether all problems of the replica's log satisfy a condition. It only considers those
// that truncate the log, keep it from loading, or need batches from another copy (NeedsBatches).
func allLogProblems(r *survey.Replica, are func(*facts.Problem) bool) bool {
	return !slices.ContainsFunc(r.CheckResult.Problems(), func(problem *facts.Problem) bool {
		ofLog := problem.TruncatedAtStartup || problem.Code.Class().NeedsBatches() || problem.Code == finding.LoadFails
		return ofLog && !are(problem)
	})
}

// keepsZeros reports whether startup leaves zeros at the end of the log. The broker appends
// after them, where no consumer can reach the records.
func keepsZeros(r *survey.Replica) bool {
	stay := func(f *finding.Finding) bool {
		return f.Code == finding.LogZeroTail && !r.CheckResult.StartupRemovesDamage(f)
	}
	// That only happens after a clean shutdown, because the recovery after a crash truncates the zeros.
	return r.CheckResult.Prediction != nil && r.CheckResult.Prediction.Options.Clean && r.Found(stay)
}

// loads reports whether the broker gets through loading the replica as it is. The simulation is skipped, and
// Prediction is nil, if a full check has shown that the log loads unchanged.
func loads(r *survey.Replica) bool {
	return r.CheckResult.Prediction == nil || r.CheckResult.Prediction.Loads
}

// endAfterStart returns the log end offset with which the broker loads the replica.
func endAfterStart(r *survey.Replica) int64 {
	if r.CheckResult.Prediction != nil {
		return r.CheckResult.Prediction.LogEnd
	}
	return r.IntactEnd()
}
