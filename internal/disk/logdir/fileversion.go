package logdir

import (
	"context"
	"io/fs"
	"os"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

// This file has what a run needs to watch a broker replace or append to its files.

// Patience is how long a run waits for a broker to write. A broker normally replaces replication-offset-checkpoint every five
// seconds, but not while it hangs or is still starting.
const Patience = 15 * time.Second

// PollUntil calls isOver after each of many short pauses. It returns when that is true, after the Patience, or when ctx ends.
func PollUntil(ctx context.Context, isOver func() bool) {
	const pause = 100 * time.Millisecond
	for wait := clock.BeginWait(ctx); wait.Elapsed() < Patience && wait.Sleep(pause) == nil; {
		if isOver() {
			return
		}
	}
}

// FileVersion differs whenever a file has been written or replaced. It has both the inode and the time, because a file
// system reuses inodes, and its times are coarse. The zero value stands for a file that can't be found.
type FileVersion struct {
	inode          uint64
	size, modified int64
}

// Exists reports whether the file was found.
func (v FileVersion) Exists() bool { return v != FileVersion{} }

// versionByOpening is VersionOf for systems that can't bypass their cache otherwise.
func versionByOpening(path string) FileVersion {
	info, err := statByOpening(path)
	if err != nil {
		return FileVersion{}
	}
	return FileVersion{inode: StatOnDisk(info).inode.number, size: info.Size(), modified: info.ModTime().UnixNano()}
}

// statByOpening is os.Stat, except that it asks the server of a share. The client would answer os.Stat from its cache for up to
// a minute, and SMB even describes a deleted file for as long as any program has it open.
func statByOpening(path string) (fs.FileInfo, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() && !info.IsDir() { // opening a pipe would wait for a writer
		return info, nil
	}
	f, err := readonly.OpenUnpolled(path)
	if os.IsPermission(err) {
		return info, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}
