package rebuild

import (
	"io/fs"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/place"
)

// This file keeps the names that kafsck's first release exported, so that programs which import this package
// still compile. They are aliases for the internal package place, which writes files safely.

type (
	// FS has the file system operations with which new indexes are written and renamed into place. A program can
	// set Options.FS to observe them, or to make them fail.
	FS = place.PathFS
	// File is a file that is open for reading.
	File = place.PathFile
	// TempFile is a new file.
	TempFile = place.PathTempFile
)

// OS is the real file system, for an FS to wrap.
var OS = place.Disk

// Reasons why nothing was written.
var (
	// ErrLocked: a broker holds the lock of the log directory.
	ErrLocked = brokerlock.ErrHeld
	// ErrExists: the output directory has a file of that name.
	ErrExists = fs.ErrExist
	// ErrLink: an index is a symbolic link that leads out of its directory.
	ErrLink = place.ErrLink
)

// system combines the two hooks for file operations, o.FS and o.System, into one. A place.System has the
// operations on one open directory, and the result wraps it: first so that they go through o.FS, and then with
// o.System. Either hook may be nil.
func (o *Options) system() func(place.System) place.System {
	if o.FS == nil {
		return o.System
	}
	return func(dir place.System) place.System {
		if dir = place.Through(o.FS, dir); o.System != nil {
			return o.System(dir)
		}
		return dir
	}
}
