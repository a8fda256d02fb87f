package logdir

import (
	"cmp"
	"time"
)

// Segment groups the files that have the same base offset and no suffix such as .deleted. If Log is nil, the broker
// doesn't see a segment there, and deletes the indexes.
type Segment struct {
	BaseOffset int64
	Log        *Entry
	Index      *Entry
	TimeIndex  *Entry
	TxnIndex   *Entry
	// Snapshot is the producer snapshot with the base offset as its number: the
	// state before the segment.
	Snapshot *Entry
	// Manifest is nil unless this is a remote segment of Aiven's plugin.
	Manifest *Manifest
}

// ModTime returns the latest modification time of the log and its indexes.
func (s *Segment) ModTime() time.Time {
	var latest time.Time
	for _, e := range s.Files() {
		if e.ModTime.After(latest) {
			latest = e.ModTime
		}
	}
	return latest
}

// File returns the address of the field for a kind of file, or nil if the kind is neither a log nor an index.
func (s *Segment) File(kind Kind) **Entry {
	switch kind {
	case KindLog:
		return &s.Log
	case KindOffsetIndex:
		return &s.Index
	case KindTimeIndex:
		return &s.TimeIndex
	case KindTxnIndex:
		return &s.TxnIndex
	}
	return nil
}

// Files returns the log and the indexes that the segment has, in that order.
func (s *Segment) Files() []*Entry { return s.filesOf(SegmentKinds) }

// Indexes returns the indexes that the segment has.
func (s *Segment) Indexes() []*Entry { return s.filesOf(IndexKinds) }

// FilesAndSnapshot returns Files, followed by the producer snapshot if there is one.
func (s *Segment) FilesAndSnapshot() []*Entry {
	if s.Snapshot == nil {
		return s.Files()
	}
	return append(s.Files(), s.Snapshot)
}

// AnyFile returns the log, or else one of the indexes, or nil.
func (s *Segment) AnyFile() *Entry { return cmp.Or(s.Files()...) }

func (s *Segment) filesOf(kinds []Kind) []*Entry {
	files := make([]*Entry, 0, len(kinds))
	for _, kind := range kinds {
		if e := *s.File(kind); e != nil {
			files = append(files, e)
		}
	}
	return files
}

// remoteID returns the id of a remote segment, or "". Two remote segments may have the same base offset.
func (s *Segment) remoteID() string {
	if e := s.AnyFile(); e != nil {
		return e.ParsedName.RemoteID
	}
	return ""
}

// Only returns the segment with its log, its snapshot, and just one of its indexes.
func (s Segment) Only(kind Kind) Segment {
	one := Segment{BaseOffset: s.BaseOffset, Log: s.Log, Snapshot: s.Snapshot}
	if slot := one.File(kind); slot != nil {
		*slot = *s.File(kind)
	}
	return one
}

// In returns a copy of the segment whose files are opened through p. If p belongs to a View, which keeps a
// partition's files open while a broker changes them, the copy uses those open files.
func (s Segment) In(p *Partition) Segment {
	slots := []**Entry{&s.Snapshot}
	for _, kind := range SegmentKinds {
		slots = append(slots, s.File(kind))
	}
	for _, slot := range slots {
		if *slot != nil {
			*slot = new(**slot)
			(*slot).shared = p.shared
		}
	}
	return s
}
