package evidence

import (
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
)

// To check file permissions, kafsck must know which user the broker runs as. This file takes that user
// from --user or infers it from the owners of the log dir's files, and decides what the user may
// access.

// The permissions that a broker needs.
const (
	mayRead  = xattr.MayRead
	mayWrite = xattr.MayWrite
	mayEnter = xattr.MayEnter
	mayUse   = mayRead | mayWrite | mayEnter // a directory
)

// brokerUser is the operating system user that a log dir's broker runs as.
type brokerUser struct {
	User
	// allGroups means that Groups came from --user. Otherwise they are inferred from the files.
	allGroups bool
	// gid is the group that its files should have.
	gid uint32
	// certain means that --user named the user, or that the user owns a checkpoint. Only then can a missing permission
	// be reported as an error.
	certain bool
	// readOnly means that nobody may write the log dir. It is taken to be a protected copy, so its free space and the
	// write permissions in its partitions aren't checked.
	readOnly bool
}

// object is a file or a directory with its owners and mode.
type object struct {
	path string
	logdir.Access
}

func objectAt(fsys *logdir.FS, path string) object { return object{path, fsys.Access(path)} }

func (o object) acl() xattr.ACL { return xattr.ReadACL(o.path, o.Mode) }

func (o object) owners() xattr.Owners { return xattr.Owners{UID: o.UID, GID: o.GID} }

// may reports whether the user has permissions on a file, or they are unknown.
func (r *brokerUser) may(need xattr.Permissions, o object) bool {
	switch {
	// Root may do anything.
	case need == 0 || !o.Known || r.UID == 0:
		return true
	case o.UID == r.UID: // for the owner the mode decides, so the ACL needn't be read
		modeOnly := xattr.ParseACL(nil, o.Mode)
		return modeOnly.Allows(need, o.owners(), r.UID, nil)
	}
	return o.acl().Allows(need, o.owners(), r.UID, r.Groups)
}

// mayInGroup returns a group whose members have the needed permissions on o: the group of o, or one in its ACL. It
// is for a user whose groups are only inferred, and returns false if all of them are known.
func (r *brokerUser) mayInGroup(need xattr.Permissions, o object) (gid uint32, ok bool) {
	if r.allGroups {
		return 0, false
	}
	acl := o.acl()
	for _, gid := range append([]uint32{o.GID}, slices.Sorted(maps.Keys(acl.Groups))...) {
		if acl.Allows(need, o.owners(), r.UID, []uint32{gid}) {
			return gid, true
		}
	}
	return 0, false
}

// ownerOf returns the owner of a file in a log dir, with the groups that can be inferred from the
// file and the directory. Root's group is ignored, because "chown -R kafka" leaves it in place.
func ownerOf(file logdir.Access, dir object) brokerUser {
	r := brokerUser{UID: file.UID, gid: file.GID}
	if file.GID != 0 {
		r.Groups = []uint32{file.GID}
	}
	// The user has written a file in the directory. If its known groups don't allow that, it must also be in a
	// group that does, as on a volume that is shared through a group.
	if gid, ok := r.mayInGroup(mayUse, dir); ok && !r.may(mayUse, dir) {
		r.Groups = append(r.Groups, gid)
	}
	return r
}

// brokerUserOf returns the user that must be able to use a log dir. A broker is one process, so if a log dir doesn't
// show that user, another one of the same broker may. For example, root still owns a new disk, and everything that root
// has restored to it, while the checkpoints of the other disk belong to the user kafka.
func brokerUserOf(d *logdir.Dir, broker *Broker, named *User) brokerUser {
	own := userOfLogDir(d, named)
	mayBeCopy := wasUsedByBroker(d) && !broker.HasAllDirsFromConfig
	if own.isEvident() || own.readOnly || mayBeCopy {
		return own
	}
	for _, other := range broker.Dirs {
		if user := userOfLogDir(other, named); user.isEvident() {
			mayBeMountPoint := d.Meta().Absent() && len(d.Partitions) == 0 // which no repair may give to that user unasked
			user.certain = !mayBeMountPoint
			return user
		}
	}
	return own
}

