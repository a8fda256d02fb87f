//go:build unix

package place

import (
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// This file sets the Access of a new file. An exact Access is for a file that a broker will use, and fails if the
// broker would be locked out. Any other Access is applied as far as this user is allowed to. Throughout, current
// describes the file as it is now, and want describes it as it should be.

// grant gives a new file or directory this access. It is the only place that does.
func (a Access) grant(f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	current, want := NodeOf(info), a.file
	if info.IsDir() {
		want = a.dir
	}
	current.UID, current.GID = takeOwners(f, current, want)
	if a.exact {
		return grantExactly(f, current, want)
	}
	acl := want.acl()
	if want.GID >= 0 && current.GID != want.GID {
		// The file has another group than intended. So that nobody gains access, the group and the
		// others only get the permissions that both had.
		acl.Group &= acl.Others
		acl.Others = acl.Group
	}
	if acl.Others&xattr.MayRead == 0 {
		dropInheritedACLs(f) // they could admit further users
	}
	err = setMode(f, current, want, acl)
	if err == nil && acl.Extended() {
		_ = setAttribute(f, xattr.AccessACL, acl.Bytes()) // without it the copy is more private
	}
	return unlessDeclined(err) // see Exposes
}

// grantExactly lets everybody use f who can use want. Only root can give a file to another
// user or to a foreign group; for all others, entries in an ACL take their place.
func grantExactly(f *os.File, current, want Node) error {
	if want.Attributes != nil { // nil means that the wanted attributes weren't read, not that there are none
		dropInheritedACLs(f)
	}
	// If f couldn't get the wanted user or group, HandOver adds entries that preserve their permissions.
	acl := want.acl().HandOver(want.owners(), current.owners())
	// The order matters. Ordinary attributes need write permission, which the chmod may remove. ACLs
	// come last, because the chmod would change them.
	err := setAttributes(f, want.Attributes, func(name string) bool { return !isACL(name) })
	if err == nil {
		err = setSufficientMode(f, current, want, acl)
	}
	if err == nil {
		err = setAttributes(f, want.Attributes, isACL)
	}
	switch {
	case err != nil:
		return err
	case current.owners() == want.owners() && want.Attributes[xattr.AccessACL] != nil:
		return f.Chmod(want.Mode) // the original ACL was copied, and this sets its mask
	case !acl.Extended():
		return nil
	}
	err = setAttribute(f, xattr.AccessACL, acl.Bytes())
	if err == nil || modeSuffices(current, want) {
		return nil
	}
	return fmt.Errorf("%w: user %d would lose access, and no ACL can restore it (%w); run kafsck as root or as user %[2]d",
		ErrRefused, want.UID, err)
}

// modeSuffices reports whether a broker can use a file that has the mode of want, but not
// its owners. The broker is the owner of its files, or shares them through their group.
func modeSuffices(current, want Node) bool {
	acl := want.acl()
	covers := func(p xattr.Permissions) bool { return p&acl.Owner == acl.Owner }
	switch {
	case acl.Extended():
		return false
	case current.UID == want.UID:
		return true
	case current.GID == want.GID:
		return covers(acl.Group)
	}
	return covers(acl.Others)
}

// takeOwners gives f the user and the group of want, or as much of that as this user may. It
// returns the resulting user and group of f.
func takeOwners(f *os.File, current, want Node) (uid, gid int) {
	if want.UID < 0 || current.owners() == want.owners() {
		return current.UID, current.GID
	}
	if f.Chown(want.UID, want.GID) != nil {
		_ = f.Chown(-1, want.GID) // any user may choose one of their own groups
	}
	info, err := f.Stat() // some file systems ignore a chown without an error
	if err != nil {
		return current.UID, current.GID
	}
	return owner(info)
}

// setMode does nothing if the mode is right: some file systems refuse each chmod.
func setMode(f *os.File, current, want Node, acl xattr.ACL) error {
	if mode := want.Mode&^fs.ModePerm | acl.Plain(); mode != current.Mode {
		return chmod(f, mode)
	}
	return nil
}

// setSufficientMode is setMode for a broker's file. A file system may refuse or ignore the chmod, which is harmless
// as long as the file has at least the wanted permissions.
func setSufficientMode(f *os.File, current, want Node, acl xattr.ACL) error {
	if err := unlessDeclined(setMode(f, current, want, acl)); err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if missing := acl.Plain() &^ info.Mode(); missing != 0 {
		return fmt.Errorf("%w: the mode stays %v instead of %v, so the broker could lose access; run kafsck as user %d, or check the options of the mount",
			ErrRefused, info.Mode().Perm(), acl.Plain(), want.UID)
	}
	return nil
}

func setAttributes(f *os.File, all xattr.Set, chosen func(name string) bool) error {
	for name, value := range all {
		if !chosen(name) {
			continue
		}
		if err := setAttribute(f, name, value); err != nil {
			return fmt.Errorf("%w: the attribute %s can't be kept (%w); try again as root", ErrRefused, name, err)
		}
	}
	return nil
}

// isACL reports whether an attribute holds an ACL, of POSIX or of NFS.
func isACL(name string) bool { return strings.HasPrefix(name, "system.") }
