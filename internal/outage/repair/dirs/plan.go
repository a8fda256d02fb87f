package dirs

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/manual"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// Inputs are what planning a log dir depends on.
type Inputs struct {
	// AcceptsEveryLoss means that the operator has given --accept-loss '*'.
	AcceptsEveryLoss bool

	Cluster    *survey.Cluster
	Partitions []*planned.Partition
	// Earlier is the plan so far. A fault that it deals with gets nothing more.
	Earlier planned.Work
	Manual  manual.Adviser
}

// Result is the plan for a log dir.
type Result struct {
	Work planned.Work
	// SkipsErrors means that the log dir's own errors aren't fixed, because the operator has selected only some
	// partitions.
	SkipsErrors bool
	// SkipsLogStarts means that a selected partition therefore gets no entry in a lost log-start-offset-checkpoint.
	SkipsLogStarts bool
}

// Plan plans the repair of a log dir's files outside its partitions, and corrects the owners of all its files.
func Plan(d *facts.LogDir, in Inputs) (Result, error) {
	faults := Faults(in.Cluster.Report, d)
	work := planOwner(d, faults, in)
	if !in.Cluster.Store.SelectsAllOf(d.Evidence.Listing) {
		hasError := slices.ContainsFunc(faults, func(f *finding.Finding) bool { return f.Severity == finding.Error })
		skipsLogStarts := lacksLogStarts(d, in.Partitions)
		return Result{Work: work, SkipsErrors: hasError || skipsLogStarts, SkipsLogStarts: skipsLogStarts}, nil
	}
	work.Add(planLostLogStarts(d, in.Partitions, in.Manual.Commands))
	for _, f := range faults {
		path := Subject(d, f)
		covers := func(w planned.Work) bool { return w.StepAt(path) != nil || w.DecisionAt(path, f.Code) != nil }
		if f.Code == finding.OwnerMismatch || covers(in.Earlier) || covers(work) {
			continue
		}
		if f.Code == finding.LogDirMissing && f.File == d.Path && fillsFor(in.Cluster, d) {
			step, err := acceptNewDisk(d, in)
			if err != nil {
				return Result{}, err
			}
			if step != nil {
				work.Steps = append(work.Steps, step)
			}
			continue // with --fill, the operator has decided what becomes of the missing partitions
		}
		if OnlyReplicasOf(d, f, in.Partitions) != nil {
			continue
		}
		if step := StepFor(d, f, in.Partitions); step != nil {
			work.Steps = append(work.Steps, step)
			continue
		}
		adviser := in.Manual
		adviser.Commands = adviser.Commands.After(work.Steps)
		work.Ask(decisionFor(d, f, in.Partitions, adviser))
	}
	return Result{Work: work}, nil
}

// Faults returns the problems of a log dir itself, and its unverified findings. Those are reasons not to start the
// broker that the given files can neither confirm nor rule out.
func Faults(report *facts.Report, d *facts.LogDir) (faults []*finding.Finding) {
	for _, p := range report.Problems {
		isFetchedAgain := p.Code == finding.LogDirMissing && p.Harmless
		if p.LogDir == d && p.Replica == nil && !isFetchedAgain {
			f := *p.Finding
			f.Severity = p.Severity
			faults = append(faults, &f)
		}
	}
	for i := range report.Unverified {
		f := &report.Unverified[i]
		if f.File == d.Path || logdir.Parent(finding.ShownPath(f)) == filepath.Clean(d.Path) || survey.LacksMetadataLog(d, *f) {
			faults = append(faults, f)
		}
	}
	return faults
}

// Subject returns the path at which the plan deals with a finding of a log dir.
func Subject(d *facts.LogDir, f *finding.Finding) string {
	if f.Code == finding.MetadataLogMissing {
		return filepath.Join(d.Path, evidence.MetadataDir)
	}
	return finding.ShownPath(f)
}

// fillsFor reports whether the operator has declared a new disk (--fill) that takes over the partitions which are
// missing from d. Normally only d itself can do that. But the partitions of a disk that has left log.dirs are
// reported as missing from one of the broker's present log dirs, so in that case any of those can take them.
// The exception is a separate metadata.log.dir, because the broker ignores partitions there. Only KRaft's metadata
// shows such a disk, so with ZooKeeper, --fill never answers for another log dir, which may just be unmounted.
func fillsFor(cluster *survey.Cluster, d *facts.LogDir) bool {
	reportsRemovedDisk := d.Evidence.AnswersForMissingDisks() && d.Evidence.OnUnseenDisks != nil
	return slices.ContainsFunc(d.Evidence.Broker.Dirs, func(o *logdir.Dir) bool {
		mayTakeOver := reportsRemovedDisk || o == d.Evidence.Listing
		return cluster.Fills(o.Path) && !cluster.IsMetadataLogDir(o) && mayTakeOver
	})
}

