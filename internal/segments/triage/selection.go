package triage

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file keeps a suggested command within what the user has selected. Anything else would take longer while the
// broker is down, and could change files that this run hasn't looked at.

// WithinSelection appends paths to a command, and those of the user's flags that select something below them.
func WithinSelection(s *store.Store, command advice.Command, paths ...string) advice.Command {
	paths = SelectedPaths(s, paths)
	flags := s.SelectionFlags()
	if flags.Partitions != nil && slices.ContainsFunc(paths, func(path string) bool { return isLogDir(s, path) }) {
		command = command.With(flags.Partitions...)
	}
	if flags.Segments != nil && slices.ContainsFunc(paths, func(path string) bool { return !isFile(s, path) }) {
		command = command.With(flags.Segments...)
	}
	return command.Paths(paths...)
}

// AboutPartitions appends some partition directories to a command that reports on them, such as status. If the run has several
// log dirs, the command gets those instead, and selects the partitions, because another disk or replica may change its advice.
func AboutPartitions(s *store.Store, command advice.Command, partitions ...string) advice.Command {
	var names, logDirs []string
	for _, path := range partitions {
		p, d := partitionAndLogDir(s, path)
		if p == nil || !p.HasName || p.ParsedName.Marker != logdir.NoMarker || !slices.Contains(s.Dirs(), d) {
			return command.Paths(partitions...)
		}
		names = append(names, p.ParsedName.String())
		for _, dir := range logDirsWith(s, d) {
			if !slices.Contains(logDirs, dir) {
				logDirs = append(logDirs, dir)
			}
		}
	}
	if len(logDirs) < 2 {
		return command.Paths(partitions...)
	}
	slices.Sort(names)
	return command.Flag("--partition", strings.Join(slices.Compact(names), ",")).Paths(logDirs...)
}

// SelectedPaths replaces each partition of which the user has only named some segments by the logs of those.
func SelectedPaths(s *store.Store, paths []string) (selected []string) {
	filesByDir := map[string][]*logdir.Entry{}
	for _, t := range s.Targets() {
		if t.File != nil && t.File.ParsedName.Kind.IsSegment() && !t.FoundBySearch {
			dir := filepath.Dir(t.Path)
			filesByDir[dir] = append(filesByDir[dir], t.File)
		}
	}
	for _, path := range paths {
		if logs := logsInsteadOfPartition(s, filesByDir[filepath.Clean(path)]); logs != nil {
			selected = append(selected, logs...)
		} else {
			selected = append(selected, path)
		}
	}
	return selected
}

// logsInsteadOfPartition returns the logs of the named files of one partition, or nil if a command can name the
// directory. It must do so if a .log.swap is waiting to replace segments.
func logsInsteadOfPartition(s *store.Store, named []*logdir.Entry) (logs []string) {
	if len(named) == 0 {
		return nil
	}
	p := named[0].Partition()
	if len(p.Swapped()) > 0 || isNamedByDirectory(s, p) {
		return nil
	}
	for _, file := range named {
		if log := file.Segment().Log; log != nil {
			logs = append(logs, log.Path)
		}
	}
	slices.Sort(logs)
	logs = slices.Compact(logs)
	if len(logs) == len(p.Logs()) && !s.Filter().ChoosesSegments() {
		return nil
	}
	return logs
}

// isNamedByDirectory reports whether a partition is selected by its own directory, or by that of its log dir.
func isNamedByDirectory(s *store.Store, p *logdir.Partition) bool {
	isItsDirectory := func(t *logdir.Target) bool { return filepath.Clean(t.Path) == filepath.Clean(p.Path) }
	return isChosenInLogDir(s, p) || slices.ContainsFunc(s.Targets(), isItsDirectory)
}

// isChosenInLogDir reports whether the user has named the log dir of a partition, with flags that include it. p may be nil.
func isChosenInLogDir(s *store.Store, p *logdir.Partition) bool {
	return p != nil && p.LogDir() != nil && s.IsTarget(p.LogDir()) && s.Filter().Match(p.ParsedName)
}

func isFile(s *store.Store, path string) bool {
	t, err := s.FS().Revisit(path)
	return err == nil && t.File != nil
}
