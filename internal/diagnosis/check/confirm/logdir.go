package confirm

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// watchedDir follows the replication-offset-checkpoint of a log dir.
type watchedDir struct {
	// now is a listing that is at least as recent as file.
	now *logdir.Dir
	// file is the latest version of the checkpoint, if there was one yet.
	file logdir.FileVersion
	// checkpoints counts the versions since the first. It may miss some, which only delays a confirmation.
	checkpoints int
	locked      bool
}

func newWatchedDir(d *logdir.Dir) *watchedDir {
	file := versionOfCheckpoint(d)
	return &watchedDir{now: d.Relist(), file: file}
}

// refresh lists the log dir again if the broker has replaced the checkpoint.
func (d *watchedDir) refresh() {
	d.locked = d.now.LockedNow()
	file := versionOfCheckpoint(d.now)
	if !file.Exists() || file == d.file {
		return
	}
	d.file = file
	d.checkpoints++
	d.now = d.now.Relist()
}

// mayWriteCheckpoint reports whether waiting is of any use. It isn't if the broker has stopped, or if the node has no
// such file, like a controller.
func (d *watchedDir) mayWriteCheckpoint() bool { return d.locked && d.file.Exists() }

func versionOfCheckpoint(d *logdir.Dir) logdir.FileVersion {
	return logdir.VersionOf(filepath.Join(d.Path, logdir.KindHighWatermarks.String()))
}
