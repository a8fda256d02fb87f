package manual

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// askNewDisk extends or replaces the general choices that d already has for a missing log dir. Most of the new ones
// ask for --leaders, the saved output of kafka-topics.sh --describe.
func (a Adviser) askNewDisk(d *decision.Decision, dir *facts.LogDir) {
	switch nodeUnknown := dir.Evidence.NodeID() < 0; {
	case nodeUnknown:
		a.askWhoseDisk(d, dir)
	case dir.Evidence.OnlyController():
		a.controllers().OfferNewController(d, dir)
	case a.mayBeOnlyController(dir):
		d.Choices = nil
		if a.Cluster.Leaders != nil { // that file assigns the node no partition
			d.Choices = []advice.Step{startUnlisted}
		}
		d.Recommend(advice.Unclassified, a.Commands.StatusWithConfig("give the node's configuration, which shows whether it is a broker or only a controller"))
		d.Recommended.More = d.Choices[1:]
	default:
		a.askNewBroker(d, dir)
	}
}

// startUnlisted is the advice for a broker that the output of the cluster doesn't mention.
var startUnlisted = advice.Step{
	Why:         "no partition is assigned to this broker",
	Instruction: "if you saved the complete output of kafka-topics.sh for this cluster, start the broker",
}

// askWhoseDisk adds the choices for a log dir whose node id is unknown, such as an empty directory. With
// ZooKeeper, only the configuration has the broker's id then.
func (a Adviser) askWhoseDisk(d *decision.Decision, dir *facts.LogDir) {
	step := a.Commands.StatusWithConfig("if the disk is new, give the broker's configuration, which has its id")
	if dir.Evidence.Broker.HasAllDirsFromConfig { // the given server.properties names this log dir, but has no id either
		step = a.Commands.Status().WithInstruction("if the disk replaces another one, set broker.id in the configuration to the id that the broker had, and check again")
		step.More = []advice.Step{advice.Do("without broker.id, it starts as a new broker that has no partitions")}
	}
	d.Recommend(advice.Unclassified, step)
}

// mayBeOnlyController reports whether a node's role is unknown, and the saved output of Kafka's tools suggests a
// controller: the --leaders file gives it no partition or, without that file, the --quorum file lists it as a voter.
func (a Adviser) mayBeOnlyController(dir *facts.LogDir) bool {
	node, broker := dir.Evidence.NodeID(), &dir.Evidence.Broker
	if broker.Mode != evidence.KRaft || broker.Config != nil || broker.Role == evidence.RoleBroker || dir.HasRecords() {
		return false
	}
	if a.Cluster.Leaders != nil {
		return !a.Cluster.Lists(node)
	}
	isNode := func(voter described.Member) bool { return voter.Node == node }
	return a.Cluster.Quorum != nil && slices.ContainsFunc(a.Cluster.Quorum.Voters, isNode)
}

// askNewBroker adds the choices for a broker's new log dir. The running cluster knows which partitions the broker
// should have, so the main choice is to check again with --leaders.
func (a Adviser) askNewBroker(d *decision.Decision, dir *facts.LogDir) {
	d.Choices = a.besideLeaders(dir)
	d.ShortAdvice = "find out which partitions depend on this broker"
	answered := a.Cluster.Leaders != nil
	if answered && !a.Cluster.Lists(dir.Evidence.NodeID()) {
		// The --leaders file assigns no partition to the broker, and asking for it again would change nothing.
		d.Choices = nil
		d.Recommend(advice.Unclassified, startUnlisted)
		return
	}
	ask := advice.Do("if this disk replaces another one, save the list of partition leaders, and check again with it", a.Commands.DescribeTopics()).Then(a.Commands.StatusWithLeaders())
	if lacking := a.Cluster.Undescribed(dir); lacking != nil { // a partition of this broker that --leaders omits
		d.ShortAdvice = "check that the output is complete"
		// Either the file is cut short, or the topic was deleted. Offer a choice for each, and recommend
		// neither.
		d.Recommended = advice.Step{}
		d.Choices = []advice.Step{
			ask.WithInstruction(suggest.SaveWhole),
			advice.Do(a.Commands.IfDeleted(lacking.Topic) + ", and status names no other problem, start the broker"),
		}
		return
	}
	d.Choices = slices.Insert(d.Choices, 0, ask)
	d.Recommended = ask
	d.NewDisk = dir
}

