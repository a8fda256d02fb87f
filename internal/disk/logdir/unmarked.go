package logdir

import (
	"errors"
	"io/fs"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// Linux only marks an open file as deleted if it knows that, which it doesn't if another client of a share has deleted the
// file. So an open log also counts as deleted if its path can't be opened any more.

// IsGone reports whether an error from opening or reading a file means that somebody has deleted it. NFS calls such a file
// stale, and SMB calls the request invalid if another client has renamed it.
func IsGone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESTALE) || errors.Is(err, syscall.EINVAL)
}

// mayBeUnmarked reports whether a file is a log that the broker serves, and that isn't known to be deleted.
func mayBeUnmarked(file brokerlock.OpenFile) bool {
	_, isLog := baseOffsetInName(filepath.Base(file.Path))
	return isLog && !file.IsDeleted && !IsDiscardedByBroker(file.Path)
}

// markUnreachable sets IsDeleted for the logs whose paths can't be opened. It tries several at once, because each takes a round
// trip to the server of a share.
func markUnreachable(logs []*brokerlock.OpenFile) {
	const atOnce = 16
	var workers sync.WaitGroup
	for worker := range min(atOnce, len(logs)) {
		workers.Go(func() {
			for i := worker; i < len(logs); i += atOnce {
				markIfUnreachable(logs[i])
			}
		})
	}
	workers.Wait()
}

func markIfUnreachable(log *brokerlock.OpenFile) {
	_, errOfPath := statByOpening(log.Process.Reach(log.Path))
	// The broker itself may have renamed or closed the log since it was listed, so only a second look at its descriptor decides.
	// By then, the attempt has also made NFS mark a log that another client has replaced.
	now, err := log.Again()
	if err == nil && now.Path == log.Path {
		log.IsDeleted = now.IsDeleted || IsGone(errOfPath)
	}
}
