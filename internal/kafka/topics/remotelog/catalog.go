package remotelog

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Key identifies a partition of a user's topic.
type Key struct {
	TopicID   statefile.UUID
	Partition int32
}

// Segment is a segment whose upload has finished.
type Segment struct {
	ID           statefile.UUID
	Offsets      offsets.Span
	Size         int64 // of the .log, in bytes
	MaxTimestamp int64
	Broker       int32 // the leader that uploaded it
	// Epochs are the leader epochs of its offsets.
	Epochs []statefile.EpochEntry
	// HasAborts means that its .txnindex is known to have entries. Only Library.Segments sets it.
	HasAborts bool
	// Deleted means that Kafka has begun to delete the segment from remote storage, usually because of retention.
	Deleted bool

	// startedAt is the broker's time when the upload began. txnIndexEmpty is the field of that name, which releases before 4.0
	// don't have.
	startedAt     int64
	txnIndexEmpty bool
}

// reachable returns the offsets that a broker can look up in the segment. Its epochs begin later than its batches if the log
// start was already inside it when it was uploaded.
func (s Segment) reachable() offsets.Span {
	span := s.Offsets
	if len(s.Epochs) > 0 && span.Has(s.Epochs[0].StartOffset) {
		span.First = s.Epochs[0].StartOffset
	}
	return span
}

// Catalog lists the uploads of one partition. In the zero Catalog, nothing is known.
type Catalog struct {
	// Path is the directory of __remote_log_metadata that was read, or "" if none is available.
	Path     string
	Segments []Segment
	// Complete has the offsets for which every finished upload is listed.
	Complete offsets.Spans

	// home is the partition of __remote_log_metadata that has these records, if homeKnown is set.
	home      int32
	homeKnown bool
}

// MayBeIn reports whether a partition of __remote_log_metadata may be the one that has the records of this catalog.
func (c Catalog) MayBeIn(partition int32) bool { return !c.homeKnown || c.home == partition }

// Uploaded returns the offsets that have been uploaded, including those that Kafka has deleted since.
func (c Catalog) Uploaded() offsets.Spans {
	var spans []offsets.Span
	for _, s := range c.Segments {
		spans = append(spans, s.Offsets)
	}
	return offsets.Union(spans...)
}

// Stored returns the offsets that a broker should be able to read from remote storage now.
func (c Catalog) Stored() offsets.Spans {
	var spans []offsets.Span
	for _, s := range c.Segments {
		if !s.Deleted {
			spans = append(spans, s.reachable())
		}
	}
	return offsets.Union(spans...)
}

// asOfLaggingReplica returns what the catalog shows if later records may exist. Segments are uploaded in the order of
// their offsets, so it is still complete up to its last upload.
func (c Catalog) asOfLaggingReplica() Catalog {
	c.Complete = c.Complete.Intersect(offsets.Between(0, c.Uploaded().End()))
	return c
}

// Plus combines two copies of a catalog, which come from different replicas of __remote_log_metadata.
func (c Catalog) Plus(other Catalog) Catalog {
	sum := c
	if other.Complete.Minus(c.Complete) != nil || c.Path == "" {
		sum.Path = other.Path
	}
	sum.Complete = c.Complete.Plus(other.Complete)
	sum.Segments = slices.Clone(c.Segments)
	indexOf := make(map[statefile.UUID]int, len(c.Segments))
	for i, s := range c.Segments {
		indexOf[s.ID] = i
	}
	for _, s := range other.Segments {
		if i, listed := indexOf[s.ID]; listed {
			sum.Segments[i].Deleted = sum.Segments[i].Deleted || s.Deleted
		} else {
			sum.Segments = append(sum.Segments, s)
		}
	}
	return sum
}
