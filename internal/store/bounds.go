package store

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/logdir"
)

// Bounds say where a partition begins.
type Bounds struct {
	// LogStart is the first offset that a consumer can fetch, LocalStart the first one
	// on this disk. They differ only for a tiered topic.
	LogStart, LocalStart int64
}

// Remote reports whether an offset from first to last is only in remote storage. kafsck
// can't see whether it was uploaded, or whether the bucket still has it.
func (b Bounds) Remote(first, last int64) bool {
	return max(first, b.LogStart) <= min(last, b.LocalStart-1)
}

// Tiered reports whether any offset is only in remote storage.
func (b Bounds) Tiered() bool { return b.LogStart < b.LocalStart }

// RemoteNote names the remote offsets of a partition that is Tiered.
func (b Bounds) RemoteNote() string {
	return fmt.Sprintf("offsets %d to %d are in remote storage if they were uploaded (tiered topic), not on this disk", b.LogStart, b.LocalStart-1)
}

// Bounds returns where a partition begins. A broker takes the log start offset from log-start-offset-checkpoint,
// and raises it to the base offset of its first segment, unless the topic is tiered (LogLoader.load).
func (s *Store) Bounds(p *logdir.Partition) Bounds {
	start, listed := p.Checkpointed(logdir.KindLogStarts)
	if p.ParsedName.Marker.IsDeleteOrStray() {
		start, listed = 0, false // the entry belongs to another directory of that name
	}
	start = max(start, 0)
	b := Bounds{start, max(start, p.FirstBase())}
	// The checkpointed start is below the first segment. Without tiered storage, the offsets between them are
	// gone.
	if b.Tiered() && !s.tiered(p, listed) {
		b.LogStart = b.LocalStart
	}
	return b
}

// tiered reports whether the KRaft metadata enables tiered storage for a partition. Without metadata for the
// topic, as with ZooKeeper, two signs must agree: the log dir has a cache of remote indexes, and its checkpoint
// has an entry for the partition (listed). The caller has checked that this entry is below the first segment.
func (s *Store) tiered(p *logdir.Partition, listed bool) bool {
	if c := s.Config(p); c.Topic != nil {
		return c.RemoteStorage.Value
	}
	return listed && p.LogDir().RemoteIndexCache != nil
}
