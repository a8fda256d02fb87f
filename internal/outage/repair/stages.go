package repair

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/dirs"
	"github.com/kafsck/kafsck/internal/outage/repair/disk"
	"github.com/kafsck/kafsck/internal/outage/repair/files"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/logs"
	"github.com/kafsck/kafsck/internal/outage/repair/manual"
	"github.com/kafsck/kafsck/internal/outage/repair/metadata"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
)

// makePlan runs the stages of planning on what the survey has found.
func makePlan(ctx context.Context, cluster *survey.Cluster, o Options) (*Plan, error) {
	if err := o.check(cluster); err != nil {
		return nil, err
	}
	report, fsys := cluster.Report, cluster.Store.FS()
	plan := &Plan{
		Unread: slices.Clone(report.Unread), Unseen: cluster.Unseen(), Unassigned: cluster.Unassigned(),
		cluster: cluster, options: o, elections: &refetch.Elections{Cluster: cluster}, full: disk.FindFull(report),
		rescues: &manual.Rescues{Cluster: cluster},
	}
	if err := planPartitions(ctx, plan); err != nil {
		return nil, err
	}
	plan.findContradictedAnswers(ctx)
	for _, d := range report.Dirs {
		refetchUnloadable(&plan.Work, planned.ReplicasIn(plan.partitions, d), plan.elections)
		result, err := dirs.Plan(d, dirs.Inputs{
			Cluster: cluster, Partitions: plan.partitions, Earlier: plan.Work, Manual: plan.manual(),
			AcceptsEveryLoss: slices.Contains(o.AcceptLoss, "*"),
		})
		if err != nil {
			return nil, err
		}
		plan.Add(result.Work)
		if err := dirs.CheckLogStartAnswers(d, plan.partitions, result.Work); err != nil {
			return nil, err
		}
		plan.SkipsLogDirErrors = plan.SkipsLogDirErrors || result.SkipsErrors
		plan.SkipsLogStarts = plan.SkipsLogStarts || result.SkipsLogStarts
	}

	// The rest needs the steps and decisions of all partitions and log dirs.
	for _, leaving := range refetch.LeaveELR(report.Dirs, plan.partitions) {
		plan.Steps = append(plan.Steps, leaving.Step())
	}
	plan.Refetches = refetch.Measure(fsys, report.Dirs, plan.partitions)
	if d := ask.Unproven(report, plan.partitions, plan.Commands()); d != nil {
		plan.Ask(d)
	}
	if cluster.UnknownTiering != nil {
		plan.Ask(ask.WhetherTiered(cluster.UnknownTiering, plan.Commands()))
	}
	if d := plan.manual().Retention(); d != nil {
		plan.Ask(d)
	}
	ask.OfferFetches(plan.Decisions, plan.Commands())
	for i := range plan.full {
		plan.full[i].Measure(fsys, plan.Steps, plan.checkpointChanges())
		if d := plan.full[i].Decision(plan.Decisions); d != nil {
			plan.room().Offer(d, plan.full[i])
		}
	}
	plan.readOnly = disk.FindReadOnly(fsys, report.Dirs, plan.Steps)
	plan.Gate = plan.newGate()
	for _, d := range plan.Decisions {
		plan.readOnly.Withhold(d)
		plan.Gate.HandOver(&d.Recommended)
	}
	planned.SortSteps(plan.Steps)
	plan.readLastCommits(ctx)
	return plan, nil
}

// checkpointChanges returns the writes to the checkpoints of the log dirs that the steps entail.
func (plan *Plan) checkpointChanges() []journal.Change {
	return dirs.CheckpointChanges(plan.cluster.Report.Dirs, plan.partitions, plan.Work)
}

// planPartitions adds the partitions to a plan. The metadata log comes first, and the others depend on its result.
func planPartitions(ctx context.Context, plan *Plan) error {
	in := partitionInputs{
		options: &plan.options,
		rescues: plan.rescues,
		logs: logs.Inputs{
			Cluster: plan.cluster, Elections: plan.elections, Coordinators: &survey.Coordinators{Store: plan.cluster.Store, Leaders: plan.cluster.Leaders},
			Commands: plan.Commands(), FullDirs: plan.full.Dirs(), Scratch: plan.options.scratch,
		},
	}
	for _, seen := range progress.Over(plan.cluster.Store.FS().Progress(), "planning", plan.cluster.Partitions) {
		result, err := planPartition(ctx, seen, in)
		if err != nil {
			result.work.Withdraw(result.partition)
			plan.Unread = append(plan.Unread, err)
		}
		if ctx.Err() != nil {
			return facts.Interrupted(plan.cluster.Report, ctx.Err())
		}
		mergeEmptyLogDir(&result, plan.Decisions)
		result.partition.LogStartAnswer = plan.options.logStartAnswer(seen)
		plan.partitions = append(plan.partitions, result.partition)
		plan.Add(result.work)
		plan.usedAnswers = append(plan.usedAnswers, result.partition.UsedAnswers...)
		if plan.options.ignoresLogStartInVain(seen) {
			plan.NothingToUndelete = append(plan.NothingToUndelete, seen.Name.String())
		}
		plan.LeftToStartup += len(result.partition.Where((*planned.Replica).IsRepairedByStartup))
		if seen.Name.IsMetadata() {
			plan.metadata.Add(result.work)
			plan.elections.ISRMayChange = plan.elections.ISRMayChange || result.isrMayChange
			in.metadata = plan.metadata
		}
		in.logs.Commands = in.logs.Commands.After(result.work.Steps)
	}
	return nil
}

