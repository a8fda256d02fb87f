package repair

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
)

// This file verifies a repair after it was applied, by planning again from the changed files. If the new
// plan has one of the same steps, that step didn't work, and it is reported as taken in vain.
//
// Applied embeds the plan that was applied, so a.Steps are the steps that were taken, and a.Unread the errors
// for what couldn't be read. The store gives access to the paths that the user named, its Targets.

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
		if step.partition != nil {
			changed[step.partition.Name.String()] = true
		}
	}
	if err := s.Reopen(); err != nil {
		return nil, err
	}
	// Keep what is known about other machines and the running cluster. Drop the operator's decisions, such as
	// --accept-loss, because they were about the old files.
	sources := survey.Sources{Remote: a.options.Remote, Leaders: a.options.Leaders, Quorum: a.options.Quorum}
	after := &Plan{store: s, options: Options{Sources: sources, scratch: a.options.scratch}}
	wasChanged := func(name logdir.PartitionDir) bool { return changed[name.String()] }
	if err := after.read(ctx, facts.Options{Depth: facts.Full, Only: wasChanged}); err != nil {
		return nil, err
	}
	a.Unread = append(a.Unread, slices.DeleteFunc(after.Unread, a.couldNotRead)...)
	return after, nil
}

// setAsideInVain moves the steps that appear again in a later plan from Steps to InVain. Any such step makes
// the repair exit with the code for damage.
func (a *Applied) setAsideInVain(later []*Step) {
	again := make(map[stepKey]bool)
	for _, step := range later {
		for _, key := range step.keys() {
			again[key] = true
		}
	}
	var done []*Step
	for _, step := range a.Steps {
		if slices.ContainsFunc(step.keys(), func(key stepKey) bool { return again[key] }) {
			a.InVain = append(a.InVain, step)
		} else {
			done = append(done, step)
		}
	}
	a.Steps = done
}

// couldNotRead reports whether the plan has named this error already.
func (a *Applied) couldNotRead(err error) bool {
	return slices.ContainsFunc(a.Unread, func(known error) bool { return known.Error() == err.Error() })
}

// stepKey is the same for two steps that do the same to a file.
type stepKey struct {
	kind       StepKind
	path, file string
}

func (s *Step) keys() (keys []stepKey) {
	if len(s.Files) == 0 {
		return []stepKey{{kind: s.Kind, path: s.Path}}
	}
	for _, file := range s.Files {
		keys = append(keys, stepKey{s.Kind, s.Path, file})
	}
	return keys
}
