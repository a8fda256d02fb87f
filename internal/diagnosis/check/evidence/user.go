package evidence

import (
	"cmp"
	"errors"
	"os/user"
	"strconv"
	"strings"
)

// User is the account that a broker runs as. The zero value is root.
type User struct {
	UID uint32
	// Groups has the primary group first. If it is empty, the groups are unknown.
	Groups []uint32
}

// ParseUser parses the value of --user, USER[:GROUP,...], for the check of file permissions. Names must exist on this
// machine. Numeric ids need not, because they may only exist in the broker's container.
func ParseUser(spec string) (*User, error) {
	name, list, hasGroups := strings.Cut(spec, ":")
	var groups []string
	if hasGroups {
		groups = strings.Split(list, ",")
	}
	if account, err := user.Lookup(name); err == nil {
		name = account.Uid
		if !hasGroups {
			more, _ := account.GroupIds() // on an error, the check assumes fewer permissions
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
		u.Groups = append(u.Groups, uint32(gid))
		err = cmp.Or(err, wrong)
	}
	if err != nil {
		return nil, errors.New("expected USER or USER:GROUP, as numbers or as names on this machine")
	}
	return u, nil
}
