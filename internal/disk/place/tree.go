package place

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// Node describes a file, a directory or a symbolic link. It is part of the journal
// of a repair.
type Node struct {
	// Name is the slash-separated path from the top of the tree, which is ".".
	Name string      `json:"name"`
	Mode fs.FileMode `json:"mode"`
	// UID and GID are −1 on systems without owners.
	UID int `json:"uid"`
	GID int `json:"gid"`
	// Size and Modified, in nanoseconds since 1970, are only set for plain files.
	Size     int64  `json:"size,omitempty"`
	Modified int64  `json:"modified_ns,omitempty"`
	Target   string `json:"target,omitempty"`
	// Unread means that this user may not look into the directory.
	Unread bool `json:"unread,omitempty"`
	// Attributes are the extended attributes, with ACLs and security labels. nil means
	// that they weren't read.
	Attributes xattr.Set `json:"attributes,omitzero"`
}

// Tree is a node with all nodes below it, parents first. It is empty for a path that
// doesn't exist.
type Tree []Node

// NodeOf describes a file or a directory as the top of a tree.
func NodeOf(info fs.FileInfo) Node {
	n := Node{Name: ".", Mode: info.Mode()}
	n.UID, n.GID = owner(info)
	if n.Mode.IsRegular() {
		n.Size, n.Modified = info.Size(), info.ModTime().UnixNano()
	}
	return n
}

// SameOwnerAndMode reports whether two nodes have the same user, group and mode.
func (n Node) SameOwnerAndMode(o Node) bool {
	return n.UID == o.UID && n.GID == o.GID && n.Mode == o.Mode
}

// In returns the path of the node in a tree whose top is at a path.
func (n Node) In(top string) string { return filepath.Join(top, filepath.FromSlash(n.Name)) }

// Scan describes a path and everything below it. It follows no symbolic link.
func Scan(top string) (Tree, error) {
	var t Tree
	err := t.scan(top, ".")
	if len(t) == 0 && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return t, err
}

func (t *Tree) scan(at, name string) error {
	info, err := os.Lstat(at)
	if err != nil {
		return err
	}
	n := NodeOf(info)
	n.Name = name
	var entries []fs.DirEntry
	switch n.Mode.Type() {
	case fs.ModeSymlink:
		n.Target, err = os.Readlink(at)
	case fs.ModeDir:
		entries, err = os.ReadDir(at)
	}
	i := len(*t)
	*t = append(*t, n)
	for _, e := range entries {
		if err == nil {
			err = t.scan(filepath.Join(at, e.Name()), path.Join(name, e.Name()))
		}
	}
	if errors.Is(err, fs.ErrPermission) {
		(*t)[i].Unread = true
		return nil
	}
	return err
}

// ReadAttributes adds the extended attributes to a tree that was scanned at top.
func (t Tree) ReadAttributes(top string) (err error) {
	for i := 0; i < len(t) && err == nil; i++ {
		if t[i].Mode.Type() != fs.ModeSymlink {
			t[i].Attributes, err = attributesOf(t[i].In(top))
		}
	}
	return err
}

// IsDir reports whether the top of the tree is a directory.
func (t Tree) IsDir() bool { return len(t) > 0 && t[0].Mode.IsDir() }

// Size returns the bytes of all files.
func (t Tree) Size() (size int64) {
	for _, n := range t {
		size += n.Size
	}
	return size
}

// RoundTime returns the modification time that a repair gives to a file written at t. Every file
// system can store it, even FAT with its resolution of two seconds.
func RoundTime(t time.Time) time.Time { return t.Truncate(2 * time.Second) }
