package tier

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
)

// A leader looks a remote offset up by the epoch that its leader-epoch-checkpoint has for it. This file compares that
// checkpoint with the uploads.

// LastEpoch returns the leader epoch of the last offset in the remote range, if the catalog lists its upload.
func (r Range) LastEpoch() (epoch int32, listed bool) {
	last := r.LocalStart - 1
	for _, s := range slices.Backward(r.Catalog.Segments) {
		if s.Deleted || !s.Offsets.Has(last) {
			continue
		}
		for _, e := range slices.Backward(s.Epochs) {
			if e.StartOffset <= last {
				return e.Epoch, true
			}
		}
	}
	return -1, false
}

// EndOfEpoch returns the first uploaded offset with a later leader epoch than this one, if the catalog lists any.
func (r Range) EndOfEpoch(epoch int32) (offset int64, listed bool) {
	for _, s := range r.Catalog.Segments {
		for _, e := range s.Epochs {
			if e.Epoch > epoch && (!listed || e.StartOffset < offset) {
				offset = e.StartOffset
				listed = true
			}
		}
	}
	return offset, listed
}

// WasDeletedBefore reports whether the catalog shows that the log start has advanced to an offset, although
// LogStart is lower. Kafka has then deleted the remote segments before that offset.
//
// DeleteRecords can leave the log start inside a segment, which stays. But if that offset is LocalStart, it
// more probably comes from epochs that were rebuilt from the local segments.
func (r Range) WasDeletedBefore(offset int64) bool {
	contradicts := func(s remotelog.Segment) bool {
		isBefore := s.Offsets.Last < offset
		reachesLocalStart := s.Offsets.First < offset && offset >= r.LocalStart
		return !s.Deleted && (isBefore || reachesLocalStart)
	}
	allListed := r.Catalog.Uploaded().Covers(offsets.Span{First: r.LogStart, Last: offset - 1})
	return allListed && !slices.ContainsFunc(r.Catalog.Segments, contradicts)
}

// SplitsUpload reports whether an offset of the remote range is inside a stored segment, and after its first offset.
func (r Range) SplitsUpload(offset int64) bool {
	isInside := func(s remotelog.Segment) bool {
		return !s.Deleted && s.Offsets.First < offset && offset <= s.Offsets.Last
	}
	inRange := r.LogStart < offset && offset < r.LocalStart
	return inRange && slices.ContainsFunc(r.Catalog.Segments, isInside)
}