// StepFor returns the step for a finding about a file of a log dir, or nil if the operator has to decide.
func StepFor(d *facts.LogDir, f *finding.Finding, partitions []*planned.Partition) *planned.Step {
	away := func(why string) *planned.Step {
		return &planned.Step{Kind: planned.MoveAway, Path: f.File, Text: "move it away: " + why, Changes: []journal.Change{journal.MoveAway(f.File)}}
	}
	hasMetadata := d.Evidence.Cluster != nil && d.Evidence.Cluster.LastOffset >= 0
	switch kind := logdir.ParseName(filepath.Base(f.File)).Kind; {
	case d.Evidence.BrokerRunning: // nothing may change while the broker runs
	case f.Code == finding.CleanerOffsetLeftBehind:
		return moveCleanerLines(d, f.File)
	case f.Code.Class() == finding.BadCheckpoint && kind == logdir.KindLogStarts:
		// Rewrite it from its readable lines and the other replicas. If it were moved away, records that
		// DeleteRecords has hidden could come back.
		return collectLogStarts(d, partitions).step()
	case kind == logdir.KindRecoveryPoints && f.Code.Class() == finding.BadCheckpoint && isLastSignOfHistory(d):
		emptyCheckpoint := statefile.AppendOffsetCheckpoint(nil, nil)
		return &planned.Step{Kind: planned.WriteCheckpoint, Path: f.File, Text: "write it without entries, so that the broker recovers all segments",
			Changes: []journal.Change{journal.Write(f.File, emptyCheckpoint)}}
	case f.Code.Class() == finding.BadCheckpoint:
		return away("the broker writes a new one")
	case f.Code.Class() == finding.BadMetadataLog && kind == logdir.KindBootstrapCheckpoint && hasMetadata:
		return away("only a new cluster needs it")
	case f.Code.Class() == finding.Foreign && isForeign(d, f.File) && !isNeededSpare(partitions, f.File):
		if soleFolderIn(partitions, f.File) == nil {
			return away("it isn't a partition, and makes startup fail")
		}
	}
	return nil
}

// isLastSignOfHistory reports whether the checkpoint of the recovery points is the only sign that a broker
// has run on the log dir. If it were moved away, the next check would take the log dir for a new disk. The other
// signs are a metadata log with records, a clean-shutdown marker, and an intact checkpoint of the high watermarks.
func isLastSignOfHistory(d *facts.LogDir) bool {
	listing := d.Evidence.Listing
	return !d.Evidence.Cluster.HasRun() && !listing.Clean() && !listing.Checkpoint(logdir.KindHighWatermarks).OK()
}

// isForeign reports whether path is a directory in the log dir that isn't a partition, and whose listing shows for
// certain that the broker needs nothing in it.
func isForeign(d *facts.LogDir, path string) bool {
	isUnknown := slices.ContainsFunc(d.Evidence.Listing.UnknownDirs, func(e logdir.Entry) bool { return e.Path == path })
	return isUnknown && d.Evidence.LookInto(path).Harmless()
}

// isNeededSpare reports whether a directory is or holds a spare copy, such as orders-0.bak, of a partition that
// waits for a decision.
func isNeededSpare(partitions []*planned.Partition, path string) bool {
	return slices.ContainsFunc(partitions, func(p *planned.Partition) bool { return p.Pending != nil && p.Seen.HasSpareIn(path) })
}

