//go:build !unix

package logdir

import "io/fs"

// StatOnDisk returns the size of a file: the system doesn't report more.
func StatOnDisk(info fs.FileInfo) OnDisk { return OnDisk{Bytes: info.Size()} }
