package logdir

import (
	"io/fs"
	"os"
)

// Access describes who may use a file: its owner, its group and its permissions.
type Access struct {
	UID, GID uint32
	Mode     fs.FileMode
	// Known is false on systems without numbered owners, such as Windows.
	Known bool
}

// AccessOf returns the access to the file or directory at path.
func AccessOf(path string) Access {
	info, err := os.Stat(path)
	if err != nil {
		return Access{}
	}
	return accessOf(info)
}

// Access returns the access to the file or directory at path. Unpacked files have none.
func (fsys *FS) Access(path string) Access {
	if fsys.Packed(path) {
		return Access{}
	}
	return AccessOf(path)
}

// Allows reports whether a process with the owner and group o may read this file,
// and also write it if write is set. For a directory it also reports whether the
// process may use its content. If it is unknown, the result is true.
func (a Access) Allows(o Access, write bool) bool {
	if !a.Known || !o.Known || o.UID == 0 {
		return true
	}
	need := fs.FileMode(0o4)
	if write {
		need |= 0o2
	}
	if a.Mode.IsDir() {
		need |= 0o1
	}
	switch {
	case a.UID == o.UID:
		need <<= 6
	case a.GID == o.GID:
		need <<= 3
	}
	return a.Mode&need == need
}
