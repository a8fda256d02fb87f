package brokerlock

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const deletedMark = " (deleted)"

// OpenLog is a file with .log in its name that the holder of a lock has open.
type OpenLog struct {
	// Path is where the holder sees the file now, or saw it before it was deleted.
	Path      string
	IsDeleted bool

	process    string // the holder's directory in /proc
	descriptor string // the link to the file there
}

// OpenLogs returns the logs that the holder has open. known is false if /proc doesn't show them: on other systems than
// Linux, for a process of another user or container, and if NFS has renamed a deleted file.
func (h Holder) OpenLogs() (logs []OpenLog, known bool) {
	if h.PID == 0 {
		return nil, false
	}
	process := filepath.Join("/proc", strconv.Itoa(h.PID))
	descriptors, err := os.ReadDir(filepath.Join(process, "fd"))
	if err != nil {
		return nil, false
	}
	for _, entry := range descriptors {
		descriptor := filepath.Join(process, "fd", entry.Name())
		target, err := os.Readlink(descriptor)
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the holder may have closed it since
			return nil, false
		}
		path, isDeleted := strings.CutSuffix(target, deletedMark)
		switch name := filepath.Base(path); {
		case strings.HasPrefix(name, ".nfs"):
			return nil, false
		case name == Name: // a process without the lock file would show that /proc belongs to another PID namespace
			known = true
		case strings.Contains(name, ".log"):
			logs = append(logs, OpenLog{Path: path, IsDeleted: isDeleted, process: process, descriptor: descriptor})
		}
	}
	return logs, known
}

// IsReplacedBy reports whether the holder still has the deleted log open, and file is another file that has taken its
// place. The holder may reach that place by another path, as in a container.
func (l OpenLog) IsReplacedBy(file string) bool {
	target, errOfLink := os.Readlink(l.descriptor)
	open, errOfOpen := os.Stat(l.descriptor)
	inPlace, errOfPlace := os.Stat(filepath.Join(l.process, "root", l.Path))
	given, errOfGiven := os.Stat(file)
	if errors.Join(errOfLink, errOfOpen, errOfPlace, errOfGiven) != nil || target != l.Path+deletedMark {
		return false
	}
	// A file that was put back from a hard link is still shown as deleted.
	return os.SameFile(inPlace, given) && !os.SameFile(open, given)
}
