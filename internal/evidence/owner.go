package evidence

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// user is the user that the broker runs as: the owner of the log dir.
type user struct {
	logdir.Access
	// writes reports whether this user can write the checkpoints, as the broker
	// does every few seconds. If not, the broker runs as another user, and only
	// files that the owner can't even read are reported.
	writes bool
}

// Owner returns the owner of the log dir.
func (d *Dir) Owner() logdir.Access { return d.user.Access }

func newUser(d *logdir.Dir) user {
	u := user{Access: d.FS().Access(d.Path)}
	for _, e := range []*logdir.Entry{d.RecoveryPoints, d.HighWatermarks, d.LogStarts, d.CleanerOffsets} {
		u.writes = u.writes || e != nil && e.Access.Known && e.Access.Allows(u.Access, true)
	}
	return u
}

// owner reports files that the owner of the log dir can't use.
func (a *account) owner() {
	user := a.dir.user
	var first *finding.Finding
	see := func(path string, access logdir.Access) {
		switch {
		case access.Allows(user.Access, user.writes):
		case first != nil:
			first.Detail.Count = first.Count() + 1
		default:
			f := finding.At(finding.OwnerMismatch, path)
			f.Message = fmt.Sprintf("it belongs to user %d (%s); user %d, who owns the log dir, can't read and write it", access.UID, access.Mode, user.UID)
			f.Broker = "fails with AccessDeniedException at the next start, and the log dir goes offline"
			first = &f
		}
	}
	see(a.p.Path, a.p.FS().Access(a.p.Path))
	for _, e := range a.p.Files() {
		see(e.Path, e.Access)
	}
	if first != nil {
		a.Findings = append(a.Findings, *first)
	}
}
