package logdir

import (
	"io/fs"
)

// Access describes who may use a file: its owner, its group and its permissions.
type Access struct {
	UID, GID uint32
	Mode     fs.FileMode
	// Known is false on systems without numbered owners, such as Windows.
	Known bool
}

// Access returns the owner and permissions of the file or directory at path. They are unknown for a file in an archive
// (InArchive), because only its temporary copy could be examined.
func (fsys *FS) Access(path string) Access {
	info, err := fsys.Stat(path)
	if err != nil || fsys.InArchive(path) {
		return Access{}
	}
	return accessOf(info)
}
