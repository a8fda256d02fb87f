package place

import (
	"bytes"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// A broker writes files that everybody may read, so often only its log dir, or a directory above that, keeps other users
// out. This file keeps the same users away from a copy.

// gates are what a user must get past to read the sources, besides the permissions that a copy takes from the first one.
type gates []xattr.Gate

// gatesOf returns the gates for a copy in the directory destination, which needn't exist yet. These are the further
// sources, which may have other owners than the first, and the directories above all sources. A directory that is also
// above the copy protects both, and so is left out.
func gatesOf(sources []string, destination string) (all gates) {
	seen := map[string]bool{}
	for dir := range upwardsFrom(nearestExisting(destination)) {
		seen[dir] = true
	}
	for i, source := range sources {
		if info, err := os.Stat(source); err == nil && i > 0 {
			all = append(all, gateAt(source, info))
		}
		for dir := range upwardsFrom(filepath.Dir(nearestExisting(source))) {
			if seen[dir] {
				break
			}
			seen[dir] = true
			gate := xattr.Gate{Need: xattr.MayEnter} // admits nobody
			if info, err := os.Stat(dir); err == nil {
				gate = gateAt(dir, info)
			}
			all = append(all, gate)
		}
	}
	return all
}

// upwardsFrom yields an absolute path and all directories above it.
func upwardsFrom(path string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for yield(path) && path != filepath.Dir(path) {
			path = filepath.Dir(path)
		}
	}
}

func gateAt(path string, info fs.FileInfo) xattr.Gate {
	gate := xattr.Gate{ACL: xattr.ReadACL(path, info.Mode()), Owners: NodeOf(info).owners(), Need: xattr.MayRead}
	if info.IsDir() {
		gate.Need = xattr.MayEnter
	}
	return gate
}

// narrow returns the access without the users whom a gate keeps out, except for those with a permission in keep.
func (g gates) narrow(a Access, keep xattr.Permissions) Access {
	a.file, a.dir = g.narrowNode(a.file, keep), g.narrowNode(a.dir, keep)
	return a
}

func (g gates) narrowNode(n Node, keep xattr.Permissions) Node {
	acl := g.narrowACL(n.acl(), n.owners().GID, keep)
	n.Mode = n.Mode&^fs.ModePerm | acl.Mode()
	if acl.Extended() {
		n.Attributes = maps.Clone(n.Attributes)
		n.Attributes[xattr.AccessACL] = acl.Bytes()
	}
	return n
}

func (g gates) narrowACL(acl xattr.ACL, group uint32, keep xattr.Permissions) xattr.ACL {
	for _, gate := range g {
		acl = acl.Behind(gate, group, keep)
	}
	return acl
}

// ownedByReaderOf returns the access with the current user as its owner, unless its owner can read all sources. That owner
// has the first source, and so counts as getting past the directories above it, as a broker in a container does.
func (a Access) ownedByReaderOf(sources []string) Access {
	const root = 0
	if len(sources) < 2 || a.dir.UID <= root {
		return a
	}
	all := gatesOf(sources, sources[0])
	for _, source := range sources[1:] {
		all = append(all, gatesOfLogsIn(source)...)
	}
	owner := a.dir.owners()
	keepsOut := func(g xattr.Gate) bool { return !g.Allows(g.Need, g.Owners, owner.UID, []uint32{owner.GID}) }
	if slices.ContainsFunc(all, keepsOut) {
		a.file.UID, a.dir.UID = noChown, noChown
	}
	return a
}

// gatesOfLogsIn returns a gate for each log in a directory, and none for a file.
func gatesOfLogsIn(dir string) (all gates) {
	entries, _ := os.ReadDir(dir) // accessOf reports the error
	for _, e := range entries {
		if logdir.ParseName(e.Name()).Kind != logdir.KindLog {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if info, err := os.Stat(path); err == nil {
			all = append(all, gateAt(path, info))
		}
	}
	return all
}

// areReplacedBy reports whether a directory keeps out everybody whom the gates keep out. owner is the owner of the sources.
func (g gates) areReplacedBy(dir string, owner int) bool {
	info, err := os.Stat(dir)
	if err != nil {
		return false
	}
	own := gateAt(dir, info)
	narrowed := g.narrowACL(own.ACL, own.GID, nobodyExempt)
	uid := NodeOf(info).UID
	ownerMayRead := uid == owner || uid == os.Geteuid()
	return ownerMayRead && bytes.Equal(narrowed.Bytes(), own.Bytes())
}

// nobodyExempt is the value of keep with which the gates apply to all users.
const nobodyExempt xattr.Permissions = 0
