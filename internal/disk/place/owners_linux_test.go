package place_test

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/internal/dev/grants"
	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// editAs changes the log dir of a partition as a user.
func editAs(t *testing.T, user grants.Account, partition string, change func(*place.Editor) error) error {
	keep := filepath.Join(grants.TempDir(t, ""), "keep")
	return user.Do(func() error {
		e, err := place.OpenEditor(keep, []string{filepath.Dir(partition)}, place.EditorOptions{})
		if err != nil {
			return err
		}
		return errors.Join(change(e), e.Close())
	})
}

// linkedCopy describes a copy of a file beside it, which may be a hard link.
func linkedCopy(t *testing.T, path string) place.Copy {
	return place.Copy{Path: path + ".copy", Tree: place.Tree{nodeAt(t, path)}, Sources: map[string]place.Source{".": {Path: path, Link: true}}}
}

func makeAs(t *testing.T, user grants.Account, c place.Copy) {
	t.Helper()
	must(t, editAs(t, user, filepath.Dir(c.Path), func(e *place.Editor) error { return e.Make(t.Context(), c, func(int64) {}) }))
}

// Only the owner may set a file's mode, ACL or time, even to the values that it has already.
func TestFileOfAnotherUserCanBeLinked(t *testing.T) {
	for _, withAttributes := range []bool{false, true} {
		log := filepath.Join(granted(t, "", grants.ACL), "0.log")
		c := linkedCopy(t, log)
		if withAttributes {
			must(t, c.Tree.ReadAttributes(log))
		}
		makeAs(t, grants.Broker, c)
		if !sameFile(t, log, c.Path) {
			t.Errorf("with attributes %t: the file was copied", withAttributes)
		}
	}
}

func TestReadOnlyFileCanBeLinked(t *testing.T) {
	log := filepath.Join(granted(t, "", grants.Owner), "0.log")
	must(t, os.Chmod(log, 0o400))
	makeAs(t, grants.Broker, linkedCopy(t, log))
}

func label(t *testing.T, path, value string) {
	if err := unix.Setxattr(path, "user.label", []byte(value), 0); err != nil {
		t.Skip("the file system has no user attributes:", err)
	}
}

func attribute(t *testing.T, path, name string) string {
	all, err := xattr.Read(path)
	must(t, err)
	return string(all[name])
}

func TestLinkedFileGetsTheWantedAttributes(t *testing.T) {
	e := newEdited(t)
	log := e.changeDir("t-0/0.log")
	label(t, log, "old")
	c := linkedCopy(t, log)
	c.Tree[0].Attributes = xattr.Set{"user.label": []byte("new")}
	must(t, e.Make(t.Context(), c, func(int64) {}))
	if got := attribute(t, c.Path, "user.label"); got != "new" {
		t.Errorf("got %q", got)
	}
}

func TestSetAccessAcceptsForeignFilesThatAreRight(t *testing.T) {
	partition := granted(t, "", grants.Group)
	tree, err := place.Scan(partition)
	must(t, err)
	must(t, editAs(t, grants.Broker, partition, func(e *place.Editor) error { return e.SetAccess(partition, tree) }))
}

func TestScanMarksADirectoryThatItMayNotRead(t *testing.T) {
	logDir := filepath.Dir(granted(t, "", grants.Owner))
	var tree place.Tree
	must(t, grants.Colleague.Do(func() (err error) {
		tree, err = place.Scan(logDir)
		return err
	}))
	if len(tree) != 1 || !tree[0].Unread {
		t.Errorf("got %+v", tree)
	}
}

func TestLinkInAPrivateCopyBelongsToItsUser(t *testing.T) {
	link := place.Node{Name: ".", Mode: fs.ModeSymlink, Target: "0.log", UID: int(grants.Broker.UID)}
	for private, want := range map[bool]int{true: 0, false: link.UID} {
		c := place.Copy{Path: filepath.Join(granted(t, "", grants.Owner), "link"), Tree: place.Tree{link}, Private: private}
		makeAs(t, grants.Root, c)
		if got := nodeAt(t, c.Path).UID; got != want {
			t.Errorf("private %t: it belongs to %d", private, got)
		}
	}
}

// aclFor lets the owner and one other user read and write.
func aclFor(user grants.Account) []byte {
	const both = xattr.MayRead | xattr.MayWrite
	return xattr.ACL{Owner: both, Users: map[uint32]xattr.Permissions{user.UID: both}}.Bytes()
}

func noCheck() error { return nil }

func TestReplacementInheritsNoACLFromItsDirectory(t *testing.T) {
	partition := granted(t, "", grants.OnlyOwner)
	must(t, unix.Setxattr(partition, xattr.DefaultACL, aclFor(grants.Colleague), 0))
	must(t, replaceAs(grants.Root, partition, noCheck, "0.index"))
	if acl := attribute(t, filepath.Join(partition, "0.index"), xattr.AccessACL); acl != "" {
		t.Errorf("got %x", acl)
	}
}

func TestOwnerKeepsItsAccessIfAUserInTheACLReplacesAFile(t *testing.T) {
	partition := granted(t, "", grants.Group)
	index := filepath.Join(partition, "0.index")
	must(t, os.Chown(index, int(grants.Broker.UID), int(grants.Broker.GID)))
	must(t, unix.Setxattr(index, xattr.AccessACL, aclFor(grants.Colleague), 0))
	must(t, replaceAs(grants.Colleague, partition, noCheck, "0.index"))
	must(t, grants.Broker.Locked(partition))
}

func TestReplacementOfRootsFileKeepsItsGroup(t *testing.T) {
	partition := granted(t, "", grants.Group)
	index := filepath.Join(partition, "0.index")
	old := nodeAt(t, index)
	must(t, replaceAs(grants.Root, partition, noCheck, "0.index"))
	if now := nodeAt(t, index); !now.SameOwnerAndMode(old) {
		t.Errorf("got %+v, want %+v", now, old)
	}
}

func TestCopyDoesNotPassTheRightsOfRootsGroupToAnother(t *testing.T) {
	log := filepath.Join(granted(t, "", grants.OnlyOwner), "0.log")
	page := filepath.Join(grants.TempDir(t, ""), "page.html")
	must(t, grants.Broker.Do(func() error { return writeSingle(t, page, place.FileOptions{Sources: []string{log}}, "") }))
	if mode := nodeAt(t, page).Mode; mode != 0o600 {
		t.Errorf("got %v", mode)
	}
}

// An ACL without write permission, if it came first, would keep the owner from setting the rest.
func TestReadOnlyFileKeepsItsACLAndItsOtherAttributes(t *testing.T) {
	partition := granted(t, "", grants.Owner)
	index := filepath.Join(partition, "0.index")
	label(t, index, "mine")
	must(t, errors.Join(unix.Setxattr(index, xattr.AccessACL, aclFor(grants.Colleague), 0), os.Chmod(index, 0o440)))
	before, err := xattr.Read(index)
	must(t, err)
	must(t, replaceAs(grants.Broker, partition, noCheck, "0.index"))
	if after, err := xattr.Read(index); err != nil || !maps.EqualFunc(before, after, bytes.Equal) {
		t.Errorf("got %q, want %q: %v", after, before, err)
	}
}
