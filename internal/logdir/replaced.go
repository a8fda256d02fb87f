package logdir

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
)

// deletedFiles is the result of brokerlock.Holder.DeletedFiles.
type deletedFiles struct {
	paths []string
	known bool
}

// MayHaveBeenReplaced reports whether the broker that holds the lock may be using a deleted file in place of one of the
// partition's files. That is so after somebody has deleted a log, and has put a copy in its place.
func (p *Partition) MayHaveBeenReplaced(file string) bool {
	if !p.Locked() {
		return false
	}
	logDir := Parent(p.Path)
	deleted := remember(&cmp.Or(p.FS(), new(FS)).deletedFiles, logDir, func() (d deletedFiles) {
		if holder, err := brokerlock.Of(logDir); err == nil {
			d.paths, d.known = holder.DeletedFiles()
		}
		return d
	})
	// The broker may reach its log dir by another path, so only the names are compared.
	return !deleted.known || slices.ContainsFunc(deleted.paths, func(path string) bool { return filepath.Base(path) == filepath.Base(file) })
}
