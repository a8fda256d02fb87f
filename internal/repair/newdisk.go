package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/statefile/described"
)

// This file has the advice for a log dir on which no broker has run. It may replace a failed disk,
// and no file shows which partitions belong in it.
//
// A Decision is a question for the operator, and its Choices are steps: instructions, perhaps with commands.
// d.recommend adds a first choice, which kafsck status prints. Its argument advice.Unclassified means that the step is
// in none of the usual categories, such as start or wait. plan.StatusAdvice returns the step that runs status again
// with more flags. dir.Evidence is what the log dir's files show.

// askNewDisk extends or replaces the general choices that d already has for a missing log dir. Most of the new ones
// ask for --leaders, the saved output of kafka-topics.sh --describe.
func (plan *Plan) askNewDisk(d *Decision, dir *facts.LogDir) {
	switch nodeUnknown := dir.Evidence.NodeID() < 0; {
	case nodeUnknown:
		plan.askWhoseDisk(d, dir)
	case dir.Evidence.OnlyController():
		plan.askNewController(d, dir)
	case plan.mayBeOnlyController(dir):
		d.Choices = nil
		if plan.options.Leaders != nil { // that file assigns the node no partition
			d.Choices = []advice.Step{startUnlisted}
		}
		d.recommend(advice.Unclassified, plan.statusWithConfig("give the node's configuration, which shows whether it is a broker or only a controller"))
		d.recommended.More = d.Choices[1:] // startUnlisted, if it was added, is printed below the recommended step
	default:
		plan.askNewBroker(d, dir)
	}
}

// startUnlisted is the advice for a broker that the output of the cluster doesn't mention.
var startUnlisted = advice.Step{
	Why:         "no partition is assigned to this broker",
	Instruction: "if you saved the complete output of kafka-topics.sh for this cluster, start the broker",
}

// askWhoseDisk adds the choices for a log dir whose node id is unknown, such as an empty directory. With
// ZooKeeper, only the configuration has the broker's id then.
func (plan *Plan) askWhoseDisk(d *Decision, dir *facts.LogDir) {
	step := plan.statusWithConfig("if the disk is new, give the broker's configuration, which has its id")
	if dir.Evidence.Broker.HasAllDirsFromConfig { // the given server.properties names this log dir, but has no id either
		step = plan.StatusAdvice().WithInstruction("if the disk replaces another one, set broker.id in the configuration to the id that the broker had, and check again")
		step.More = []advice.Step{advice.Do("without broker.id, it starts as a new broker that has no partitions")}
	}
	d.recommend(advice.Unclassified, step)
}

// mayBeOnlyController reports whether a node's role is unknown, and the saved output of Kafka's tools suggests a
// controller: the --leaders file gives it no partition or, without that file, the --quorum file lists it as a voter.
func (plan *Plan) mayBeOnlyController(dir *facts.LogDir) bool {
	node, broker := dir.Evidence.NodeID(), &dir.Evidence.Broker
	if broker.Mode != evidence.KRaft || broker.Config != nil || broker.Role == evidence.RoleBroker || dir.HasRecords() {
		return false
	}
	if plan.options.Leaders != nil {
		return !plan.cluster.Lists(node)
	}
	isNode := func(voter described.Member) bool { return voter.Node == node }
	return plan.options.Quorum != nil && slices.ContainsFunc(plan.options.Quorum.Voters, isNode)
}

// statusWithConfig returns the step that runs status again with --config. If the user has already given a
// configuration, it is for other log dirs. The step then says so and has no command, which would only repeat this run.
func (plan *Plan) statusWithConfig(reason string) advice.Step {
	if plan.store.ConfigPath() != "" {
		return advice.Do(reason + "; the log.dirs of the one that you gave don't include this log dir")
	}
	return plan.StatusAdvice(advice.Run("--config", "server.properties")...).WithInstruction(reason)
}

