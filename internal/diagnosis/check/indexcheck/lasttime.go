package indexcheck

import (
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
	"github.com/kafsck/kafsck/internal/finding"
)

// A broker uses the last entry of a .timeindex as the largest timestamp of the segment, and
// never compares it with the log. It chooses the segment for a lookup by time with that value,
// and retention deletes the segment by it. So a file that was cut, emptied or deleted has only
// right entries, and still changes the broker's answers.

// MissingTimesSeverity returns the severity for a segment of format v2 that has timestamps, but
// no .timeindex. A broker replaces that file by an empty one, unless the .index is missing too:
// then it rebuilds both. use says what the broker will do with the indexes: it reads Trusted ones as they are.
func MissingTimesSeverity(use Use, hasOffsetIndex bool) finding.Severity {
	if use == Trusted && hasOffsetIndex {
		return finding.Error
	}
	return finding.Warning
}

// lastTimeSeverity returns the severity for a .timeindex that lacks the largest timestamp.
//
// That is an error if the broker reads the file as it is (Trusted), and a warning if recovery replaces it (Rebuilt).
// It is normal in an active segment, because the broker adds the entry when it closes the segment.
//
// The newest segment of a copy may or may not have been active. There, indexedLater proves that the .timeindex was
// cut. looksClosed means that both files are trimmed to their entries. That is no proof, because a copy may have
// dropped the zeros.
func lastTimeSeverity(use Use, indexedLater, looksClosed bool) finding.Severity {
	switch {
	case use == Trusted, use == Copied && indexedLater:
		return finding.Error
	case use == Rebuilt, use == Copied && looksClosed:
		return finding.Warning
	}
	return finding.Info
}

// lacksLastTime reports after End whether the only fault of the file is that it ends too early.
func (x *Times) lacksLastTime() bool {
	count := x.Count()
	// A file is Preallocated if it ends in zeros, and Remainder counts the bytes of an incomplete last entry.
	otherFault := count.Right < count.Entries || x.Layout.Preallocated() || x.Layout.Remainder != 0
	// Segments from 0.10.0 and earlier had no time index, and later brokers create an empty one for them. x.v2
	// means that the last batch has format v2, which rules that out.
	fromBeforeTimeIndexes := !x.v2 && count.Entries == 0
	return x.largest > x.Last() && !otherFault && !fromBeforeTimeIndexes
}

// indexedLater reports whether the .index has an entry at or after the first batch whose timestamp the .timeindex
// lacks. That proves that a time entry was written there, because a broker writes entries of both kinds together.
func (x *Times) indexedLater() bool {
	lastIndexed := x.logEnd.Unindexed - 1 // a position in the log; not positive if no entry is known
	return x.due >= 0 && lastIndexed > 0 && lastIndexed >= x.due
}

// offsetIndexTrimmed reports whether the segment has an .index that doesn't end in zeros.
func (x *Times) offsetIndexTrimmed() bool {
	return x.logEnd.OffsetIndex != nil && !x.logEnd.OffsetIndex.Preallocated()
}

// zerosReplaceEntries reports whether the .index proves that the zeros at the end of a copied .timeindex are not
// preallocated space.
func (x *Times) zerosReplaceEntries() bool {
	if !x.Layout.Preallocated() || x.Count().Right < x.Layout.Entries {
		return false
	}
	if !x.offsetIndexTrimmed() {
		// A running broker may have added entries between the copying of one file and the other, so only a file
		// without any entry is proven wrong.
		return x.Layout.Entries == 0 && x.indexedLater()
	}
	// A broker preallocates both files to the same size, and trims both together. However, an .index that is full has
	// no zeros either, so their sizes must differ.
	offsetIndex := x.logEnd.OffsetIndex
	sizeOfTrimmedFile := x.Layout.Slots <= offsetIndex.Entries+1
	bothMayBePreallocated := preallocatedAlike(offsetIndex.FileBytes, x.Layout.FileBytes)
	wasTrimmed := sizeOfTrimmedFile && !bothMayBePreallocated
	return wasTrimmed || x.indexedLater()
}

// preallocatedAlike reports whether one value of segment.index.bytes, rounded down to whole entries, gives an .index
// and a .timeindex these sizes.
func preallocatedAlike(offsetBytes, timeBytes int64) bool {
	return max(offsetBytes, timeBytes) < min(offsetBytes+indexfile.OffsetEntrySize, timeBytes+indexfile.TimeEntrySize)
}

// severityOfEarlyEnd returns how serious it is if the entries of this file end before the largest timestamp.
func (x *Times) severityOfEarlyEnd(use Use) finding.Severity {
	looksClosed := x.Layout.Entries > 0 && x.offsetIndexTrimmed()
	return lastTimeSeverity(use, x.indexedLater(), looksClosed)
}

// LastTime returns a finding if no entry has the largest timestamp of the log, or else nil. It
// must be called after End, and only for an undamaged log.
func (x *Times) LastTime(use Use) *finding.Finding {
	if !x.lacksLastTime() {
		return nil
	}
	f := finding.About(finding.TimeIndexLastEntryMissing, x.subject())
	f.Severity = x.severityOfEarlyEnd(use)
	f.Message = "no entry has the log's largest timestamp, " + time.UnixMilli(x.largest).UTC().Format(time.RFC3339)
	if f.Severity == finding.Info {
		f.Broker = "the broker adds the entry when it closes or recovers the segment"
	}
	last := x.Last()
	if f.Severity > finding.Info && last >= 0 && !x.withheld && !spelled.Int64(last) {
		f.Detail.EntryTimestamp, f.Detail.LogTimestamp = &last, new(x.largest)
	}
	return &f
}
