package repair

import (
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/journal"
)

// A repair may drop records of a damaged replica, and let the broker fetch them again from a running leader.
// That is only safe if the replica can't be elected before it has caught up, because the others would then
// truncate their intact logs to its end. This file decides whether that is ruled out.
//
// Usually the broker is neither in sync nor eligible, which is proof enough. But after a clean shutdown, it
// stays among the eligible leader replicas (ELR) of each partition that fell below min.insync.replicas. Here
// broker 1 is stopped, but can be elected:
//
//	Leader: 2  Isr: 2  Elr: 1
//
// A broker leaves the ELR if it registers without the broker epoch in its .kafka_cleanshutdown, which is called
// the marker below. So the plan empties that file. The file stays, and the broker loads its logs as after any
// clean shutdown. But the broker then leaves the ELR of all its partitions, so none of them may depend on it.

// staysFollower reports whether a replica can't be elected before it has caught up, either already or once the
// marker is emptied.
func (p *partition) staysFollower(r *replica) bool {
	switch {
	// A repair of the metadata log may change the record of who was in sync. Only a current --leaders file, the saved
	// output of kafka-topics.sh --describe, would still show who can be elected.
	case p.plan.isrMayChange && !p.InCurrentLeadersFile:
		return false
	case !r.MayLead():
		return true
	}
	// The replica can be elected. Emptying the marker prevents that if another broker leads, and only the broker
	// epoch in the marker keeps this one electable.
	return p.LeadsOnlyByEpoch(r.Replica) && p.plan.partitionNeedingEpoch(r.LogDir) == nil
}

// refetch notes that the broker will fetch records of a replica again. Call it only if staysFollower is true.
func (p *partition) refetch(r *replica) {
	r.refetched = true
	r.leavesELR = r.MayLead() // an electable replica only stays a follower if its marker is emptied
}

// partitionNeedingEpoch returns a partition that may need the broker of a log dir to keep its broker epoch, and so
// to stay in the ELR, or nil. It caches the result.
func (plan *Plan) partitionNeedingEpoch(d *facts.LogDir) *logdir.PartitionDir {
	if plan.needingEpoch == nil {
		plan.needingEpoch = make(map[*facts.LogDir]*logdir.PartitionDir)
	}
	name, known := plan.needingEpoch[d]
	if !known {
		name = plan.cluster.NeedingEpoch(d)
		plan.needingEpoch[d] = name
	}
	return name
}

// leavingELR returns a partition for whose sake the marker of a log dir is emptied, or nil.
func (plan *Plan) leavingELR(d *facts.LogDir) *partition {
	for p, r := range plan.replicasIn(d) {
		if r.leavesELR {
			return p
		}
	}
	return nil
}

func markerOf(d *facts.LogDir) string {
	return filepath.Join(d.Path, logdir.KindCleanShutdown.String())
}

// planLeavingELR adds the steps that empty markers.
func (plan *Plan) planLeavingELR() {
	for _, d := range plan.report.Dirs {
		if p := plan.leavingELR(d); p != nil {
			does := fmt.Sprintf("empty it, so that broker %d leaves the eligible leaders, and can't lead %s before it has caught up", d.Evidence.NodeID(), p.Name)
			plan.Steps = append(plan.Steps, &Step{Kind: LeaveELR, Path: markerOf(d), Text: does})
		}
	}
}

// markerChanges returns the file changes that empty the markers. It derives them from the replicas, not from
// plan.Steps. One marker can serve several partitions, and must still be emptied for the others if the steps of
// one are withdrawn after a failed check.
func (plan *Plan) markerChanges() (changes []journal.Change) {
	for _, d := range plan.report.Dirs {
		if plan.leavingELR(d) != nil {
			changes = append(changes, journal.Write(markerOf(d), []byte{}))
		}
	}
	return changes
}

// holdForELR objects to starting a broker until its .kafka_cleanshutdown is emptied.
func (a *adviser) holdForELR() {
	for _, d := range a.report.Dirs {
		if p := a.leavingELR(d); p != nil {
			reason := fmt.Sprintf("broker %d may be elected for %s before it has fetched it again", d.Evidence.NodeID(), p.Name)
			// kafsck status then says that the broker can't start yet, and advises this step.
			a.markUnverified(finding.NeedsNoShortLeader, reason, a.ApplyAdvice("take the broker out of the eligible leaders"))
		}
	}
}

// whyElectable says why a replica could be elected although a running broker leads, and returns the
// choice that prevents its election. "The output" is the --leaders file, saved from kafka-topics.sh --describe.
func (p *partition) whyElectable(r *replica) (why string, preventElection advice.Step) {
	describe := p.plan.describeCommand()
	// saveAndRetry returns a step that runs the commands in first, saves the output anew, and repeats the repair with
	// it.
	saveAndRetry := func(reason string, first ...advice.Command) advice.Step {
		step := p.plan.withLeaders()
		step.Commands = append(append(first, describe), step.Commands...)
		return step.WithInstruction(reason)
	}
	if p.LacksSettings() { // so unclean elections can't be ruled out
		return "the --leaders file lacks the topic's settings", saveAndRetry("save the whole output, without a filter")
	}
	turnOff := p.plan.store.Tools().Configure(p.Name.Topic, "unclean.leader.election.enable=false")
	if p.UncleanDespiteOutput() { // the output shows unclean elections as off, so saving it again wouldn't help
		return "unclean elections are on in the dynamic settings of a controller",
			advice.Do("turn unclean elections off for the topic. The --leaders file can't show that this overrides the controller's setting, so afterwards also give the digest of a node that was stopped after the change", turnOff)
	}
	if p.MayElectUncleanly() {
		return "unclean elections are on",
			saveAndRetry("turn unclean elections off until this broker is in sync again, and let it fetch the records", turnOff)
	}
	if !p.LeadsOnlyByEpoch(r.Replica) { // emptying the marker wouldn't keep it from being elected
		return "the --leaders file lists this broker as in sync", saveAndRetry("save the output again, once the cluster has noticed that the broker is down")
	}
	// Emptying the marker would help this partition, but another one may need the broker to stay in its ELR.
	needing := p.plan.partitionNeedingEpoch(r.LogDir)
	if p.plan.options.Leaders.Partition(needing.Topic, needing.Partition) == nil {
		return "the broker is an eligible leader, and the --leaders file lacks " + needing.String(),
			saveAndRetry(saveWhole)
	}
	return fmt.Sprintf("the broker is an eligible leader, and may have to stay one for %s", needing),
		saveAndRetry(fmt.Sprintf("save the output for all topics again, once it shows another leader for %s", needing))
}