// askNewBroker adds the choices for a broker's new log dir. The running cluster knows which partitions the
// broker should have, so the main choice is to check again with --leaders. kafsck status shows d.shortAdvice in its
// table of problems, and d.recommended as the next step.
func (plan *Plan) askNewBroker(d *Decision, dir *facts.LogDir) {
	d.Choices = plan.besideLeaders(dir)
	d.shortAdvice = "find out which partitions depend on this broker"
	answered := plan.options.Leaders != nil
	if answered && !plan.cluster.Lists(dir.Evidence.NodeID()) {
		// The --leaders file assigns no partition to the broker, and asking for it again would change nothing.
		d.Choices = nil
		d.recommend(advice.Unclassified, startUnlisted)
		return
	}
	ask := advice.Do("if this disk replaces another one, save the list of partition leaders, and check again with it", plan.describeCommand()).Then(plan.statusWithLeaders())
	if lacking := plan.cluster.Undescribed(dir); lacking != nil { // a partition of this broker that --leaders omits
		d.shortAdvice = "check that the output is complete"
		// Either the file is cut short, or the topic was deleted. Offer a choice for each, and recommend
		// neither.
		d.recommended = advice.Step{}
		d.Choices = []advice.Step{
			ask.WithInstruction(saveWhole),
			advice.Do(plan.ifDeleted(lacking.Topic) + ", and status names no other problem, start the broker"),
		}
		return
	}
	d.Choices = slices.Insert(d.Choices, 0, ask)
	d.recommended = ask
	d.newDisk = dir // for newDiskQuestion
}

// besideLeaders returns what to do about a new disk if no running broker can be asked.
func (plan *Plan) besideLeaders(dir *facts.LogDir) []advice.Step {
	first := advice.Do("if this is a new broker or cluster that has never run, start it")
	if len(dir.Replicas) > 1 || dir.HasRecords() { // more than the metadata log that formatting creates
		first = advice.Do("if this disk doesn't replace another one, start the broker")
	}
	stopped := advice.Do("if all brokers are stopped, start the other brokers first, and then run this check again")
	// PastMetadata is the metadata of a cluster that has run, from the other log dirs with the same cluster id.
	if dir.Evidence.PastMetadata() != nil && !dir.Evidence.Broker.HasAllDirsFromConfig {
		stopped = plan.statusWithConfig("if all brokers are stopped, give the log dirs of all brokers, and this broker's configuration")
	}
	return []advice.Step{first, stopped}
}

// statusWithLeaders returns the step that runs status again with --leaders. plan.StatusAdvice repeats the user's flags,
// so the flag is only added if it wasn't given.
func (plan *Plan) statusWithLeaders() advice.Step {
	if plan.options.LeadersFile != "" {
		return plan.StatusAdvice()
	}
	return plan.StatusAdvice(advice.Run("--leaders", leadersFile)...)
}

// newDiskQuestion returns the question to the running cluster whose answer shows which partitions belong on a
// new disk. It returns nil if no decision needs it, or if there is damage to deal with first.
func (plan *Plan) newDiskQuestion() *advice.Question {
	i := slices.IndexFunc(plan.Decisions, func(d *Decision) bool { return d.newDisk != nil })
	if i < 0 || plan.hasOtherWork() {
		return nil
	}
	if plan.Decisions[i].newDisk.Evidence.OnlyController() {
		return plan.newControllerQuestion()
	}
	return &advice.Question{
		Ask:       advice.Do(saveLeaders, plan.describeCommand()),
		Then:      plan.statusWithLeaders().WithInstruction("check whether any partition depends on this broker's lost data"),
		Unknown:   "No file shows which partitions belong in this log dir, so it may be the replacement for a failed disk.",
		If:        "this disk replaces another one and other brokers are running",
		Otherwise: plan.besideLeaders(plan.Decisions[i].newDisk),
	}
}

// SuggestsNewDisk reports whether a finding is the reason for the question about a new disk.
func (plan *Plan) SuggestsNewDisk(f *finding.Finding) bool {
	return slices.ContainsFunc(plan.Decisions, func(d *Decision) bool { return d.newDisk != nil && d.Cause == f })
}

// WithAllLogDirs returns the step that checks the disks of a broker that weren't given.
func (plan *Plan) WithAllLogDirs() advice.Step {
	return advice.Do("check again with the broker's configuration, which lists all its log dirs",
		plan.withTypedFlags(advice.Kafsck("status", "--config", "server.properties")))
}
