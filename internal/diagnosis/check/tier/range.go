package tier

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
)

// Range is what is known about the remote part of one replica's log.
type Range struct {
	// Enabled says whether the topic uses tiered storage.
	Enabled Setting
	// LogStart is the first offset that a consumer can fetch, and LocalStart the first one on this disk. They differ
	// only for a tiered topic.
	LogStart, LocalStart int64
	// Catalog lists the uploads. These include segments that are still on this disk.
	Catalog remotelog.Catalog
}

// NewRange returns the range of a replica from its entry in log-start-offset-checkpoint (0 if it has none) and the
// base offset of its first segment. A broker raises the former to the latter, unless the topic is tiered
// (LogLoader.load).
func NewRange(enabled Setting, checkpointedStart, firstBase int64, catalog remotelog.Catalog) Range {
	r := Range{Enabled: enabled, LogStart: max(checkpointedStart, 0), Catalog: catalog}
	r.LocalStart = max(r.LogStart, firstBase)
	if !enabled.On {
		r.LogStart = r.LocalStart
	}
	return r
}

// Tiered reports whether the remote range has any offset.
func (r Range) Tiered() bool { return r.LogStart < r.LocalStart }

// Offsets returns the remote range.
func (r Range) Offsets() offsets.Spans { return offsets.Between(r.LogStart, r.LocalStart) }

// Remote reports whether an offset from first to last is in the remote range.
func (r Range) Remote(first, last int64) bool {
	return max(first, r.LogStart) <= min(last, r.LocalStart-1)
}

// NotUploaded returns the offsets of the remote range that are known not to have been uploaded.
func (r Range) NotUploaded() offsets.Spans {
	return r.Offsets().Intersect(r.Catalog.Complete).Minus(r.Catalog.Uploaded())
}

// Unverified returns the offsets of the remote range of which it is unknown whether they were uploaded.
func (r Range) Unverified() offsets.Spans {
	return r.Offsets().Minus(r.Catalog.Uploaded()).Minus(r.NotUploaded())
}

// MayBeStored reports whether remote storage has, or may have, a copy of an offset from first to last, whether or not
// that offset is also on this disk.
func (r Range) MayBeStored(first, last int64) bool {
	span := offsets.Span{First: first, Last: last}
	mayBeUnlisted := r.Enabled.On && !r.Catalog.Complete.Covers(span)
	return mayBeUnlisted || r.Catalog.Stored().Touches(span)
}

// RemoteNote describes the remote range of a partition that is Tiered.
func (r Range) RemoteNote() string {
	where := "are in remote storage"
	switch {
	case r.NotUploaded() != nil:
		where = fmt.Sprintf("are in remote storage except for %s, which were never uploaded", r.NotUploaded())
	case r.Unverified() != nil:
		where = "are in remote storage if they were uploaded"
	}
	return fmt.Sprintf("offsets %d to %d %s (tiered topic), not on this disk", r.LogStart, r.LocalStart-1, where)
}
