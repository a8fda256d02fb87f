package status

// After a power cut, nearly every log has the same problem. This file gives them one reason not to start the broker.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// explainLostEnds replaces the reasons of the objections about ends that a crash has taken.
func (s *Report) explainLostEnds(objections []*objection) {
	var gone, elsewhere, unknown []*objection
	for _, o := range objections {
		switch p := o.problem; {
		case p == nil || p.Refutation != "":
		case isAtUnreadableEnd(p) && p.Holder < 0 && onlyNeedsLeader(p):
			unknown = append(unknown, o)
		case !p.IsLostEnd() || p.Tiered:
		case p.Holder >= 0:
			elsewhere = append(elsewhere, o)
		case onlyNeedsLeader(p):
			unknown = append(unknown, o)
		case p.AllSeen && p.Lost:
			gone = append(gone, o)
		}
	}
	setReason(gone, s.costOfRestart)
	setReason(elsewhere, func(problems []*repair.Remedy) string {
		return "in " + partitionsOf(problems) + ", a replica lacks records that another one still has"
	})
	setReason(unknown, func(problems []*repair.Remedy) string {
		return "another broker may have the newest records of " + partitionsOf(problems)
	})
}

func (s *Report) partitionsWithLostEnd(names Names) (partitions []string) {
	for _, r := range s.WithLostEnd() {
		partitions = append(partitions, names.Partition(r.Name.String()))
	}
	slices.Sort(partitions)
	return slices.Compact(partitions)
}

func isAtUnreadableEnd(p *repair.Remedy) bool {
	return p.Replica != nil && p.Finding == p.Replica.UnreadableEnd
}

func onlyNeedsLeader(p *repair.Remedy) bool { return p.WaitsFor != nil && p.WaitsFor.OnlyNeedsLeader }

// setReason gives some objections the same reason, which describe makes from one problem of each of their partitions.
func setReason(objections []*objection, describe func([]*repair.Remedy) string) {
	var problems []*repair.Remedy
	seen := make(map[string]bool)
	for _, o := range objections {
		if !seen[o.problem.Partition] {
			seen[o.problem.Partition] = true
			problems = append(problems, o.problem)
		}
	}
	if problems == nil {
		return
	}
	reason := describe(problems)
	for _, o := range objections {
		o.Reason = reason
	}
}

// costOfRestart says what happens if the broker starts without a repair of lost ends that no replica has.
func (s *Report) costOfRestart(problems []*repair.Remedy) string {
	cost := "a plain restart would reuse lost offsets in " + partitionsOf(problems)
	// A group that commits leader epochs notices the loss, and a coordinator may still end a transaction.
	var risks []string
	if count := s.groupsPastEnd(problems); count > 0 {
		risks = append(risks, "make "+text.Count(count, "group")+" skip or repeat records")
	}
	open := slices.DeleteFunc(slices.Clone(problems), func(p *repair.Remedy) bool { return !p.Replica.HasOpenTransaction() })
	if len(open) > 0 {
		risks = append(risks, "leave a transaction open in "+partitionsOf(open))
	}
	if risks != nil {
		cost += ", and may " + text.List(risks, "and")
	}
	return cost
}

// groupsPastEnd counts the groups that have committed an offset in the lost end of one of the partitions.
func (s *Report) groupsPastEnd(problems []*repair.Remedy) int {
	names := make(map[string]bool)
	for _, p := range problems {
		afterRestart := groups.Extent{End: p.FirstOffset}
		for _, group := range s.GroupsOutside(p.Replica.Name, afterRestart) {
			names[group.Group] = true
		}
	}
	return len(names)
}

// partitionsOf names the partition of a single problem, or counts those of several.
func partitionsOf(problems []*repair.Remedy) string {
	if len(problems) == 1 {
		return problems[0].Partition
	}
	return text.Count(len(problems), "partition")
}

// recoversWrongIndex reports whether the recovery after a crash rebuilds an index that has a fault, however minor.
func (s *Report) recoversWrongIndex() bool {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			for _, f := range r.Findings {
				isUnusedSpace := f.Code == finding.IndexPreallocated || f.Code == finding.TimeIndexPreallocated
				if f.Code.Area() == finding.AreaIndex && !isUnusedSpace && crash.Recovers(r.Partition, f.File) {
					return true
				}
			}
		}
	}
	return false
}
