// Package brokerlock decides whether a broker runs on a log directory, for readers and writers alike. A
// broker holds the directory's .lock file exclusively from startup to shutdown (LogManager.lockLogDirs, FileLock.java).
// Asking takes no lock and changes nothing, except on Windows, where the only way to find out is to
// try.
//
// A lock is "displaced" if somebody has deleted, renamed or moved its file while the broker runs. A new .lock is then
// another file, so nothing keeps a second broker out. Only Linux shows a displaced lock, and only to those who may look into
// the broker's process.
package brokerlock

import (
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
}

// Of returns the holder of the lock of a log directory, after a new search. After an error the state is unknown: a caller
// that wants to write must refuse.
func Of(logDir string) (Holder, error) { return new(Search).Of(logDir) }

// Search answers many questions with at most one look into each process. It only remembers where the locks were, so it
// still notices that a broker starts, stops or loses its .lock. It only misses a broker that starts after the search and then
// loses its .lock.
//
// The zero value is ready to use, by several goroutines.
type Search struct {
	once      sync.Once
	processes []*lockingProcess
}

// Of is like the function Of.
func (s *Search) Of(logDir string) (Holder, error) {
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
		holder = s.ofDisplaced(logDir)
	}
	if holder.Held || err == nil || errors.Is(err, fs.ErrNotExist) {
		return holder, nil
	}
	return holder, fmt.Errorf("check whether a broker is running: %w", err)
}

func (s *Search) ofDisplaced(logDir string) Holder {
	s.once.Do(func() { s.processes = lockingProcesses() })
	if len(s.processes) == 0 {
		return Holder{}
	}
	disk := blockDeviceOf(logDir)
	for _, process := range s.processes {
		if process.mayHaveLockOn(disk) && process.holdsDisplacedLock(logDir) {
			return Holder{Held: true, PID: process.PID, IsDisplaced: true}
		}
	}
	return Holder{}
}
