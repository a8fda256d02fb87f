package logdir

import (
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// CachedIndex is an index of a remote segment that a broker has downloaded into RemoteIndexCacheDir. Its name is the
// segment's base offset and id, as in 360_kQ4aofEEQCa2bRgcXdQe3w.index.
type CachedIndex struct {
	Entry
	Kind       indexfile.Kind
	BaseOffset int64
	SegmentID  statefile.UUID
}

// CachedIndexes lists the log dir's RemoteIndexCache. It leaves out unfinished downloads and evicted files, which
// have another suffix.
func (d *Dir) CachedIndexes() ([]CachedIndex, error) {
	if d.RemoteIndexCache == nil {
		return nil, nil
	}
	l, err := d.FS().readDir(d.RemoteIndexCache.Path)
	l.shareState()
	var indexes []CachedIndex
	for _, e := range l.files {
		if index, ok := parseCachedIndex(e); ok {
			indexes = append(indexes, index)
		}
	}
	return indexes, err
}

func parseCachedIndex(e Entry) (CachedIndex, bool) {
	suffix := filepath.Ext(e.Name)
	offsetText, idText, _ := strings.Cut(strings.TrimSuffix(e.Name, suffix), "_")
	base, offsetErr := strconv.ParseInt(offsetText, 10, 64)
	id, idErr := statefile.ParseUUID(idText)
	if offsetErr != nil || idErr != nil || base < 0 {
		return CachedIndex{}, false
	}
	for _, kind := range []indexfile.Kind{indexfile.Offset, indexfile.Time, indexfile.Txn} {
		if suffix == kind.Suffix() {
			return CachedIndex{Entry: e, Kind: kind, BaseOffset: base, SegmentID: id}, true
		}
	}
	return CachedIndex{}, false
}
