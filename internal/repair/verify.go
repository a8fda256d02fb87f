package repair

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
)

// verify reads again what the steps have changed, and sets aside those that didn't remove their cause.
// Such a step would be planned again and again.
func (a *Applied) verify(ctx context.Context, s *store.Store) error {
	movedAway := func(t *logdir.Target) bool { return isGone(s, t.Path) && t.Dir == nil }
	if len(a.Steps) == 0 || slices.ContainsFunc(s.Targets(), movedAway) {
		return nil
	}
	changed := make(map[string]bool)
	for _, step := range a.Steps {
		if step.partition != nil {
			changed[step.partition.Name.String()] = true
		}
	}
	if err := s.Reopen(); err != nil {
		return err
	}
	// The operator's decisions were about the old files.
	sources := survey.Sources{Remote: a.options.Remote, Leaders: a.options.Leaders, Quorum: a.options.Quorum}
	after := &Plan{store: s, options: Options{Sources: sources}}
	wasChanged := func(name logdir.PartitionDir) bool { return changed[name.String()] }
	if err := after.read(ctx, facts.Options{Depth: facts.Full, Only: wasChanged}); err != nil {
		return err
	}
	a.Unread = append(a.Unread, slices.DeleteFunc(after.Unread, a.couldNotRead)...)
	again := make(map[stepKey]bool)
	for _, step := range after.Steps {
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
	return nil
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
