package rebuild

import (
	"io/fs"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/place"
)

// This file keeps the names that the first release exported.

type (
	// FS has the operations with which indexes are published.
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

// system returns System together with FS.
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
