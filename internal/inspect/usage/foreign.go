package usage

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// ForeignFile is a file or a directory in a log dir that no broker uses, such as a heap dump or a server.log. It is never
// proposed for deletion, because it may be somebody's only backup.
type ForeignFile struct {
	Type  string `json:"type"` // usage-foreign
	Path  string `json:"path"`
	Bytes int64  `json:"bytes"`
}

// noteForeign adds some entries of a directory to the report. sizes has the size of each, by name.
func (s *scan) noteForeign(dir string, entries []logdir.Entry, sizes map[string]int64) {
	if len(entries) == 0 || !s.isOnFullestDisk(dir) {
		return
	}
	for _, e := range entries {
		if bytes := sizes[e.Name]; bytes > 0 {
			s.report.Foreign = append(s.report.Foreign, ForeignFile{"usage-foreign", filepath.Join(dir, e.Name), bytes})
		}
	}
}

// ForeignWorthMoving returns the foreign files and their total size, if that is a noticeable part of the missing bytes.
// The total counts, because many rotated log files fill a disk as well as one heap dump.
func (r *Report) ForeignWorthMoving(missing int64) (files []ForeignFile, bytes int64) {
	for _, f := range r.Foreign {
		bytes += f.Bytes
	}
	if !isNoticeable(bytes, missing) {
		return nil, 0
	}
	return r.Foreign, bytes
}
