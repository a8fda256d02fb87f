package metadata

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// Adviser words the advice for a node that may be a controller, and has no usable metadata log. With an empty log the
// node votes for any candidate, so it may only fetch the log again while a majority runs without it. In a dynamic
// quorum it then has no vote until the operator adds it again.
type Adviser struct {
	Cluster  *survey.Cluster
	Commands suggest.Commands
}

// OfferQuorum adds the choices to a decision about a node's metadata log, if the logs of some controllers weren't given.
func (a Adviser) OfferQuorum(d *decision.Decision, dir *facts.LogDir) {
	d.Choices = a.withoutMajority(dir)
	d.ShortAdvice = "give the log dirs of all controllers"
	d.Recommended = advice.Step{}
	if !a.Cluster.MajorityMayRun(dir) {
		d.AddToSituation(". It can't fetch the log again, because too many controllers are stopped for the quorum to elect a leader. To find the newest copy, kafsck must see the logs of all controllers")
		return
	}
	switch why := a.Cluster.AgainstRefetch(dir); {
	case a.Cluster.QuorumLacksRecords(dir): // the running controllers have a shorter log, so a new file wouldn't help
		d.AddToSituation(". Caution: " + why)
		d.ShortAdvice = "stop all controllers and compare their logs, because the running ones may have lost records"
		return
	case why != "":
		d.AddToSituation(". kafsck can't confirm yet that it is safe to fetch the log from the other controllers: " + why)
	}
	d.QuorumOf, d.ShortAdvice = dir, "check whether the other controllers are up"
	ask, then := a.askQuorum(d, nil)
	// Join the two steps into one choice, which needs the node stopped if the kafsck command does.
	both := advice.Step{StopBrokerFirst: then.StopBrokerFirst, Commands: slices.Concat(ask.Commands, then.Commands)}
	d.Choices = a.ifNoMajority(dir)
	d.Choices = slices.Insert(d.Choices, 0, both.WithInstruction("if a majority of the controllers is running without this node, "+ask.Instruction+", and then "+then.Instruction))
}

// withoutMajority returns what to do if the node can't fetch the log: run kafsck status on the log dirs of all
// controllers. If the voters are unknown, the node may be the only one, so rebuilding the metadata is offered too.
func (a Adviser) withoutMajority(d *facts.LogDir) []advice.Step {
	steps := []advice.Step{a.Commands.WithOtherLogDirs("stop all controllers, and")}
	if mayBeOnlyVoter := a.Cluster.VotersOf(d) == nil; mayBeOnlyVoter {
		steps = append(steps, a.Rebuild().WithInstruction("only if no controller at all has an intact metadata log, rebuild the metadata (add the log dirs of all other nodes to this command)"))
	}
	return steps
}

// ifNoMajority is withoutMajority for an operator who has yet to find out whether a majority is running. Only the first
// step needs that condition, because a later one depends on its result.
func (a Adviser) ifNoMajority(d *facts.LogDir) []advice.Step {
	steps := a.withoutMajority(d)
	steps[0].Instruction = "if no majority is running, " + steps[0].Instruction
	return steps
}

// Question asks for the --quorum file, which may resolve the decision d. It includes leaders, which is the plan's
// request for the --leaders file, or nil.
func (a Adviser) Question(d *decision.Decision, leaders *advice.Question) *advice.Question {
	dir := d.QuorumOf
	q := &advice.Question{Quorum: &advice.QuorumQuestion{
		Node: dir.Evidence.NodeID(), OtherDisk: MayBeOnAnotherDisk(dir), Unanswered: a.Cluster.AgainstRefetch(dir),
		WithLeaders: leaders != nil,
	}}
	q.Otherwise = a.ifNoMajority(dir)
	q.Ask, q.Then = a.askQuorum(d, leaders)
	return q
}

// askQuorum returns the commands of Question: those of Kafka, and the kafsck command that reads their output.
func (a Adviser) askQuorum(d *decision.Decision, leaders *advice.Question) (ask, then advice.Step) {
	dir := d.QuorumOf
	ask, flags := a.quorumCommands(dir, leaders)
	// The node has an unusable metadata log, which a repair must move away before the node can fetch a new one.
	movesLog := d.Kind == decision.Metadata && dir.Evidence.Broker.Has(logdir.MetadataTopic, 0)
	// Suggest kafsck repair if there may be something to change, and otherwise only kafsck status.
	if movesLog || leaders != nil || a.Commands.HasSteps() {
		fetched := "the metadata log"
		if leaders != nil {
			fetched += " and the damaged replicas"
		}
		return ask, a.Commands.Apply("apply the repair, which lets the node fetch "+fetched+" again", flags...)
	}
	return ask, a.Commands.Status(flags...).WithInstruction("check whether the node can safely start and fetch the metadata log")
}

// quorumCommands returns Kafka's commands that show whether a majority runs without the node of a
// log dir, and the flags that kafsck still needs to read their output.
func (a Adviser) quorumCommands(d *facts.LogDir, leaders *advice.Question) (ask advice.Step, flags advice.Command) {
	ask = advice.Do("save the state of the cluster")
	// Also ask for the list of topics until it has shown that the running controllers still know this node's
	// partitions.
	if leaders != nil || !a.Cluster.TopicsConfirmed(d) {
		ask.Commands = append(ask.Commands, a.Commands.DescribeTopics())
		flags = a.Commands.LeadersFlag()
	}
	ask.Commands = append(ask.Commands, a.Commands.DescribeQuorum())
	return ask, flags.With(a.Commands.QuorumFlag()...)
}

