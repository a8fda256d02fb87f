package store

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// Segments also turn up outside a broker's log dirs, for example as test fixtures or in a backup. The rules for a
// broker's directories would raise false alarms there, so this file tells the two apart. A folder with segments is
// listed as a partition even if its name isn't TOPIC-PARTITION; its HasName is then false.

// isFolderOfLogDirs reports whether a target is a folder of log dirs that only looks like a
// partition because it also has loose segments.
func (s *Store) isFolderOfLogDirs(folder *logdir.Target) bool {
	if folder.Partition == nil || folder.Partition.HasName {
		return false
	}
	return slices.ContainsFunc(s.targets, func(t *logdir.Target) bool {
		_, isBelow := place.Below(folder.Path, t.Path)
		return t.LogDir != nil && isBelow
	})
}

// isLooseFolder reports whether a target is just a folder with segments, and no partition. A folder that the user named
// is loose if it has log dirs below it. One that a search has found along with real log dirs is loose if it has neither
// a partition's name, nor partition.metadata, nor leader-epoch-checkpoint.
func (s *Store) isLooseFolder(folder *logdir.Target) bool {
	p := folder.Partition
	if p == nil || p.HasName || slices.Contains(s.givenPaths, folder.Path) {
		return s.isFolderOfLogDirs(folder)
	}
	besideLogDir := slices.ContainsFunc(s.targets, func(t *logdir.Target) bool { return t.LogDir != nil })
	return besideLogDir && p.Metadata == nil && p.LeaderEpochs == nil
}

// IsLogDirOfBroker reports whether a broker has used a directory, or the configuration says that
// one will. Otherwise it is a folder of fixtures, in which a name that would stop a broker is
// no fault. d may be nil.
func (s *Store) IsLogDirOfBroker(d *logdir.Dir) bool {
	return d.OfBroker() || d != nil && s.serverProperties != nil && s.isConfigured(d)
}

// isStrayDir reports whether a log dir was only found by the search for stray files, for example in
// a backup archive. Stray files are segments and archives that belong to no partition.
func (s *Store) isStrayDir(d *logdir.Dir) bool {
	leadsThere := func(t *logdir.Target) bool { return t.FoundBySearch && t.EnclosingLogDir() == d }
	return d != nil && slices.ContainsFunc(s.targets, leadsThere) && !slices.Contains(s.Dirs(), d)
}

// isAboutBrokerDisks reports whether the command is about what a broker has on its own disks, as status and usage are.
func (s *Store) isAboutBrokerDisks() bool { return s.options.ConfigDirs || s.options.NoLooseFolders }

// dropRemoteFolders leaves out the folders of remote segments, which is an error if nothing else remains.
func (s *Store) dropRemoteFolders() {
	isRemote := func(t *logdir.Target) bool { return t.Partition != nil && t.Partition.Remote != nil }
	local := slices.DeleteFunc(slices.Clone(s.targets), isRemote)
	if len(local) == 0 && len(s.targets) > 0 {
		path := s.targets[0].Path
		err := fmt.Errorf("%s: %w: it has remote segments, which no broker loads at startup. To check them, use kafsck sanity-check", path, logdir.ErrNotKafka)
		s.pathErrors = append(s.pathErrors, &PathError{path, err})
		s.searched = nil // so that no note calls the segments skipped
	}
	s.targets = local
}
