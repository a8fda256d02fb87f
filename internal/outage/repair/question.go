package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/metadata"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// Question returns what to ask the running cluster, or nil if that would resolve nothing. It asks who leads, and whether
// the controllers are running, as far as either helps. Failing that, it asks which partitions belong on a new disk.
func (plan *Plan) Question() *advice.Question {
	// No answer helps if the log dirs are read-only, or if the release can't read the logs.
	if plan.readOnly.BlocksPlan || !plan.NewerRelease().IsZero() {
		return nil
	}
	if plan.RestoresOnlyController() {
		return nil
	}
	first := func(is func(*decision.Decision) bool) *decision.Decision {
		if i := slices.IndexFunc(plan.Decisions, is); i >= 0 {
			return plan.Decisions[i]
		}
		return nil
	}
	var q *advice.Question
	unloadable := plan.Unloadable()
	helpsUnloadable := unloadable != nil && unloadable.asksLeaders
	if helpsUnloadable || slices.ContainsFunc(plan.Decisions, func(d *decision.Decision) bool { return d.AsksLeaders }) {
		q = leadersQuestion(plan.cluster, plan.Commands())
		if !helpsUnloadable && onlyNeedLeaders(plan.Decisions) {
			q.Then = plan.Commands().StatusWithLeaders().WithInstruction("check whether this broker can simply fetch the records, so that it needs no repair")
			if plan.cluster.Leaders == nil {
				q.Unknown = ""
			}
		}
		// Without an active controller, the remaining brokers still answer, but always with the same ISR.
		if slices.ContainsFunc(plan.partitions, func(p *planned.Partition) bool { return p.Seen.StillInSync }) {
			const ifNoQuorum = "if the other brokers don't answer, or keep listing the same ISR because too many controllers are down,"
			q.Otherwise = []advice.Step{plan.Commands().WithOtherLogDirs(ifNoQuorum)}
		}
		q.OnlyBroker = plan.full.WithRoom(lossesOfOnlyBroker(plan.Decisions).accept(plan.Commands()))
		if !q.OnlyBroker.IsZero() && plan.cluster.Leaders == nil {
			q.Unknown = "No file shows whether there are other brokers, so choose the case that applies."
		}
	}
	// A decision is only a warning if nothing is known to be damaged: the missing log may just be on another disk. Real
	// damage comes before that, and before a new disk.
	damaged := hasOtherWork(plan.cluster.Report, plan.Work)
	if d := first((*decision.Decision).AsksQuorum); d != nil && (q != nil || !d.Warning || !damaged) {
		q = metadata.Adviser{Cluster: plan.cluster, Commands: plan.Commands()}.Question(d, q)
	}
	if q != nil {
		q.Then = plan.full.WithRoom(q.Then)
		return q
	}
	if d := first(func(d *decision.Decision) bool { return d.NewDisk != nil }); d != nil && !damaged {
		return plan.manual().NewDiskQuestion(d.NewDisk)
	}
	return nil
}

// RestoresOnlyController reports whether the plan repairs or rebuilds the metadata log of a cluster's only controller, and
// doesn't know where some partitions belong. That log will show it, so it comes before any question about those partitions.
func (plan *Plan) RestoresOnlyController() bool {
	isRestored := plan.RepairsMetadata() || slices.ContainsFunc(plan.Decisions, (*decision.Decision).RebuildsMetadata)
	looksStray := func(d *decision.Decision) bool { return d.Code == finding.PartitionStray }
	lacksAssignments := plan.Unassigned || slices.ContainsFunc(plan.Decisions, looksStray)
	return isRestored && lacksAssignments && slices.ContainsFunc(plan.cluster.Report.Dirs, plan.cluster.IsOnlyController)
}

// LastResorts returns the decisions that have choices left if the answer to a question doesn't resolve them.
func (plan *Plan) LastResorts(question *advice.Question) []decision.Group {
	hasNone := func(d *decision.Decision) bool { return !d.IsAskedBy(question) || len(d.ChoicesBesideQuestion()) == 0 }
	return decision.Groups(slices.DeleteFunc(slices.Clone(plan.Decisions), hasNone))
}

// onlyNeedLeaders reports whether a leader elsewhere resolves, without a repair, every decision that asks for the leaders.
func onlyNeedLeaders(decisions []*decision.Decision) bool {
	return !slices.ContainsFunc(decisions, func(d *decision.Decision) bool { return d.AsksLeaders && !d.OnlyNeedsLeader })
}

// leadersQuestion returns the request for a --leaders file.
func leadersQuestion(cluster *survey.Cluster, commands suggest.Commands) *advice.Question {
	unknown := "Other brokers may have an intact copy of the records, but kafsck can't see whether they are running."
	if cluster.Leaders != nil {
		unknown = "The --leaders file that you gave doesn't show whether the broker can safely fetch the records again, so kafsck needs a new one."
	}
	return &advice.Question{
		Ask:       advice.Do(suggest.SaveLeaders, commands.DescribeTopics()),
		Then:      commands.ApplyWithLeaders(),
		Unknown:   unknown,
		If:        "other brokers are running",
		Otherwise: []advice.Step{commands.WithOtherLogDirs("if the other brokers are stopped or don't answer,")},

		OnlyLeaders: true,
	}
}

// hasOtherWork reports whether there is real damage: the check found a problem that startup doesn't repair without
// a loss, and the plan either has steps, or leaves an error or a loss behind.
func hasOtherWork(report *facts.Report, work planned.Work) bool {
	harms := slices.ContainsFunc(report.Problems, func(p *facts.Problem) bool { return !p.Harmless })
	inPlan := len(work.Steps) > 0 || work.LeavesDamage()
	return harms && inPlan
}

// SuggestsNewDisk reports whether a finding is the reason for the question about a new disk.
func (plan *Plan) SuggestsNewDisk(f *finding.Finding) bool {
	return slices.ContainsFunc(plan.Decisions, func(d *decision.Decision) bool { return d.NewDisk != nil && d.Cause == f })
}
