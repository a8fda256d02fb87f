package repair

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/dirs"
	"github.com/kafsck/kafsck/internal/outage/repair/files"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/manual"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Remedy is a problem, and what the plan does about it.
type Remedy struct {
	facts.Problem
	// Action is the class of the advice, which scripts read from the JSON output. For example, ToStart means that
	// starting the broker is enough, ToSave that the replica's own records must be saved before startup, and ToRestore
	// that records must come from another copy. ToRestore is also the default while a decision is pending.
	Action advice.Action
	Why    string // a short reason for the action
	Step   advice.Step
	// Holder is the broker with an intact copy that the advice uses, −1 for none.
	Holder int32
	// Planned means that a step of the plan deals with the problem. WaitsFor is the decision that it needs, or nil.
	Planned  bool
	WaitsFor *decision.Decision
	// AtStake counts the offsets that no available copy (a replica or a backup) has intact. It is nil if the
	// problem's own count, Records, is the better measure of the damage.
	AtStake *facts.RecordCount
	// Bounds are those of the Records.
	Bounds facts.Bounds
	// Ranges are their offsets, which may leave out some between FirstOffset and LastOffset. It is nil if only those are known.
	Ranges offsets.Spans
	// Repaired are the offsets that a planned repair gives up, or else those that it restores. It is only set if the offsets
	// above are others, because they are what startup would remove.
	Repaired offsets.Spans
	// StartUnknown means that retention may have deleted some of them, because the replica's files are gone.
	StartUnknown bool
	// LikelyLogStart is a log start offset that only the replica's leader epochs suggest, or 0.
	LikelyLogStart int64
	// Tiered means that some of them may be in remote storage.
	Tiered bool
	// Unseen are the brokers whose replicas are unread. AllSeen means that every replica is known
	// to have been read.
	Unseen  []int32
	AllSeen bool
	// Indexes are the paths that rebuild-index gets.
	Indexes []string
	// IfStarted is what the problem does if the broker starts now, and AfterRepair what the advice achieves. If there is a
	// plan, both leave out the records that the partition's Figures count.
	IfStarted, AfterRepair impact.Impact
	// Refutation says why startup isn't safe, if only the plan shows that. Otherwise it is "".
	Refutation string

	replica  *planned.Replica // nil without a plan, and outside the partitions
	inNoCopy offsets.Spans    // the offsets of its partition that no available copy has
}

// NoRemedy returns a problem without advice.
func NoRemedy(p *facts.Problem) *Remedy {
	return &Remedy{Problem: *p, Action: advice.Unclassified, Holder: -1, Bounds: boundsWithoutPlan(p)}
}

// withOwnImpact is NoRemedy with the impacts that are known without a plan.
func withOwnImpact(p *facts.Problem) *Remedy {
	remedy := NoRemedy(p)
	remedy.IfStarted = remedy.impactByItself()
	remedy.AfterRepair.Outcome = impact.Unknown
	return remedy
}

func (problem *Remedy) set(action advice.Action, step advice.Step) {
	problem.Action = action
	problem.Why = step.Instruction
	problem.Step = step
}

// wait gives a problem the advice of a decision. Scripts may run a problem's command unattended, so that command must
// never make the decision for the operator. Only the kinds Manual and Metadata pass on their recommended choice. For the
// others, problem.Step stays empty, and NextFor supplies the instruction.
func (problem *Remedy) wait(d *decision.Decision) {
	problem.WaitsFor = d
	problem.Action, problem.Why = cmp.Or(d.Action, advice.ToRestore), d.ShortAdvice
	if d.Kind == decision.Manual || d.Kind == decision.Metadata {
		problem.Step = d.Recommended
	}
}

// IsFixedByPlan reports whether the steps of the plan deal with the problem, without a decision.
func (problem *Remedy) IsFixedByPlan() bool { return problem.Planned && problem.WaitsFor == nil }

// Objection is a reason not to start the broker that only the plan reveals, with the step that
// resolves it.
type Objection struct {
	facts.Objection
	Next advice.Step
	// NeedsAction means that something must be decided or repaired, whereas further files or facts can resolve any other.
	NeedsAction bool
	// Unloadable has a problem for each replica that the group coordinator can't load, if the objection is about those.
	// The report lacks these problems, because the files aren't damaged.
	Unloadable []*Remedy
}

// WithoutRemedies returns the problems that matter in a report for which there is no plan.
func WithoutRemedies(found *facts.Report) (all []*Remedy) {
	needsNoKnownWork := func(*facts.Problem) bool { return false }
	for _, worst := range found.Problems {
		all = append(all, withOwnImpact(worst))
		if worst.Replica != nil {
			all = append(all, furtherProblems(worst.Replica, needsNoKnownWork)...)
		}
	}
	return all
}

