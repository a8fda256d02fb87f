package disk

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// ReadOnly are the read-only log dirs of a run.
type ReadOnly struct {
	dirs []string
	// BlocksPlan means that --apply would fail, because a step changes one of them, or because all log dirs are read-only.
	// A log dir that the repair only copies batches from is no obstacle.
	BlocksPlan bool
}

// FindReadOnly returns the read-only ones among the log dirs.
func FindReadOnly(fsys *logdir.FS, all []*facts.LogDir, steps []*planned.Step) (ro ReadOnly) {
	for _, d := range all {
		if !fsys.InArchive(d.Path) && fsys.ReadOnly(d.Path) {
			ro.dirs = append(ro.dirs, d.Path)
		}
	}
	if ro.dirs != nil {
		ro.BlocksPlan = len(ro.dirs) == len(all) || slices.ContainsFunc(steps, func(s *planned.Step) bool { return ro.has(s.Path) })
	}
	return ro
}

func (ro ReadOnly) has(path string) bool {
	return slices.ContainsFunc(ro.dirs, func(dir string) bool { return isBelow(dir, path) })
}

func isBelow(dir, path string) bool {
	_, below := place.Below(dir, path)
	return below
}

// MustFail reports whether a choice about a path would write to a read-only log dir. A choice counts as writing
// if it needs a stopped broker. It fails if the path itself is read-only, or if it runs a repair that can't be
// applied.
func (ro ReadOnly) MustFail(step advice.Step, path string) bool {
	// A choice without commands may be a repair too, because suggest.Commands.Apply omits them if the plan is unwritable.
	isRepair := step.Repairs() || len(step.Commands) == 0
	repairFails := isRepair && ro.BlocksPlan
	return step.StopBrokerFirst && (ro.has(path) || repairFails)
}

// Withhold removes the commands from the choices that would fail, and advises making the files writable.
func (ro ReadOnly) Withhold(d *decision.Decision) {
	withheld := false
	for i, choice := range d.Choices {
		if ro.MustFail(choice, d.Path) {
			d.Choices[i].Commands, withheld = nil, true
		}
	}
	switch {
	case !withheld:
	// If nothing is recommended, or the recommended choice writes, the first thing to do is to allow writing.
	case d.Recommended.IsZero() || d.Recommended.StopBrokerFirst:
		d.AnswerFlags = nil // no flag of repair, such as --accept-loss, can make this choice
		d.Recommend(d.Action, advice.MakeWritable())
	default:
		d.Choices = append(d.Choices, advice.MakeWritable())
	}
}

// Refuse returns an error if a step is on a read-only mount. A log dir that is only protected by its
// mode isn't refused here, because root can write to it anyway.
func (ro ReadOnly) Refuse(fsys *logdir.FS, steps []*planned.Step) error {
	for _, dir := range ro.dirs {
		space, _ := fsys.Space(dir)
		changed := slices.ContainsFunc(steps, func(s *planned.Step) bool { return isBelow(dir, s.Path) })
		if space.ReadOnly && changed {
			return fmt.Errorf("%s: %w: %s", dir, place.ErrRefused, advice.MakeWritable().Instruction)
		}
	}
	return nil
}
