package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
)

// This file has the advice for a log dir without history, whose partitions nothing shows.

// askNewDisk gives the decision about such a log dir its choices.
func (plan *Plan) askNewDisk(d *Decision, dir *facts.LogDir) {
	d.Choices = plan.besideLeaders(dir)
	d.brief = "find out which partitions wait for it"
	answered := plan.options.Leaders != nil
	if answered && !plan.cluster.Lists(dir.Says.Node()) {
		// The same question would only get the same answer.
		d.Choices = nil
		d.recommend(advice.NoAction, advice.Do("if that output is whole and of this cluster, the broker is new, or has nothing to lose: start it"))
		return
	}
	ask := advice.Do("if it replaces a disk, ask the running brokers who leads", plan.describeCommand())
	ask.Commands = append(ask.Commands, plan.statusWithLeaders().Commands...)
	if lacking := plan.cluster.Undescribed(dir); lacking != nil {
		d.brief = "find out whether that output is whole"
		d.next = advice.Step{}
		d.Choices = []advice.Step{
			ask.Because(saveWhole),
			advice.Do(plan.ifDeleted(lacking.Topic) + ", and status names no other problem, start the broker"),
		}
		return
	}
	d.Choices = slices.Insert(d.Choices, 0, ask)
	d.next = ask
	d.newDisk = dir
}

// besideLeaders returns what to do about a new disk if no running broker can be asked.
func (plan *Plan) besideLeaders(dir *facts.LogDir) []advice.Step {
	first := advice.Do("if this is the first start of a new broker or cluster, that is ordinary: start it")
	if len(dir.Replicas) > 1 { // it has more than the metadata log of a format
		first = advice.Do("if this disk replaces no other one, start the broker")
	}
	stopped := advice.Do("if all brokers are stopped, start the others first; then ask")
	if dir.Says.PastMetadata() != nil && !dir.Says.Broker.Configured {
		withConfig := plan.Status(advice.Run("--config", "server.properties")...)
		stopped = withConfig.Because("if all brokers are stopped, give the log dirs of all, and the configuration of this one")
	}
	return []advice.Step{first, stopped}
}

func (plan *Plan) statusWithLeaders() advice.Step {
	if plan.options.LeadersFile != "" {
		return plan.Status()
	}
	return plan.Status(advice.Run("--leaders", leadersFile)...)
}

// newDiskQuestion returns the question that shows the partitions of a new disk, or nil.
func (plan *Plan) newDiskQuestion() *advice.Question {
	i := slices.IndexFunc(plan.Decisions, func(d *Decision) bool { return d.newDisk != nil })
	if i < 0 || plan.hasOtherWork() {
		return nil
	}
	return &advice.Question{
		Ask:       advice.Do("find out who leads", plan.describeCommand()),
		Then:      plan.statusWithLeaders().Because("see whether a partition waits for this broker"),
		If:        "it replaces a disk, and other brokers run",
		Otherwise: plan.besideLeaders(plan.Decisions[i].newDisk),
	}
}

// WithAllLogDirs returns the step that checks the disks of a broker that weren't given.
func (plan *Plan) WithAllLogDirs() advice.Step {
	return advice.Do("give all log dirs of the broker; its configuration lists them",
		plan.withTypedFlags(advice.Kafsck("status", "--config", "server.properties")))
}