// furtherProblems returns the problems that matter in a replica beside its worst one, without advice.
func furtherProblems(r *facts.Replica, needsWork func(*facts.Problem) bool) (further []*Remedy) {
	for _, p := range r.ProblemsThatMatter(needsWork)[1:] {
		further = append(further, withOwnImpact(p))
	}
	return further
}

// Remedies returns a remedy for each problem in the report, in the same order, and then one for each further problem that
// matters. It also returns the plan's own objections to starting the brokers.
func (plan *Plan) Remedies() (remedies []*Remedy, objections []Objection) {
	a := plan.adviser()
	remedyFor := make(map[*facts.Problem]*Remedy)
	for _, problem := range plan.cluster.Report.Problems {
		remedyFor[problem] = withOwnImpact(problem)
		remedies = append(remedies, remedyFor[problem])
		if problem.Replica == nil {
			a.adviseLogDir(remedyFor[problem])
			remedyFor[problem].AfterRepair.Outcome = plan.outcomeForLogDir(remedyFor[problem])
		}
	}
	for _, p := range plan.partitions {
		for _, r := range p.Given {
			if remedy := remedyFor[r.Seen.CheckResult.Problem()]; remedy != nil {
				a.complete(remedy, r)
				remedies = append(remedies, a.furtherRemedies(r)...)
			}
		}
	}
	for _, d := range plan.Decisions {
		switch d.Kind {
		case decision.Elsewhere, decision.Conflict:
			objection := facts.Objection{Precondition: finding.NeedsNoShortLeader, Reason: d.Situation}
			a.objections = append(a.objections, Objection{Objection: objection, Next: nextStep(d, a.commands), NeedsAction: true})
		}
	}
	a.objectForCoordinators(plan.Unloadable())
	for _, leaving := range refetch.LeaveELR(plan.cluster.Report.Dirs, plan.partitions) {
		reason := fmt.Sprintf("broker %d may be elected for %s before it has fetched it again", leaving.Dir.Evidence.NodeID(), leaving.For)
		a.markUnverified(finding.NeedsNoShortLeader, reason, a.commands.Apply("take the broker out of the eligible leaders"))
	}
	return remedies, a.objections
}

func (plan *Plan) adviser() *adviser {
	return &adviser{
		store: plan.cluster.Store, work: plan.Work, partitions: plan.partitions, lost: plan.lostOffsets(),
		commands: plan.Commands(), manual: plan.manual(), catchUp: sync.OnceValue(plan.CatchUp),
		restoresOnlyController: sync.OnceValue(plan.RestoresOnlyController), lostLogStarts: plan.LostLogStarts,
	}
}

// adviser turns a finished plan into remedies, and collects its objections.
type adviser struct {
	store      *store.Store
	work       planned.Work
	partitions []*planned.Partition
	lost       map[*planned.Partition]offsets.Spans
	commands   suggest.Commands
	manual     manual.Adviser
	catchUp    func() advice.Step
	// restoresOnlyController is Plan.RestoresOnlyController.
	restoresOnlyController func() bool
	lostLogStarts          func() *decision.Decision

	objections []Objection
}

// markUnverified records that a precondition of a safe startup is unverified. Status then says that the broker can't
// start yet, and next is what the operator should do first.
func (a *adviser) markUnverified(precondition finding.Precondition, reason string, next advice.Step) {
	a.objections = append(a.objections, Objection{Precondition: precondition, Reason: reason, Next: next})
}

// adviseLogDir gives advice for a problem of a log dir itself, outside its partitions. It uses the step or the
// decision that the plan has for that file. Without either, the operator must fix it by hand.
func (a *adviser) adviseLogDir(problem *Remedy) {
	path := dirs.Subject(problem.LogDir, problem.Finding)
	onlyReplicas := dirs.OnlyReplicasOf(problem.LogDir, problem.Finding, a.partitions)
	switch step, d := a.work.StepAt(path), a.work.DecisionAt(path, problem.Code); {
	case problem.Harmless:
		problem.set(advice.ToStart, advice.Do("startup repairs it"))
	case problem.Code == finding.OwnerMismatch:
		problem.set(advice.ToChown, dirs.ChownAdvice(a.store.FS(), problem.LogDir, problem.Finding))
	case step != nil:
		problem.Planned = true
		problem.set(advice.ToRepair, a.commands.Apply(step.Text))
	case d != nil:
		problem.wait(d)
	case onlyReplicas != nil:
		a.adviseMissingDisk(problem, onlyReplicas)
	// A step could fix it, but isn't in the plan because the user selected only some partitions. So suggest a
	// repair of the whole log dirs.
	case dirs.StepFor(problem.LogDir, problem.Finding, a.partitions) != nil:
		problem.set(advice.ToRepair, a.commands.ApplyWhole())
	default:
		problem.wait(a.manual.Decision(problem.Finding, problem.LogDir, path))
	}
}

