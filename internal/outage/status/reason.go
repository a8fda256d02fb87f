package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// objectionForNext returns the objection that the advice deals with, if that isn't the main one. For example, the main
// objection may be a damaged index, while the advice asks for the partition leaders because of a replica that no
// coordinator can load.
func (a adviser) objectionForNext() *objection {
	r := a.report
	if r.mainObjection == nil || r.Next.IsZero() || a.adviceDealsWith(r.mainObjection) {
		return nil
	}
	i := slices.IndexFunc(r.allObjections, a.adviceDealsWith)
	// Every problem of a broker waits for the rescue, but only a loss is the reason for it.
	if loss := slices.IndexFunc(r.allObjections, r.callsForRescue); r.savesDeletedLog && loss >= 0 {
		i = loss
	}
	if i < 0 || r.allObjections[i].Reason == r.Reason {
		return nil
	}
	return r.allObjections[i]
}

// callsForRescue reports whether an objection is about records that a deleted log may have.
func (s *Report) callsForRescue(o *objection) bool {
	isLoss := o.problem != nil && triage.IsAboutLoss(o.problem.Finding)
	return isLoss && (s.urgent == nil || slices.Contains(s.urgent, o.problem.Partition))
}

// answerThatBrokerRuns keeps any other fault from being the headline while a deleted log is at stake.
// The broker must keep running then, and NextReason names the loss.
func (s *Report) answerThatBrokerRuns() {
	if o := s.mainObjection; s.allRunning() && o != nil && o.problem != nil && !s.callsForRescue(o) {
		s.mainObjection = s.objectionOfRunning()
		s.Reason = s.mainObjection.Reason
	}
}

// restoreOrAccept ends a reason about lost records, for readers who get nothing but that reason.
const restoreOrAccept = "; restore them from a backup, or accept the loss"

// ShortReason is the Reason for a screen. It leaves out the parts that have their own lines there, and speaks of the whole
// table where one problem would only repeat a row.
func (s *Report) ShortReason() string {
	switch {
	case s.mainObjection == nil:
		return ""
	case s.isSummedUp(s.mainObjection):
		return s.summaryOfDamage()
	}
	return strings.TrimSuffix(s.mainObjection.Reason, restoreOrAccept)
}

// isSummedUp reports whether an objection is about one of several faults, and says no more than its row in the table.
func (s *Report) isSummedUp(o *objection) bool {
	p := o.problem
	if p == nil || p.Replica == nil || p.FailsStartup || p.Replica.Name.IsMetadata() {
		return false
	}
	row := s.Table.ByPlace()[p.Partition]
	isDamage := p.Code.Class().HarmsLog() || p.Code.Class() == finding.Derived
	if row == nil || !isDamage || p.CausesEarlyExpiry() || p.EmptiesOtherReplicas() || mayBeDeletedOnPurpose(p) {
		return false
	}
	hasOtherFigure := p.CountsStartupLoss() && row.IfStarted.Count() != p.Affected()
	return len(s.damagedRows()) > 1 || hasOtherFigure
}

// putRowsOfAnswerFirst moves the urgent rows, and then those that the answer is about, before the others.
func (s *Report) putRowsOfAnswerFirst() {
	isAbout := make(map[string]bool) // by the place of a row
	if s.mainObjection != nil && s.isSummedUp(s.mainObjection) {
		for _, row := range s.damagedRows() {
			isAbout[row.Place()] = true
		}
	}
	for _, o := range s.allObjections {
		if o.problem != nil && o.Reason == s.mainObjection.Reason {
			isAbout[cmp.Or(o.problem.Partition, o.problem.Path)] = true
		}
	}
	isUrgent := make(map[string]bool)
	for _, partition := range s.urgent {
		isUrgent[partition] = true
	}
	slices.SortStableFunc(s.Table, func(a, b *DamageRow) int {
		return cmp.Or(order.TrueFirst(isUrgent[a.Place()], isUrgent[b.Place()]), order.TrueFirst(isAbout[a.Place()], isAbout[b.Place()]))
	})
}

// damagedRows leaves out the files that the broker discards, because that is usually intended.
func (s *Report) damagedRows() Damage {
	return s.Table.NeedingRepair().Where(func(row *DamageRow) bool { return row.IfStarted.Outcome != impact.Discards })
}

