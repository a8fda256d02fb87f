package triage

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// ForFailingDisk returns the step for the files in which the run has met a bad sector, or the zero Step. It comes before
// any other advice, because the disk may get worse.
func ForFailingDisk(s *store.Store) advice.Step {
	files := slices.DeleteFunc(s.FS().DiskErrors(), s.FS().InArchive)
	var logs, logsOfIndexes []string
	for _, path := range files {
		switch kind := logdir.ParseName(filepath.Base(path)).Kind; {
		case kind == logdir.KindLog:
			logs = append(logs, path)
		case kind.IsIndex():
			logsOfIndexes = append(logsOfIndexes, logdir.SiblingPath(path, logdir.KindLog))
		}
	}
	switch {
	case len(logs) > 0:
		return because("the disk can't read a part of a log, and may be failing. Don't copy the log with cp, which stops at the first bad sector",
			salvageUnreadable(s, logs))
	case len(logsOfIndexes) > 0:
		return because("the disk can't read an index, and may be failing, so look at dmesg",
			FitToPlace(s, RebuildIndex(s, slices.Compact(logsOfIndexes)...)))
	case len(files) > 0:
		return advice.MakeReadable()
	}
	return advice.Step{}
}

// salvageUnreadable returns the step that saves the partitions of the logs.
func salvageUnreadable(s *store.Store, logs []string) advice.Step {
	var sources []string
	for _, path := range logs {
		if p, _ := partitionAndLogDir(s, path); p != nil && p.HasName {
			path = p.Path
		}
		sources = append(sources, path)
	}
	step := advice.Salvage(slices.Compact(sources)).WithInstruction("save all readable batches on another disk")
	if !OnlyCopies(s) {
		step.More = []advice.Step{advice.Do("then replace the disk. Only put a saved partition on the new disk if no other broker has a replica of it")}
	}
	return step
}