// adviseMissingDisk gives a disk the advice of its partitions. One that has left no trace comes first, because its choices begin
// with mounting the disk.
func (a *adviser) adviseMissingDisk(problem *Remedy, partitions []*planned.Partition) {
	var open []*decision.Decision
	for _, p := range partitions {
		if p.Pending != nil {
			open = append(open, p.Pending)
		}
	}
	if open == nil {
		problem.Planned = true
		problem.set(advice.ToRepair, a.commands.Apply("create its partitions again"))
		return
	}
	vanished := slices.IndexFunc(open, func(d *decision.Decision) bool { return d.Kind == decision.Vanished })
	problem.wait(open[max(0, vanished)])
}

// WaitsForOnlyReplicas reports whether the problem is a missing disk that only waits for the decisions about its partitions.
func (problem *Remedy) WaitsForOnlyReplicas() bool {
	return problem.Code == finding.LogDirMissing && problem.WaitsFor != nil && problem.WaitsFor.Code != finding.LogDirMissing
}

// complete adds the advice to the problem of a replica, and what the other replicas show about it.
func (a *adviser) complete(remedy *Remedy, r *planned.Replica) {
	seen := r.Partition.Seen
	remedy.LikelyLogStart = situation.LogStartOf(r.Seen.Listing).Likely
	remedy.StartUnknown = seen.StartUnknownIn(r.Seen)
	remedy.Tiered = r.Seen.Config.RemoteStorage.Value
	unread := seen.UnreadReplicas()
	remedy.Unseen = unread.Brokers
	remedy.AllSeen = !unread.Any()
	a.adviseReplica(remedy, r)
	remedy.replica = r
	remedy.inNoCopy = remedy.withoutSnapshot(seen, a.lost[r.Partition])
	remedy.count()
	remedy.weigh()
}

func (a *adviser) furtherRemedies(r *planned.Replica) []*Remedy {
	further := furtherProblems(r.Seen.CheckResult, func(p *facts.Problem) bool { return needsWorkBeforeStartup(r, p) })
	for _, remedy := range further {
		a.complete(remedy, r)
		if remedy.Code.Area() != finding.AreaIndex {
			continue
		}
		remedy.Holder = -1 // another copy may be the source for the log, but never for an index
		if remedy.IsFixedByPlan() && r.Rewritten {
			remedy.Why = "repair its indexes"
		}
	}
	return further
}

// needsWorkBeforeStartup reports whether the plan has a step or a decision for a problem, although it leaves the log of the
// replica to startup. That tells a fault from a symptom: an index that only points into the lost end gets neither.
func needsWorkBeforeStartup(r *planned.Replica, p *facts.Problem) bool {
	isAsked := slices.ContainsFunc(r.Decisions, func(d *decision.Decision) bool { return d.Code == p.Code })
	switch {
	case !r.LeftToStartup, p.Harmless, p.Code.Class().NeedsBatches():
		return false
	case isAsked, p.Code == finding.OwnerMismatch: // owners are corrected for the log dir as a whole
		return true
	}
	return stepFor(r, p.Finding) != nil
}

