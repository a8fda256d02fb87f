package usage

import (
	"sort"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// A broker preallocates the indexes of an active segment as sparse files, which take almost no space. Many tools copy
// their holes as zeros, so a restore can add 20 MiB to each partition. This file measures those zeros.

// storedZeros returns the disk space that the indexes of the active segment take after their last entries.
func (l *log) storedZeros() (bytes int64) {
	for _, active := range l.segments[max(0, len(l.segments)-1):] {
		for _, e := range active.FilesAndSnapshot() {
			if e.ParsedName.Kind.IsIndex() {
				bytes += storedZerosOf(e)
			}
		}
	}
	return bytes
}

// storedZerosOf finds the end of the entries by a binary search, which only reads a few blocks. The result is only a hint, so
// what can't be read doesn't count.
func storedZerosOf(index *logdir.Entry) int64 {
	const blockBytes = 4096
	f, _, err := index.Open()
	if err != nil {
		return 0
	}
	defer f.Close()
	stored := int(index.AllocatedBytes / blockBytes) // in a sparse index, those are the blocks with entries
	used := sort.Search(stored, func(i int) bool {
		var block [blockBytes]byte
		_, err := f.ReadAt(block[:], int64(i)*blockBytes)
		return err == nil && block == [blockBytes]byte{}
	})
	return int64(stored-used) * blockBytes
}

// releaseZeros returns the step that frees StoredZeros. It has no command of its own, because those must work with BusyBox, which
// can't make a file sparse.
func (r *Report) releaseZeros() advice.Step {
	return advice.Do("to free " + text.Size(r.StoredZeros) + " without changing any data, release the zeros that a copy or a restore has written " +
		"into preallocated indexes. While the broker is stopped, run util-linux's fallocate -d FILE for each .index and .timeindex")
}
