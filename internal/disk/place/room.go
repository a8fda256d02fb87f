package place

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A repair must not run out of disk space halfway. This file adds up the bytes and inodes ("room")
// that its copies take and its removals free, in order, and compares the peak on each file system
// with what is available.

// Use is the room that a change takes on the file system of a directory. It is negative
// for room that becomes free.
type Use struct {
	dir           string
	bytes, inodes int64
}

// WithMargin adds a block for each file, for what the file system itself writes.
func (u Use) WithMargin() Use {
	u.bytes += u.inodes * block
	return u
}

// Meter predicts whether changes fit on their file systems. It measures each directory once.
type Meter struct {
	// Space, if not nil, replaces the call that asks the operating system for the free space at a path.
	Space func(path string) (logdir.Space, error)
	// Reserve also counts the room that only root may use.
	Reserve bool

	disks map[string]disk // by directory
	err   error           // from failed measurements; Check returns it
}

// disk is a file system, and a directory on it that exists.
type disk struct {
	logdir.Space
	dir string
}

// at returns the file system on which a directory is, or will be.
func (m *Meter) at(dir string) disk {
	d, measured := m.disks[dir]
	if measured {
		return d
	}
	if m.disks == nil {
		m.disks = make(map[string]disk)
	}
	if m.Space == nil {
		m.Space = spaceAt
	}
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		d = m.at(filepath.Dir(dir))
	} else {
		space, err := m.Space(dir)
		d, m.err = disk{space, dir}, errors.Join(m.err, err)
	}
	m.disks[dir] = d
	return d
}

// SameDisk reports whether two directories are on one file system.
func (m *Meter) SameDisk(a, b string) bool { return m.at(a).ID == m.at(b).ID }

// Takes returns the least room needed to create the files and directories of c.Tree at c.Path. A file whose content
// comes from memory has no source path, and counts with its full size.
func (m *Meter) Takes(c Copy) Use {
	u := Use{dir: filepath.Dir(c.Path)}
	for _, n := range c.Tree {
		source, size := c.Sources[n.Name], n.Size
		if info, err := os.Stat(source.Path); err == nil {
			if source.Link && m.SameDisk(filepath.Dir(source.Path), u.dir) { // a hard link takes no room
				continue
			}
			allocated := max(0, readonly.Stored(info)-source.Position)
			if tail, err := os.Stat(source.Tail); err == nil {
				allocated += readonly.Stored(tail)
			}
			size = min(size, allocated) // the holes of a sparse file take no room
		}
		u.bytes += inBlocks(size)
		u.inodes++
	}
	return u
}

// Frees returns the room that the removal of a tree frees. A file with another hard link frees
// nothing.
func (m *Meter) Frees(top string, t Tree) Use {
	u := Use{dir: filepath.Dir(top)}
	for _, n := range t {
		info, err := os.Lstat(n.In(top))
		if err != nil || logdir.StatOnDisk(info).Shared != nil {
			continue
		}
		u.bytes -= inBlocks(min(n.Size, readonly.Stored(info)))
		u.inodes--
	}
	return u
}

// inBlocks rounds a size up to whole blocks of 4 KiB.
func inBlocks(size int64) int64 { return (size + block - 1) / block * block }

// Check returns an error unless every file system has room for its uses, in their order.
func (m *Meter) Check(uses []Use) error {
	now, peak := make(map[string]Use), make(map[string]Use) // by file system
	for _, u := range uses {
		id := m.at(u.dir).ID
		now[id] = Use{bytes: now[id].bytes + u.bytes, inodes: now[id].inodes + u.inodes}
		peak[id] = Use{bytes: max(peak[id].bytes, now[id].bytes), inodes: max(peak[id].inodes, now[id].inodes)}
	}
	if m.err != nil {
		return m.err
	}
	for _, u := range uses {
		d := m.at(u.dir)
		if m.Reserve {
			d.Free += d.Reserved
		}
		switch needs := peak[d.ID]; {
		case d.Lacks(needs.bytes):
			return refuse(d.dir, "its disk has %s free, and needs %s more; make room on that disk first", text.Size(d.Free), text.Size(needs.bytes-d.Free))
		case d.Inodes > 0 && needs.inodes > d.FreeInodes: // Inodes is 0 if their number isn't limited
			return refuse(d.dir, "its disk needs %s; make room on that disk first", text.Count(needs.inodes-d.FreeInodes, "more free inode"))
		}
	}
	return nil
}