// adviseReplica gives the problem of a replica its advice.
func (a *adviser) adviseReplica(problem *Remedy, r *planned.Replica) {
	p := r.Partition
	var own *decision.Decision
	// A running broker holds back every problem of the replica.
	if i := slices.IndexFunc(r.Decisions, func(d *decision.Decision) bool { return d.Code == problem.Code || d.Kind == decision.Running }); i >= 0 {
		own = r.Decisions[i]
	}
	problem.Planned = len(r.Steps) > 0
	// needsLog means that the problem only goes away together with the damage of the log: it is about missing or
	// damaged batches, or the replica has no step that could fix it otherwise.
	needsLog := len(r.Steps) == 0 || problem.Code.Class().NeedsBatches()
	awaitsMetadata := p.Pending != nil && p.Pending.Kind == decision.Metadata
	switch {
	// Startup would cut off the end of this metadata log, and with it some partitions. The plan restores the log instead.
	case problem.Harmless && r.EndIsCutAtStartup() && awaitsMetadata && a.restoresOnlyController():
		problem.wait(p.Pending)
	case problem.Harmless && r.EndIsCutAtStartup():
		problem.set(advice.ToStart, advice.Do(logcheck.CutAtStartup("end")))
	case problem.IsIgnoredByStartup():
		problem.set(advice.ToStart, advice.Do("the broker deletes it if it ever needs it"))
	case problem.Harmless:
		problem.set(advice.ToStart, advice.Do("startup repairs it"))
	case problem.Code == finding.OwnerMismatch && own == nil:
		problem.set(advice.ToChown, dirs.ChownAdvice(a.store.FS(), r.Seen.LogDir, problem.Finding))
	case own != nil:
		problem.wait(own)
	// Without a step of its own, a replica that only seems to lack records waits for the new checkpoint too.
	case problem.Code == finding.LogStartLost, problem.Code == finding.RecordsMissing && r.TakesLogStart && len(r.Steps) == 0:
		a.adviseLostLogStart(problem, r)
	case problem.Code == finding.ReplicaBehind && !r.Rewritten && p.Pending == nil: // undamaged, but lagging
		problem.set(advice.ToRepair, a.catchUp())
		problem.Why = "let this replica catch up, or start another broker first"
	// The broker could be elected before it has fetched the records. So the repair first empties its
	// .kafka_cleanshutdown, which makes the controller assume a crash and remove the broker from the ELR.
	case r.LeftToStartup && r.LeavesELR && needsLog:
		problem.Planned = true
		problem.Holder = holder(p)
		problem.set(advice.ToRepair, a.commands.Apply(fmt.Sprintf("repair it, so that the broker can safely fetch it from broker %d", problem.Holder)))
	case r.LeftToStartup && needsLog && !holderWaits(p):
		problem.Holder = holder(p)
		problem.set(advice.ToStart, advice.Do(fmt.Sprintf("the broker fetches the records from broker %d", problem.Holder)))
	case p.Pending != nil && needsLog:
		a.adviseBlocked(problem, p, r)
	case len(r.Steps) == 0: // another copy could not be read
		problem.wait(a.manual.Decision(problem.Finding, r.Seen.LogDir, r.Seen.Path))
	default:
		a.adviseSteps(problem, p, r)
		// adviseSteps sets Holder if it advises restoring from a broker. A source without a broker id is a backup.
		// Startup can't fetch from it, so the repair must come first.
		onlyInBackup := problem.Holder < 0 && r.Log.Source() != nil
		if problem.Code == finding.RecordsMissing && onlyInBackup {
			problem.Refutation = fmt.Sprintf("%s lacks %s, which another copy still has", p.Seen.Name, r.Log.Target.Restored)
		}
	}
}

// adviseLostLogStart gives the advice of the checkpoint, which the plan restores for the whole log dir.
func (a *adviser) adviseLostLogStart(problem *Remedy, r *planned.Replica) {
	path := dirs.LogStartsPath(r.Seen.LogDir)
	d := a.work.DecisionAt(path, problem.Code)
	problem.Planned = a.work.StepAt(path) != nil
	switch {
	case problem.Planned:
		problem.set(advice.ToRepair, a.commands.Apply("restore its log start offset"))
	case d == nil: // the user has selected only some partitions
		problem.set(advice.ToRepair, a.commands.ApplyWhole())
	case d.Kind != decision.LostLogStart:
		problem.wait(d)
	default:
		problem.wait(a.lostLogStarts())
		if i := slices.IndexFunc(d.LogStarts, func(s decision.SuggestedStart) bool { return s.Partition == problem.Partition }); i >= 0 {
			problem.Why = "decide whether to hide " + d.LogStarts[i].String()
		}
	}
}

// adviseBlocked gives the advice for a log whose repair waits for a decision.
func (a *adviser) adviseBlocked(problem *Remedy, p *planned.Partition, r *planned.Replica) {
	problem.wait(p.Pending)
	if len(p.Pending.Fetch) > 0 {
		problem.Holder = p.Pending.Fetch[0].Node
	}
	if problem.Code != finding.RecordsMissing || r.Log == nil || r.Log.Target.Restored == nil {
		return
	}
	nameHolder(problem, p, r)
	// A Lost decision is about records that no replica has. The operator might accept their loss by just starting the
	// brokers, but if this replica were then elected, the offsets that a repair can restore would be lost too.
	if p.Pending.Kind == decision.Lost && r.Seen.MayLead() && r.Log.Source() != nil {
		risk := fmt.Sprintf("%s would lose %s if %s became its leader", p.Seen.Name, r.Log.Target.Restored, r.Seen.Title())
		problem.Refutation = risk + ". A repair prevents that, but needs your decision because " + p.Pending.Situation
	}
}

