package rebuild

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// isInUse reports whether the log of a dry run ends at a position where the
// running broker is writing, or has preallocated bytes.
func (run *partitionRun) isInUse(s *scan, position int64) bool {
	if !run.live {
		return false
	}
	o := recordbatch.Options{File: s.segment.Log.Path, From: position, Base: s.segment.BaseOffset}
	for _, err := range recordbatch.NewScanner(s.source, s.source.size, o).Batches() {
		if err == nil {
			return true // written since
		}
		damage, ok := errors.AsType[*recordbatch.CorruptError](err)
		if !ok {
			return false
		}
		return run.partition.Excuse(new(finding.FromCorrupt(damage)))
	}
	return false
}

// goesOn handles a log that changed while it was read. In a dry run with a
// running broker it adds a note to the plan. Otherwise the change is an error.
func (run *partitionRun) goesOn(plan *Plan, changed error) error {
	if changed == nil || !run.live {
		return changed
	}
	indexed := plan.LogBytes
	if plan.Damage != nil {
		indexed = plan.Damage.Position
	}
	plan.Notes = append(plan.Notes, fmt.Sprintf("a broker has written to the log since: these are the indexes of its first %d bytes", indexed))
	return nil
}

// gone distinguishes a file that the broker removed from one that is missing.
func (run *partitionRun) gone(err error) error {
	missing, ok := errors.AsType[*fs.PathError](err)
	if !ok || !run.live || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return run.partition.FS().Listed(missing.Path, err)
}
