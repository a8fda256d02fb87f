package brokerlock

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Linux shows each open file of a process as a link /proc/PID/fd/N. If the file was deleted, the link names its last
// path, followed by deletedMark, and the file can still be read through it.
const deletedMark = " (deleted)"

// nfsPrefix begins the name under which NFS keeps a deleted file until it is closed.
const nfsPrefix = ".nfs"

// Process is a process that Linux shows in /proc.
type Process struct {
	PID int
}

// Self is this program. It has no PID, because /proc may belong to another PID namespace.
var Self Process

func (p Process) path(names ...string) string {
	if p == Self {
		return filepath.Join("/proc/self", filepath.Join(names...))
	}
	return filepath.Join("/proc", strconv.Itoa(p.PID), filepath.Join(names...))
}

// Reach returns the path by which this program reaches a file that the process sees at another, as in a container.
func (p Process) Reach(path string) string { return p.path("root", path) }

// HasExited reports whether a process whose files were visible has ended, even if its parent hasn't noticed yet.
func (p Process) HasExited() bool {
	_, err := os.Readlink(p.path("root"))
	return err != nil
}

// OpenFile is a file that a process has open.
type OpenFile struct {
	Process Process
	// Descriptor is the link in /proc through which the file can be opened.
	Descriptor string
	// Path is where the process sees the file now, or saw it before it was deleted.
	Path      string
	IsDeleted bool
}

// OpenFiles lists the files that the process has open. It fails on other systems than Linux, and for a process of another
// user.
func (p Process) OpenFiles() ([]OpenFile, error) {
	descriptors, err := os.ReadDir(p.path("fd"))
	if err != nil {
		return nil, err
	}
	var files []OpenFile
	for _, entry := range descriptors {
		file, err := p.OpenFile(entry.Name())
		switch {
		case errors.Is(err, fs.ErrNotExist): // the process has closed it since
		case err != nil:
			return nil, err
		case strings.HasPrefix(file.Path, "/"): // not a socket or a pipe
			files = append(files, file)
		}
	}
	return files, nil
}

// OpenFile describes the file with one descriptor number.
func (p Process) OpenFile(number string) (OpenFile, error) {
	file := OpenFile{Process: p, Descriptor: p.path("fd", number)}
	target, err := os.Readlink(file.Descriptor)
	if err != nil {
		return file, err
	}
	file.Path, file.IsDeleted = strings.CutSuffix(target, deletedMark)
	if strings.HasPrefix(filepath.Base(file.Path), nfsPrefix) {
		file.IsDeleted = true
	}
	return file, nil
}

// IsLock reports whether the file is the lock of a log dir.
func (f OpenFile) IsLock() bool { return filepath.Base(f.Path) == Name }

// Position returns the position at which the process writes next, or 0 if that is unknown.
func (f OpenFile) Position() (position int64) {
	info, err := os.ReadFile(f.Process.path("fdinfo", filepath.Base(f.Descriptor)))
	if err != nil {
		return 0
	}
	if _, err := fmt.Sscanf(string(info), "pos: %d", &position); err != nil {
		return 0
	}
	return position
}

// Find is Of, or else OfDeleted.
func Find(logDir string) (Holder, error) {
	holder, err := Of(logDir)
	if err != nil || holder.Held {
		return holder, err
	}
	return OfDeleted(logDir), nil
}

// OfDeleted returns the broker that still holds a .lock which somebody has deleted, whether or not there is a new one. It
// only finds a broker whose process this user may look into.
func OfDeleted(logDir string) Holder {
	if lock, err := os.Stat(filepath.Join(logDir, Name)); err == nil && isOwn(lock) {
		return Holder{} // this program searched before it took the lock
	}
	for _, process := range lockingProcesses() {
		files, _ := process.OpenFiles() // most of them belong to other users
		for _, file := range files {
			if file.IsDeleted && file.IsLock() && process.SeesAt(filepath.Dir(file.Path), logDir) {
				return Holder{Held: true, PID: process.PID}
			}
		}
	}
	return Holder{}
}

// SeesAt reports whether a path from OpenFile leads to the same file as a path of this program, or did so before the file
// was deleted.
func (p Process) SeesAt(theirs, ours string) bool {
	const mostLinks = 40 // as many as Linux follows
	return p.seesAt(theirs, ours, mostLinks)
}

func (p Process) seesAt(theirs, ours string, linksLeft int) bool {
	ourFile, errOfOurs := os.Stat(ours)
	if errOfOurs == nil {
		theirFile, err := os.Stat(p.Reach(theirs))
		return err == nil && os.SameFile(theirFile, ourFile)
	}
	ours, err := filepath.Abs(ours)
	switch {
	case err != nil:
		return false
	case ours == theirs:
		return true
	case !errors.Is(errOfOurs, fs.ErrNotExist):
		return false
	}
	// Linux names the file by its real path, whereas ours may be a symbolic link to it, or lead through one.
	if target, isLink := linkTarget(ours); isLink {
		return linksLeft > 0 && p.seesAt(theirs, target, linksLeft-1)
	}
	return filepath.Base(theirs) == filepath.Base(ours) && p.seesAt(filepath.Dir(theirs), filepath.Dir(ours), linksLeft)
}

// linkTarget returns the path to which a symbolic link points, which needn't exist.
func linkTarget(link string) (target string, isLink bool) {
	target, err := os.Readlink(link)
	if err != nil || filepath.IsAbs(target) {
		return target, err == nil
	}
	dir, err := filepath.EvalSymlinks(filepath.Dir(link))
	return filepath.Join(dir, target), err == nil
}

// lockingProcesses returns the processes that hold a lock of the kind that a broker takes. A line of /proc/locks looks
// like "1: POSIX  ADVISORY  WRITE 4711 fd:01:1234 0 EOF".
func lockingProcesses() (processes []Process) {
	table, err := os.ReadFile("/proc/locks")
	if err != nil {
		return nil
	}
	seen := make(map[Process]bool)
	for line := range strings.Lines(string(table)) {
		var number int
		var process Process
		if _, err := fmt.Sscanf(line, "%d: POSIX ADVISORY WRITE %d", &number, &process.PID); err == nil && !seen[process] {
			seen[process] = true
			processes = append(processes, process)
		}
	}
	return processes
}
