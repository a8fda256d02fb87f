package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
)

// mostFollowUps limits the further rounds of reading and repairing. A round can only reveal new damage if it has
// changed a file, so more than one is rare.
const mostFollowUps = 3

// followUp takes further steps until a new plan has none. Damage can hide other damage, and a repaired replica can prove
// what another one has lost. For example, a gap in a compacted log may count as a loss only beside an intact copy. So a
// repair reads what it has changed, and takes the steps that a second run would take.
//
// If the last plan still contains a step that was already taken, the step hasn't helped, and is set aside so that the
// operator sees it as "not repaired".
func (a *Applied) followUp(ctx context.Context, s *store.Store, j *journal.Journal) error {
	for round := 0; ; round++ {
		after, err := a.planAgain(ctx, s)
		if err != nil {
			a.Unread = append(a.Unread, fmt.Errorf("the steps were taken, but their result wasn't checked: %w", err))
		}
		if after == nil {
			return nil
		}
		again := slices.Clone(after.Steps)
		var changes []journal.Change
		if round < mostFollowUps {
			keepFollowUps(after, a.Steps)
			if changes, err = prepare(ctx, after, j); err != nil {
				return err
			}
		}
		if len(changes) == 0 || len(after.Steps) == 0 { // nothing more can be done, or the limit is reached
			a.setAsideInVain(again)
			return nil
		}
		a.add(after)
		if err := j.Apply(ctx, changes, journalLosses(a.Losses)...); err != nil {
			return err
		}
	}
}

// planAgain reads the partitions that the steps have changed, and plans their repair. It returns
// nil if there is nothing to read.
func (a *Applied) planAgain(ctx context.Context, s *store.Store) (*Plan, error) {
	// If the user named a partition directory rather than a log dir, and the repair has moved it away, the paths can't
	// be opened again.
	movedAway := func(t *logdir.Target) bool { return isGone(s, t.Path) && t.LogDir == nil }
	if len(a.Steps) == 0 || slices.ContainsFunc(s.Targets(), movedAway) {
		return nil, nil
	}
	changed := make(map[string]bool)
	for _, step := range a.Steps {
		if step.Of != nil {
			changed[step.Of.Seen.Name.String()] = true
		}
	}
	if err := s.Reopen(); err != nil {
		return nil, err
	}
	// Keep what is known about other machines and the running cluster. Drop the operator's decisions, such as
	// --accept-loss, because they were about the old files.
	sources := survey.Sources{Remote: a.options.Remote, Leaders: a.options.Leaders, Quorum: a.options.Quorum}
	wasChanged := func(name logdir.PartitionDir) bool { return changed[name.String()] }
	o := Options{Sources: sources, scratch: a.options.scratch}
	after, err := readChanges(ctx, s, o, wasChanged, changedSince(a.Plan))
	if err != nil {
		return nil, err
	}
	a.Unread = append(a.Unread, slices.DeleteFunc(after.Unread, a.couldNotRead)...)
	return after, nil
}

// readChanges plans from some windows of some partitions. A further step must rest on the whole logs, so a partition that
// would get one is read again.
func readChanges(ctx context.Context, s *store.Store, o Options, only func(logdir.PartitionDir) bool, changes func(*logdir.Partition) offsets.Spans) (*Plan, error) {
	inFull := make(map[string]bool)
	within := func(p *logdir.Partition) offsets.Spans {
		if inFull[p.ParsedName.String()] {
			return window.Whole()
		}
		return changes(p)
	}
	for {
		plan, err := read(ctx, s, o, facts.Options{Depth: facts.Full, Only: only, Within: within, Doing: "verifying"})
		if err != nil {
			return nil, err
		}
		before := len(inFull)
		for _, step := range plan.Steps {
			if step.Of != nil && !step.Of.Seen.InFull() {
				inFull[step.Of.Seen.Name.String()] = true
			}
		}
		if len(inFull) == before {
			return plan, nil
		}
	}
}

