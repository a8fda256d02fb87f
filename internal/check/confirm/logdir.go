package confirm

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/logdir"
)

// watchedDir follows the replication-offset-checkpoint of a log dir.
type watchedDir struct {
	// now is a listing that is at least as recent as file.
	now *logdir.Dir
	// file is the latest version of the checkpoint, or nil if there was none yet.
	file fs.FileInfo
	// checkpoints counts the versions since the first. It may miss some, which only delays a confirmation.
	checkpoints int
	locked      bool
}

func newWatchedDir(d *logdir.Dir) *watchedDir {
	file := statCheckpoint(d)
	return &watchedDir{now: d.Relist(), file: file}
}

// refresh lists the log dir again if the broker has replaced the checkpoint.
func (d *watchedDir) refresh() {
	d.locked = d.now.Locked()
	file := statCheckpoint(d.now)
	if file == nil || isSameVersion(d.file, file) {
		return
	}
	d.file = file
	d.checkpoints++
	d.now = d.now.Relist()
}

// mayWriteCheckpoint reports whether waiting is of any use. It isn't if the broker has stopped, or if the node has no
// such file, like a controller.
func (d *watchedDir) mayWriteCheckpoint() bool { return d.locked && d.file != nil }

func statCheckpoint(d *logdir.Dir) fs.FileInfo {
	info, err := d.FS().Stat(filepath.Join(d.Path, logdir.KindHighWatermarks.String()))
	if err != nil {
		return nil
	}
	return info
}

// isSameVersion compares both the identity and the time, because a file system reuses inodes, and its times are coarse.
// earlier may be nil.
func isSameVersion(earlier, later fs.FileInfo) bool {
	return earlier != nil && os.SameFile(earlier, later) && earlier.ModTime().Equal(later.ModTime())
}
