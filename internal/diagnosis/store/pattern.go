package store

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// DIR/* should give the same result as DIR, but the shell expands the pattern into separate paths,
// for which the checks of the directory as a whole wouldn't run. This file recognises such a list
// of paths, and replaces it with the directory.

// siblings are the paths that were named in one directory.
type siblings struct {
	names                           map[string]bool
	hasRemoteObject                 bool
	hasPartition, hasLog            bool
	hasLogDirFile, hasPartitionFile bool // such as meta.properties (log dir) and partition.metadata (partition)
}

func (g *siblings) add(name string) {
	g.names[name] = true
	_, partition := logdir.ParsePartitionDir(name)
	kind := logdir.ParseName(name).Kind
	g.hasPartition = g.hasPartition || partition
	g.hasLog = g.hasLog || kind == logdir.KindLog
	g.hasRemoteObject = g.hasRemoteObject || logdir.IsRemoteObject(name)
	g.hasLogDirFile = g.hasLogDirFile || kind.About().InLogDir
	g.hasPartitionFile = g.hasPartitionFile || kind == logdir.KindLeaderEpochCheckpoint || kind == logdir.KindPartitionMetadata
}

// isWholeDir reports whether the names are exactly what a shell expands DIR/* to, in a partition or a log dir.
// Segment files alone don't count, because somebody may have collected only those, so that the directory never
// had a partition's other files.
func (g *siblings) isWholeDir(dir string) bool {
	_, hasPartitionName := logdir.ParsePartitionDir(filepath.Base(dir))
	isLogDir := g.hasPartition && g.hasLogDirFile
	// A partition that has lost all its logs must count too, or orders-0/* would pass as intact. But a single path,
	// such as orders-0/partition.metadata, asks about that file even if no other one is left.
	passesWithoutLog := hasPartitionName && len(g.names) > 1
	isPartition := g.hasPartitionFile && (g.hasLog || passesWithoutLog)
	isRemoteFolder := g.hasRemoteObject && g.hasLog && len(g.names) > 1
	if !isLogDir && !isPartition && !isRemoteFolder {
		return false
	}
	entries, err := os.ReadDir(dir)
	// A shell's * skips hidden files, so they only count if they were named.
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), ".") && !g.names[e.Name()] })
	return err == nil && len(entries) == len(g.names) && !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !g.names[e.Name()] })
}

// foldsPatterns reports whether DIR/* means DIR. Only a command that prints each path as it was given (Repeats) has a use
// for the difference, and only if nothing selects among the files or their records.
func (s *Store) foldsPatterns() bool {
	return !s.options.Repeats || s.options.Scope.Selects || s.Filter().Chooses()
}

// undoShellExpansion undoes the shell's expansion of patterns, so that DIR/* becomes DIR. If the paths
// include only some partitions, it drops the log dir's own files, which are read for those
// partitions anyway.
func (s *Store) undoShellExpansion(paths []string) (folded []string) {
	byDir := map[string]*siblings{}
	for _, path := range paths {
		dir := logdir.Parent(path)
		if byDir[dir] == nil {
			byDir[dir] = &siblings{names: map[string]bool{}}
		}
		byDir[dir].add(filepath.Base(path))
	}
	whole, added := map[string]bool{}, map[string]bool{}
	for dir, g := range byDir {
		whole[dir] = g.isWholeDir(dir)
	}
	// A foreign directory has Kafka's files, but no partition's name. Commands that work on whole brokers
	// (ConfigDirs), such as status and repair, treat it like any other path.
	isForeign := func(path string) bool { return !s.options.ConfigDirs && s.fs.Foreign(path) }
	for _, path := range paths {
		dir, name := logdir.Parent(path), filepath.Base(path)
		// Archives and foreign directories stay separate paths, because reading their parent would skip them.
		staysSeparate := func() bool { return packed.NamedArchive(name) || isForeign(path) }
		// A log dir's own file is read anyway if it is named next to partitions.
		isRedundant := byDir[dir].hasPartition && logdir.ParseName(name).Kind.About().InLogDir
		switch {
		case whole[dir] && !staysSeparate():
			if !added[dir] {
				added[dir] = true
				folded = append(folded, dir)
			}
		case !isRedundant, s.options.SmallFiles, s.options.Repeats: // these options keep such files as paths
			folded = append(folded, path)
		}
	}
	return folded
}
