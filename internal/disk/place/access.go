package place

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// This file chooses the owner and permissions of the files that kafsck writes. A copy of records must be no more public
// than its sources. A replacement for a broker's file must stay usable by the broker, even if root writes it.

// Access is the owner, mode and extended attributes of new files and directories.
type Access struct {
	file, dir Node
	// exact is for files that a broker will use: everybody who could use the original file must be
	// able to use the new one. Otherwise a copy gets as much of the access as this user can grant.
	exact bool
}

// noChown is the id with which a new file keeps the user or the group that it was created with.
const noChown = -1

// currentUserAccess returns the access for files and directories that belong to the current user. Directories always
// get the mode 0700.
func currentUserAccess(fileMode fs.FileMode) Access {
	return Access{
		file: Node{Mode: fileMode, UID: noChown, GID: noChown},
		dir:  Node{Mode: fs.ModeDir | 0o700, UID: noChown, GID: noChown},
	}
}

// privateAccess returns the access for files and directories that only the current user may use.
func privateAccess() Access { return currentUserAccess(0o600) }

// exactAccess returns exactly the access of a file or directory.
func exactAccess(model Node) Access { return Access{file: model, dir: model, exact: true} }

// accessIn returns the access for a copy of the sources in the directory destination, which needn't exist yet.
func accessIn(destination string, sources []string) (Access, error) {
	access, err := accessOf(sources)
	return gatesOf(sources, destination).narrow(access.ownedByReaderOf(sources), nobodyExempt), err
}

// accessOf returns the access that these files or directories have themselves: the owner
// and the ACL of the first source, and only the permissions that all sources grant,
// including the files in a directory. The owner may always read and write.
//
// If a running broker has deleted a source, which may still be open, its permissions are unknown. Only the owner may then
// use the copies.
func accessOf(sources []string) (Access, error) {
	a := currentUserAccess(0o666) // begin with all permissions, which each source then narrows
	a.dir.Mode |= 0o777
	isFirst := true
	for _, source := range sources {
		switch err := a.narrowTo(source, isFirst); {
		case err == nil:
			isFirst = false
		case isDeletedByBroker(source, err):
			a.file.Mode &^= fs.ModePerm
			a.dir.Mode &^= fs.ModePerm
		default:
			return a, err
		}
	}
	a.file.Mode |= 0o600
	a.dir.Mode |= 0o700
	return a, nil
}

// withWritingGroupOf restores the permissions of the first source's group, if that may write there. The broker may be in
// that group, and must be able to append to a copy whose other sources have the mode 0644.
func (a Access) withWritingGroupOf(sources []string) Access {
	const ofGroup, groupWrites = 0o070, 0o020
	first, err := accessOf(sources[:min(1, len(sources))])
	if err == nil && first.file.Mode&groupWrites != 0 {
		a.file.Mode |= first.file.Mode & ofGroup
		a.dir.Mode |= first.dir.Mode & ofGroup
	}
	return a
}

// narrowTo removes the permissions that a source doesn't grant. The first source also gives its owner and its ACL.
func (a *Access) narrowTo(source string, isFirst bool) error {
	info, err := os.Stat(source)
	if err != nil {
		return err
	}
	file, dir := NodeOf(info), NodeOf(info)
	if isFirst {
		acl := xattr.ReadACL(source, info.Mode())
		a.file, a.dir = a.file.inherit(file, acl), a.dir.inherit(dir, acl.Map(withSearch))
	}
	if info.IsDir() {
		shared, err := sharedByFiles(source)
		if err != nil {
			return err
		}
		file.Mode &= shared
	} else {
		dir.Mode = file.Mode&0o666 | file.Mode&0o444>>2 // whoever may read the file may enter the directory
	}
	a.file.Mode &= file.Mode
	a.dir.Mode &= dir.Mode | fs.ModeDir
	return nil
}

// inherit returns n with the owners of a source, and with an ACL.
func (n Node) inherit(source Node, acl xattr.ACL) Node {
	n.UID, n.GID, n.Attributes = source.UID, source.GID, xattr.Set{}
	if acl.Extended() {
		n.Attributes[xattr.AccessACL] = acl.Bytes()
	}
	return n
}

// withSearch lets those who may read files also reach them.
func withSearch(p xattr.Permissions) xattr.Permissions {
	if p&xattr.MayRead != 0 {
		p |= xattr.MayEnter
	}
	return p
}

// sharedByFiles returns the permissions that all files in a directory grant.
func sharedByFiles(dir string) (fs.FileMode, error) {
	mode := fs.ModePerm
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !e.Type().IsRegular() {
			continue
		}
		// A file that a running broker has deleted since is ignored.
		if info, err := os.Lstat(filepath.Join(dir, e.Name())); err == nil {
			mode &= info.Mode()
		}
	}
	return mode, err
}

// Describe is NodeOf with the extended attributes of the file at path.
func Describe(path string, info fs.FileInfo) (n Node, err error) {
	n = NodeOf(info)
	n.Attributes, err = attributesOf(path)
	return n, err
}

// attributesOf returns the extended attributes of a file that its replacement must get too.
func attributesOf(path string) (xattr.Set, error) {
	all, err := xattr.Read(path)
	maps.DeleteFunc(all, func(name string, _ []byte) bool { return isFileSpecific(name) })
	return all, err
}

// isFileSpecific reports whether an attribute would be wrong on any other file: a signature of
// the content, or an id or a layout that a file system such as Gluster or Lustre keeps.
func isFileSpecific(name string) bool {
	namespace, _, _ := strings.Cut(name, ".")
	isSignature := name == "security.ima" || name == "security.evm"
	ofFileSystem := namespace == "trusted" || namespace == "lustre"
	return isSignature || ofFileSystem
}

// FileIn returns the access for a file in the directory n.
func (n Node) FileIn() Node {
	n.Mode &= 0o666 // this also removes the execute permission from the mask of an ACL
	n.Attributes = maps.Clone(n.Attributes)
	delete(n.Attributes, xattr.DefaultACL)
	return n
}

func (n Node) acl() xattr.ACL { return xattr.ParseACL(n.Attributes[xattr.AccessACL], n.Mode) }

func (n Node) owners() xattr.Owners { return xattr.Owners{UID: uint32(n.UID), GID: uint32(n.GID)} }
