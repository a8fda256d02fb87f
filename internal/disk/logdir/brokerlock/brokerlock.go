package brokerlock

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

// Name is the name of the file within a log directory. A clean shutdown removes the file, and a
// crash leaves it: only the lock counts.
const Name = ".lock"

// Holder describes the process that holds the lock.
type Holder struct {
	Held bool
	// PID is the process id, 0 if the system doesn't report it or the process is in
	// another PID namespace.
	PID int
	// IsDisplaced means that the locked file is no longer the log directory's .lock.
	IsDisplaced bool
	// HasOtherLock means that the process has locked another log directory, but has indexes of this one mapped. Only the
	// function Of finds such a process.
	HasOtherLock bool
	// SignOfLife is a file whose change has shown the broker, if the mount hides its lock. Only package logdir finds such a broker.
	SignOfLife string
}

// Of returns the broker that uses a log directory, after a new and thorough search. After an error the state is unknown: a
// caller that wants to write must refuse.
func Of(logDir string) (Holder, error) {
	return holderOf(logDir, func() Holder {
		for locks := range allLocks(recordLock) {
			processes := processesWith(locks)
			if holder := cmp.Or(processes.holderOfDisplaced(logDir), processes.userOfIndexes(logDir)); holder.Held {
				return holder
			}
		}
		return Holder{}
	})
}

// Search answers many questions with at most one look into each process. It only remembers where the locks were, so it
// still notices that a broker starts, stops or loses its .lock. It misses a displaced lock if its broker starts after the
// search, and in the rare case that listedLocks describes.
//
// The zero value is ready to use, by several goroutines.
type Search struct {
	once      sync.Once
	processes lockingProcesses
}

// Of returns the holder of the lock of a log directory. After an error the state is unknown.
func (s *Search) Of(logDir string) (Holder, error) {
	return holderOf(logDir, func() Holder {
		s.once.Do(func() {
			locks, _ := listedLocks(recordLock)
			s.processes = processesWith(locks)
		})
		return s.processes.holderOfDisplaced(logDir)
	})
}

// SeemsFree reports whether a log directory has a .lock that no process visibly holds, not even this one.
func SeemsFree(logDir string) bool {
	path := filepath.Join(logDir, Name)
	file, err := os.Stat(path)
	if err != nil || isOwn(file) {
		return false
	}
	holder, err := probe(path, file)
	return !holder.Held && !errors.Is(err, fs.ErrNotExist) // a share may have answered os.Stat from its cache
}

// holderOf asks the .lock of a log directory, and only searches the processes if that isn't locked.
func holderOf(logDir string, search func() Holder) (Holder, error) {
	path := filepath.Join(logDir, Name)
	file, err := os.Stat(path)
	if err == nil && isOwn(file) {
		return Holder{}, nil // this program searched before it took the lock
	}
	var holder Holder
	if err == nil {
		holder, err = probe(path, file)
	}
	if !holder.Held {
		holder = search()
	}
	if holder.Held || err == nil || errors.Is(err, fs.ErrNotExist) {
		return holder, nil
	}
	return holder, fmt.Errorf("check whether a broker is running: %w", err)
}
