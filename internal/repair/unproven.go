package repair

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
)

// An "unproven" replica looks intact, but its own files can't rule out a loss: it will lead an offline
// partition after a crash, or it has an unexplained gap. This file tells the operator how to compare it
// with the other replicas before startup, by copying either their directories or a digest (a summary file)
// of their brokers.
//
// Evidence that such a replica is complete is another copy, a recent repair, or the operator's --assume-complete.
// Below, open are the unproven replicas without any. plan.StatusAdvice returns the step that runs kafsck status with
// more flags, and a step's More are alternatives that are printed below it.

// askAboutUnproven adds one decision, a question for the operator, about all replicas without evidence. It
// leaves out those that the repair rewrites or replaces, and those whose partition is blocked by another
// decision.
func (plan *Plan) askAboutUnproven() {
	dealtWith := make(map[*facts.Replica]bool)
	for _, p := range plan.partitions {
		for _, r := range p.givenReplicas {
			dealtWith[r.CheckResult] = p.pendingDecision != nil || r.logRewritten || r.dirReplaced
		}
	}
	open := slices.DeleteFunc(plan.report.UnprovenWith(facts.NoEvidence), func(a facts.UnprovenReplica) bool { return dealtWith[a.Replica] })
	if len(open) == 0 {
		return
	}
	consequence := "If it has lost records, for example in a restore from a snapshot, the other replicas will delete them too"
	if open[0].Gap != nil {
		consequence = "Replication never fills such a gap, so consumers would skip these offsets whenever this broker leads"
	}
	// A replica that wasn't given (Unseen) may have more records. No damage is known, so this is only a warning, and
	// the repair can succeed without an answer.
	plan.Decisions = append(plan.Decisions, &Decision{
		Kind: Unseen, Path: open[0].Replica.LogDir.Path, RecordsAtStake: unknownCount, Warning: true,
		Situation:   facts.UnprovenText(open) + ". " + consequence,
		Choices:     plan.evidenceChoices(open),
		Advice:      "compare it with the other replicas before you start it",
		shortAdvice: "compare it with the other replicas",
	})
}

// AskForEvidence returns the step that compares the unproven replicas with others, and the
// alternatives to it. It is the zero Step if none lacks evidence.
func (plan *Plan) AskForEvidence() advice.Step {
	open := plan.report.UnprovenWith(facts.NoEvidence)
	if len(open) == 0 {
		return advice.Step{}
	}
	choices := plan.evidenceChoices(open)
	step := choices[0]
	step.More = choices[1:]
	return step
}

// evidenceChoices returns the ways to show that the replicas are complete. A few partitions are best
// copied, because the other broker can then go on running.
func (plan *Plan) evidenceChoices(open []facts.UnprovenReplica) []advice.Step {
	sources := wantedReplicas{} // for each other broker, the partitions to copy from it
	var assume advice.Command
	for _, a := range open {
		sources.add(a.Partition, a.Others...)
		assume = assume.Flag("--assume-complete", a.Partition)
	}
	byDigest := plan.compareByDigest(sources.nodes())
	choices := []advice.Step{plan.compareByCopy(sources), byDigest.WithInstruction("or " + byDigest.Instruction)}
	if len(open) > MostNamed { // too many to name one by one
		choices = []advice.Step{byDigest}
		assume = advice.Run("--assume-complete", "*")
	}
	const risk = "skip the comparison only if no other replica is left, or if you accept losing the records that only other replicas have"
	return append(choices, plan.StatusAdvice(assume...).WithInstruction(risk))
}

// compareByCopy returns the step that copies the other replicas into a directory, shown as FETCHED, and runs
// status with it.
func (plan *Plan) compareByCopy(sources wantedReplicas) advice.Step {
	compare := plan.StatusAdvice(advice.Literal("--from"), advice.Placeholder("FETCHED"))
	return sources.copyStep("compare the copies").Then(compare)
}

// compareByDigest returns the step that makes a digest on each of these brokers, copies it here, and runs status
// with all digests.
func (plan *Plan) compareByDigest(nodes []int32) advice.Step {
	step := advice.Do("compare it with a digest of each broker that has another replica. BROKERn is the host of broker n, which must be stopped while its digest is made")
	status := plan.StatusAdvice().Commands[0]
	for _, node := range nodes {
		file := fmt.Sprintf("broker%d.kfd", node)
		step.Commands = append(step.Commands,
			advice.Run("ssh", hostOf(node), "kafsck", "scrub", "--digest", file).With(advice.Placeholder("LOGDIR")),
			advice.Run("scp").With(advice.Remote(hostOf(node), file)).Args("."))
		status = status.Args(file)
	}
	step.Commands = append(step.Commands, status)
	return step
}
