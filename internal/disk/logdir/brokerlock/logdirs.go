package brokerlock

import (
	"bufio"
	"iter"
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
	finder := &logDirFinder{process: p}
	for _, file := range files {
		if file.isLock() {
			logDirs = append(logDirs, finder.logDirsOf(file)...)
		}
	}
	slices.Sort(logDirs)
	return slices.Compact(logDirs)
}

// logDirFinder finds the log dirs of one process. Several goroutines may use it.
type logDirFinder struct {
	process Process

	mutex sync.Mutex
	// inUse are the dirs in which indexes were seen so far, and isComplete means that there are no others.
	inUse      []string
	isComplete bool
}

// logDirsOf returns the log dirs to which a lock may belong. If it isn't the .lock of a dir in use, it may have been moved
// from any of those.
func (f *logDirFinder) logDirsOf(lock OpenFile) (logDirs []string) {
	dir := filepath.Dir(lock.Path)
	if !lock.isDeletedOrRenamed() && slices.Contains(f.dirsInUseUpTo(dir), dir) {
		return []string{dir}
	}
	dirsInUse := f.dirsInUse()
	for _, inUse := range dirsInUse {
		if f.isFormatted(inUse) { // the others only have partitions to which a log dir links
			logDirs = append(logDirs, inUse)
		}
	}
	// A log dir needn't be formatted: "rm -r data/*" leaves only the lock.
	mayBeLogDir := f.isFormatted(dir) || len(dirsInUse) == 0 || slices.Contains(dirsInUse, dir)
	if lock.hasNameOfLock() && mayBeLogDir {
		logDirs = append(logDirs, dir)
	}
	return logDirs
}

func (f *logDirFinder) isFormatted(dir string) bool {
	_, err := os.Stat(f.process.Reach(filepath.Join(dir, "meta.properties")))
	return err == nil
}

// dirsInUse returns the dirs in whose partitions the process has mapped an index.
func (f *logDirFinder) dirsInUse() []string { return f.dirsInUseUpTo("") }

// dirsInUseUpTo is like dirsInUse, but stops reading once it has seen the wanted dir, because a broker may map 100,000 files.
func (f *logDirFinder) dirsInUseUpTo(wanted string) []string {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.isComplete || slices.Contains(f.inUse, wanted) {
		return f.inUse
	}
	for index := range f.process.mappedIndexes() {
		dir := filepath.Dir(filepath.Dir(index))
		if !slices.Contains(f.inUse, dir) {
			f.inUse = append(f.inUse, dir)
		}
		if dir == wanted {
			return f.inUse
		}
	}
	f.isComplete = true
	return f.inUse
}

// mappedIndexes yields the path of each .index that the process has mapped for writing, even if that was deleted.
func (p Process) mappedIndexes() iter.Seq[string] {
	return func(yield func(string) bool) {
		mappings, err := os.Open(p.path("maps"))
		if err != nil {
			return // the process has exited, or belongs to another user
		}
		defer mappings.Close()
		// For example: 7f5c3e000000-7f5c3ea00000 rw-s 00000000 fd:01 1234    /data/orders-0/00000000000000000000.index
		for lines := bufio.NewScanner(mappings); lines.Scan(); {
			_, afterPermissions, isWritable := strings.Cut(lines.Text(), " rw-s ")
			_, belowRoot, _ := strings.Cut(afterPermissions, "/")
			path := "/" + strings.TrimSuffix(belowRoot, deletedMark)
			if isWritable && filepath.Ext(path) == ".index" && !yield(path) {
				return
			}
		}
	}
}
