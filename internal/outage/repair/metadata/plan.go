package metadata

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// Inputs are what planning the metadata log depends on, beside its copies.
type Inputs struct {
	Cluster  *survey.Cluster
	Commands suggest.Commands
	// LastRound means that no further round of the repair follows, so no step may be postponed.
	LastRound bool
	// Scratch makes a temporary file, or is nil.
	Scratch func() (replay.Scratch, error)
}

// Result is the plan for the metadata log.
type Result struct {
	Partition *planned.Partition
	Work      planned.Work
	// ISRMayChange means that the controllers may start with other records than kafsck has read. The ISRs that kafsck
	// knows may then be wrong, so the rest of the plan must assume that any replica can be elected.
	ISRMayChange bool
}

// Plan plans the repair of each copy of the metadata log. A copy is filled from the others, like any replica, if that
// leaves no hole. Otherwise a broker fetches its log again, and a controller gets the newest intact copy. After an
// error, the result has what was planned until then.
func Plan(ctx context.Context, seen *survey.Partition, in Inputs) (Result, error) {
	pl := &planner{in: in, seen: seen, partition: planned.Unchanged(seen), voters: in.Cluster.VotersOf(seen.Local()[0].LogDir)}
	pl.partition.Terms().Scratch = in.Scratch
	isrMayChange, err := pl.plan(ctx)
	pl.askAboutPossibleCopies()
	return Result{Partition: pl.partition, Work: pl.work, ISRMayChange: isrMayChange}, err
}

// planner builds the partition and the work of a Result.
type planner struct {
	in     Inputs
	seen   *survey.Partition
	voters []int32 // the controllers' node ids; empty if they are unknown

	partition *planned.Partition
	work      planned.Work
}

func (pl *planner) plan(ctx context.Context) (isrMayChange bool, err error) {
	v := pl.seen.Verdict
	for _, r := range pl.partition.Replicas {
		if c := &r.Seen.Copy; v.InSyncButLacksCommitted(c) || v.Damaged(c) {
			r.Log.Target = merge.Repair(v, c, merge.Options{})
		}
	}
	if d := pl.remoteVotersDecision(); d != nil {
		pl.work.Await(pl.partition, d)
		isrMayChange = true
	}
	// A broker's copy must never be newer than the controllers' log, so the controllers are planned first.
	controllers := slices.DeleteFunc(pl.partition.Local(), func(r *planned.Replica) bool { return !r.Seen.MayVote() })
	brokers := slices.DeleteFunc(pl.partition.Local(), func(r *planned.Replica) bool { return r.Seen.MayVote() })
	restored := false // a controller's log is replaced by another node's copy
	for _, r := range slices.Concat(controllers, brokers) {
		if !r.Seen.HasNoMetadata() && !r.LogMustChange() && !r.Seen.Found(survey.DamagesMetadata) {
			continue
		}
		if r.Seen.MayVote() && pl.seen.UnreadInBackups() != nil {
			r.Handle(survey.DamagesMetadata)
			pl.work.Await(pl.partition, metadataDecision(r.Seen, "the metadata log is "+damagedOrMissing(r.Seen)+", and its backup has logs that are compressed or renamed"))
			return true, nil
		}
		damaged, err := pl.assess(ctx, r)
		if err != nil {
			return isrMayChange, err
		}
		damaged.controllerRestored = restored
		switch damaged.remedy() {
		case leaveMetadata:
		case refetchFromMajority:
			pl.refetch(r, "a majority of the controllers is running, so this node fetches it again")
		case refetchAsBroker:
			pl.refetch(r, "this node isn't a controller, so it fetches it again")
		case askForVoters:
			pl.askForVoters(r.Seen)
		case fetchSegments:
			pl.work.Await(pl.partition, ask.Fetch(r.Log))
		case repairInPlace:
			pl.repair(r)
		case restoreFromCopy:
			restored = pl.restore(ctx, r) || restored
		}
		r.Handle(func(f *finding.Finding) bool { return r.DirReplaced || survey.DamagesMetadata(f) })
		outcome := metadataOutcome{
			mayVote:      damaged.mayVote,
			fromMajority: damaged.majorityRuns,
			replaced:     r.DirReplaced,
			gainsRecords: r.Log.Target.Restored != nil,
			waitsFor:     pl.partition.Pending,
		}
		isrMayChange = isrMayChange || outcome.mayChangeISR()
	}
	return isrMayChange, nil
}

