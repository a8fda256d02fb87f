package repair

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/disk"
	"github.com/kafsck/kafsck/internal/outage/repair/manual"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// Plan is what a repair does, and what it leaves to the operator. Its methods only describe it.
type Plan struct {
	planned.Work
	// Unread are the errors of files that could not be read. Their partitions have no steps.
	Unread []error
	// Unseen are brokers that have replicas, but no stopped log dir or digest in the plan.
	Unseen []int32
	// Unassigned means that the brokers of some partitions are unknown, as with ZooKeeper.
	Unassigned bool
	// SkipsLogDirErrors means that only partitions were selected, although their log dirs have errors too.
	SkipsLogDirErrors bool
	// SkipsLogStarts means that one of those errors is the lost log start offset of a selected partition.
	SkipsLogStarts bool
	// LeftToStartup counts the replicas whose damage the next startup removes without a loss.
	LeftToStartup int
	// Refetches say, for each log dir, which partitions and how many bytes its broker fetches again after startup.
	Refetches []*refetch.Amount
	// Notes name the risks that only show when the new files are built.
	Notes []string
	// NothingToUndelete are the partitions that --ignore-log-start names, although it changes nothing in them.
	NothingToUndelete []string
	// Gate checks the steps with which a command ends.
	Gate advice.Gate

	cluster    *survey.Cluster
	options    Options
	partitions []*planned.Partition
	// metadata is the part of the work that is about the metadata log.
	metadata  planned.Work
	elections *refetch.Elections
	rescues   *manual.Rescues
	full      disk.FullDisks
	readOnly  disk.ReadOnly
	// ContradictedAnswers give a transaction another outcome than other logs show.
	ContradictedAnswers []Answer
	// usedAnswers are the transactions that got their outcome from --commit or --abort.
	usedAnswers []decision.TransactionID
	// hasOutdatedAnswers means that the plan was applied, and that the new files may suggest other outcomes than it does.
	hasOutdatedAnswers bool
	// lastCommits has the damaged partitions of __consumer_offsets, by name.
	lastCommits map[string]*groups.LastCommits
	// lostLogStarts caches LostLogStarts, for which the problem of each partition asks.
	lostLogStarts *decision.Decision
	// listedChoices caches the result of listChoices.
	listedChoices map[*decision.Decision]advice.Step
}

// IsOnRequest reports whether the operator has asked for a change, with a flag that status doesn't have.
func (plan *Plan) IsOnRequest() bool {
	o := &plan.options
	named := slices.Concat(o.Fill, o.Prefer, o.AcceptLoss, o.IgnoreLogStart, o.AcceptLogStart, o.CatchUp)
	return len(named)+len(o.Abort)+len(o.Commit) > 0
}

// Read reads the log dirs completely and plans their repair. With Options.Quick, it only reads more of a partition
// if a quick check shows the need. It writes nothing.
func Read(ctx context.Context, s *store.Store, o Options) (*Plan, error) {
	if o.Quick {
		return readQuickly(ctx, s, o)
	}
	return read(ctx, s, o, facts.Options{Depth: facts.Full})
}

// Preview makes the plan from which the advice is derived. reading says how much to check, so it may skip logs.
// Those count as intact here; the repair itself reads them.
func Preview(ctx context.Context, s *store.Store, o Options, reading facts.Options) (*Plan, error) {
	plan, err := read(ctx, s, o, reading)
	if err != nil {
		return nil, err
	}
	reading.Deepening = plan.withFolders(plan.deepeningForTransactions())
	// A caller that collects the findings must not get them twice.
	if reading.Deepening != nil && reading.Each == nil {
		if plan, err = read(ctx, s, o, reading); err != nil {
			return nil, err
		}
	}
	// Suggest repair --quick if this check was quick too, so that the repair finds the same problems.
	plan.options.Quick = quickFindsAgain(plan.cluster.Report, reading)
	return plan, nil
}

func read(ctx context.Context, s *store.Store, o Options, reading facts.Options) (*Plan, error) {
	reading.NeedsOutcomes = len(o.Commit)+len(o.Abort) > 0
	reading.HasOutcome = o.hasOutcome
	reading.AcceptsDeletion = o.acceptsDeletion
	cluster, err := survey.Read(ctx, s, o.forSurvey(), reading)
	if err != nil {
		return nil, err
	}
	return makePlan(ctx, cluster, o)
}

// Facts returns what the plan is made from.
func (plan *Plan) Facts() *facts.Report { return plan.cluster.Report }

// Commands builds the commands that repeat this run's paths and flags.
func (plan *Plan) Commands() suggest.Commands {
	commands := suggest.Commands{Store: plan.cluster.Store, Report: plan.cluster.Report, Typed: plan.options.typed(), Unwritable: plan.readOnly.BlocksPlan}
	return commands.After(plan.Steps)
}