// adviseSteps names the smallest command that takes the steps of a replica.
func (a *adviser) adviseSteps(problem *Remedy, p *planned.Partition, r *planned.Replica) {
	command := a.commands.Apply(stepThatFixes(r, problem.Finding).Text)
	// Limit the command to this partition, unless the user has already selected partitions.
	if !a.store.Filter().ChoosesPartitions() && canBeSelected(p) {
		command = a.commands.Apply(command.Instruction, advice.Run().Flag("--topic", r.Seen.Topic).Flag("--partition", text.Int(r.Seen.Partition))...)
	}
	source := r.Log.Source()
	switch {
	case r.NeedsOnlyIndexes():
		problem.Indexes = triage.PathsToIndex(r.Seen.Listing, r.Seen.Path, r.FilesToRebuild)
		problem.set(advice.ToRebuildIndex, triage.RebuildIndex(a.store, problem.Indexes...))
	case problem.Code == finding.SnapshotMissing && !r.LogMustChange():
		problem.set(advice.ToRebuildIndex, advice.RebuildSnapshots(r.Seen.Path))
	case p.Seen.Name.IsMetadata() && r.Seen.LogDir.Evidence.Broker.Role != evidence.RoleBroker:
		problem.set(advice.ToRebuildMetadata, command.WithInstruction("repair the controller's metadata log"))
	case p.Seen.Superseded: // the topic was deleted and created again, so the old records needn't be restored
		problem.set(advice.ToRepair, command)
	case r.DirReplaced && !p.Seen.Name.IsMetadata():
		problem.Holder = holder(p)
		problem.set(advice.ToRestore, command.WithInstruction(fmt.Sprintf("repair it by fetching it again from broker %d", problem.Holder)))
	case !r.Rewritten:
		problem.set(advice.ToRepair, command)
	case rewrite.Losses(r.Log) != nil && problem.IsLostEnd():
		problem.set(advice.ToSave, command.WithInstruction("repair the log's end"))
	case rewrite.Losses(r.Log) != nil:
		problem.set(advice.ToSave, command.WithInstruction("repair it, which gives up the damaged records"))
	case source == nil && r.Log.Target.Restored != nil: // the replica gets records back without any other copy
		problem.set(advice.ToSave, command.WithInstruction("repair it: kafsck can correct the damaged bytes"))
	case source != nil:
		problem.Holder = source.Node
		problem.set(advice.ToRestore, command.WithInstruction("repair it from "+sourceName(p.Seen.ReplicaOf(source), r.Seen)))
	default:
		problem.set(advice.ToRepair, command)
	}
}

// holder returns the broker from which a follower fetches, or −1. It prefers a broker that is known to have all
// records (the supplier). Otherwise it takes the first Eligible broker, which is in sync or was among the last to be.
func holder(p *planned.Partition) int32 {
	if leader := refetch.Supplier(p); leader >= 0 || len(p.Seen.Eligible) == 0 {
		return leader
	}
	return p.Seen.Eligible[0]
}

// holderWaits reports whether the replica from which a follower would fetch can't be repaired before a decision.
func holderWaits(p *planned.Partition) bool {
	r := p.OnBroker(holder(p))
	return p.Pending != nil && r != nil && r.LogMustChange()
}

// nameHolder names the broker that has all records which a replica lacks, if there is one.
func nameHolder(problem *Remedy, p *planned.Partition, r *planned.Replica) {
	lost := r.Seen.Missing.Intersect(p.Seen.Verdict.Lost)
	if source := r.Log.Source(); source != nil && problem.withoutSnapshot(p.Seen, lost) == nil {
		problem.Holder = source.Node
	}
}

// stepThatFixes returns the step that replaces the file with a finding, or else the replica's first step.
func stepThatFixes(r *planned.Replica, f *finding.Finding) *planned.Step {
	return cmp.Or(stepFor(r, f), r.Steps[0])
}

// stepFor returns the step that replaces the file with a finding, or nil.
func stepFor(r *planned.Replica, f *finding.Finding) *planned.Step {
	name, derived := files.NewDerived(r.Log, r.Rewritten).FileThatFixes(f)
	if !derived {
		name = filepath.Base(f.File)
	}
	for _, s := range r.Steps {
		if slices.Contains(s.Files, name) {
			return s
		}
	}
	return nil
}

// sourceName names the copy from which a replica is repaired. Another copy on the same broker is named by its path.
func sourceName(source, repaired *survey.Replica) string {
	if source.Node == repaired.Node {
		return source.Path
	}
	return source.Title()
}
