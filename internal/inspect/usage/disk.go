package usage

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text/jsonvalue"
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
		d := Disk{Type: "usage-disk", Path: path, Size: space.Size, Free: space.Free, Reserved: space.Reserved, FreeInodes: -1, ReadOnly: space.ReadOnly}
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
