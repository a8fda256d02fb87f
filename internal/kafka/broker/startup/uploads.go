package startup

// A leader uploads each closed segment of a tiered log together with the producer snapshot at its end. This file finds the
// snapshots that are absent after startup, which deletes some and writes others.

// AbsentSnapshot is a producer snapshot that doesn't exist after startup, although a segment begins at its offset.
type AbsentSnapshot struct {
	Offset int64
	// Cause says why it is absent.
	Cause Absence
}

// Absence is the reason for an AbsentSnapshot.
type Absence uint8

// The reasons.
const (
	// NeverWritten means that the file is missing already, and startup doesn't write it.
	NeverWritten Absence = iota
	// DeletedAsCorrupt means that startup tries to load the file, and can't.
	DeletedAsCorrupt
	// DeletedByRecovery means that startup recovers an earlier segment, which deletes all later snapshots.
	DeletedByRecovery
)

// RefusedIndex is a missing or invalid index, because of which startup recovers its segment.
type RefusedIndex struct {
	Path       string
	BaseOffset int64
}

// noteRefusedIndex records the index for which checkIndexes has returned a reason, in a release that has tiered storage.
func (l *load) noteRefusedIndex(s *segment, reason string) {
	ext := extTxn
	if reason == "index-missing" {
		ext = extIndex
	}
	l.prediction.RefusedIndexes = append(l.prediction.RefusedIndexes, RefusedIndex{l.dir.abs(s.name(ext)), s.base})
}

// absentSnapshots compares the segments of the loaded log with its snapshots. No upload needs the one at the first segment.
func (l *load) absentSnapshots() (absent []AbsentSnapshot) {
	causes := make(map[string]Absence)
	for i := range l.prediction.Decisions {
		switch d := &l.prediction.Decisions[i]; d.Reason {
		case reasonCorruptSnapshot:
			causes[d.File] = DeletedAsCorrupt
		case reasonRecovered:
			causes[d.File] = DeletedByRecovery
		}
	}
	for _, s := range l.segments[1:] {
		if name := s.name(extSnapshot); l.dir.files[name] == nil {
			absent = append(absent, AbsentSnapshot{s.base, causes[l.dir.abs(name)]})
		}
	}
	return absent
}
