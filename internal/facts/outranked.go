package facts

// A replica's worst problem is the one that a repair must deal with first, which needn't be the one that does most harm
// at startup. For example, a torn batch in an old segment comes before a wrong .index of the newest one, but only the
// latter makes the broker reuse offsets. This file keeps such harm in view.

import "github.com/kafsck/kafsck/internal/finding"

// OutrankedLoss returns the problem by which startup would lose records that the replica still has, if the replica's
// worst problem says neither that nor that startup fails. Otherwise it returns nil.
func (r *Replica) OutrankedLoss() *Problem {
	if r.worstLoss == nil {
		return nil
	}
	if worst := r.worstProblem; worst.FailsStartup || worst.losesPresentRecords() || worst.Finding == r.worstLoss.Finding {
		return nil
	}
	return r.worstLoss
}

func (r *Replica) noteLoss(p Problem) {
	if !p.losesPresentRecords() {
		return
	}
	if r.worstLoss == nil || p.Records > r.worstLoss.Records {
		r.worstLoss = &p
	}
}

func (p *Problem) losesPresentRecords() bool { return p.Lost && p.Code != finding.RecordsMissing }

// WorstHarm returns the worst kind of harm among the replica's problems, or "" if they do none. known is false if the harm
// of any of them wasn't worked out, as for most faults outside the indexes.
func (r *Replica) WorstHarm() (harm finding.Harm, known bool) {
	var worst *finding.Finding
	for _, f := range r.Findings {
		switch {
		case !IsProblem(f) || r.NeverReachesConsumers(f):
		case f.Detail.MisleadsNobody:
			known = true
		case len(f.Detail.Harms) == 0 && !r.StartupRemovesDamage(f):
			return "", false
		case len(f.Detail.Harms) == 0:
		case worst == nil || finding.MostHarmfulFirst(f, worst) < 0:
			worst = f
		}
	}
	if worst == nil {
		return "", known
	}
	return worst.Detail.Harms[0], true
}