// askAboutPossibleCopies lets a renamed or compressed segment come before any rebuild of the metadata. A controller's log
// can even look intact without its last segment.
func (pl *planner) askAboutPossibleCopies() {
	for _, r := range pl.partition.Local() {
		isOwnSegment := func(c survey.PossibleCopy) bool {
			return c.Kind == survey.RenamedSegment && logdir.Same(logdir.Parent(c.Path), r.Seen.Path)
		}
		staysAsItIs := pl.partition.Pending == nil && len(r.Steps) == 0
		if staysAsItIs && r.Seen.MayVote() && slices.ContainsFunc(pl.seen.PossibleCopies, isOwnSegment) {
			pl.work.Await(pl.partition, metadataDecision(r.Seen, "a segment of the metadata log was renamed or compressed, so Kafka doesn't load it"))
		}
	}
	if d := pl.partition.Pending; d != nil && d.Kind == decision.Metadata {
		ask.Partition{Seen: pl.seen, Cluster: pl.in.Cluster, Commands: pl.in.Commands}.RecommendPossibleCopy(d)
	}
}

// assess gathers the facts about a damaged copy.
func (pl *planner) assess(ctx context.Context, r *planned.Replica) (damagedMetadata, error) {
	unseen := func(node int32) bool { return pl.seen.OnBroker(node) == nil && pl.in.Cluster.Digest(node) == nil }
	votersSeen := len(pl.voters) > 0 && !slices.ContainsFunc(pl.voters, unseen)
	repairable, err := isRepairable(ctx, r.Log, pl.in.Cluster)
	// A damaged copy can have no problem, because the incomplete last batch that a crash leaves doesn't count as one.
	problem := r.Seen.CheckResult.Problem()
	harmless := problem == nil || problem.Harmless
	// The --leaders file that lets a node start on a new disk also shows that the quorum works without it.
	isReplaced := r.Seen.HasNoMetadata() && survey.IsAcceptedReplacement(r.Seen.LogDir)
	needsUnseenVoters := r.Seen.MayVote() && !votersSeen
	return damagedMetadata{
		mayVote:         r.Seen.MayVote(),
		votersSeen:      votersSeen,
		majorityRuns:    needsUnseenVoters && (isReplaced || pl.in.Cluster.MayRefetch(r.Seen.LogDir)),
		absent:          r.Seen.HasNoMetadata(),
		repairable:      repairable,
		needsFetch:      ask.Fetch(r.Log) != nil,
		harmless:        harmless,
		onlyEndIsCut:    harmless && r.EndIsCutAtStartup() && pl.knowsAllPartitions(r.Seen),
		controllerWaits: pl.partition.Pending != nil,
	}, err
}

// knowsAllPartitions reports whether the readable part of a node's own metadata assigns every replica that was found.
func (pl *planner) knowsAllPartitions(r *survey.Replica) bool {
	own, _ := pl.in.Cluster.Store.OwnMetadata(r.LogDir.Evidence.Listing)
	return own != nil && unknownPartition(own, pl.in.Cluster, pl.seen.ClusterID) == ""
}

// remoteVotersDecision returns a decision if all controllers are on other machines, and their digests show that each
// has a damaged, missing or incomplete log. They must be repaired first, because the copies here may be the ones that
// restore them. Otherwise it returns nil.
func (pl *planner) remoteVotersDecision() *decision.Decision {
	// A voter without a digest is either here or unknown, so there is no reason to wait for it.
	needsNoWait := func(node int32) bool {
		if pl.in.Cluster.Digest(node) == nil {
			return true
		}
		// The voter's log is intact, and has no offsets to get back. A node without a copy counts as damaged, so
		// OnBroker doesn't return nil here.
		return !pl.seen.MetadataDamagedOn(node) && pl.partition.OnBroker(node).Log.Target.Restored == nil
	}
	if len(pl.voters) == 0 || slices.ContainsFunc(pl.voters, needsNoWait) {
		return nil
	}
	who := survey.Brokers(pl.voters)
	return &decision.Decision{Kind: decision.Elsewhere, Path: fmt.Sprintf("%d:%s", pl.voters[0], pl.seen.Name), RecordsAtStake: decision.UnknownCount, ShortAdvice: "repair " + who + " first",
		Situation: "the controllers' metadata log on " + who + " is damaged, missing or incomplete",
		Choices:   []advice.Step{advice.Do("run kafsck repair there with the digests of all other nodes, then make its digest again")}}
}

