package evidence

import (
	"cmp"
	"errors"
	"io/fs"
	"os/user"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir"
)

// User is the account that a broker runs as. The zero value is root.
type User struct {
	UID uint32
	// Groups has the primary group first. If it is empty, the files show the groups.
	Groups []uint32
}

// ParseUser parses USER[:GROUP,...], by names or numbers. Numbers aren't looked up: they
// may be those of a container.
func ParseUser(spec string) (*User, error) {
	name, list, hasGroups := strings.Cut(spec, ":")
	var groups []string
	if hasGroups {
		groups = strings.Split(list, ",")
	}
	if account, err := user.Lookup(name); err == nil {
		if name = account.Uid; !hasGroups {
			more, _ := account.GroupIds() // without them, less is allowed
			groups = append([]string{account.Gid}, more...)
		}
	}
	uid, err := strconv.ParseUint(name, 10, 32)
	u := &User{UID: uint32(uid)}
	for _, name := range groups {
		if group, err := user.LookupGroup(name); err == nil {
			name = group.Gid
		}
		gid, wrong := strconv.ParseUint(name, 10, 32)
		u.Groups, err = append(u.Groups, uint32(gid)), cmp.Or(err, wrong)
	}
	if err != nil {
		return nil, errors.New("want USER or USER:GROUP, as numbers or as names on this machine")
	}
	return u, nil
}

// The permissions that a broker needs, as bits for "others".
const (
	mayRead  fs.FileMode = 0o4
	mayWrite fs.FileMode = 0o2
	mayEnter fs.FileMode = 0o1
)

// may reports whether the user has permissions on a file, or they are unknown.
func (u *User) may(need fs.FileMode, a logdir.Access) bool {
	switch {
	case !a.Known || u.UID == 0:
		return true
	case a.UID == u.UID:
		need <<= 6
	case slices.Contains(u.Groups, a.GID):
		need <<= 3
	}
	return a.Mode&need == need
}

// runner is the user of a log dir's broker.
type runner struct {
	User
	// sure means that the user was named, or has written the checkpoints.
	sure bool
	// readOnly means that nobody may write the log dir: it is a protected copy.
	readOnly bool
}

// runnerOf returns the named user, or infers one. A broker replaces its checkpoints every
// few seconds, so their owner ran it last, unless the log dir was given to somebody else
// since. Root counts last: people restore and start as root by mistake.
func runnerOf(d *logdir.Dir, named *User) runner {
	dir := d.FS().Access(d.Path)
	var writers []logdir.Access
	for _, e := range []*logdir.Entry{d.HighWatermarks, d.RecoveryPoints, d.LogStarts} {
		if e != nil {
			writers = append(writers, e.Access)
		}
	}
	owners := append([]logdir.Access{dir}, writers...)
	for _, e := range d.Files() {
		if e.File.Kind != logdir.KindUnknown {
			owners = append(owners, e.Access)
		}
	}
	// A volume is shared with a pod through the group of its top directory.
	as := func(a logdir.Access) *User { return &User{a.UID, []uint32{a.GID, dir.GID}} }
	if named != nil {
		r := runner{User: *named, sure: true}
		if len(r.Groups) == 0 {
			r.Groups = []uint32{r.UID}
			if i := slices.IndexFunc(owners, func(a logdir.Access) bool { return a.UID == r.UID }); i >= 0 {
				r.User = *as(owners[i])
			}
		}
		return r
	}
	if len(writers) > 0 && as(writers[0]).may(mayWrite, dir) {
		owners = slices.Insert(owners, 0, writers[0])
	}
	owner := owners[max(0, slices.IndexFunc(owners, func(a logdir.Access) bool { return a.UID != 0 }))]
	readOnly := dir.Known && dir.Mode&0o222 == 0
	return runner{*as(owner), !readOnly && slices.ContainsFunc(writers, func(a logdir.Access) bool { return a.UID == owner.UID }), readOnly}
}

// Owner returns the user and the group that the broker's files should have.
func (d *Dir) Owner() logdir.Access {
	owner := d.Listing.FS().Access(d.Path)
	owner.UID, owner.GID = d.runner.UID, d.runner.Groups[0]
	return owner
}
