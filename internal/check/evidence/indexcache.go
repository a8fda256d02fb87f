package evidence

import (
	"errors"
	"io/fs"

	"github.com/kafsck/kafsck/internal/check/tier"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics/remotelog"
)

// checkIndexCache checks the indexes of remote segments that the broker has downloaded. It keeps them across
// restarts, and uses them even after the objects in remote storage have been repaired.
func (f *startupCheck) checkIndexCache() {
	indexes, err := f.Listing.CachedIndexes()
	if err != nil {
		f.reportUnreadCache(f.Listing.RemoteIndexCache.Path, err)
	}
	if len(indexes) == 0 {
		return
	}
	uploaded := f.setup.RemoteLogMetadata(f.Listing).Segments()
	for i := range indexes {
		index := &indexes[i]
		segment, listed := uploaded[index.SegmentID]
		if !listed {
			segment = tier.AnySegmentAt(index.BaseOffset)
		}
		if segment.Deleted {
			continue // no consumer can reach it
		}
		fault, err := cachedIndexFault(index, segment)
		if err != nil {
			f.reportUnreadCache(index.Path, err)
		}
		if fault != "" {
			f.reportError(finding.RemoteIndexCached, index.Path,
				"consumers of this remote segment may stop, skip records or get aborted ones, also after a restart",
				"the cached index of a remote segment is damaged: %s", fault)
		}
	}
}

func cachedIndexFault(index *logdir.CachedIndex, segment remotelog.Segment) (string, error) {
	file, size, err := index.Open()
	if err != nil {
		return "", err
	}
	defer file.Close()
	return tier.IndexFault(index.Kind, file, size, segment)
}

func (f *startupCheck) reportUnreadCache(path string, err error) {
	if evicted := f.BrokerRunning && errors.Is(err, fs.ErrNotExist); evicted {
		return
	}
	unread := finding.At(finding.IOError, path)
	unread.Message = err.Error()
	f.Faults = append(f.Faults, unread)
}
