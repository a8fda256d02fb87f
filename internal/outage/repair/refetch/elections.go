package refetch

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// Elections says which replicas can't be elected before they have caught up.
type Elections struct {
	Cluster *survey.Cluster
	// ISRMayChange means that the repair changes the controllers' metadata log, so that any replica may be elected.
	ISRMayChange bool

	needingEpoch map[*facts.LogDir]*logdir.PartitionDir
}

// StaysFollower reports whether a replica can't be elected before it has caught up, either already or once the
// marker is emptied.
func (e *Elections) StaysFollower(p *survey.Partition, r *survey.Replica) bool {
	switch {
	// A repair of the metadata log may change the record of who was in sync. Only a current --leaders file would
	// still show who can be elected.
	case e.ISRMayChange && !p.InCurrentLeadersFile:
		return false
	case !r.MayLead():
		return true
	}
	// The replica can be elected. Emptying the marker prevents that if another broker leads, and only the broker
	// epoch in the marker keeps this one electable.
	return p.LeadsOnlyByEpoch(r) && e.partitionNeedingEpoch(r.LogDir) == nil
}

// partitionNeedingEpoch returns a partition that may need the broker of a log dir to keep its broker epoch, and so
// to stay in the ELR, or nil. It caches the result.
func (e *Elections) partitionNeedingEpoch(d *facts.LogDir) *logdir.PartitionDir {
	if e.needingEpoch == nil {
		e.needingEpoch = make(map[*facts.LogDir]*logdir.PartitionDir)
	}
	name, known := e.needingEpoch[d]
	if !known {
		name = e.Cluster.NeedingEpoch(d)
		e.needingEpoch[d] = name
	}
	return name
}

// WhyElectable says why a replica could be elected although a running broker leads, and returns the
// choice that prevents its election.
func (e *Elections) WhyElectable(p *survey.Partition, r *survey.Replica, commands suggest.Commands) (why string, preventElection advice.Step) {
	describe := commands.DescribeTopics()
	// saveAndRetry returns a step that runs the commands in first, saves the output anew, and repeats the repair with
	// it.
	saveAndRetry := func(reason string, first ...advice.Command) advice.Step {
		step := commands.ApplyWithLeaders()
		step.Commands = append(append(first, describe), step.Commands...)
		return step.WithInstruction(reason)
	}
	if p.LacksSettings() { // so unclean elections can't be ruled out
		return "the --leaders file lacks the topic's settings", saveAndRetry("save the whole output, without a filter")
	}
	turnOff := e.Cluster.Store.Tools().Configure(p.Name.Topic, "unclean.leader.election.enable=false")
	if p.UncleanDespiteOutput() { // the output shows unclean elections as off, so saving it again wouldn't help
		return "unclean elections are on in the dynamic settings of a controller",
			advice.Do("turn unclean elections off for the topic. The --leaders file can't show that this overrides the controller's setting, so afterwards also give the digest of a node that was stopped after the change", turnOff)
	}
	if p.MayElectUncleanly() {
		return "unclean elections are on",
			saveAndRetry("turn unclean elections off until this broker is in sync again, and let it fetch the records", turnOff)
	}
	if !p.LeadsOnlyByEpoch(r) { // emptying the marker wouldn't keep it from being elected
		return "the --leaders file lists this broker as in sync", saveAndRetry("save the output again, once the cluster has noticed that the broker is down")
	}
	// Emptying the marker would help this partition, but another one may need the broker to stay in its ELR.
	needing := e.partitionNeedingEpoch(r.LogDir)
	if e.Cluster.Leaders.Partition(needing.Topic, needing.Partition) == nil {
		return "the broker is an eligible leader, and the --leaders file lacks " + needing.String(),
			saveAndRetry(suggest.SaveWhole)
	}
	return fmt.Sprintf("the broker is an eligible leader, and may have to stay one for %s", needing),
		saveAndRetry(fmt.Sprintf("save the output for all topics again, once it shows another leader for %s", needing))
}

// MayMoveAway reports whether a replica can go without a risk: another broker has its records, and this one can't be
// elected before it has fetched them.
func (e *Elections) MayMoveAway(r *planned.Replica) bool {
	seen := r.Seen
	movable := seen.LogDir != nil && !seen.Future() && !seen.DirectoryMissing()
	return movable && Supplier(r.Partition) >= 0 && e.StaysFollower(r.Partition.Seen, seen)
}

// Supplier returns a broker from which a replica can fetch all records again, or −1 if there is none.
func Supplier(p *planned.Partition) int32 {
	if p.Seen.RunningLeader >= 0 {
		return p.Seen.RunningLeader
	}
	// No stopped replica is a safe source if intact batches differ between the copies (Conflict), if the
	// operator has chosen a copy to win, or if startup would truncate committed records (Disputed).
	historyInQuestion := p.Seen.Conflict != nil || p.Seen.Preferred != nil || len(p.Seen.Verdict.Disputed) > 0
	if historyInQuestion {
		return -1
	}
	for _, r := range p.Replicas {
		source := fetchSource{
			inSync:        r.Seen.Role == verdict.InSync,
			complete:      p.Seen.Verdict.Complete(&r.Seen.Copy),
			leftToStartup: r.LeftToStartup,
			refetched:     r.Refetched,
			findings:      r.Seen.Findings,
			unloadable:    r.Seen.Unloadable(),
		}
		if source.servesAll() {
			return r.Seen.Node
		}
	}
	return -1
}

// fetchSource is a stopped replica that would have to supply the records again if a damaged replica were moved away.
type fetchSource struct {
	// inSync means that it may be elected. complete means that it is intact, and has all committed records.
	inSync, complete bool
	// leftToStartup means that startup removes its damage. refetched means that it then starts without some of
	// its records, and has to fetch them again itself.
	leftToStartup, refetched bool
	findings                 []*finding.Finding
	// unloadable means that the group coordinator can't load it.
	unloadable bool
}

// servesAll reports whether the replica can lead after startup, and has every committed record.
func (s fetchSource) servesAll() bool {
	spoiled := slices.ContainsFunc(s.findings, func(f *finding.Finding) bool {
		needsOperator := f.Code.Class() == finding.ByHand && survey.NeedsAction(f)
		return needsOperator || survey.SpoilsRecords(f)
	})
	fixedByStartup := s.leftToStartup && !s.refetched
	intact := s.complete || fixedByStartup
	return s.inSync && intact && !spoiled && !s.unloadable
}
