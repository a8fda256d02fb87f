//go:build unix

package place

import (
	"io/fs"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// Without ACLs, a file that an ordinary user writes has that user as its owner. The broker, who
// owned the old file, must then get the same permissions as a member of the group or as anybody.
func TestModeSuffices(t *testing.T) {
	const broker, writer = 100, 200
	sharedByACL := xattr.ACL{Owner: 6, Group: 6, Others: 6, Users: map[uint32]xattr.Permissions{300: 6}}
	for _, c := range []struct {
		name     string
		uid, gid int
		mode     fs.FileMode
		acl      []byte
		want     bool
	}{
		{"the broker still owns it", broker, writer, 0o600, nil, true},
		{"its group may do what the owner may", writer, broker, 0o660, nil, true},
		{"its group may only read", writer, broker, 0o646, nil, false},
		{"another group, and everybody may write", writer, writer, 0o666, nil, true},
		{"another group, and everybody may only read", writer, writer, 0o664, nil, false},
		{"the broker may be a user whom only the ACL names", broker, broker, 0o666, sharedByACL.Bytes(), false},
	} {
		old := Node{UID: broker, GID: broker, Mode: c.mode, Attributes: xattr.Set{xattr.AccessACL: c.acl}}
		if got := modeSuffices(Node{UID: c.uid, GID: c.gid}, old); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}

func TestAttributesThatBelongToOneFile(t *testing.T) {
	for name, want := range map[string]bool{
		"security.ima":     true,
		"security.evm":     true,
		"trusted.gfid":     true,
		"lustre.lov":       true,
		"security.selinux": false,
		"user.backup":      false,
		xattr.AccessACL:    false,
	} {
		if got := isFileSpecific(name); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestWhoMayReadFilesMayEnterTheirDirectory(t *testing.T) {
	for file, want := range map[xattr.Permissions]xattr.Permissions{0: 0, 2: 2, 4: 5, 6: 7} {
		if got := withSearch(file); got != want {
			t.Errorf("%o gives %o, want %o", file, got, want)
		}
	}
}
