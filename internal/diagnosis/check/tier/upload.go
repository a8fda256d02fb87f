package tier

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
)

// Upload says whether remote storage has a copy of a local segment. The leader uploads its own index files with the
// segment, whatever their state.
type Upload uint8

// The answers.
const (
	NotTiered Upload = iota
	NotYetUploaded
	UploadUnverified
	UploadedByOther // with the indexes of another replica
	UploadedFromHere
)

// UploadOf returns whether the local segment with this base offset has been uploaded. node is the id of its broker, or
// negative if that is unknown. The Segment is only set for UploadedFromHere.
func (r Range) UploadOf(baseOffset int64, node int32) (Upload, remotelog.Segment) {
	for _, s := range r.Catalog.Segments {
		mayBeFromHere := node < 0 || s.Broker == node
		if s.Offsets.First == baseOffset && !s.Deleted && mayBeFromHere {
			return UploadedFromHere, s
		}
	}
	switch {
	case !r.Enabled.On:
		return NotTiered, remotelog.Segment{}
	case !r.Catalog.Complete.Covers(offsets.Span{First: baseOffset, Last: baseOffset}):
		return UploadUnverified, remotelog.Segment{}
	case r.MayBeStored(baseOffset, baseOffset):
		return UploadedByOther, remotelog.Segment{}
	}
	return NotYetUploaded, remotelog.Segment{}
}

// UploadNeedsSnapshotAt reports whether the segment before this base offset may be waiting for its upload. A leader uploads the
// producer snapshot at that offset with it. Without that file it fails for ever, and never gets to the later segments
// (RemoteLogManager.copyLogSegment).
func (r Range) UploadNeedsSnapshotAt(base int64) bool {
	return r.Enabled.On && base > r.LocalStart && base > r.Catalog.Uploaded().End()
}