// askForVoters asks about the damaged log of a node that may be a controller, while the other controllers are unseen.
func (pl *planner) askForVoters(r *survey.Replica) {
	d := metadataDecision(r, "the metadata log is "+damagedOrMissing(r)+", and the node may be a controller")
	if len(pl.voters) == 1 {
		pl.adviser().RecommendRebuild(d, r.LogDir)
	} else {
		pl.adviser().OfferQuorum(d, r.LogDir)
	}
	pl.work.Await(pl.partition, d)
}

func (pl *planner) adviser() Adviser {
	return Adviser{Cluster: pl.in.Cluster, Commands: pl.in.Commands.After(pl.work.Steps)}
}

func metadataDecision(r *survey.Replica, situation string) *decision.Decision {
	return &decision.Decision{Kind: decision.Metadata, Path: r.Path, RecordsAtStake: decision.UnknownCount, Situation: situation}
}

func damagedOrMissing(r *survey.Replica) string {
	switch {
	case r.DirectoryMissing():
		return "missing"
	case r.HasNoMetadata():
		return "empty"
	}
	return "damaged"
}

// refetch moves a metadata log away, so that the node fetches it again. Without that directory, nothing
// would show any more that a broker isn't a controller. So a broker gets a new quorum-state file, as after a
// first startup, which names the voters.
func (pl *planner) refetch(r *planned.Replica, why string) {
	step := &planned.Step{Kind: planned.MoveAway, Text: "move it away: " + why, Changes: []journal.Change{journal.MoveAway(r.Seen.Path)}}
	if voters := r.Seen.LogDir.Evidence.Broker.Voters; !r.Seen.MayVote() && len(voters) > 0 {
		step.Text += "; a new quorum-state names the controllers"
		step.Changes = append(step.Changes, journal.Write(filepath.Join(r.Seen.Path, logdir.KindQuorumState.String()), statefile.AppendFirstQuorumState(nil, voters)))
	}
	movesDirectory := len(step.Changes) == 1
	if movesDirectory && r.Seen.Listing != nil && r.Seen.Listing.Link != "" {
		step.Text += "; only the link moves: the old files stay in " + r.Seen.Listing.Link + ", and the new ones go to the disk of the log dir"
	}
	r.DirReplaced = true
	pl.work.AddStep(r, step)
}

// repair adds the steps that repair a copy in place: it deals with a malformed quorum-state, moves
// damaged snapshots away, and rewrites the log if necessary.
func (pl *planner) repair(r *planned.Replica) {
	if r.Seen.Found(func(f *finding.Finding) bool { return f.Code == finding.QuorumStateMalformed }) {
		pl.replaceQuorumState(r)
	}
	for _, e := range r.Seen.Listing.KRaftSnapshots {
		if r.Seen.FoundIn(e.Path, survey.DamagesMetadata) {
			pl.moveOut(r, e, "the log has the same records")
		}
	}
	if r.LogMustChange() {
		step := planned.LogStep(r.Log)
		step.Kind = planned.RestoreMetadata
		r.Rewritten = true
		pl.work.AddStep(r, step)
	}
}

// replaceQuorumState moves a damaged quorum-state away, unless another voter remembers the
// node as the leader. The node must know that too: otherwise it exits when that voter tells
// it (KafkaRaftClient.maybeTransition).
func (pl *planner) replaceQuorumState(r *planned.Replica) {
	name := logdir.KindQuorumState.String()
	for _, o := range pl.partition.Where(func(o *planned.Replica) bool {
		return slices.Contains(r.Seen.LogDir.Evidence.Broker.Voters, o.Seen.Node)
	}) {
		content := pl.seen.QuorumState(o.Seen)
		state, err := statefile.ReadQuorumState(strings.NewReader(content), int64(len(content)))
		// The voter names this node as the leader, in an epoch that is at least the latest one in the log.
		if err == nil && state.LeaderID == r.Seen.Node && state.LeaderEpoch >= pl.seen.Verdict.Epochs.Latest() {
			text := fmt.Sprintf("replace %s with a copy of node %d's, which names node %d as the leader", name, o.Seen.Node, r.Seen.Node)
			r.SetContent(name, []byte(content))
			pl.work.AddStep(r, planned.FileStep(planned.RestoreMetadata, name, []byte(content), text))
			return
		}
	}
	if damaged := r.Seen.Listing.QuorumState; damaged != nil {
		pl.moveOut(r, *damaged, "the node takes the epoch from its log")
	}
}

func (pl *planner) moveOut(r *planned.Replica, e logdir.Entry, why string) {
	r.SetContent(e.Name, nil)
	pl.work.AddStep(r, planned.MoveFileStep(e.Name, why))
}
