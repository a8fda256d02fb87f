package startup

import (
	"strings"

	"github.com/kafsck/kafsck/indexfile"
)

// This file simulates the step of startup that opens each segment and checks its indexes, for the Kafka release
// l.options.Version. A segment that fails the check is recovered immediately, even after a clean shutdown.

// loadSegments opens all segments (LogLoader.loadSegmentFiles).
func (l *load) loadSegments() error {
	l.segments = nil
	for _, name := range l.dir.names() {
		switch {
		case l.isIndexName(name):
			base, err := l.offsetOf(name)
			if err != nil {
				return err
			}
			if !l.dir.has(fileName(base, extLog)) {
				l.removeFile(name, reasonOrphan)
			}
		case strings.HasSuffix(name, extLog):
			base, err := l.offsetOf(name)
			if err != nil {
				return err
			}
			if err := l.loadSegment(base); err != nil {
				return err
			}
		}
	}
	return nil
}

// loadSegment opens a segment and checks it (LogSegment.sanityCheck): the
// offset index must exist, and the transaction index must be valid.
func (l *load) loadSegment(base int64) error {
	s, reason, err := l.openAndCheck(base)
	if err != nil {
		return err
	}
	if reason != "" {
		deletesCorruptIndexes := !l.options.Version.Before(0, 9) && l.options.Version.Before(1, 1)
		if reason != "index-missing" && deletesCorruptIndexes {
			for _, ext := range l.indexExts() {
				l.dir.remove(s.name(ext)) // recreated by the recovery, unless that fails before
			}
		}
		if l.options.Tiered {
			l.noteRefusedIndex(s, reason)
		}
		if _, err := l.recoverSegment(s, reason); err != nil {
			return err
		}
	}
	l.add(s)
	return nil
}

// openAndCheck opens a segment, and returns why it has to be recovered at once, or "".
func (l *load) openAndCheck(base int64) (s *segment, reason string, err error) {
	hadIndex := l.dir.has(fileName(base, extIndex))
	hadTimes := l.dir.has(fileName(base, extTime))
	s, err = l.openSegment(base)
	if err != nil {
		return nil, "", err
	}
	// Kafka 0.8.0 refuses an .index that ends in the middle of an entry.
	if f := l.dir.files[fileName(base, extIndex)]; f != nil && l.options.Version.Before(0, 8, 1) && f.size%indexfile.OffsetEntrySize != 0 {
		return nil, "", l.failureOnDisk(throw(classIllegalState,
			"Index file %s is corrupt, found %d bytes which is not positive or not a multiple of 8.",
			f.name, f.size), f.name, noPosition)
	}
	if l.options.Version.Before(2, 3) {
		// These releases create missing index files as soon as they open a segment.
		if err := s.makeIndexes(); err != nil {
			return nil, "", err
		}
	}
	reason, err = l.checkIndexes(s, hadIndex, hadTimes)
	return s, reason, err
}

// checkIndexes returns why a segment has to be recovered at once, or "".
func (l *load) checkIndexes(s *segment, hadIndex, hadTimes bool) (reason string, err error) {
	if l.options.Version.Before(2, 3) {
		return l.checkIndexesBefore23(s, hadIndex, hadTimes)
	}
	if !hadIndex {
		return "index-missing", nil
	}
	if !hadTimes {
		f, err := s.index(indexfile.Time) // creates the missing file
		if err != nil {
			return "", err
		}
		f.size = 0 // a missing time index is created empty, without a recovery
	}
	return l.checkTxn(s)
}

// checkTxn returns why a segment's .txnindex forces a recovery, or "" if it doesn't.
func (l *load) checkTxn(s *segment) (reason string, err error) {
	f := l.dir.files[s.name(extTxn)]
	// A file without a source isn't on the disk: the simulated broker has just written it.
	if f == nil || f.source == "" {
		return "", nil
	}
	r, closeFile, err := l.open(f)
	if err != nil {
		return "", err
	}
	defer closeFile()
	reader := indexfile.NewTxnReader(r, f.size, s.base)
	reader.File = f.source
	// TransactionIndex.sanityCheck stops at the first entry that it objects to.
	for e, err := range reader.Entries() {
		switch {
		case err != nil:
			return "", l.failureOnDisk(err, f.name, noPosition)
		case !l.options.Version.ReadsTxnEntry(e.Version):
			unknown := indexfile.VersionError{Version: e.Version}
			return "", l.failureOnDisk(unknown.Kafka(l.dir.abs(f.name)), f.name, noPosition)
		case e.LastOffset < s.base:
			return "txnindex-mismatch", nil
		}
	}
	return "", nil
}

// growIndexes simulates extending the .index and .timeindex of the active segment to segment.index.bytes
// (LogSegment.resizeIndexes). It creates missing files, and returns the exception that Kafka throws if an index
// already has more entries than fit into that size.
func (l *load) growIndexes(s *segment) error {
	for _, kind := range l.sizedIndexes() {
		limit, err := l.indexSize(kind)
		if err != nil {
			return err
		}
		f, err := s.index(kind)
		if err != nil {
			return err
		}
		entry := int64(kind.EntrySize())
		if used := f.size - f.size%entry; used > limit {
			return l.failureOnDisk(throw(classIllegalArg, "newPosition > limit: (%d > %d)", used, limit), f.name, noPosition)
		}
	}
	return nil
}
