package logdir

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
)

// The user may give a directory above the log directories, such as /var/lib or an unpacked backup.
// This file finds the log directories and partitions below it, and drops paths that would be read
// twice.

const (
	// maxSearchDepth is how many levels below a directory are searched for log
	// directories.
	maxSearchDepth = 12
	// maxSearchedDirs is the maximum number of directories to read in a search. Find fails if there are more.
	maxSearchedDirs = 50_000
)

// skippedDirs are directories to skip: they hold copies of their neighbours, or many
// files that are not from a broker.
var skippedDirs = []string{
	".git", ".hg", ".svn", ".snapshot", ".zfs", "lost+found", "node_modules", MacOSFolder, RemoteIndexCacheDir,
	".~tmp~", ".rsync-partial", // rsync keeps files there until it has received them
}

// Find returns the paths to read for a path from the user: path itself if it is a file, a partition or a log
// directory, and for a parent directory all log directories below it, by name. It also finds partition directories
// that were copied without their log directory, and directories that can't be read: the error is reported when they
// are opened. If nothing is found, the result is path, so that opening it reports the reason.
//
// Each symbolic link that leads out of path is followed once.
func (fsys *FS) Find(path string) ([]string, error) {
	found, _, err := fsys.Search(path)
	if err == nil && len(found) == 0 {
		return []string{path}, nil
	}
	return found, err
}

// Search is like Find, but has no result for a directory without Kafka's files. It also returns the support bundles
// that it has passed by.
func (fsys *FS) Search(path string) (found, bundles []string, err error) {
	s := search{root: path}
	if l, err := fsys.readDir(path); err == nil {
		s.searchDir(path, &l, route{})
	}
	if s.read > maxSearchedDirs {
		return nil, nil, fmt.Errorf("%s: more than %d directories are in it: give its log directories one by one", path, maxSearchedDirs)
	}
	return s.found, s.bundles, nil
}

// Distinct leaves out paths that lead to the same file or directory as an earlier
// one, and those in a directory that is given too, such as a partition next to its log
// directory.
func (fsys *FS) Distinct(paths []string) []string {
	if len(paths) == 1 {
		return slices.Clone(paths)
	}
	given := make(map[string]bool, len(paths))
	for _, path := range paths {
		given[fsys.identity(path)] = true
	}
	seen := make(map[string]bool, len(paths))
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		at, parent := fsys.identity(path), fsys.identity(Parent(path))
		if at == "" { // the path can't be identified, so keep it
			return false
		}
		if seen[at] {
			return true
		}
		seen[at] = true
		if parent == "" || parent == at {
			return false
		}
		// Try the parent as it was typed, and the parent on disk, which differs for a link or an unpacked archive.
		inGiven := given[parent] || given[fsys.identity(filepath.Dir(realPath(fsys.UnpackedPath(path))))]
		return inGiven && fsys.readWithParent(path)
	})
}

// readWithParent reports whether reading the parent directory also reads path.
func (fsys *FS) readWithParent(path string) bool {
	// Reading the parent skips archives, and directories that aren't named like a partition.
	if fsys.isPackedFile(path) || fsys.Foreign(path) {
		return false
	}
	isLogDirInPartition := fsys.kindOf(path) == dirIsLogDir && fsys.kindOf(Parent(path)) == dirIsPartition
	return !isLogDirInPartition
}

// kindOf classifies a directory by its contents. It is a log directory if it has a file such as meta.properties, or
// just partition directories. One with only segments is a partition, whatever its name.
func (fsys *FS) kindOf(path string) dirKind {
	l, err := fsys.readDir(path)
	if err != nil {
		return dirIsOther
	}
	return kindOfDir(path, &l)
}

// Foreign reports whether path is a directory with Kafka's files under a name that no partition
// has. It is not read as part of its parent directory.
func (fsys *FS) Foreign(path string) bool {
	if _, named := ParsePartitionDir(filepath.Base(realPath(fsys.UnpackedPath(path)))); named {
		return false
	}
	if _, named := ParsePartitionDir(dirname.Of(path)); named {
		return false
	}
	return fsys.kindOf(path) != dirIsOther
}

// RepairJournal is the name of the journal in the directory of a repair.
const RepairJournal = "journal.jsonl"

// search is the state of one search below root. read counts the directories that it has listed.
type search struct {
	root    string
	found   []string
	bundles []string
	read    int
}

// route is how the search has come from its root to a directory.
type route struct {
	depth         int
	followedLink  bool
	belowSegments bool
}

// searchDir searches a directory at some depth below the root. It also descends into a directory that only
// has partitions or segments, because these may be loose copies next to real log directories. Below
// a directory with segments, it only looks for log directories.
func (s *search) searchDir(path string, l *listing, via route) {
	kind := kindOfDir(path, l)
	switch {
	case via.depth > 0 && slices.ContainsFunc(l.files, func(e Entry) bool { return e.Name == RepairJournal }):
		return // a repair keeps the files that it has replaced here
	case l.isBundle():
		s.bundles = append(s.bundles, path)
		return
	case kind == dirIsRemoteFolder, kind == dirIsPartition && (via.depth == 0 || hasBrokerFile(l)):
		if !via.belowSegments {
			s.found = append(s.found, path)
		}
		via.belowSegments = true
	case kind == dirIsLogDir:
		s.found = append(s.found, path)
		if slices.ContainsFunc(l.files, onlyInLogDir) {
			return // a broker's own log directory, not a folder of copied partitions
		}
	}
	for i := range l.dirs {
		d := &l.dirs[i]
		_, hasPartitionName := ParsePartitionDir(d.Name)
		isLink := d.Link != ""
		readWithLogDir := hasPartitionName && kind == dirIsLogDir
		if via.depth == maxSearchDepth || slices.Contains(skippedDirs, d.Name) || readWithLogDir {
			continue
		}
		// Follow at most one link on each path, so that links can't form a cycle.
		if isLink && (via.followedLink || s.overlapsRoot(l.fs, d.Path)) {
			continue
		}
		if s.read++; s.read > maxSearchedDirs {
			return
		}
		if inside, err := l.fs.readDir(d.Path); err != nil {
			s.found = append(s.found, d.Path)
		} else {
			s.searchDir(d.Path, &inside, route{depth: via.depth + 1, followedLink: via.followedLink || isLink, belowSegments: via.belowSegments})
		}
	}
}

// overlapsRoot reports whether a link leads to a directory that the search reaches anyway,
// or to a parent of it.
func (s *search) overlapsRoot(fsys *FS, link string) bool {
	return fsys.leadsInside(s.root, link) || fsys.leadsInside(link, s.root)
}

// hasBrokerFile reports whether a file has exactly a name that brokers write in
// partitions: outside of Kafka's directories, "7.log" may be anything.
func hasBrokerFile(l *listing) bool {
	return slices.ContainsFunc(l.files, func(e Entry) bool { return e.ParsedName.Canonical && e.ParsedName.Kind != KindLock })
}

// ParentDirError returns the error for a path that is the parent of log directories, if a
// single log directory is needed.
func ParentDirError(path string, found []string) error {
	const most = 5
	list := strings.Join(found[:min(len(found), most)], ", ")
	if len(found) > most {
		list += ", …"
	}
	return fmt.Errorf("%s: give one of the log directories in it: %s", path, list)
}
