package xattr

import (
	"cmp"
	"encoding/binary"
	"io/fs"
	"maps"
	"math"
	"slices"
)

// Permissions are what one entry of an ACL allows: three bits, as in a mode.
type Permissions uint16

// The permissions.
const (
	MayRead  Permissions = 0o4
	MayWrite Permissions = 0o2
	MayEnter Permissions = 0o1
)

// ACL says who may use a file (acl(5)). A plain mode is an ACL without named users and
// groups. The mask is applied to the entries that it limits, and isn't kept.
type ACL struct {
	Owner, Group, Others Permissions
	Users, Groups        map[uint32]Permissions
}

// Linux stores an ACL in the extended attribute system.posix_acl_access (AccessACL). Its value is a version, followed
// by entries that are sorted by tag and id.
const (
	aclVersion = 2
	headerSize = 4
	entrySize  = 8
	noID       = math.MaxUint32

	tagOwner      = 0x01
	tagNamedUser  = 0x02
	tagGroup      = 0x04
	tagNamedGroup = 0x08
	tagMask       = 0x10
	tagOthers     = 0x20
)

// ReadACL returns the ACL of the file at path, which has this mode. If it can't be read, the result
// is derived from the mode alone.
func ReadACL(path string, mode fs.FileMode) ACL {
	value, _ := get(path, AccessACL)
	return ParseACL(value, mode)
}

// ParseACL returns the ACL of a file with this value of AccessACL, which may be nil,
// after a chmod to mode. With an ACL, the mode's bits for the group are the mask.
func ParseACL(value []byte, mode fs.FileMode) ACL {
	a := ACL{Owner: Permissions(mode >> 6 & 7), Group: Permissions(mode >> 3 & 7), Others: Permissions(mode & 7)}
	mask := a.Group
	// Linux ignores an ACL whose mask is empty.
	if mask == 0 || len(value) < headerSize || binary.LittleEndian.Uint32(value) != aclVersion {
		return a
	}
	for entry := value[headerSize:]; len(entry) >= entrySize; entry = entry[entrySize:] {
		allowed, id := Permissions(binary.LittleEndian.Uint16(entry[2:]))&mask, binary.LittleEndian.Uint32(entry[4:])
		switch binary.LittleEndian.Uint16(entry) {
		case tagNamedUser:
			a.Users = with(a.Users, id, allowed)
		case tagGroup:
			a.Group = allowed
		case tagNamedGroup:
			a.Groups = with(a.Groups, id, allowed)
		}
	}
	return a
}

// with returns a copy of named entries in which id has these permissions.
func with(named map[uint32]Permissions, id uint32, p Permissions) map[uint32]Permissions {
	all := map[uint32]Permissions{}
	maps.Copy(all, named)
	all[id] = p
	return all
}

// Extended reports whether a mode can't express the ACL.
func (a ACL) Extended() bool { return len(a.Users)+len(a.Groups) > 0 }

// Plain returns the mode that is left without the named users and groups.
func (a ACL) Plain() fs.FileMode { return fs.FileMode(a.Owner<<6 | a.Group<<3 | a.Others) }

// Bytes returns the value of AccessACL.
func (a ACL) Bytes() []byte {
	value, mask := binary.LittleEndian.AppendUint32(nil, aclVersion), a.Group
	add := func(tag uint16, p Permissions, id uint32) {
		value = binary.LittleEndian.AppendUint16(value, tag)
		value = binary.LittleEndian.AppendUint16(value, uint16(p))
		value = binary.LittleEndian.AppendUint32(value, id)
	}
	addNamed := func(tag uint16, named map[uint32]Permissions) {
		for _, id := range slices.Sorted(maps.Keys(named)) {
			add(tag, named[id], id)
			mask |= named[id]
		}
	}
	add(tagOwner, a.Owner, noID)
	addNamed(tagNamedUser, a.Users)
	add(tagGroup, a.Group, noID)
	addNamed(tagNamedGroup, a.Groups)
	add(tagMask, cmp.Or(mask, MayEnter), noID) // Linux ignores an ACL whose mask is empty
	add(tagOthers, a.Others, noID)
	return value
}

