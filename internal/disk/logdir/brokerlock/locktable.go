package brokerlock

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strconv"
	"strings"
)

// This file reads the lists of locks that Linux has in /proc.

// lockKind is the name that Linux has for a way to lock a file.
type lockKind string

const (
	recordLock lockKind = "POSIX" // taken with fcntl, as a broker does
	flock      lockKind = "FLOCK"
)

// device identifies a file system. The zero value means that it is unknown.
type device struct{ major, minor uint32 }

// listedLock is an exclusive lock on a whole file, which a visible process holds.
type listedLock struct {
	pid    int
	device device
	inode  uint64
}

// allLocks yields the locks that the system's table lists. If that may have left one out, it then yields those that the
// processes themselves show, which takes a look at each of their open files.
func allLocks(kind lockKind) iter.Seq[[]listedLock] {
	return func(yield func([]listedLock) bool) {
		listed, isComplete := listedLocks(kind)
		if yield(listed) && !isComplete {
			yield(locksOfProcesses(kind))
		}
	}
}

// listedLocks returns the locks in /proc/locks, possibly more than once. That takes hardly any CPU time, but the kernel makes
// it wait for about 10 ms.
//
// Each read returns at most a page of the table, and the next read resumes at a line number. So if an earlier lock is released
// between two reads, a line is skipped. A long table is therefore read again until it stays the same. That makes a missing lock
// very unlikely, but only a table that came in one piece is certain to be complete.
func listedLocks(kind lockKind) (locks []listedLock, isComplete bool) {
	const mostLooks, enoughRepeats = 8, 2
	var previous string
	for looks, repeats := 0, 0; looks < mostLooks && repeats < enoughRepeats; looks++ {
		table, isOnePiece := readLockTable()
		switch {
		case isOnePiece:
			return parseLocks(table, kind), true
		case table == previous:
			repeats++
		default:
			locks = append(locks, parseLocks(table, kind)...)
			previous = table
			repeats = 0
		}
	}
	return locks, false
}

// readLockTable is readTable for /proc/locks. Tests replace it.
var readLockTable = func() (table string, isOnePiece bool) {
	f, err := os.Open("/proc/locks")
	if err != nil {
		return "", false // other systems have none, and the mount option subset=pid hides it
	}
	defer f.Close()
	return readTable(f)
}

// readTable also reports whether the first read has returned all of the table. The kernel ends a read early if the next
// lock and its waiters don't fit into the page, so that only counts if much of the page was left.
func readTable(r io.Reader) (table string, isOnePiece bool) {
	page := make([]byte, os.Getpagesize())
	var all strings.Builder
	for pieces := 0; ; pieces++ {
		n, err := r.Read(page)
		all.Write(page[:n])
		if err != nil {
			return all.String(), errors.Is(err, io.EOF) && pieces <= 1 && all.Len() <= len(page)/2
		}
	}
}

// locksOfProcesses returns the locks of the processes into which this user may look. It skips none, because a listing of
// processes or descriptors resumes at the next id, whatever has become of the earlier ones.
func locksOfProcesses(kind lockKind) (locks []listedLock) {
	entries, _ := os.ReadDir("/proc") // other systems have none
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			locks = append(locks, Process{PID: pid}.locksOfOpenFiles(kind)...)
		}
	}
	return locks
}

// locksOfOpenFiles returns nothing if the process has exited, or if this user may not look into it.
func (p Process) locksOfOpenFiles(kind lockKind) (locks []listedLock) {
	_ = p.visitOpenFiles(func(file OpenFile) (goOn bool) {
		locks = append(locks, parseLocks(file.details(), kind)...)
		return true
	})
	return locks
}

// locks returns the locks of a broker's kind that the process has taken through this descriptor.
func (f OpenFile) locks() []listedLock { return parseLocks(f.details(), recordLock) }

// parseLocks reads the lines that look like "1: POSIX  ADVISORY  WRITE 4711 fd:01:1234 0 EOF". If a process is only
// waiting for the lock, its line has an arrow after the colon.
func parseLocks(table string, kind lockKind) (locks []listedLock) {
	for line := range strings.Lines(table) {
		_, rest, isOfKind := strings.Cut(line, ": "+string(kind))
		if !isOfKind {
			continue
		}
		var lock listedLock
		_, err := fmt.Sscanf(rest, " ADVISORY WRITE %d %x:%x:%d 0 EOF", &lock.pid, &lock.device.major, &lock.device.minor, &lock.inode)
		if err == nil && lock.pid > 0 {
			locks = append(locks, lock)
		}
	}
	return locks
}

// FlockHolders returns the visible processes that may have locked a path with flock, as kafsck does with its output
// directory. It only compares inodes, so the lock may be on another file system, and it may name a process twice.
func FlockHolders(path string) (holders []Process) {
	inode := inodeOf(path)
	for locks := range allLocks(flock) {
		for _, lock := range locks {
			if lock.inode == inode {
				holders = append(holders, Process{PID: lock.pid})
			}
		}
	}
	return holders
}
