package journal

import "time"

// Op is a kind of change.
type Op string

// The kinds of change.
const (
	OpPut      Op = "put"
	OpTruncate Op = "truncate"
	OpMoveAway Op = "move-away"
	OpChown    Op = "chown"
	OpPermit   Op = "permit"
)

// A repair describes what it does to the log dirs as a list of Changes. The functions here only build those
// descriptions. The journal applies them, and keeps the old files in its own directory so that the repair can
// be undone.

// Change is one change to an entry of a log directory or of a partition's directory. New files get
// the owner and mode of the file that they replace, or of their neighbours.
type Change struct {
	Op   Op
	Path string
	// Diverged means that the log of the partition, before the repair, ends in records that a later leader has replaced.
	// The new leader-epoch-checkpoint is then put in place after the segments. Otherwise a follower that starts after
	// an interrupted repair wouldn't truncate those records.
	Diverged bool
	// Recovered means that the next startup recovers the file's segment because of a crash, and so ignores its indexes.
	Recovered bool
	// Modified, if not zero, is the modification time for the new file.
	Modified time.Time

	from     string
	data     []byte
	size     int64 // after OpTruncate
	uid, gid int
}

// Put makes path a copy of the file or directory from. It creates the parent directory if necessary.
func Put(path, from string) Change { return Change{Op: OpPut, Path: path, from: from} }

// Write makes path a file with this content.
func Write(path string, data []byte) Change { return Change{Op: OpPut, Path: path, data: data} }

// Truncate shortens a file. If that can't be done in place, a copy of its beginning replaces it.
func Truncate(path string, size int64) Change {
	return Change{Op: OpTruncate, Path: path, from: path, size: size}
}

// MoveAway moves a file or a directory to the journal's directory. If other changes put files at or
// below the same path, those files replace it.
func MoveAway(path string) Change { return Change{Op: OpMoveAway, Path: path} }

// Chown changes the owner of a path and of everything below it. An id of −1 stays
// as it is. The path may be a log directory itself.
func Chown(path string, uid, gid int) Change {
	return Change{Op: OpChown, Path: path, uid: uid, gid: gid}
}

// Permit lets the owner read and write a path and everything below it.
func Permit(path string) Change { return Change{Op: OpPermit, Path: path, uid: -1, gid: -1} }

func (c Change) setsAccess() bool { return c.Op == OpChown || c.Op == OpPermit }
