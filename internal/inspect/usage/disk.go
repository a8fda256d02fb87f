package usage

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Disk is a file system that holds some of the paths.
type Disk struct {
	Type string `json:"type"` // usage-disk
	Path string `json:"path"` // the first of the checked paths that is on it
	Size int64  `json:"size"`
	Free int64  `json:"free"`
	// Reserved is free space that only root may use. Free doesn't include it.
	Reserved int64 `json:"reserved"`
	// FreeInodes is −1 if their number isn't limited. It is no Kafka offset: the type only makes −1 null in
	// JSON.
	FreeInodes jsonvalue.Offset `json:"freeInodes"`
	ReadOnly   bool             `json:"readOnly"`

	id string // identifies the file system
}

// Used returns the bytes of all files on the disk, whoever owns them.
func (d *Disk) Used() int64 { return d.Size - d.Free - d.Reserved }

// disksOf returns each file system that the targets use once, and skips those that don't report their size.
func disksOf(fsys *logdir.FS, targets []*logdir.Target) (disks []Disk) {
	seen := map[string]bool{}
	for _, path := range pathsOnDisks(targets) {
		space, err := fsys.Space(path)
		if err != nil || space.Size == 0 || seen[space.ID] {
			continue
		}
		seen[space.ID] = true
		d := Disk{Type: "usage-disk", Path: path, Size: space.Size, Free: space.Free, Reserved: space.Reserved, FreeInodes: -1, ReadOnly: space.ReadOnly, id: space.ID}
		if space.Inodes > 0 {
			d.FreeInodes = jsonvalue.Offset(space.FreeInodes)
		}
		disks = append(disks, d)
	}
	return disks
}

// pathsOnDisks returns a path on each disk that the targets use. A log dir can span several disks, if
// some of its partition directories are on another file system.
func pathsOnDisks(targets []*logdir.Target) (paths []string) {
	for _, t := range targets {
		paths = append(paths, t.Path)
		if t.LogDir == nil {
			continue
		}
		for _, volume := range t.LogDir.Volumes() {
			paths = append(paths, volume.Path)
		}
	}
	return paths
}

// freeShare returns the part of the disk that the broker can still use, from 0 to 1.
func (d *Disk) freeShare() float64 {
	if d.FreeInodes == 0 {
		return 0
	}
	return float64(d.Free) / float64(d.Size)
}

// Fullest returns the disk on which Free frees space, or nil if there is no choice. Deleting records on another disk
// wouldn't help the full one.
func (r *Report) Fullest() *Disk {
	if len(r.Disks) < 2 {
		return nil
	}
	return new(slices.MinFunc(r.Disks, func(a, b Disk) int { return cmp.Compare(a.freeShare(), b.freeShare()) }))
}

func (s *scan) isOnFullestDisk(path string) bool {
	fullest := s.report.Fullest()
	if fullest == nil {
		return true
	}
	space, err := s.store.FS().Space(path)
	return err == nil && space.ID == fullest.id
}

// namedTargets returns the targets without the broker's other log dirs, which the configuration has added to those that
// the user named. The others only supply the groups and the metadata.
func namedTargets(from *store.Store) []*logdir.Target {
	return slices.DeleteFunc(slices.Clone(from.Targets()), func(t *logdir.Target) bool { return isOtherDisk(from, t.LogDir) })
}

func isOtherDisk(from *store.Store, d *logdir.Dir) bool {
	if d == nil || from.Properties() == nil || len(from.GivenPaths()) == 0 {
		return false
	}
	isConfigured := slices.ContainsFunc(from.Properties().Dirs(), func(dir string) bool { return isWithin(d.Path, dir) })
	isNamed := slices.ContainsFunc(from.GivenPaths(), func(given string) bool { return isWithin(d.Path, given) })
	return from.IsTarget(d) && isConfigured && !isNamed
}

// isWithin reports whether a path is a directory or is below it, as a log dir may be below its mount point.
func isWithin(path, dir string) bool {
	if path == dir || logdir.Same(path, dir) {
		return true
	}
	parent := filepath.Dir(path)
	return parent != path && isWithin(parent, dir)
}
