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
