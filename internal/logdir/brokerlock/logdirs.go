package brokerlock

import (
	"bufio"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// This file finds the log dir to which a lock belongs. Its path usually shows that, but not after "mv .lock /tmp". The
// broker's indexes show it then, because a broker maps the .index of each active segment into its memory.

// LogDirs returns the log dirs whose locks are among the open files of the process, in order and by the paths that it sees.
func (p Process) LogDirs(files []OpenFile) (logDirs []string) {
	finder := newLogDirFinder(p)
	for _, file := range files {
		if file.isLock() {
			logDirs = append(logDirs, finder.logDirsOf(file)...)
		}
	}
	slices.Sort(logDirs)
	return slices.Compact(logDirs)
}

// logDirFinder finds the log dirs of one process.
type logDirFinder struct {
	process Process
	// dirsInUse is Process.dirsWithMappedIndexes, which it calls at most once, because a broker may map 100,000 files.
	dirsInUse func() []string
}

func newLogDirFinder(p Process) logDirFinder {
	return logDirFinder{process: p, dirsInUse: sync.OnceValue(p.dirsWithMappedIndexes)}
}

// logDirsOf returns the log dirs to which a lock may belong. A lock that was moved may be that of any log dir in use.
func (f logDirFinder) logDirsOf(lock OpenFile) (logDirs []string) {
	dir := filepath.Dir(lock.Path)
	if !lock.isDeletedOrRenamed() && f.isFormatted(dir) {
		return []string{dir}
	}
	for _, inUse := range f.dirsInUse() {
		if f.isFormatted(inUse) { // the others only have partitions to which a log dir links
			logDirs = append(logDirs, inUse)
		}
	}
	// A log dir needn't be formatted: "rm -r data/*" leaves only the lock.
	mayBeLogDir := f.isFormatted(dir) || len(f.dirsInUse()) == 0 || slices.Contains(f.dirsInUse(), dir)
	if lock.hasNameOfLock() && mayBeLogDir {
		logDirs = append(logDirs, dir)
	}
	return logDirs
}

func (f logDirFinder) isFormatted(dir string) bool {
	_, err := os.Stat(f.process.Reach(filepath.Join(dir, "meta.properties")))
	return err == nil
}

// dirsWithMappedIndexes returns the parents of the directories in which the process has mapped an .index for writing.
func (p Process) dirsWithMappedIndexes() (dirs []string) {
	mappings, err := os.Open(p.path("maps"))
	if err != nil {
		return nil // the process has exited, or belongs to another user
	}
	defer mappings.Close()
	// For example: 7f5c3e000000-7f5c3ea00000 rw-s 00000000 fd:01 1234    /data/orders-0/00000000000000000000.index
	for lines := bufio.NewScanner(mappings); lines.Scan(); {
		_, afterPermissions, isWritten := strings.Cut(lines.Text(), " rw-s ")
		_, path, _ := strings.Cut(afterPermissions, "/")
		if !isWritten || filepath.Ext(strings.TrimSuffix(path, deletedMark)) != ".index" {
			continue
		}
		if dir := filepath.Dir(filepath.Dir("/" + path)); !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
