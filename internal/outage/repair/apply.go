package repair

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/disk"
	"github.com/kafsck/kafsck/internal/outage/repair/draft"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// Applied is the result of Apply. The plan has only the steps that were taken.
type Applied struct {
	*Plan
	// KeepIn is the directory with the journal; Changed means that it has something to undo.
	KeepIn  string
	Changed bool
	// Resumed is the number of changes that an interrupted run had left for this run to finish.
	Resumed int
	// InVain are the steps that were taken, but whose cause is still there.
	InVain []*planned.Step
}

// Apply locks the log dirs, plans their repair, and carries it out. What it replaces
// goes to the directory keepIn. It first finishes a run that was interrupted there.
func Apply(ctx context.Context, s *store.Store, o Options, keepIn string, writing journal.Options) (_ *Applied, err error) {
	if err := s.MayWrite(); err != nil {
		return nil, err
	}
	var paths []string
	for _, d := range s.Dirs() {
		if !isGone(s, d.Path) { // a log dir in the configuration may be missing
			paths = append(paths, d.Path)
		}
	}
	switch {
	case s.Dirs() == nil:
		return nil, errors.New("repair needs a log dir, or a partition in one")
	case paths == nil: // all log dirs are missing, so there is nothing to lock or to change
		plan, err := Read(ctx, s, o)
		return &Applied{Plan: plan}, err
	}
	j, err := journal.Open(keepIn, paths, writing)
	if errors.Is(err, syscall.ENOSPC) {
		return applyWithoutRoom(ctx, s, o, keepIn, err)
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	a := &Applied{KeepIn: keepIn}
	if a.Resumed, err = j.Resume(ctx); err != nil {
		return nil, err
	}
	o.scratch = func() (replay.Scratch, error) { return newScratch(j) }
	var untold []*planned.Loss // the losses of an interrupted run, which it never printed
	for _, l := range j.Untold() {
		untold = append(untold, &planned.Loss{Partition: l.Partition, First: l.First, Last: l.Last})
	}
	err = a.takeRounds(ctx, s, o, j, untold)
	if err == nil {
		err = a.followUp(ctx, s, j)
	}
	a.Changed = j.Changed()
	canResume := a.Changed && a.Plan != nil && !errors.Is(err, journal.ErrUsed)
	if err != nil && canResume {
		err = fmt.Errorf("%w; the repair is incomplete: run the same command again, or kafsck repair --undo %s", err, keepIn)
	}
	if err != nil {
		return nil, err
	}
	a.forgetAppliedAnswers()
	a.noteOutdatedAnswers()
	// The steps have changed the free space, so update what the plan says about full disks and room for refetches.
	a.recheckFullDisks()
	for _, amount := range a.Refetches {
		amount.Remeasure(s.FS())
	}
	return a, nil
}

// applyWithoutRoom handles a keepIn on a full disk, which is only an error if there is something to change or to resume.
func applyWithoutRoom(ctx context.Context, s *store.Store, o Options, keepIn string, full error) (*Applied, error) {
	if hasJournal := journal.LogDirs(keepIn) != nil; hasJournal {
		return nil, fmt.Errorf("%w; make room on that disk first", full)
	}
	plan, err := Read(ctx, s, o)
	if err != nil {
		return nil, err
	}
	if len(plan.Steps) > 0 {
		return nil, fmt.Errorf("%w; give --keep-in a directory on another file system", full)
	}
	return &Applied{Plan: plan}, nil
}

// takeRounds carries out the first round, and a second one if the first has postponed a step, has changed a log start,
// or has left decisions that rest on metadata which it has since repaired. It sets a.Plan, whose losses include the
// earlier ones.
func (a *Applied) takeRounds(ctx context.Context, s *store.Store, o Options, j *journal.Journal, earlier []*planned.Loss) (err error) {
	// A step is postponed if it copies a metadata log that the same round repairs.
	isPostponed := func(s *planned.Step) bool { return s.Postponed }
	a.Plan, err = round(ctx, s, o, j, earlier)
	if err != nil {
		return err
	}
	hasOutdatedDecisions := a.RepairsMetadata() && len(a.Decisions) > 0
	awaitsLogStart := slices.ContainsFunc(a.cluster.Partitions, o.awaitsLogStart)
	lowered := a.loweredLogStarts() // the records that come back may be damaged or incomplete
	if !hasOutdatedDecisions && !awaitsLogStart && lowered == nil && !slices.ContainsFunc(a.Steps, isPostponed) {
		return nil
	}
	first := a.Plan
	// The first round may have moved a --from directory away, and planning fails on a path that is gone. That round has
	// also acted on --prefer already.
	o.From = slices.DeleteFunc(slices.Clone(o.From), func(path string) bool { return isGone(s, path) })
	o.Prefer = nil
	for _, partition := range lowered { // no suggested command may lower the corrected log start again
		o.forgetDecision("--ignore-log-start", partition)
	}
	o.lastRound = true
	if a.Plan, err = round(ctx, s, o, j, first.Losses); err != nil {
		return err
	}
	a.Steps = append(slices.DeleteFunc(first.Steps, isPostponed), a.Steps...)
	a.Notes = append(first.Notes, a.Notes...)
	a.usedAnswers = append(a.usedAnswers, first.usedAnswers...)
	a.ContradictedAnswers = append(a.ContradictedAnswers, first.ContradictedAnswers...)
	a.NothingToUndelete = first.NothingToUndelete
	// Only the first round has seen how large the replicas were before the repair.
	if first.Refetches != nil {
		a.Refetches = first.Refetches
	}
	return nil
}

// loweredLogStarts returns the partitions in which --ignore-log-start has an effect.
func (plan *Plan) loweredLogStarts() (partitions []string) {
	isLowered := func(r *planned.Replica) bool {
		takesLowerStart := r.TakesLogStart && r.Seen.LogStart > r.Partition.Seen.Verdict.LogStart
		return r.LoweredLogStart != nil || takesLowerStart
	}
	for _, p := range plan.partitions {
		if p.Where(isLowered) != nil {
			partitions = append(partitions, p.Seen.Name.String())
		}
	}
	return partitions
}

// recheckFullDisks checks the full disks again after the steps were taken. It removes the decision about each one, and adds
// a new decision if the disk is still too full for startup.
func (a *Applied) recheckFullDisks() {
	for _, full := range a.full {
		old := full.Decision(a.Decisions)
		if old == nil {
			continue
		}
		a.Decisions = slices.DeleteFunc(a.Decisions, func(d *decision.Decision) bool { return d == old })
		if stillFull := full.Dir.Evidence.Room(full.Path); stillFull != nil {
			d := a.manual().Decision(stillFull, full.Dir, full.Path)
			a.room().Offer(d, disk.Full{Dir: full.Dir, Path: full.Path})
			a.Decisions = append(a.Decisions, d)
		}
	}
}

// newScratch makes a temporary file for the record keys that don't fit into memory while a result is checked. It
// is in a staging directory, so the next run removes it if this one is killed.
func newScratch(j *journal.Journal) (replay.Scratch, error) {
	stage, err := j.Stage()
	if err != nil {
		return nil, err
	}
	return place.NewSpillFile(filepath.Join(stage, "keys"))
}

func isGone(s *store.Store, path string) bool {
	_, err := s.FS().Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// round makes a plan and carries it out. Its losses include the earlier ones.
func round(ctx context.Context, s *store.Store, o Options, j *journal.Journal, earlier []*planned.Loss) (*Plan, error) {
	// What was listed before the locks were held may have changed.
	if err := s.Reopen(); err != nil {
		return nil, err
	}
	plan, err := Read(ctx, s, o)
	if err != nil {
		return nil, err
	}
	if err := plan.readOnly.Refuse(s.FS(), plan.Steps); err != nil {
		return nil, err
	}
	changes, err := prepare(ctx, plan, j)
	if err != nil {
		return nil, err
	}
	plan.Losses = withLosses(plan.Losses, earlier)
	return plan, j.Apply(ctx, changes, journalLosses(plan.Losses)...)
}

// withLosses appends the losses in more that aren't listed yet.
func withLosses(losses, more []*planned.Loss) []*planned.Loss {
	for _, l := range more {
		if !slices.ContainsFunc(losses, func(o *planned.Loss) bool { return o.Partition == l.Partition && o.Span == l.Span }) {
			losses = append(losses, l)
		}
	}
	return losses
}

func journalLosses(losses []*planned.Loss) (lost []journal.Loss) {
	for _, l := range losses {
		lost = append(lost, journal.Loss{Partition: l.Partition, First: l.First, Last: l.Last})
	}
	return lost
}

// prepare builds and checks all new files, and returns the changes of the whole plan. A
// partition that fails the check gets a decision instead of its steps.
func prepare(ctx context.Context, plan *Plan, j *journal.Journal) (changes []journal.Change, err error) {
	if len(plan.Steps) == 0 {
		return nil, nil
	}
	stage, err := j.Stage()
	if err != nil {
		return nil, err
	}
	// Opening the staging directory fails if its disk lacks the space for the new files.
	room, err := place.Open(stage, place.Options{Needs: plan.Bytes()})
	if err != nil {
		return nil, err
	}
	if err := room.Close(); err != nil {
		return nil, err
	}
	toRepair := slices.DeleteFunc(slices.Clone(plan.partitions), func(p *planned.Partition) bool { return !p.HasSteps() })
	for i, p := range progress.Over(plan.cluster.Store.FS().Progress(), "repairing", toRepair) {
		more, err := preparePartition(ctx, plan, p, filepath.Join(stage, strconv.Itoa(i)))
		if err != nil {
			return nil, err
		}
		changes = append(changes, more...)
	}
	// These are the changes of the steps that aren't part of a partition's new files above.
	for _, s := range plan.Steps {
		changes = append(changes, s.Changes...)
	}
	// The files of the log dirs come last: their checkpoints, and their clean-shutdown markers.
	changes = append(changes, plan.checkpointChanges()...)
	for _, leaving := range refetch.LeaveELR(plan.cluster.Report.Dirs, plan.partitions) {
		changes = append(changes, leaving.Change())
	}
	return changes, nil
}

// preparePartition builds and checks the new files of the partition's replicas below stage. If one of them fails the check,
// it removes all steps of the partition from the plan, and adds a decision instead.
func preparePartition(ctx context.Context, plan *Plan, p *planned.Partition, stage string) (changes []journal.Change, err error) {
	var notes []string
	for i, r := range p.Local() {
		if len(r.Steps) == 0 || r.DirReplaced { // a replaced directory goes as a whole, so it gets no new files here
			continue
		}
		result, err := draft.Build(ctx, plan.cluster.Store, r, filepath.Join(stage, strconv.Itoa(i)))
		if why, refused := errors.AsType[*rewrite.Refusal](err); refused {
			plan.Withdraw(p)
			plan.Ask(ask.Partition{Seen: p.Seen, Cluster: plan.cluster, Commands: plan.Commands()}.Refused(r.Seen, why))
			return nil, nil
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", r.Seen.Path, err)
		}
		changes = append(changes, result.Changes...)
		if result.Note != "" {
			notes = append(notes, result.Note)
		}
	}
	plan.Notes = append(plan.Notes, notes...)
	return changes, nil
}
