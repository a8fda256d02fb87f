package brokerlock

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode"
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

// IsChrooted reports whether the paths of the process's open files begin above its root, so that Reach doesn't work for them.
func (p Process) IsChrooted() bool {
	root, err := os.Readlink(p.path("root"))
	return err == nil && root != "/"
}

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

// OpenFiles lists the files that the process has open. It fails on other systems than Linux, and without the permission to
// look into the process.
func (p Process) OpenFiles() (files []OpenFile, err error) {
	err = p.visitOpenFiles(func(file OpenFile) bool {
		files = append(files, file)
		return true
	})
	return files, err
}

// visitOpenFiles visits the open files in the order of their descriptors, and lists no more of them than it must.
func (p Process) visitOpenFiles(visit func(OpenFile) (goOn bool)) error {
	descriptors, err := os.Open(p.path("fd"))
	if err != nil {
		return err
	}
	defer descriptors.Close()
	for {
		numbers, err := descriptors.Readdirnames(1)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		switch file, err := p.OpenFile(numbers[0]); {
		case errors.Is(err, fs.ErrNotExist): // the process has closed it since
		case err != nil:
			return err
		case !strings.HasPrefix(file.Path, "/"): // a socket or a pipe
		case !visit(file):
			return nil
		}
	}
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

// Again describes the file that has the same descriptor now.
func (f OpenFile) Again() (OpenFile, error) { return f.Process.OpenFile(f.number()) }

// isLock reports whether the file may be the lock of a log dir. Under any other name than .lock, it must be locked to count.
func (f OpenFile) isLock() bool {
	if filepath.Base(f.Path) == Name {
		return true
	}
	return (f.hasNameOfLock() || f.mayBeRenamedLock()) && len(f.locks()) > 0
}

// mayBeRenamedLock reports whether the file is empty, as a broker's lock always is. It doesn't ask that about each log.
func (f OpenFile) mayBeRenamedLock() bool {
	if filepath.Ext(f.Path) == ".log" {
		return false
	}
	info, err := os.Stat(f.Descriptor)
	return err == nil && info.Mode().IsRegular() && info.Size() == 0
}

// isDeletedOrRenamed reports whether a lock is no longer the .lock of its directory.
func (f OpenFile) isDeletedOrRenamed() bool { return f.IsDeleted || filepath.Base(f.Path) != Name }

// hasNameOfLock reports whether the file is a .lock, or has a name that NFS or a person gives to one, such as .lock.old.
func (f OpenFile) hasNameOfLock() bool {
	name := filepath.Base(f.Path)
	if suffix, ok := strings.CutPrefix(name, Name); ok {
		return suffix == "" || !unicode.IsLetter(rune(suffix[0]))
	}
	return strings.HasPrefix(name, nfsPrefix)
}

func (f OpenFile) number() string { return filepath.Base(f.Descriptor) }

// details returns what Linux says about the descriptor, or "" if that was closed.
func (f OpenFile) details() string {
	info, _ := os.ReadFile(f.Process.path("fdinfo", f.number()))
	return string(info)
}

// Position returns the position at which the process writes next, or 0 if that is unknown.
func (f OpenFile) Position() (position int64) {
	if _, err := fmt.Sscanf(f.details(), "pos: %d", &position); err != nil {
		return 0
	}
	return position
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