// MayBeOnAnotherDisk reports whether a node's metadata log may be in a log dir that wasn't given.
// That can only be ruled out if server.properties lists the node's log dirs, or if the log was found.
func MayBeOnAnotherDisk(d *facts.LogDir) bool {
	return !d.Evidence.Broker.HasAllDirsFromConfig && !d.Evidence.Broker.Has(logdir.MetadataTopic, 0)
}

// RecommendRebuild advises new metadata, for a cluster in which kafsck has seen the logs of all controllers. That is
// a last resort, so the advice says why the log of dir can't simply be restored.
func (a Adviser) RecommendRebuild(d *decision.Decision, dir *facts.LogDir) {
	step := a.Rebuild()
	step.Why = "no other controller has a copy that can replace this metadata log"
	if len(a.Cluster.VotersOf(dir)) == 1 {
		step.Why = "the cluster has only one controller, so no other one can supply the metadata log"
	}
	d.Recommend(advice.ToRebuildMetadata, step)
	d.Recommended.Instruction += ". This only writes to OUT. It then says whether configs or ACLs are lost, " +
		"and lists the steps that install the result, which you must take too. " +
		"Add the log dirs of any other brokers to the command"
	if a.backups() == nil {
		d.Recommended.Instruction += ", and any backup of the metadata log"
	} else {
		d.Recommended.Instruction += ", which already includes your backup"
	}
}

// Rebuild returns the step that makes new metadata from the partitions in the log dirs.
func (a Adviser) Rebuild() advice.Step {
	var dirs []string
	for _, d := range a.Cluster.Report.Dirs {
		dirs = append(dirs, d.Path)
	}
	// A backup of the metadata log still has the configs and ACLs, which the partition directories don't show.
	return advice.RebuildMetadata(append(dirs, a.backups()...), a.Cluster.Store.BrokerFlags()...)
}

// backups returns the copies of the metadata log that were given with --from.
func (a Adviser) backups() (paths []string) {
	for _, p := range a.Cluster.Partitions {
		if p.Name.IsMetadata() {
			paths = append(paths, ask.BackupPaths(p)...)
		}
	}
	return paths
}

// OfferNewController adds the choices to the decision about a controller's new disk.
func (a Adviser) OfferNewController(d *decision.Decision, dir *facts.LogDir) {
	q := a.NewControllerQuestion()
	d.Recommended = q.Ask.Then(q.Then).WithInstruction("if " + q.If + ", " + q.Ask.Instruction)
	d.Choices = slices.Insert(q.Otherwise, 0, d.Recommended)
	d.ShortAdvice = "find out whether a majority of the controllers is running"
	d.NewDisk = dir
}

// NewControllerQuestion returns the question to the running cluster about a controller's new disk.
func (a Adviser) NewControllerQuestion() *advice.Question {
	return &advice.Question{
		If:   "this disk replaces another one",
		Ask:  advice.Do("find out which controllers are running", a.Commands.DescribeQuorum()),
		Then: a.Commands.Status(a.Commands.QuorumFlag()...).WithInstruction("check whether this controller may start, and how it becomes a voter again"),
		Otherwise: []advice.Step{
			advice.Do("if this is a new controller or cluster that has never run, start it"),
			advice.Do("if no majority of the controllers is running, start the other controllers first"),
			advice.Do("if all controllers have lost their metadata logs, start none of them, and see kafsck rebuild-metadata --help"),
		},
	}
}

// OfferRejoining recommends a choice for a controller whose directory id the quorum doesn't know.
func (a Adviser) OfferRejoining(d *decision.Decision, dir *facts.LogDir) {
	if why := a.Cluster.AgainstRefetch(dir); why != "" {
		d.AddToSituation("; " + why)
	}
	ask, flags := a.quorumCommands(dir, nil)
	const reason = "find out whether a majority of the controllers is running without this node; then see how it gets its vote back"
	d.Recommend(advice.Unclassified, ask.Then(a.Commands.Status(flags...)).WithInstruction(reason))
}

// AskForLeader adds the choices to the decision about a controller that has lost its quorum-state, and so may only start
// once the others no longer take it for their leader.
func (a Adviser) AskForLeader(d *decision.Decision, dir *facts.LogDir) {
	instruction := "if the other controllers are running, check that they have elected a leader"
	if why := a.Cluster.AgainstOtherLeader(dir); why != "" {
		d.AddToSituation("; " + why)
		instruction = why + ". Then check again"
	}
	ask := advice.Do(instruction, a.Commands.DescribeQuorum(), a.Commands.Status(a.Commands.QuorumFlag()...).Commands[0])
	otherwise := a.Commands.WithOtherLogDirs("if they are stopped, start them first, or")
	d.Choices = []advice.Step{ask, otherwise}
	d.ShortAdvice = "check whether the other controllers have a leader"
	d.Recommended = ask
	d.Recommended.More = []advice.Step{otherwise}
}

// Rejoin returns the step that gives a controller its vote back after it has started. It is the
// zero Step if no controller needs that.
func Rejoin(report *facts.Report, s *store.Store) advice.Step {
	if len(report.NonVoters) == 0 {
		return advice.Step{}
	}
	// A quorum changes one voter at a time, so the others come in later runs.
	controller := report.NonVoters[0]
	node, tools := controller.LogDir.Evidence.NodeID(), s.Tools()
	config := advice.Literal("server.properties")
	if controller.LogDir.Evidence.Broker.Config != nil {
		config = advice.Path(s.ConfigPath())
	}
	var commands []advice.Command
	// A voter with the old disk's directory id must be removed first.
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