// summaryOfDamage counts no records, because the table has those figures.
func (s *Report) summaryOfDamage() string {
	if s.Table.repairAvoidsLoss() {
		return "startup would delete records that the repair saves"
	}
	if s.mainObjection.problem.IsLostEnd() && s.Start == facts.Later && s.lostEndsShareReason() {
		return s.mainObjection.Reason
	}
	if s.Table.repairAvoidsRisk() {
		return "startup may lose records that the repair saves"
	}
	damaged := s.damagedRows()
	summary := text.Count(len(damaged), "partition") + " need a repair"
	switch {
	case slices.ContainsFunc(damaged, func(row *DamageRow) bool { return row.Partition == nil }):
		summary = "there is damage in " + text.Count(len(damaged), "place")
	case len(damaged) == 1:
		summary = "1 partition needs a repair"
	}
	if s.mainObjection.Refutes {
		summary += ", and startup may lose records"
	}
	return summary
}

// lostEndsShareReason reports whether the main objection is about all rows that need a repair, as after a power cut.
func (s *Report) lostEndsShareReason() bool {
	withReason := make(map[string]bool)
	for _, o := range s.allObjections {
		if o.problem != nil && o.Reason == s.mainObjection.Reason {
			withReason[o.problem.Partition] = true
		}
	}
	return len(withReason) == len(s.damagedRows())
}

// NextReason returns what makes the next step or question necessary. It is "" if Reason already says so.
func (s *Report) NextReason() string {
	if s.nextObjection == nil {
		return ""
	}
	return s.nextObjection.Reason
}

// reasonBesideTable is the NextReason, unless that would only repeat a row of the table.
func (s *Report) reasonBesideTable() string {
	if s.nextObjection == nil || !s.isSummedUp(s.nextObjection) {
		return s.NextReason()
	}
	if s.AdviceFixesReason() || s.isSummedUp(s.mainObjection) {
		return ""
	}
	return s.NextReason()
}

// AdviceFixesReason reports whether the advised repair also fixes the problem that Reason describes.
func (s *Report) AdviceFixesReason() bool {
	o := s.mainObjection
	return s.Applies() && o != nil && o.problem != nil && o.problem.IsFixedByPlan()
}

// isAbout reports whether an objection, which may be nil, comes from an unverified finding.
func (o *objection) isAbout(unverified *finding.Finding) bool {
	return o != nil && o.unverified == unverified
}

// listedProblems returns the problems of the files, and then the replicas that are undamaged, but shape the advice too.
func (s *Report) listedProblems() []*repair.Remedy {
	return slices.Concat(s.Problems, s.unloadable())
}

// unloadable returns a problem for each replica that the group coordinator can't load.
func (s *Report) unloadable() (all []*repair.Remedy) {
	for _, o := range s.allObjections {
		all = append(all, o.unloadable...)
	}
	return all
}

// unloadableAtRisk returns the paths of the replicas that the group coordinator can't load, and that are no objection to startup.
func (s *Report) unloadableAtRisk(names Names) (paths []string) {
	if s.unloadableRisk == nil {
		return nil
	}
	for _, path := range s.unloadableRisk.Paths {
		paths = append(paths, names.Path(path))
	}
	return paths
}

func (a adviser) adviceDealsWith(o *objection) bool {
	step := a.stepToResolve(o)
	if a.report.Question == nil {
		return isSameAction(step, a.report.Next)
	}
	ways := []advice.Step{step}
	if o.problem != nil && o.problem.WaitsFor != nil {
		if a.report.Question.Quorum != nil && o.problem.WaitsFor.AsksQuorum() {
			return true
		}
		ways = append(ways, o.problem.WaitsFor.Choices...)
	}
	return slices.ContainsFunc(ways, func(s advice.Step) bool { return s.InQuestion })
}

// isSameAction compares steps by their program and its first argument, such as "kafsck rebuild-index". The paths may
// differ, because the advice combines the steps for several problems. Steps without commands are compared by their purpose
// and their partitions.
func isSameAction(a, b advice.Step) bool {
	if len(a.Commands) == 0 || len(b.Commands) == 0 {
		areByHand := len(a.Commands)+len(b.Commands) == 0 && !a.IsZero()
		return areByHand && a.Purpose != advice.Purpose{} && a.Purpose == b.Purpose && slices.Equal(a.About, b.About)
	}
	action := func(c advice.Command) advice.Command { return c[:min(len(c), 2)] }
	return slices.Equal(action(a.Commands[0]), action(b.Commands[0]))
}
