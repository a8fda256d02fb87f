package facts

// A replica's worst problem is the one that a repair must deal with first, which needn't be the one that does most harm
// at startup. For example, a torn batch in an old segment comes before a wrong .index of the newest one, but only the
// latter makes the broker reuse offsets. This file keeps such harm in view.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
)

// OutrankedLoss returns the problem by which startup would lose records that the replica still has, if the replica's
// worst problem says neither that nor that startup fails. Otherwise it returns nil.
func (r *Replica) OutrankedLoss() *Problem {
	if r.worstLoss == nil {
		return nil
	}
	if worst := r.worstProblem; worst.FailsStartup || worst.losesPresentRecords() || worst.Code == r.worstLoss.Code {
		return nil
	}
	return r.worstLoss
}

func (r *Replica) noteLoss(p Problem) {
	if !p.losesPresentRecords() || p.Code == finding.IndexOffsetMismatch && r.logExplainsWrongEnd() {
		return
	}
	if r.worstLoss == nil || p.Records > r.worstLoss.Records {
		r.worstLoss = &p
	}
}

func (p *Problem) losesPresentRecords() bool { return p.Lost && p.Code != finding.RecordsMissing }

// logExplainsWrongEnd reports whether a wrong log end offset follows from damage of the newest log, and so is no fault of
// its .index.
func (r *Replica) logExplainsWrongEnd() bool {
	if r.Partition == nil || r.Partition.Newest() == nil {
		return false
	}
	newest := r.Partition.Newest()
	isInNewestLog := func(f *finding.Finding) bool { return f.File == newest.Log.Path && f.Code.Class().HarmsLog() }
	misplacesEnd := func(f *finding.Finding) bool { return f.Does(finding.WrongLogEnd) }
	return slices.ContainsFunc(r.Findings, isInNewestLog) && !slices.ContainsFunc(r.Findings, misplacesEnd)
}

// WorstHarm returns the worst kind of harm among the replica's problems, or "" if it has none or any of them has no kind.
// Only the faults of indexes have one.
func (r *Replica) WorstHarm() finding.Harm {
	var worst *finding.Finding
	for _, f := range r.Findings {
		switch {
		case !IsProblem(f) || r.NeverReachesConsumers(f):
		case len(f.Detail.Harms) == 0 && !r.StartupRemovesDamage(f):
			return ""
		case worst == nil || finding.MostHarmfulFirst(f, worst) < 0:
			worst = f
		}
	}
	if worst == nil || len(worst.Detail.Harms) == 0 {
		return ""
	}
	return worst.Detail.Harms[0]
}
