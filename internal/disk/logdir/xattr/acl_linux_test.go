package xattr_test

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/internal/dev/grants"
	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// dice draws from so few ids that they often meet.
type dice struct{ *rand.Rand }

func (d dice) id() uint32                     { return 1 + d.Uint32N(4) }
func (d dice) owners() xattr.Owners           { return xattr.Owners{UID: d.id(), GID: d.id()} }
func (d dice) permissions() xattr.Permissions { return xattr.Permissions(d.IntN(8)) }

func (d dice) named() map[uint32]xattr.Permissions {
	named := map[uint32]xattr.Permissions{}
	for range d.IntN(3) {
		named[d.id()] = d.permissions()
	}
	return named
}

func (d dice) acl() xattr.ACL {
	return xattr.ACL{Owner: d.permissions(), Group: d.permissions(), Others: d.permissions(), Users: d.named(), Groups: d.named()}
}

func TestKernelAllowsTheSame(t *testing.T) {
	path, d := filepath.Join(grants.TempDir(t, ""), "file"), dice{rand.New(rand.NewPCG(1, 2))}
	for range 500 {
		owners, mode := d.owners(), fs.FileMode(d.IntN(0o1000))
		err := errors.Join(os.WriteFile(path, nil, 0), os.Chown(path, int(owners.UID), int(owners.GID)),
			unix.Setxattr(path, xattr.AccessACL, d.acl().Bytes(), 0), os.Chmod(path, mode))
		if err != nil {
			t.Fatal(err)
		}
		user, need := grants.Account{UID: d.id(), GID: d.id(), Groups: []uint32{d.id()}}, d.permissions()
		acl := xattr.ReadACL(path, mode)
		err = user.Do(func() error { return syscall.Access(path, uint32(need)) })
		if acl.Allows(need, owners, user.UID, append(user.Groups, user.GID)) != (err == nil) {
			t.Fatalf("%+v needs %o of %+v with %+v: the kernel says %v", user, need, owners, acl, err)
		}
	}
}

// Nobody loses the permission to read or write, and only the new owner may gain any.
func TestHandOver(t *testing.T) {
	d := dice{rand.New(rand.NewPCG(3, 4))}
	for range 20_000 {
		old, from, to := d.acl(), d.owners(), d.owners()
		uid, gid, need := d.id(), d.id(), xattr.MayWrite<<d.IntN(2)
		before := old.Allows(need, from, uid, []uint32{gid})
		after := old.HandOver(from, to).Allows(need, to, uid, []uint32{gid})
		if before != after && (before || uid != to.UID) {
			t.Fatalf("%d:%d needs %o; %+v goes from %v to %v: before %v, after %v", uid, gid, need, old, from, to, before, after)
		}
	}
}