// mergeEmptyLogDir lets all partitions that belong in the same empty log dir wait for one decision.
func mergeEmptyLogDir(result *partitionResult, earlier []*decision.Decision) {
	own := result.partition.Pending
	if own == nil || own.Kind != decision.EmptyLogDir {
		return
	}
	if i := slices.IndexFunc(earlier, func(d *decision.Decision) bool { return d.Kind == own.Kind && d.Path == own.Path }); i >= 0 {
		earlier[i].RecordsAtStake += own.RecordsAtStake
		result.partition.Pending = earlier[i]
		result.work.Decisions = slices.DeleteFunc(result.work.Decisions, func(d *decision.Decision) bool { return d == own })
	}
}

// partitionInputs are what planning one partition depends on, beside its copies.
type partitionInputs struct {
	options *Options
	rescues *manual.Rescues
	// logs lacks only the operator's answers for the partition.
	logs     logs.Inputs
	metadata planned.Work
}

// partitionResult is the plan for one partition.
type partitionResult struct {
	partition    *planned.Partition
	work         planned.Work
	isrMayChange bool
}

// planPartition plans the logs of a partition, and then the other files of its replicas.
func planPartition(ctx context.Context, seen *survey.Partition, in partitionInputs) (result partitionResult, err error) {
	cluster, o := in.logs.Cluster, in.options
	result.partition = planned.Unchanged(seen)
	if seen.Err != nil {
		return result, nil // a copy couldn't be read, and the report already says so
	}
	// If the release in --kafka-version can't read the logs, intact files look damaged, so nothing may be repaired.
	for _, r := range result.partition.Given {
		if d := manual.TooNew(r.Seen, cluster.Store); d != nil {
			r.Decisions = append(r.Decisions, d)
			result.work.Ask(d)
		}
	}
	switch {
	case result.work.Decisions != nil:
		return result, nil
	case seen.Verdict == nil:
	case seen.Superseded: // the records belong to a deleted topic, so none of the findings needs a decision
		result.partition, result.work = logs.PlanSuperseded(seen)
		return result, nil
	case seen.Name.IsMetadata():
		var m metadata.Result
		m, err = metadata.Plan(ctx, seen, metadata.Inputs{Cluster: cluster, Commands: in.logs.Commands, LastRound: o.lastRound, Scratch: o.scratch})
		result = partitionResult{partition: m.Partition, work: m.Work, isrMayChange: m.ISRMayChange}
	case o.awaitsLogStart(seen):
		return result, nil
	case o.undeletes(seen): // the next round plans the rest, for the log as it then is
		for _, r := range result.partition.Local() {
			beside, err := files.Undelete(ctx, r.Log, cluster.Store.Bounds(r.Seen.Listing).Enabled.On)
			if err != nil {
				return result, err
			}
			result.addFiles(r, beside)
		}
		return result, nil
	default:
		in.logs.Answers = o.answersFor(seen)
		result.partition, result.work, err = logs.Plan(ctx, seen, in.logs)
	}
	if err != nil {
		return result, err
	}
	for _, r := range result.partition.Local() {
		staysAbsent := r.Seen.DirectoryMissing() && !r.Rewritten
		if !staysAbsent && !r.DirReplaced {
			result.addFiles(r, files.Plan(files.Input{
				Log: r.Log, Rewritten: r.Rewritten, Undecided: result.partition.Pending != nil, IgnoreLogStart: names(o.IgnoreLogStart, seen),
			}))
		}
	}
	adviser := manual.Adviser{Cluster: cluster, Commands: in.logs.Commands.After(result.work.Steps), Metadata: in.metadata, Rescues: in.rescues}
	for _, r := range result.partition.Given {
		r.Decisions = adviser.ForReplica(seen, r.Seen, r.Handled)
		result.work.Ask(r.Decisions...)
	}
	return result, nil
}

// addFiles adds the plan for the files beside a replica's log.
func (result *partitionResult) addFiles(r *planned.Replica, beside files.Result) {
	for _, step := range beside.Steps {
		result.work.AddStep(r, step)
	}
	for name, content := range beside.Contents {
		r.SetContent(name, content)
	}
	for f := range beside.Handled {
		r.Handled.Add(f)
	}
	r.FilesToRebuild = beside.FilesToRebuild
	r.TakesLogStart = beside.TakesLogStart
	r.RaisedLogStart = beside.RaisedLogStart
	r.LoweredLogStart = beside.LoweredLogStart
	for _, span := range beside.GivenUp {
		result.work.AddLoss(r.Partition, span)
	}
	awaitsRepair := r.Seen.LostEnd() && r.LogMustChange()
	r.FilesLeftToStartup = beside.StartupFixesError && !r.LeftToStartup && !awaitsRepair
}
