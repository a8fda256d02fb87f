// Package brokerlock reports whether a process holds the .lock file of a log directory. A running
// broker holds it exclusively from startup to shutdown (LogManager.lockLogDirs, FileLock.java).
// Asking takes no lock and changes nothing, except on Windows, where the only way to find out is to
// try.
package brokerlock

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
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
}

// Of returns the holder of the lock of a log directory. Without a file there is no
// lock. After an error the state is unknown: a caller that wants to write must
// refuse.
func Of(logDir string) (Holder, error) {
	h, err := probe(filepath.Join(logDir, Name))
	if errors.Is(err, fs.ErrNotExist) {
		return Holder{}, nil
	}
	if err != nil {
		return h, fmt.Errorf("check whether a broker is running: %w", err)
	}
	return h, nil
}
