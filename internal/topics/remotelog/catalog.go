package remotelog

import (
	"slices"

	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/statefile"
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
	// HasAborts means that its .txnindex is known to have entries.
	HasAborts bool
	// Deleted means that Kafka has begun to delete the segment from remote storage, usually because of retention.
	Deleted bool
}

// Catalog lists the uploads of one partition. In the zero Catalog, nothing is known.
type Catalog struct {
	// Path is the directory of __remote_log_metadata that was read, or "" if none is available.
	Path     string
	Segments []Segment
	// Complete has the offsets for which every finished upload is listed.
	Complete offsets.Spans
}

// Uploaded returns the offsets that have been uploaded, including those that Kafka has deleted since.
func (c Catalog) Uploaded() offsets.Spans {
	return c.spans(func(Segment) bool { return true })
}

// Stored returns the offsets that remote storage should have now.
func (c Catalog) Stored() offsets.Spans {
	return c.spans(func(s Segment) bool { return !s.Deleted })
}

func (c Catalog) spans(counts func(Segment) bool) offsets.Spans {
	var spans []offsets.Span
	for _, s := range c.Segments {
		if counts(s) {
			spans = append(spans, s.Offsets)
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