// isEvident reports whether the user is certain, and isn't root, who may only have restored the checkpoints.
func (r *brokerUser) isEvident() bool { return r.certain && r.UID != 0 }

// userOfLogDir returns the user from --user, or infers one. A broker replaces its checkpoints every few
// seconds, so their owner is the user who last ran it, unless the log dir has changed owners since. Root
// is the last choice, because people restore files and start brokers as root by mistake.
func userOfLogDir(d *logdir.Dir, named *User) brokerUser {
	dir := objectAt(d.FS(), d.Path)
	// writers has the owners of the checkpoints.
	var writers []logdir.Access
	for _, e := range []*logdir.Entry{d.HighWatermarks, d.RecoveryPoints, d.LogStarts} {
		if e != nil {
			writers = append(writers, e.Access)
		}
	}
	// owners has the fallback candidates in order: the owners of the directory, of the checkpoints, and of Kafka's
	// other files.
	owners := append([]logdir.Access{dir.Access}, writers...)
	for _, e := range d.Files() {
		if e.ParsedName.Kind != logdir.KindUnknown {
			owners = append(owners, e.Access)
		}
	}
	if named != nil {
		return namedBrokerUser(named, owners, dir)
	}
	// The owner of a checkpoint goes ahead of them all, unless it can't write to the directory. That would show that
	// the directory's owner or mode has changed since this user ran the broker.
	if len(writers) > 0 && new(ownerOf(writers[0], dir)).may(mayWrite, dir) {
		owners = slices.Insert(owners, 0, writers[0])
	}
	// If all candidates are root, prefer a user to whom the ACL gives the directory.
	firstNonRoot := slices.IndexFunc(owners, func(a logdir.Access) bool { return a.UID != 0 })
	r := ownerOf(owners[max(0, firstNonRoot)], dir)
	if uid, ok := grantee(dir); ok && r.UID == 0 {
		r.UID = uid
	}
	r.readOnly = dir.Known && dir.Mode&0o222 == 0
	r.certain = !r.readOnly && slices.ContainsFunc(writers, func(a logdir.Access) bool { return a.UID == r.UID })
	return r
}

// namedBrokerUser returns the user from --user. If no groups were named, they are inferred from a file that the user
// owns, or else the group id is taken to equal the user id. owners has the owners of the log dir and its files.
func namedBrokerUser(named *User, owners []logdir.Access, dir object) (r brokerUser) {
	switch own := slices.IndexFunc(owners, func(a logdir.Access) bool { return a.UID == named.UID }); {
	case len(named.Groups) > 0:
		r = brokerUser{User: *named, allGroups: true, gid: named.Groups[0]}
	case own >= 0:
		r = ownerOf(owners[own], dir)
	default:
		r = brokerUser{User: User{named.UID, []uint32{named.UID}}, gid: named.UID}
		// If the directory is shared through a group that may write to it, new files get that group.
		if dir.acl().Group&mayWrite != 0 {
			r.gid = dir.GID
		}
	}
	r.certain = true
	return r
}

// grantee returns the user to whom the ACL of a log dir gives read, write and search permission, if there is
// exactly one.
func grantee(dir object) (uid uint32, ok bool) {
	users := dir.acl().Users
	maps.DeleteFunc(users, func(_ uint32, p xattr.Permissions) bool { return p != mayUse })
	if !dir.Known || len(users) != 1 {
		return 0, false
	}
	return slices.Collect(maps.Keys(users))[0], true
}

// Owner returns the user and the group that the broker's files should have.
func (d *Dir) Owner() logdir.Access {
	owner := d.Listing.FS().Access(d.Path)
	owner.UID, owner.GID = d.brokerUser.UID, d.brokerUser.gid
	return owner
}

// MayRead reports whether the broker can read a file, as far as that is known.
func (d *Dir) MayRead(path string) bool {
	return d.brokerUser.may(mayRead, objectAt(d.Listing.FS(), path))
}
