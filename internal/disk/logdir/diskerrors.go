package logdir

import (
	"slices"
	"sync"
)

// diskErrors collects the files that the disk has failed to read.
type diskErrors struct {
	mu    sync.Mutex
	paths []string // sorted
}

func (d *diskErrors) add(path string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i, known := slices.BinarySearch(d.paths, path); !known {
		d.paths = slices.Insert(d.paths, i, path)
	}
}

// DiskErrors returns the files that could be opened, but of which the disk has failed to read a part, sorted by path.
func (fsys *FS) DiskErrors() []string {
	if fsys == nil {
		return nil
	}
	fsys.diskErrors.mu.Lock()
	defer fsys.diskErrors.mu.Unlock()
	return slices.Clone(fsys.diskErrors.paths)
}