// decisionFor returns the decision about a finding of a log dir that no step can fix.
func decisionFor(dir *facts.LogDir, f *finding.Finding, partitions []*planned.Partition, adviser manual.Adviser) *decision.Decision {
	d := adviser.Decision(f, dir, Subject(dir, f))
	switch sole := soleFolderIn(partitions, f.File); {
	case isNeededSpare(partitions, f.File):
		d.IsDeferred = true
		d.Choices = nil
		d.Recommend(advice.Unclassified, advice.Step{
			Instruction: "leave this directory in place until you have decided about its records",
			More:        []advice.Step{adviser.Commands.SeePlan()},
		})
	case sole != nil && sole.EmptyLogs != nil:
		d.Choices = nil
		d.Recommend(advice.ToRestore, manual.MoveBack(sole.EmptyLogs, sole.Partition.Local()[0].Path))
		d.ShortAdvice = "move its empty logs back"
	case sole != nil:
		askAboutSoleFolder(d, dir, sole)
	case slices.ContainsFunc(partitions, func(p *planned.Partition) bool { return p.Seen.HasSpareIn(f.File) }):
		d.Choices = nil
		d.Recommend(advice.Unclassified, adviser.Commands.Apply("move this directory out of the log dir only after the repair has restored the records from it"))
	case f.Code == finding.FileName && !dir.Evidence.BrokerRunning: // a directory that isn't named like a partition
		d.Recommend(advice.Unclassified, moveForeign(dir, f.File))
	case f.Code == finding.LogDirsWrong && f.File != dir.Path: // a log dir within this log dir
		offerNested(d, dir, f.File)
	}
	return d
}

// offerNested adds the choices to the decision about a log dir within a log dir.
func offerNested(d *decision.Decision, dir *facts.LogDir, path string) {
	move := advice.MoveAway(path)
	if dir.Evidence.LookInto(path).IsBackup() {
		d.Choices = nil
		d.Recommend(advice.Unclassified, move.WithInstruction("move this backup out of the log dir; the log dir itself has all the partitions that are in the backup"))
		return
	}
	d.Choices = []advice.Step{move.WithInstruction("only if it is an old copy that no broker uses, move it out of the log dir")}
	d.Recommend(advice.Unclassified, advice.Do("correct log.dirs or the mount, and move nothing"))
}

// moveForeign returns the advice for a directory that isn't a partition, and that no step moves. If it contains a
// partition that the broker has nowhere else, the advice names that partition and has no command.
func moveForeign(d *facts.LogDir, path string) advice.Step {
	if only := d.Evidence.LookInto(path).OnlyHere; only != "" {
		return advice.Do(fmt.Sprintf("this directory has the broker's only %s. If the broker needs it, move it directly into the log dir before you move the rest out", only))
	}
	return advice.MoveAway(path).WithInstruction("move this directory out of the log dir, as the user who owns it")
}

// planOwner plans the fix for wrong file owners, unless the broker is running. If the broker's user is certain, a step
// gives all files of the log dir to that user. Otherwise the operator gets the commands for that as a decision.
func planOwner(dir *facts.LogDir, faults []*finding.Finding, in Inputs) (work planned.Work) {
	all := slices.Clone(faults)
	for _, r := range planned.ReplicasIn(in.Partitions, dir) {
		all = append(all, r.Seen.Findings...)
	}
	var worst *finding.Finding
	for _, f := range all {
		worse := worst == nil || f.Severity > worst.Severity
		if f.Code == finding.OwnerMismatch && worse {
			worst = f
		}
	}
	switch owner := dir.Evidence.Owner(); {
	case worst == nil || dir.Evidence.BrokerRunning:
	case worst.Severity == finding.Error && in.Cluster.Store.IsTarget(dir.Evidence.Listing):
		// The finding is only an error if the broker's user is certain, because --user names it or it owns a checkpoint.
		work.Steps = append(work.Steps, &planned.Step{Kind: planned.Chown, Path: dir.Path, Text: fmt.Sprintf("let user %d own, read and write all files", owner.UID),
			Changes: []journal.Change{journal.Chown(dir.Path, int(owner.UID), int(owner.GID)), journal.Permit(dir.Path)}})
	default:
		d := in.Manual.Decision(worst, dir, dir.Path)
		d.Choices = nil
		d.Recommend(advice.ToChown, ChownAdvice(in.Cluster.Store.FS(), dir, worst))
		work.Ask(d)
	}
	return work
}

// ChownAdvice returns the commands that end an owner-mismatch in a log dir.
func ChownAdvice(fsys *logdir.FS, d *facts.LogDir, f *finding.Finding) advice.Step {
	owner := d.Evidence.Owner()
	step := advice.Chown(int(owner.UID), int(owner.GID), d.Path)
	// chown alone doesn't help if the file already has the right owner, or if its owner can't read and write it.
	if access := fsys.Access(f.File); access.UID == owner.UID || access.Mode&0o600 != 0o600 {
		step = step.Then(advice.Permit(d.Path))
	}
	return step
}
