package logdir

import (
	"errors"
	"io/fs"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
)

// HeldAround reports whether a process holds the .lock of the log directory that
// contains a partition directory. If that is unknown, it returns false, so that no
// damage is excused by a running broker.
func HeldAround(partition string) bool { return held(Parent(partition)) }

// HeldNear is HeldAround for any path: a log directory, a partition directory, a
// file in one, or a file next to them.
func HeldNear(path string) bool {
	dir := Parent(path)
	return held(path) || held(dir) || held(Parent(dir))
}

// held reports whether the lock of a log directory is held. Tests replace it.
var held = func(dir string) bool {
	h, err := brokerlock.Of(dir)
	return err == nil && h.Held
}

// GoneError means that a running broker has deleted a file or a partition directory
// since it was listed: by retention, cleaning, or deletion of a topic. That is no
// failure of the caller.
type GoneError struct {
	Path string
	Err  error // errors.Is(Err, fs.ErrNotExist) is true
}

// Error names the path.
func (e *GoneError) Error() string {
	return e.Path + ": the broker that is running has removed or renamed it since it was listed"
}

// Unwrap returns the cause.
func (e *GoneError) Unwrap() error { return e.Err }

// Listed returns the error of opening a listed path: a GoneError if it no longer
// exists and a broker holds the log directory, otherwise err. Don't use this for a
// path the user named: there, a missing file is an error.
func Listed(path string, err error) error {
	var gone *GoneError
	if errors.Is(err, fs.ErrNotExist) && !errors.As(err, &gone) && HeldNear(path) {
		return &GoneError{path, err}
	}
	return err
}

// Named returns the error for a path that the user named, which must exist: for a
// GoneError, its cause.
func Named(err error) error {
	if gone, ok := errors.AsType[*GoneError](err); ok {
		return gone.Err
	}
	return err
}

// relist lists the partition again. The error is a GoneError if a running broker
// has deleted it.
func (p *Partition) relist() (*Partition, error) {
	now, err := OpenPartition(p.Path)
	now.Link = p.Link
	return now, Listed(p.Path, err)
}
