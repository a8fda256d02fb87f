package startup

import (
	"errors"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
)

// This file models the steps of loading a partition that are different in releases before Kafka 3.0.
//
// The reason that is passed with a removal, rename or recovery labels that action in the report.

// openLogBefore3 handles leftover files and opens the segments, in releases before 3.0 (Log.loadSegments).
func (l *load) openLogBefore3() error {
	if l.options.Version.Before(0, 8, 1) {
		return l.loadSegments() // this release has no .swap, .cleaned or .deleted files
	}
	// Delete the .deleted and .cleaned files, and collect the .swap files that are ready to replace segments.
	swaps, err := l.removeTemporary()
	if err != nil {
		return err
	}
	logs, err := l.prepareSwapsBefore3(swaps)
	if err != nil {
		return err
	}
	// The broker splits a segment whose offsets are too far above its base offset, and then opens all segments again.
	if err := l.retryAfterSplits(l.loadSegments); err != nil {
		return err
	}
	for _, name := range logs {
		if err := l.completeSwapBefore3(name); err != nil {
			return err
		}
	}
	return nil
}

// prepareSwapsBefore3 deletes the indexes that .swap files are going to replace; they
// are rebuilt. It returns the .log.swap files for completeSwapBefore3. Releases up to 0.8.2
// rename these to .log at once instead. For an index with the suffix .swap, releases
// up to 1.0 delete that file itself.
func (l *load) prepareSwapsBefore3(swaps []string) (logs []string, err error) {
	v := l.options.Version
	replaced := l.indexExts()
	if v.Before(0, 11) {
		replaced = []string{extIndex} // even if there are time indexes
	}
	for _, name := range swaps {
		plain := strings.TrimSuffix(name, sufSwap)
		isLog := strings.HasSuffix(plain, extLog)
		if !isLog && !hasSuffix(plain, replaced) {
			continue
		}
		base, thrown := offsetOf(name)
		if thrown != nil {
			return nil, thrown
		}
		if !isLog && v.Before(1, 1) {
			l.removeFile(name, reasonLeftover)
			continue
		}
		for _, ext := range replaced {
			l.removeFile(fileName(base, ext), reasonReplaced)
		}
		switch {
		case isLog && v.Before(0, 9):
			if err := l.renameFile(name, plain, reasonSwap); err != nil {
				return nil, err
			}
		case isLog:
			logs = append(logs, name)
		}
	}
	return logs, nil
}

// completeSwapBefore3 recovers a .log.swap and replaces the segments that it covers
// (Log.completeSwapOperations).
func (l *load) completeSwapBefore3(name string) error {
	base, thrown := offsetOf(name)
	if thrown != nil {
		return thrown
	}
	s, err := l.openWithSuffix(base, sufSwap)
	if err != nil {
		return err
	}
	if l.options.Version.Before(2, 3) { // indexes are created with the segment
		if err := s.makeIndexes(); err != nil {
			return err
		}
	}
	if _, err := l.recoverSegment(s, reasonSwap); err != nil {
		return err
	}
	next, err := s.nextOffset()
	if err != nil {
		return err
	}
	old, err := l.replacedSegmentsBefore3(base, next)
	if err != nil {
		return err
	}
	for _, o := range old {
		// The segment at base is overwritten by l.add below.
		if o.base != base {
			l.unloadSegment(o.base)
		}
		l.recordReplaced(o, name, next) // reports o as removed, with the loss of any records from next on
		for _, ext := range l.exts() {
			l.dir.rename(o.name(ext), o.name(ext)+sufDeleted)
		}
	}
	for _, ext := range l.exts() {
		if from := s.name(ext); l.dir.has(from) {
			if err := l.renameFile(from, fileName(base, ext), reasonSwap); err != nil {
				return err
			}
		}
	}
	s.suffix = ""
	l.add(s)
	return nil
}

// replacedSegmentsBefore3 returns the segments that a .log.swap replaces. base is its base offset, and next the offset
// after its last batch. The broker looks for them from the last segment that begins at or before base (floor) up to
// next.
func (l *load) replacedSegmentsBefore3(base, next int64) (old []*segment, err error) {
	if l.options.Version.Before(2) {
		// These releases throw if that range ends before it begins.
		if first := floor(l.segments, base); first != nil && first.base > next {
			return nil, throw(classIllegalArg, "inconsistent range")
		}
		return slices.Clone(between(l.segments, base, next)), nil
	}
	if next <= base { // the range is empty
		return nil, nil
	}
	for _, o := range between(l.segments, base, next) {
		end, err := o.nextOffset()
		if err != nil {
			return nil, err
		}
		// Since 2.0, a segment stays if it ends before the .swap file begins.
		if end > base {
			old = append(old, o)
		}
	}
	return old, nil
}

