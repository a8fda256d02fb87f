package facts

// A replica's worst problem is the one that a repair must deal with first. This file keeps it from hiding the others that
// matter. The rest aren't listed, because most of them are symptoms, such as an index that points into a lost end.

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/finding"
)

// ProblemsThatMatter returns the replica's worst problem, followed by the worst of each of these kinds that it hides:
//
//   - A loss at startup. For example, a torn batch in an old segment outranks a wrong .index of the newest one, but only the
//     latter makes the broker reuse offsets.
//   - Damage that consumers meet, such as a deleted segment beside a bad batch before the log start offset.
//   - Any damage in the log, such as a bad batch beside a malformed checkpoint.
//   - A renamed segment, which no repair of the other faults restores.
//   - A fault for which needsWork is true, such as a wrong index of a follower that fetches its lost end by itself.
func (r *Replica) ProblemsThatMatter(needsWork func(*Problem) bool) []*Problem {
	worst := r.worstProblem
	if worst == nil {
		return nil
	}
	losesRecords := func(p *Problem) bool { return p.losesPresentRecords() && !worst.FailsStartup }
	listed := []*Problem{worst}
	kinds := []func(*Problem) bool{losesRecords, (*Problem).damagesLiveRecords, (*Problem).damagesLog, (*Problem).isRenamedSegment, (*Problem).isLostLogStart, needsWork}
	for _, isOfKind := range kinds {
		hidden := r.worstOfKind(isOfKind)
		hasSameFinding := func(p *Problem) bool { return p.Finding == hidden.Finding }
		if hidden != nil && !slices.ContainsFunc(listed, isOfKind) && !slices.ContainsFunc(listed, hasSameFinding) {
			listed = append(listed, hidden)
		}
	}
	return listed
}

func (r *Replica) worstOfKind(isOfKind func(*Problem) bool) (worst *Problem) {
	for i := range r.reported {
		if p := &r.reported[i]; isOfKind(p) && (worst == nil || p.outranks(worst)) {
			worst = p
		}
	}
	return worst
}

func (p *Problem) losesPresentRecords() bool { return p.Lost && p.Code != finding.RecordsMissing }

func (p *Problem) damagesLog() bool {
	return p.Severity == finding.Error && !p.Harmless && p.Code.Class().HarmsLog()
}

func (p *Problem) damagesLiveRecords() bool {
	return p.damagesLog() && !p.Finding.Detail.BeforeLogStart
}

func (p *Problem) isRenamedSegment() bool { return p.Code == finding.SegmentRenamed && !p.Harmless }

func (p *Problem) isLostLogStart() bool { return p.Code == finding.LogStartLost && !p.Harmless }

// WorstHarm returns the worst kind of harm among the replica's problems, or "" if they do none. known is false if the harm
// of any of them wasn't worked out, as for most faults outside the indexes.
func (r *Replica) WorstHarm() (harm finding.Harm, known bool) {
	var worst *finding.Finding
	for _, f := range r.Findings {
		switch {
		case !r.NeedsAttention(f):
		case f.Internal.MisleadsNobody:
			known = true
		case len(f.Detail.Harms) == 0 && !r.StartupRemovesDamage(f):
			return "", false
		case len(f.Detail.Harms) == 0:
		case worst == nil || finding.CompareHarms(f, worst) < 0:
			worst = f
		}
	}
	if worst == nil {
		return "", known
	}
	return worst.Detail.Harms[0], true
}

// LastingFindings returns the findings of the problems that startup doesn't remove without a loss.
func (r *Replica) LastingFindings() (findings []*finding.Finding) {
	isListed := make(map[*finding.Finding]bool)
	for i := range r.reported {
		if p := &r.reported[i]; !p.Harmless && !isListed[p.Finding] {
			isListed[p.Finding] = true
			findings = append(findings, p.Finding)
		}
	}
	return findings
}

// FaultLeftToStartup returns the code of the most important fault that startup removes. That needn't be a problem, because
// a torn end is only a warning after a crash.
func (r *Replica) FaultLeftToStartup() finding.Code {
	if len(r.Findings) == 0 {
		return ""
	}
	return slices.MinFunc(r.Findings, func(a, b *finding.Finding) int {
		return cmp.Or(
			order.TrueFirst(r.StartupRemovesDamage(a), r.StartupRemovesDamage(b)),
			order.TrueFirst(a.Code.Class().HarmsLog(), b.Code.Class().HarmsLog()),
			cmp.Compare(b.Severity, a.Severity))
	}).Code
}
