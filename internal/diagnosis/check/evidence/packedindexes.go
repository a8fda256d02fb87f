package evidence

import (
	"io"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// In an archive of a running broker, an index may be older or newer than its log, belong to the log that the cleaner
// has replaced, or be gone. But it is always a file that a broker has written.

var (
	// lacksEntries are the codes for an index that was listed or read before the broker had written an entry.
	lacksEntries = []finding.Code{
		finding.IndexMissing, finding.TimeIndexMissing, finding.TxnIndexEntryMissing, finding.IndexEntriesMissing,
		finding.TimeIndexLastEntryMissing, finding.IndexZeroHole, finding.TimeIndexZeroHole,
	}
	// mayBePastLog are the codes for an entry whose batch was appended after the log had been read.
	mayBePastLog = []finding.Code{finding.IndexBeyondLog, finding.TimeIndexOffsetOutOfRange, finding.TxnIndexMismatch}
)

// ExcuseIfPacked lowers a finding about a segment's file if the partition is in an archive of a running broker, and
// reading the files at different moments can cause it. It becomes a note if it is expected there, and a warning if the
// archive can't tell. dirOf is only called in the second case, because it may read the cluster's metadata.
func ExcuseIfPacked(p *logdir.Partition, f *finding.Finding, dirOf func(*logdir.Partition) *Dir) {
	if f.Severity == finding.Info || !isPackedRunning(p) {
		return
	}
	name := logdir.ParseName(filepath.Base(f.File))
	i, found := p.FindSegment(name.BaseOffset)
	if !found || !name.Kind.IsSegment() {
		return
	}
	segment := &p.Segments[i]
	file := *segment.File(name.Kind)
	if p.WasActiveWhilePacked(segment.BaseOffset) && isDueToAppends(p, segment, file, f) {
		f.Severity = finding.Info
		f.SetConsequence("none on the broker, which was writing to this segment while it was packed")
		return
	}
	// The broker can append to a segment, roll it, and then delete or compact it, all during one copy.
	isOfIndex := f.Code.Area() == finding.AreaIndex
	mayBeChanged := false
	switch {
	case f.Code == finding.FileOrphan, isOfIndex && file == nil:
		mayBeChanged = dirOf(p).mayHaveRemoved(p, segment.BaseOffset)
	// The cleaner gives a new segment the name of an old one, so an archive can mix the files of both.
	case f.Code == finding.OffsetOverlapsNextSegment, isOfIndex && isWellFormed(file):
		mayBeChanged = wasRolled(p, segment) && dirOf(p).mayHaveCompacted(p)
	}
	if mayBeChanged {
		f.Severity = finding.Warning
		f.SetConsequence(changedWhilePacked)
	}
}

// wasRolled reports whether a segment was closed by the end of the copy, without which the cleaner leaves it alone.
//
// The archiver may have listed the partition before the next segment began. The roll then shows in an index that was
// trimmed during the copy, together with a high watermark past the end of the log.
func wasRolled(p *logdir.Partition, s *logdir.Segment) bool {
	if s.Log == nil || s != &p.Segments[len(p.Segments)-1] {
		return true
	}
	if !isTrimmed(s.Index) && !isTrimmed(s.TimeIndex) || p.WasClosedBeforePacking(s) {
		return false
	}
	watermark, isListed := p.Checkpointed(logdir.KindHighWatermarks)
	end, err := readEnd(s)
	return isListed && err == nil && watermark > end.NextOffset
}

// isTrimmed reports whether an offset or time index, which may be nil, ends in an entry. That of an active segment ends
// in zeros.
func isTrimmed(index *logdir.Entry) bool {
	return logdir.Parse(index, func(r io.ReaderAt, size int64) (bool, error) {
		var end [8]byte // the shorter kind of entry
		_, err := r.ReadAt(end[:], size-int64(len(end)))
		return err == nil && end != [8]byte{}, nil
	}).Value
}

// isDueToAppends reports whether appending to a segment can cause a finding about its file, which is nil if it is missing.
func isDueToAppends(p *logdir.Partition, s *logdir.Segment, file *logdir.Entry, f *finding.Finding) bool {
	switch {
	case f.Code.IsTail():
		return true
	case slices.Contains(lacksEntries, f.Code):
		return !predatesCopy(p, s.Log)
	case slices.Contains(mayBePastLog, f.Code) && !predatesLogs(p, file):
		end, err := readEnd(s)
		return err == nil && max(f.Offset, f.LastOffset) >= end.NextOffset && isWellFormed(file)
	}
	return false
}

// isWellFormed reports whether a broker can have written an index for some log: it has whole entries, none of them is
// negative, and they rise. Entries of zeros are unused.
func isWellFormed(index *logdir.Entry) bool {
	return logdir.Parse(index, func(r io.ReaderAt, size int64) (bool, error) {
		base := index.ParsedName.BaseOffset
		switch index.ParsedName.Kind {
		case logdir.KindOffsetIndex:
			return entriesRise(&indexfile.NewOffsetReader(r, size, base).Reader, func(e indexfile.OffsetEntry) entryKeys {
				return entryKeys{int64(e.RelativeOffset), int64(e.Position)}
			}), nil
		case logdir.KindTimeIndex:
			return entriesRise(&indexfile.NewTimeReader(r, size, base).Reader, func(e indexfile.TimeEntry) entryKeys {
				return entryKeys{int64(e.RelativeOffset), e.Timestamp}
			}), nil
		}
		hasOtherVersion := false
		rises := entriesRise(&indexfile.NewTxnReader(r, size, base).Reader, func(e indexfile.TxnEntry) entryKeys {
			hasOtherVersion = hasOtherVersion || e.Version != indexfile.TxnVersion
			return entryKeys{offset: e.LastOffset}
		})
		return rises && !hasOtherVersion, nil
	}).Value
}

// entryKeys are the offset of an index entry, and its position or timestamp.
type entryKeys struct{ offset, value int64 }

func entriesRise[E any](r *indexfile.Reader[E], keysOf func(E) entryKeys) bool {
	var previous entryKeys
	for entry, err := range r.Entries() {
		if err != nil {
			return false
		}
		keys := keysOf(entry)
		if keys == (entryKeys{}) {
			continue
		}
		if keys.offset < previous.offset || keys.value < previous.value || keys == previous {
			return false
		}
		previous = keys
	}
	return r.Remainder() == 0
}