// checkIndexesBefore23 checks the indexes like releases up to 2.2. Some releases
// create a missing index before they look for it, so they never notice that it
// was missing: 0.9 to 0.10.0, and 1.1 to 2.2. It returns a short code for why the broker recovers the segment, or "".
// hadIndex and hadTimes say whether the .index and the .timeindex existed before the segment was opened.
func (l *load) checkIndexesBefore23(s *segment, hadIndex, hadTimes bool) (reason string, err error) {
	v := l.options.Version
	betweenThoseRanges := !v.Before(0, 10, 1) && v.Before(1, 1)
	noticesMissingIndex := v.Before(0, 9) || betweenThoseRanges
	switch {
	case !hadIndex && v.Before(0, 8, 1):
		return "", throw(classIllegalState, "Found log file with no corresponding index file.")
	case !hadIndex && noticesMissingIndex:
		return "index-missing", nil
	}
	if v.Before(0, 9) {
		return "", nil // these releases only check the indexes at the end of the load, in checkIndexes08
	}
	reason, err = l.checkOffsetIndexBefore23(s)
	if err != nil || reason != "" || v.Before(0, 10, 1) {
		return reason, err
	}
	// A missing .timeindex is no reason to recover: s.index creates it, and it stays empty.
	if !hadTimes {
		f, err := s.index(indexfile.Time)
		if err != nil {
			return "", err
		}
		f.size = 0
	} else if reason, err := l.checkTimeIndexBefore23(s); err != nil || reason != "" {
		return reason, err
	}
	if v.Before(0, 11) {
		return "", nil
	}
	return l.checkTxn(s)
}

// checkIndexes08 makes the check of all indexes at the end of a load in
// releases before 0.9, where a corrupt index makes the load fail. From 0.8.1 on, the broker has
// resized the index of the active segment by then, so that file has no partial entry at its end.
func (l *load) checkIndexes08() error {
	for _, s := range l.segments {
		f := l.dir.files[s.name(extIndex)]
		if f == nil {
			continue
		}
		if s == l.last() && !l.options.Version.Before(0, 8, 1) {
			f.size -= f.size % indexfile.OffsetEntrySize
		}
		reason, err := l.checkOffsetIndexBefore23(s)
		if err == nil && reason != "" {
			err = throw(classIllegalArg, "requirement failed: Corrupt index found, index file (%s)", l.dir.abs(f.name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkOffsetIndexBefore23 returns why a segment's .index fails the check of releases up to 2.2, or "".
func (l *load) checkOffsetIndexBefore23(s *segment) (reason string, err error) {
	f := l.dir.files[s.name(extIndex)]
	// Without a source on disk, the simulated broker has just created the file.
	if f.source == "" {
		if f.index != nil && f.index.entries > 0 && f.index.last.Offset <= s.base {
			reason = "index-not-increasing"
		}
		return reason, nil
	}
	err = s.read(f, func(r *indexfile.OffsetReader, _ int) (err error) {
		reason, err = CheckOffsetIndex(l.options.Version, r, s.base, l.dir.abs(f.name))
		return err
	})
	return reason, err
}

// CheckOffsetIndex returns why a release up to 2.2 rejects an .index when it loads it, or "". It applies Kafka's own
// sanity check. Before 2.0, the last entry's offset must also be above the base offset, so a slot of zeros at the end
// fails.
func CheckOffsetIndex(release kafkaversion.Version, r *indexfile.OffsetReader, base int64, path string) (reason string, err error) {
	if err := r.KafkaSanity(path); err != nil || r.Slots() == 0 || !release.Before(2) {
		return corruptIndex(err, "index-size")
	}
	last, err := r.Entry(r.Slots() - 1)
	if err == nil && last.Offset <= base {
		reason = "index-not-increasing"
	}
	return reason, err
}

// checkTimeIndexBefore23 returns why a segment's .timeindex fails Kafka's sanity check, or "".
func (l *load) checkTimeIndexBefore23(s *segment) (reason string, err error) {
	f := l.dir.files[s.name(extTime)]
	if f.source == "" {
		return "", nil
	}
	r, closeFile, err := l.open(f)
	if err != nil {
		return "", err
	}
	defer closeFile()
	reader := indexfile.NewTimeReader(r, f.size, s.base)
	reader.File = f.source
	return CheckTimeIndex(reader, l.dir.abs(f.name))
}

// CheckTimeIndex is like CheckOffsetIndex for a .timeindex.
func CheckTimeIndex(r *indexfile.TimeReader, path string) (reason string, err error) {
	return corruptIndex(r.KafkaSanity(path), "timeindex-not-increasing")
}

// corruptIndex converts a CorruptIndexException into a reason to recover: it returns corrupt if err
// is that exception, and otherwise err unchanged.
func corruptIndex(err error, corrupt string) (string, error) {
	var thrown *indexfile.KafkaError
	if errors.As(err, &thrown) && thrown.Class == classCorruptIndex {
		return corrupt, nil
	}
	return "", err
}
