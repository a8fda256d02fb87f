package deletedlogs

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A share may let nobody but the broker read a deleted log. SMB refuses to open the file again, and an NFS server drops it if
// another client has deleted it. The broker can often still serve the records, so only a consumer can save them.
//
// Borrowing the broker's descriptor with pidfd_getfd would work on SMB, but would share the position at which it writes.

// UnreadableLog is a deleted log that the broker has open, but that the rescue can't read.
type UnreadableLog struct {
	Place string
	// Partition is the name of its directory, or UnknownPartition.
	Partition string
	// BaseOffset is that of the log, and NextBaseOffset that of the following one, or −1 if there is none.
	BaseOffset, NextBaseOffset int64
	Cause                      error
}

// records describes what a consumer must copy.
func (l UnreadableLog) records() string {
	if l.NextBaseOffset < 0 {
		return fmt.Sprintf("%s from offset %d on", l.Partition, l.BaseOffset)
	}
	return fmt.Sprintf("%s from offset %d to %d", l.Partition, l.BaseOffset, l.NextBaseOffset-1)
}

// openLog identifies a deleted log without asking its file system.
type openLog struct{ descriptor, place string }

func keyOf(log logdir.DeletedLog) openLog { return openLog{log.Descriptor, log.Place} }

// addUnreadable gives a log up. place is the path under which the user knows it.
func (r *rescue) addUnreadable(log logdir.DeletedLog, place string, cause error) {
	if inProc, ok := errors.AsType[*fs.PathError](cause); ok {
		cause = inProc.Err
	}
	r.outOfReach[keyOf(log)] = true
	r.unreadable = append(r.unreadable, UnreadableLog{
		Place: place, Partition: partitionDirOf(log.Place), BaseOffset: log.BaseOffset, NextBaseOffset: r.open.NextBaseOffset(log), Cause: cause,
	})
}

// dropIfGone stops following a log whose source the share has taken away, and reports whether it has. If the broker had rolled
// that log, a copy that was up to date is complete.
func (r *rescue) dropIfGone(log *followedLog) bool {
	cause := log.source.errorAt(log.Size)
	if !logdir.IsGone(cause) {
		return false
	}
	deleted := log.source.DeletedLog
	if isComplete := log.isDurable && log.Size >= deleted.File.Size() && !log.wasNewest; isComplete {
		r.outOfReach[keyOf(deleted)] = true
		r.finished = append(r.finished, log.Log)
	} else {
		r.addUnreadable(deleted, log.Place, cause)
	}
	log.close()
	r.logs = slices.DeleteFunc(r.logs, func(other *followedLog) bool { return other == log })
	return true
}

// errOfUnreadable says how to save the records of unreadable logs. It is nil if there are none.
func errOfUnreadable(logs []UnreadableLog) error {
	if len(logs) == 0 {
		return nil
	}
	var records []string
	for _, log := range joinAdjacent(logs) {
		records = append(records, log.records())
	}
	return fmt.Errorf("the file system doesn't let kafsck read %s that the broker still has open (%s: %w). "+
		"Keep the broker running, because it may have the only copy, and copy these records to another place with a consumer: %s",
		text.Count(len(logs), "deleted log"), logs[0].Place, logs[0].Cause, text.List(records, "and"))
}

// joinAdjacent merges each log into the one that it continues.
func joinAdjacent(logs []UnreadableLog) (joined []UnreadableLog) {
	for _, log := range logs {
		if last := len(joined) - 1; last >= 0 && joined[last].Partition == log.Partition && joined[last].NextBaseOffset == log.BaseOffset {
			joined[last].NextBaseOffset = log.NextBaseOffset
		} else {
			joined = append(joined, log)
		}
	}
	return joined
}
