package evidence

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/tier"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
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
	indexesPerSegment := map[statefile.UUID]int{}
	for i := range indexes {
		indexesPerSegment[indexes[i].SegmentID]++
	}
	for i := range indexes {
		index := &indexes[i]
		segment, listed := uploaded[index.SegmentID]
		if !listed {
			segment = tier.AnySegmentAt(index.BaseOffset)
		}
		fault, isRefused, err := cachedIndexFault(index, segment)
		if err != nil {
			f.reportUnreadCache(index.Path, err)
		}
		// Startup checks the indexes of a segment if it finds all three, and otherwise deletes them (RemoteIndexCache.init).
		failsStartup := isRefused && indexesPerSegment[index.SegmentID] == len(logdir.IndexKinds)
		damage := newMismatch(finding.Error, finding.RemoteIndexCached, index.Path,
			"consumers of this remote segment may stop, skip records or get aborted ones, also after a restart",
			"the cached index of a remote segment is damaged: "+fault)
		switch {
		case failsStartup:
			damage.Broker = "the broker checks this file at startup, and fails to start"
			damage.Detail.Harms = []finding.Harm{finding.StartupFails}
		case fault == "", segment.Deleted: // no consumer can reach a deleted segment
			continue
		}
		f.Faults = append(f.Faults, damage)
	}
}

// cachedIndexFault returns what is wrong with an index, or "". isRefused means that Kafka's own check fails too.
func cachedIndexFault(index *logdir.CachedIndex, segment remotelog.Segment) (fault string, isRefused bool, err error) {
	file, size, err := index.Open()
	if err != nil {
		return "", false, err
	}
	defer file.Close()
	if fault, err = tier.IndexFault(index.Kind, file, size, segment); fault == "" {
		return "", false, err
	}
	return fault, tier.KafkaRefuses(index.Kind, file, size, index.BaseOffset), nil
}

func (f *startupCheck) reportUnreadCache(path string, err error) {
	if evicted := logdir.IsDeletedByBroker(err); evicted {
		return
	}
	unread := finding.At(finding.IOError, path)
	unread.Message = err.Error()
	f.Faults = append(f.Faults, unread)
}