// besideLeaders returns what to do about a new disk if no running broker can be asked.
func (a Adviser) besideLeaders(dir *facts.LogDir) []advice.Step {
	first := advice.Do("if this is a new broker or cluster that has never run, start it")
	if len(dir.Replicas) > 1 || dir.HasRecords() { // more than the metadata log that formatting creates
		first = advice.Do("if this disk doesn't replace another one, start the broker")
	}
	if dir.Evidence.Broker.HasAllDirsFromConfig && dir.Evidence.OnUnseenDisks != nil { // the broker has run, and has lost a disk
		first = advice.Do("if the old disk still works, mount it, and list it in log.dirs")
	}
	stopped := advice.Do("if all brokers are stopped, start the other brokers first, and then run this check again")
	if dir.Evidence.PastMetadata() != nil && !dir.Evidence.Broker.HasAllDirsFromConfig {
		stopped = a.Commands.StatusWithConfig("if all brokers are stopped, give the log dirs of all brokers, and this broker's configuration")
	}
	return []advice.Step{first, stopped}
}

// NewDiskQuestion returns the question to the running cluster whose answer shows which partitions belong on a new disk.
func (a Adviser) NewDiskQuestion(dir *facts.LogDir) *advice.Question {
	if dir.Evidence.OnlyController() {
		return a.controllers().NewControllerQuestion()
	}
	return &advice.Question{
		Ask:       advice.Do(suggest.SaveLeaders, a.Commands.DescribeTopics()),
		Then:      a.Commands.StatusWithLeaders().WithInstruction("check whether any partition depends on this broker's lost data"),
		Unknown:   "No file shows which partitions belong in this log dir, so it may be the replacement for a failed disk.",
		If:        "this disk replaces another one and other brokers are running",
		Otherwise: a.besideLeaders(dir),

		OnlyBroker: a.giveUpOldDisk(dir),
	}
}

// giveUpOldDisk returns the choice for a ZooKeeper broker that may have no peers to ask, or the zero Step. Unless the operator has
// already given a backup, restoring one is its safer alternative.
func (a Adviser) giveUpOldDisk(dir *facts.LogDir) advice.Step {
	if !a.Cluster.MayBeOnlyZooKeeperBroker(dir) {
		return advice.Step{}
	}
	ifOnlyBroker := suggest.IfOnlyBroker(survey.UnknownDisks(dir.Evidence))
	var create string
	if _, err := a.Cluster.Store.FS().Stat(dir.Path); errors.Is(err, fs.ErrNotExist) {
		create = "create " + dir.Path + " for the broker's user, then "
	}
	flags := advice.Run("--fill").Paths(dir.Path).With(advice.AcceptLoss("*")...)
	restore := ifOnlyBroker + ", and the old disk is gone, " + create + "restore a backup, and give up the rest"
	if len(a.Cluster.From) > 0 {
		return a.Commands.Apply(restore, flags...)
	}
	giveUp := a.Commands.Apply(ifOnlyBroker+", and neither the old disk nor a backup is left, "+create+
		"give up the missing partitions, which the broker creates again, empty", flags...)
	giveUp.Safer = []advice.Step{a.Commands.Apply(restore, advice.Run("--from").With(advice.Placeholder("BACKUP")).With(flags...)...)}
	return giveUp
}

// askAboutRemovedDisk gives the choices for a disk that has left log.dirs, and whose partitions no other broker has.
func (a Adviser) askAboutRemovedDisk(d *decision.Decision, dir *facts.LogDir) {
	// The log dir of the finding comes first, because it may be the new disk.
	disks := slices.Concat([]*logdir.Dir{dir.Evidence.Listing}, dir.Evidence.Broker.Dirs)
	i := slices.IndexFunc(disks, func(disk *logdir.Dir) bool { return !a.Cluster.IsMetadataLogDir(disk) })
	if i < 0 {
		return
	}
	mount := advice.Do("if the old disk still works, mount it, and list it in log.dirs")
	takeOver := a.Commands.SeePlan(advice.Run("--fill").Paths(disks[i].Path)...).
		WithInstruction("if it is gone for good, see how to restore or give up its partitions (this changes nothing)")
	d.Choices = []advice.Step{mount, takeOver}
	d.ShortAdvice = "mount the disk, or let another one take over its partitions"
	d.Recommended = mount.Or(takeOver)
}
