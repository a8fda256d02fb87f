package repair

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
)

// This file has the advice for a controller on a new disk. It may start while a majority runs without it. In a
// dynamic quorum it then has no vote until the operator adds it again.
//
// An advice.Step is an instruction with its commands, and a.Then(b) appends the commands of b to a. plan.StatusAdvice
// returns a kafsck status command. Its flag --quorum passes the saved output of kafka-metadata-quorum.sh to kafsck.

// askNewController fills in d, a decision that the repair plan leaves to the operator, for a controller's new disk.
// kafsck status prints the recommended choice, and puts shortAdvice in its table of problems.
func (plan *Plan) askNewController(d *Decision, dir *facts.LogDir) {
	q := plan.newControllerQuestion()
	d.recommended = q.Ask.Then(q.Then).WithInstruction("if " + q.If + ", " + q.Ask.Instruction)
	d.Choices = slices.Insert(q.Otherwise, 0, d.recommended)
	d.shortAdvice = "find out whether a majority of the controllers is running"
	d.newDisk = dir // makes the plan ask for the state of the running cluster
}

// newControllerQuestion returns the advice for a new disk: under the condition If, run Ask, and then run Then on
// its output. Otherwise lists what to do in the other cases.
func (plan *Plan) newControllerQuestion() *advice.Question {
	return &advice.Question{
		If:   "this disk replaces another one",
		Ask:  advice.Do("find out which controllers are running", plan.describeQuorumCommand()),
		Then: plan.StatusAdvice(plan.quorumFlag()...).WithInstruction("check whether this controller may start, and how it becomes a voter again"),
		Otherwise: []advice.Step{
			advice.Do("if this is a new controller or cluster that has never run, start it"),
			advice.Do("if no majority of the controllers is running, start the other controllers first"),
			advice.Do("if all controllers have lost their metadata logs, start none of them, and see kafsck rebuild-metadata --help"),
		},
	}
}

// askBeforeRejoining recommends a choice for a controller whose directory id the quorum doesn't know.
func (plan *Plan) askBeforeRejoining(d *Decision, dir *facts.LogDir) {
	// The --quorum file may show that this node can't safely fetch its metadata log from the other controllers.
	if why := plan.cluster.AgainstRefetch(dir); why != "" {
		d.Situation += "; " + why
	}
	// ask saves the output of Kafka's tools, and flags pass the saved files to kafsck.
	const alwaysAskForLeaders = false
	ask, flags := plan.quorumCommands(dir, alwaysAskForLeaders)
	const reason = "find out whether a majority of the controllers is running without this node; then see how it gets its vote back"
	// This becomes the first choice. Unclassified only means that the JSON output has no category for such advice.
	d.recommend(advice.Unclassified, ask.Then(plan.StatusAdvice(flags...)).WithInstruction(reason))
}

// Rejoin returns the step that gives a controller its vote back after it has started. It is the
// zero Step if no controller needs that.
func (plan *Plan) Rejoin() advice.Step {
	if len(plan.report.NonVoters) == 0 {
		return advice.Step{}
	}
	// A quorum changes one voter at a time, so the others come in later runs.
	// NonVoters are the controllers that the quorum doesn't count as voters, or may not.
	controller := plan.report.NonVoters[0]
	node, tools := controller.LogDir.Evidence.NodeID(), plan.store.Tools()
	config := advice.Literal("server.properties")
	if controller.LogDir.Evidence.Broker.Config != nil {
		config = advice.Input(plan.store.ConfigPath())
	}
	var commands []advice.Command
	// Listing says how the quorum lists the node. A voter with the old disk's directory id must be removed first.
	switch controller.Listing {
	case facts.ListedWithOldID:
		commands = append(commands, tools.RemoveController(node, advice.Literal(controller.OldDirectoryID.String())))
	case facts.ListingUnknown: // the disk is new, and nothing shows the voters, so the operator supplies the id
		commands = append(commands, tools.RemoveController(node, advice.Placeholder("OLD-DIRECTORY-ID")))
	}
	commands = append(commands, tools.AddController(config))

	wait := fmt.Sprintf("start node %d, and wait until this shows it as an Observer with a Lag of 0", node)
	if controller.LogDir.Evidence.BrokerRunning {
		wait = fmt.Sprintf("check that this shows node %d as an Observer with a Lag of 0", node)
	}
	step := advice.Do(wait, tools.DescribeQuorum())
	step.More = []advice.Step{advice.Do("then run this on the node's machine to make it a voter, because an observer has no vote", commands...)}
	return step
}