// keepFollowUps removes the steps that a further round must not take, given the steps that are done. It also
// removes all steps for a whole log dir, which have no partition, such as the one that makes a broker leave the
// eligible leader replicas (ELR).
func keepFollowUps(plan *Plan, done []*planned.Step) {
	for _, p := range plan.partitions {
		if !mayFollowUp(p, plan.Steps, done) {
			plan.Withdraw(p)
		}
		for _, r := range p.Replicas {
			r.LeavesELR = false // the step for that is removed below
		}
	}
	plan.Steps = slices.DeleteFunc(plan.Steps, func(s *planned.Step) bool { return s.Of == nil })
}

// mayFollowUp reports whether a further round may take the steps of a partition. At least one of them must be new.
// They must neither move a replica away nor change the metadata log, because such a round has only read the changed
// partitions, and doesn't know enough about the cluster for that.
func mayFollowUp(p *planned.Partition, steps, done []*planned.Step) bool {
	movesAway := slices.ContainsFunc(p.Replicas, func(r *planned.Replica) bool { return r.DirReplaced })
	if movesAway || p.Seen.Name.IsMetadata() {
		return false
	}
	isNew := func(s *planned.Step) bool {
		return s.Of == p && !slices.ContainsFunc(done, func(earlier *planned.Step) bool { return repeats(s, earlier) })
	}
	return slices.ContainsFunc(steps, isNew)
}

// repeats reports whether a step does the same as an earlier one: it is of the same kind, is about the same files,
// and restores as many offsets.
func repeats(s, earlier *planned.Step) bool {
	return slices.Equal(keysOf(s), keysOf(earlier)) && s.Restored == earlier.Restored
}

// add adds the steps and the losses of a further round to the result.
func (a *Applied) add(after *Plan) {
	a.Steps = append(a.Steps, after.Steps...)
	a.Losses = withLosses(a.Losses, after.Losses)
	// The first plan may have left a replica's damage for the next startup to truncate, after which the
	// broker fetches the rest. Neither applies once this round has rewritten the log, so the amount that
	// the brokers must fetch is measured again.
	anyRewritten := false
	for _, p := range a.partitions {
		for _, r := range p.Local() {
			rewritesLog := func(s *planned.Step) bool { return s.Kind == planned.WriteLog && s.Path == r.Seen.Path }
			if r.LeftToStartup && slices.ContainsFunc(after.Steps, rewritesLog) {
				r.LeftToStartup = false
				r.Refetched = false
				a.LeftToStartup--
				anyRewritten = true
			}
		}
	}
	if anyRewritten {
		a.Refetches = refetch.Measure(a.cluster.Store.FS(), a.cluster.Report.Dirs, a.partitions)
	}
}

// setAsideInVain moves the steps that appear again in a later plan from Steps to InVain. Any such step makes
// the repair exit with the code for damage.
func (a *Applied) setAsideInVain(later []*planned.Step) {
	again := make(map[stepKey]bool)
	for _, step := range later {
		for _, key := range keysOf(step) {
			again[key] = true
		}
	}
	var done []*planned.Step
	for _, step := range a.Steps {
		if slices.ContainsFunc(keysOf(step), func(key stepKey) bool { return again[key] }) {
			a.InVain = append(a.InVain, step)
		} else {
			done = append(done, step)
		}
	}
	a.Steps = done
}

// TookNoStep reports whether this run has neither taken a step, nor finished an interrupted repair.
func (a *Applied) TookNoStep() bool { return len(a.Steps)+len(a.InVain)+a.Resumed == 0 }

// couldNotRead reports whether the plan has named this error already.
func (a *Applied) couldNotRead(err error) bool {
	return slices.ContainsFunc(a.Unread, func(known error) bool { return known.Error() == err.Error() })
}

// stepKey is the same for two steps that do the same to a file.
type stepKey struct {
	kind       planned.StepKind
	path, file string
}

func keysOf(s *planned.Step) (keys []stepKey) {
	if len(s.Files) == 0 {
		return []stepKey{{kind: s.Kind, path: s.Path}}
	}
	for _, file := range s.Files {
		keys = append(keys, stepKey{s.Kind, s.Path, file})
	}
	return keys
}