// Map returns the ACL with each entry changed by f.
func (a ACL) Map(f func(Permissions) Permissions) ACL {
	b := ACL{Owner: f(a.Owner), Group: f(a.Group), Others: f(a.Others), Users: maps.Clone(a.Users), Groups: maps.Clone(a.Groups)}
	for _, named := range []map[uint32]Permissions{b.Users, b.Groups} {
		for id, p := range named {
			named[id] = f(p)
		}
	}
	return b
}

// Owners are the user and the group that a file belongs to.
type Owners struct{ UID, GID uint32 }

// Allows reports whether a user in these groups has all permissions of need on a file.
// The first class that applies decides: the owner, a named user, the groups, the others.
func (a ACL) Allows(need Permissions, file Owners, uid uint32, groups []uint32) bool {
	enough := func(p Permissions) bool { return p&need == need }
	if uid == file.UID {
		return enough(a.Owner)
	}
	if p, named := a.Users[uid]; named {
		return enough(p)
	}
	var granted []Permissions
	for _, gid := range groups {
		if gid == file.GID {
			granted = append(granted, a.Group)
		}
		if p, named := a.Groups[gid]; named {
			granted = append(granted, p)
		}
	}
	if granted == nil {
		return enough(a.Others)
	}
	return slices.ContainsFunc(granted, enough)
}

// Gate is a file or directory for which a user needs a permission to get at some data.
type Gate struct {
	ACL
	Owners
	Need Permissions
}

// Behind returns the ACL of a file of this group, without the entries that may apply to a user whom the gate keeps out.
// Who belongs to which group is unknown, so an entry only stays if the gate admits everybody, or the same user or group.
// The owner's entry stays, and so do those with a permission in keep.
func (a ACL) Behind(gate Gate, group uint32, keep Permissions) ACL {
	refuses := func(p Permissions) bool { return p&gate.Need != gate.Need }
	refusesAny := func(named map[uint32]Permissions) bool {
		return slices.ContainsFunc(slices.Collect(maps.Values(named)), refuses)
	}
	refusesSomeUser := refusesAny(gate.Users)
	if !refuses(gate.Group) && !refuses(gate.Others) && !refusesSomeUser && !refusesAny(gate.Groups) {
		return a
	}
	admitsGroup := func(gid uint32) bool {
		isAdmittedAsOwner := gid == gate.GID && !refuses(gate.Group)
		isAdmitted := isAdmittedAsOwner || !refuses(gate.Groups[gid])
		return isAdmitted && !refusesSomeUser
	}
	onlyIf := func(isAdmitted bool, p Permissions) Permissions {
		if isAdmitted || p&keep != 0 {
			return p
		}
		return 0
	}
	b := ACL{Owner: a.Owner, Group: onlyIf(admitsGroup(group), a.Group), Others: onlyIf(false, a.Others)}
	for uid, p := range a.Users {
		b.Users = with(b.Users, uid, onlyIf(uid == gate.UID || !refuses(gate.Users[uid]), p))
	}
	for gid, p := range a.Groups {
		b.Groups = with(b.Groups, gid, onlyIf(admitsGroup(gid), p))
	}
	return b
}

// Mode returns the mode of a file with this ACL. Its bits for the group are the mask.
func (a ACL) Mode() fs.FileMode {
	for _, named := range []map[uint32]Permissions{a.Users, a.Groups} {
		for _, p := range named {
			a.Group |= p
		}
	}
	return a.Plain()
}

// HandOver returns the ACL with which everybody can go on using a file that gets other
// owners. For example, if user 1001 replaces rw-rw-r-- of 1000:2000 by a file of
// 1001:1001, the result is user:1000:rw-, group:2000:rw-, and r-- for the group 1001.
func (a ACL) HandOver(from, to Owners) ACL {
	if to.UID != from.UID {
		if from.UID != 0 { // root needs no entry
			a.Users = with(a.Users, from.UID, a.Owner)
		}
		a.Owner |= a.Users[to.UID] | MayRead | MayWrite // an owner can take these anyway
	}
	groupMatters := a.Group != a.Others || len(a.Groups) > 0
	if to.GID != from.GID && groupMatters {
		a.Groups = with(a.Groups, from.GID, a.Groups[from.GID]|a.Group)
		a.Group = a.Others
		if p, named := a.Groups[to.GID]; named {
			a.Group = p
		}
	}
	return a
}
