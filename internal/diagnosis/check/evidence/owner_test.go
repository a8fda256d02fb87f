package evidence

import (
	"io/fs"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Files that the broker can't use are found, whichever user runs the test.
func TestOwner(t *testing.T) {
	const log, snapshot = "00000000000000000000.log", "00000000000000000007-0000000001.checkpoint"
	for _, c := range []struct {
		name     string
		uid, gid uint32
		mode     fs.FileMode
		denied   bool
	}{
		{log, 1000, 1000, 0o644, false}, {log, 0, 0, 0o644, true}, {log, 0, 1000, 0o664, false}, {log, 0, 2000, 0o664, false},
		{log, 1000, 1000, 0o466, true}, {log + ".swap", 0, 0, 0o644, true}, {log + ".deleted", 0, 0, 0o644, false}, {log + ".deleted", 0, 0, 0o600, true},
		{snapshot, 1000, 1000, 0o400, false}, {snapshot, 0, 0, 0o400, true},
		{"partition.metadata", 0, 0, 0o644, false}, {"leader-epoch-checkpoint.tmp", 0, 0, 0o644, true},
		{".lock", 0, 0, 0o644, true}, {"notes.txt", 0, 0, 0o644, false}, {"notes.txt", 0, 0, 0o600, true}, {"old", 0, 0, fs.ModeDir | 0o700, false},
	} {
		d := NewDir(new(logdir.Dir), Setup{User: &User{1000, []uint32{1000, 2000}}})
		f := d.denied("", []logdir.Entry{{ParsedName: logdir.ParseName(c.name), Access: logdir.Access{UID: c.uid, GID: c.gid, Mode: c.mode, Known: true}}}, needsInPartition, 0)
		if (f != nil) != c.denied || f != nil && (f.Code != finding.OwnerMismatch || f.Severity != finding.Error) {
			t.Errorf("%+v: %+v", c, f)
		}
	}
}
