package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/triage"
)

// The operator may name a Kafka release with --kafka-version that is too old to read the logs. Intact files then look
// damaged. For example, Kafka 0.10 misreads the offsets of v2 batches, so a correct index seems to be wrong.

// NewerRelease returns the advice to install a newer release, or the zero Step if the named release can read all logs.
func (plan *Plan) NewerRelease() advice.Step {
	for _, d := range plan.report.Dirs {
		if slices.ContainsFunc(d.Replicas, (*facts.Replica).NeedsNewerRelease) {
			return triage.NewerRelease(plan.store)
		}
	}
	return advice.Step{}
}

// askForNewerRelease adds a Decision, which is a problem that the repair leaves to the operator, for each replica that
// the named release can't read. It reports whether there is one. The partition must then get no repair steps.
func (p *partition) askForNewerRelease() (asked bool) {
	for _, r := range p.givenReplicas {
		problem := r.CheckResult.Problem() // the worst result of checking this replica
		if problem == nil || !r.CheckResult.NeedsNewerRelease() {
			continue
		}
		d := &Decision{
			Kind:           Manual,
			Path:           r.Path,
			Code:           problem.Code,
			Cause:          problem.Finding,
			RecordsAtStake: problem.Records,
			Situation:      "it has intact batches in a format that is too new for Kafka " + p.plan.store.Version().Name(),
		}
		d.recommend(advice.Unclassified, advice.Do(InstallNewerRelease))
		r.decisions = append(r.decisions, d)
		p.addDecision(d)
		asked = true
	}
	return asked
}

// InstallNewerRelease is the advice in a few words, for each problem that a release causes by being too old.
const InstallNewerRelease = "install a newer Kafka release"
