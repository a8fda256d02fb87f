package deletedlogs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// This file finds the broker's process. No error here may suggest that nothing was deleted, because the operator would
// then stop the broker.

const (
	keepRunning = "Keep the broker running, because it may have the last copy of deleted logs"
	useConsumer = "If the rescue can't succeed, copy the records to another place with a consumer"
	nameProcess = "Run kafsck where it can see the broker's process, for example in the same container, and name that process with --pid"
)

var errNeedsLinux = errors.New("--rescue needs Linux, because only there can kafsck read a deleted file that the broker has open. " +
	keepRunning + ", and copy their records to another place with a consumer")

// findBroker returns the process that uses the log dirs, and its open logs.
func findBroker(logDirs []string, pid int) (brokerlock.Process, *logdir.OpenLogs, error) {
	broker := brokerlock.Process{PID: pid}
	if runtime.GOOS != "linux" {
		return broker, nil, errNeedsLinux
	}
	if pid == 0 {
		var err error
		if broker, err = holderOf(logDirs); err != nil {
			return broker, nil, err
		}
	}
	open, err := logdir.ListOpenLogs(broker)
	switch {
	case errors.Is(err, fs.ErrPermission):
		err = errOfForeignProcess(broker)
	case errors.Is(err, fs.ErrNotExist):
		err = fmt.Errorf("process %d isn't visible here. %s. %s", broker.PID, keepRunning, nameProcess)
	case err != nil:
		err = fmt.Errorf("the files of process %d can't be listed: %w. %s", broker.PID, err, keepRunning)
	case !open.Known:
		err = fmt.Errorf("process %d has no log open, so it doesn't seem to be the broker. %s. %s", broker.PID, keepRunning, nameProcess)
	case usesOtherLogDirs(broker, open, logDirs):
		err = fmt.Errorf("process %d uses the log dir %s instead of %s. %s. If somebody has moved its .lock there, move that back. %s",
			broker.PID, open.LogDirs[0], logDirs[0], keepRunning, nameProcess)
	}
	return broker, open, err
}

// errOfForeignProcess says who may look into a process. Neither the broker's user alone nor root in a container may.
func errOfForeignProcess(broker brokerlock.Process) error {
	var ids string
	if uid, gid, isKnown := broker.Owner(); isKnown {
		ids = fmt.Sprintf(" (%d:%d)", uid, gid)
	}
	return fmt.Errorf("kafsck may not look into process %d. %s. Run this command again with both the broker's user and its group%s, "+
		"or as root. In a container, root also needs the capability SYS_PTRACE", broker.PID, keepRunning, ids)
}

// holderOf returns the process that has locked the log dirs. One lock is enough, because a broker releases the lock of a
// disk that has failed.
func holderOf(logDirs []string) (broker brokerlock.Process, err error) {
	isHeld := false
	for _, dir := range logDirs {
		holder, err := brokerlock.Of(dir)
		if err != nil {
			return broker, fmt.Errorf("%w. %s, and run this command again as the broker's user", err, keepRunning)
		}
		isHeld = isHeld || holder.Held
		if holder.PID == 0 {
			continue
		}
		if broker.PID != 0 && broker.PID != holder.PID {
			return broker, fmt.Errorf("the log dirs belong to several brokers (processes %d and %d). Keep them running, and rescue one at a time", broker.PID, holder.PID)
		}
		broker.PID = holder.PID
	}
	switch {
	case broker.PID != 0:
		return broker, nil
	case isHeld:
		return broker, fmt.Errorf("a broker is using %s, but its process is in another container or on another machine. %s. %s. %s",
			logDirs[0], keepRunning, nameProcess, useConsumer)
	}
	return broker, fmt.Errorf("no broker seems to use %s. If the broker is running, don't stop it, because its .lock may have been deleted too, "+
		"or may only show on its own machine. %s. "+
		"If the broker has stopped, there is nothing to rescue from it, so run kafsck status", logDirs[0], nameProcess)
}

// usesOtherLogDirs reports whether a process is evidently another broker than the one that the user means.
func usesOtherLogDirs(broker brokerlock.Process, open *logdir.OpenLogs, given []string) bool {
	isLockedByBroker := func(ours string) bool {
		return slices.ContainsFunc(open.LogDirs, func(theirs string) bool { return broker.SeesAt(theirs, ours) })
	}
	return len(open.LogDirs) > 0 && len(existing(given)) > 0 && !slices.ContainsFunc(given, isLockedByBroker)
}

func existing(paths []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		_, err := os.Stat(path)
		return err != nil
	})
}

// logDirOf returns the log dir for a path, which may also name a partition or a log, even a deleted one.
func logDirOf(path string) string {
	dir := filepath.Clean(path)
	if logdir.ParseName(filepath.Base(dir)).HasOffset {
		dir = logdir.Parent(dir)
	}
	absolute, err := filepath.Abs(dir) // it has the name of "."
	if err != nil {
		return dir
	}
	_, isNamedLikePartition := logdir.ParsePartitionDir(filepath.Base(absolute))
	if isNamedLikePartition && !hasLock(dir) && hasLock(logdir.Parent(dir)) { // a log dir may be called kafka-1
		return logdir.Parent(dir)
	}
	return dir
}

func hasLock(dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, brokerlock.Name)); err == nil {
		return true
	}
	holder, _ := brokerlock.Of(dir) // holderOf reports the error
	return holder.Held
}