// ForDeletedLog returns the step for the first broker that may have the last copy of a log, or the zero Step.
func (plan *Plan) ForDeletedLog() advice.Step {
	for _, dir := range plan.Facts().Dirs {
		if step := plan.rescues.For(dir); !step.IsZero() {
			return step
		}
	}
	return advice.Step{}
}

func (plan *Plan) manual() manual.Adviser {
	return manual.Adviser{Cluster: plan.cluster, Commands: plan.Commands(), Metadata: plan.metadata, Rescues: plan.rescues}
}

func (plan *Plan) room() disk.Room {
	return disk.Room{Cluster: plan.cluster, Partitions: plan.partitions, Elections: plan.elections, Commands: plan.Commands()}
}

// Store returns the files from which the plan was made.
func (plan *Plan) Store() *store.Store { return plan.cluster.Store }

// Scope says which replicas the plan doesn't cover, or "" if it covers all.
func (plan *Plan) Scope() string {
	switch {
	case plan.SkipsLogDirErrors:
		return "The log dirs also have problems outside the selected partitions. To fix those, repair the whole log dirs."
	case len(plan.Unseen) > 0:
		return "kafsck hasn't seen the replicas on " + survey.Brokers(plan.Unseen) + ", so it can't tell whether those need a repair."
	case plan.Unassigned:
		return "Only the replicas that you gave were compared, because no file shows which other brokers have replicas."
	}
	return ""
}

// MayNeedSecondStartup reports whether the plan creates a partition on a disk of a KRaft broker that takes the place of
// another one. The controller holds the elections when it unfences the broker, which may be before it learns that the
// replicas are on the new disk. With a single log dir, it doesn't track where they are.
func (plan *Plan) MayNeedSecondStartup() bool {
	arrivesOnAnotherDisk := func(r *planned.Replica) bool {
		dir := r.Seen.LogDir.Evidence
		isCreated := r.Seen.DirectoryMissing() && len(r.Steps) > 0
		replacesDisk := plan.cluster.Fills(dir.Path) || !dir.Registered()
		return isCreated && replacesDisk && dir.Broker.Mode == evidence.KRaft && len(dir.Broker.Dirs) > 1
	}
	return slices.ContainsFunc(plan.partitions, func(p *planned.Partition) bool {
		return slices.ContainsFunc(p.Local(), arrivesOnAnotherDisk)
	})
}

// EndOpenTransactions returns the advice for the new logs that end where a download from remote storage ends, or the zero
// Step. The markers of the transactions that are open there were in the lost active segment.
func (plan *Plan) EndOpenTransactions() advice.Step {
	var paths []string
	for _, p := range plan.partitions {
		hasDownload := slices.ContainsFunc(p.Seen.Replicas, func(r *survey.Replica) bool { return r.Downloaded })
		for _, r := range p.Replicas {
			if r.Rewritten && hasDownload && p.Seen.Verdict.TailLost {
				paths = append(paths, r.Seen.Path)
			}
		}
	}
	if paths == nil {
		return advice.Step{}
	}
	return advice.Do("list the open transactions of the repaired logs, and abort them after startup, before their producers continue", advice.Kafsck("transactions").Paths(paths...))
}

// Coverage returns how many partitions the plan has, and how many of them were read in full.
func (plan *Plan) Coverage() (inFull, all int) {
	for _, p := range plan.partitions {
		if p.Seen.InFull() {
			inFull++
		}
	}
	return inFull, len(plan.partitions)
}

// ReadAtEnds counts the partitions whose plan rests on their newest segments alone.
func (plan *Plan) ReadAtEnds() (partitions int) {
	for _, p := range plan.partitions {
		if p.Seen.InDepth() && !p.Seen.InFull() {
			partitions++
		}
	}
	return partitions
}

// KeysUnchecked returns the replicas that get a new log whose keys don't fit into memory. Only --apply can
// check those keys, because a dry run writes no scratch file.
func (plan *Plan) KeysUnchecked() (paths []string) {
	for _, p := range plan.partitions {
		for _, r := range p.Replicas {
			if r.Rewritten && r.Log.KeysUnchecked {
				paths = append(paths, r.Seen.Path)
			}
		}
	}
	return paths
}

// LeavesAllToStartup reports whether the operator only has to start the broker: some replicas have damage that
// startup removes without a loss, and the plan has neither steps nor decisions.
func (plan *Plan) LeavesAllToStartup() bool {
	return plan.LeftToStartup > 0 && len(plan.Steps) == 0 && !plan.LeavesChoice()
}

// LeavesChoice reports whether the plan has a decision. That retention will delete expired records is none, although it is
// among the Decisions.
func (plan *Plan) LeavesChoice() bool {
	return slices.ContainsFunc(plan.Decisions, func(d *decision.Decision) bool { return d.Expiring == nil })
}
