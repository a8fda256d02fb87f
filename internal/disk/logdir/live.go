package logdir

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// kafsck may read a log directory while its broker is running. This file detects such a broker by its lock on .lock, so
// that its changes aren't reported as faults. No broker can be running on files in an archive; see packedlive.go for those.

// Locked reports whether a process holds the .lock, even a deleted one, or a hidden one whose broker has shown a sign
// of life (see hiddenlock.go). If that is unknown, it returns false, so that real damage isn't mistaken for a broker's
// unfinished write. The answer may be a second old (see lockanswers.go). Code that changes files must take the lock instead.
//
// Locked only says whether the files can change while they are read. Whether they are those of a running broker, as
// they can be in an archive too, is a question for package situation.
func (d *Dir) Locked() bool { return d != nil && d.Path != "" && d.FS().Locked(d.Path) }

// LockedNow is Locked after a new test, for a caller that wants to know whether a broker has just stopped.
func (d *Dir) LockedNow() bool {
	if d != nil {
		d.FS().retestLocks(d.Path)
	}
	return d.Locked()
}

// Locked is Dir.Locked for the directory that contains the partition.
func (p *Partition) Locked() bool {
	// If the partition's log directory wasn't listed, the lock is looked for in the parent directory.
	if d := p.shared.orNew().logDir; d != nil {
		return d.Locked()
	}
	return !p.FS().InArchive(p.Path) && p.FS().Locked(Parent(p.Path))
}

// MayOutliveLog reports whether it is normal for an index to have no log. A broker renames and deletes the files of a
// segment one by one, so that is normal while it runs, and for a name with a suffix such as .deleted. The cache of
// remote indexes, whose names include a remote segment id, has no logs at all.
func (e *Entry) MayOutliveLog() bool {
	if e.ParsedName.Suffix != NoSuffix || e.ParsedName.RemoteID != "" {
		return true
	}
	return e.Partition().Locked() || e.Partition().packedWhileRunning()
}

// LockedNear is Dir.Locked for any path: a log directory, a partition directory, a
// file in one, or a file next to them.
func (fsys *FS) LockedNear(path string) bool {
	return !fsys.InArchive(path) && slices.ContainsFunc(possibleLogDirs(path), fsys.Locked)
}

// possibleLogDirs returns the directories whose lock may cover a path, beginning with the one that most paths share.
func possibleLogDirs(path string) []string { return []string{Parent(Parent(path)), Parent(path), path} }

// Locked is Dir.Locked for a directory that needn't be listed, or even exist.
func (fsys *FS) Locked(dir string) bool {
	holder, err := fsys.holderOf(dir)
	return err == nil && holder.Held
}

// mayBeServed reports whether a broker may be running on a file. Unlike LockedNear, it returns true if that is unknown:
// for a whole disk, if the lock can't be queried, or if a mount hides the log dir, as it can in a container.
func (fsys *FS) mayBeServed(path string) bool {
	if fsys.InArchive(path) {
		return false
	}
	target, err := filepath.EvalSymlinks(path)
	return err != nil || fsys.mayBeLocked(path) || fsys.mayBeLocked(target) || !showsLogDir(target)
}

// mayBeLocked reports whether another process may hold the lock of one of the two directories above a file.
func (fsys *FS) mayBeLocked(file string) bool {
	return slices.ContainsFunc([]string{Parent(file), Parent(Parent(file))}, func(dir string) bool {
		holder, err := fsys.holderOf(dir)
		return err != nil || holder.Held
	})
}

// showsLogDir reports whether a path is a regular file, whose directory is no mount point.
func showsLogDir(path string) bool {
	file, errOfFile := os.Stat(path)
	dir, errOfDir := os.Stat(Parent(path))
	above, errAbove := os.Stat(Parent(Parent(path)))
	if errors.Join(errOfFile, errOfDir, errAbove) != nil {
		return false
	}
	return file.Mode().IsRegular() && StatOnDisk(dir).inode.device == StatOnDisk(above).inode.device
}

// Relist lists the partition again. The error is a GoneError if a running broker has deleted it, unless the user has
// named it or one of its files.
func (p *Partition) Relist() (*Partition, error) {
	now, err := p.FS().Partition(p.Path)
	now.copyName(p)
	now.Link = p.Link
	before := p.shared.orNew()
	now.shared.logDir = before.logDir
	now.shared.laterLogDir = before.laterLogDir
	now.shared.isNamed = before.isNamed
	if before.isNamed {
		return now, err
	}
	return now, p.FS().noteIfGone(before.explainMissing(p.Path, err))
}

// RelistAfter is Relist with the checkpoints of later, which is a result of Dir.Relist for the partition's log dir.
func (p *Partition) RelistAfter(later *Dir) (*Partition, error) {
	now, err := p.Relist()
	now.shared.laterLogDir = later
	return now, err
}

// Relist lists the log dir again, and reads its checkpoints at once, so that they are older than any log that the
// caller reads afterwards. The FS keeps its earlier listing.
func (d *Dir) Relist() *Dir {
	now := d.FS().listLogDirNow(d.Path)
	for _, kind := range Checkpoints {
		now.Checkpoint(kind)
	}
	return now
}
