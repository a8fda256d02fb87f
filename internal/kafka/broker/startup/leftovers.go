package startup

import (
	"cmp"
	"math"
	"strings"
)

// Compaction writes a new segment as .cleaned files, renames them to .swap, deletes the old
// segments, and finally drops the suffix. This file simulates how startup deals with a crash in
// between: .cleaned files are discarded, and complete .swap files replace the old segments. Since
// Kafka 2.0, a .swap file counts as incomplete if a .cleaned file has the same or a lower offset.

// removeTemporary deletes what remains of an interrupted deletion, cleaning or
// split, and returns the .swap files to complete
// (LogLoader.removeTempFilesAndCollectSwapFiles).
func (l *load) removeTemporary() (swaps []string, err error) {
	smallest := int64(math.MaxInt64) // the lowest offset of a .cleaned file
	var cleaned []string
	for _, name := range l.dir.names() {
		// Before 3.0, a broker ignores a .swap file that isn't a log or an index.
		countsAsSwap := !l.options.Version.Before(3) || hasSuffix(strings.TrimSuffix(name, sufSwap), l.exts())
		switch {
		// The broker deletes .deleted files here, except for KRaft snapshots (.checkpoint.deleted).
		case strings.HasSuffix(name, sufDeleted) && !strings.HasSuffix(name, checkpointDeleted):
			l.removeFile(name, reasonLeftover)
		case strings.HasSuffix(name, sufCleaned):
			if !l.options.Version.Before(2) {
				offset, err := l.offsetOf(name)
				if err != nil {
					return nil, err
				}
				smallest = min(smallest, offset)
			}
			cleaned = append(cleaned, name)
		case strings.HasSuffix(name, sufSwap) && countsAsSwap:
			swaps = append(swaps, name)
		}
	}
	valid := swaps[:0]
	for _, name := range swaps {
		offset, err := l.offsetOf(name)
		switch {
		case err != nil:
			return nil, err
		case offset >= smallest && !l.options.Version.Before(2):
			l.removeFile(name, "swap-incomplete")
			if l.options.Version.Before(3) { // these releases have already deleted the segment's indexes
				for _, ext := range l.indexExts() {
					l.removeFile(fileName(offset, ext), reasonReplaced)
				}
			}
		default:
			valid = append(valid, name)
		}
	}
	for _, name := range cleaned {
		l.removeFile(name, reasonLeftover)
	}
	return valid, nil
}

// completeSwaps deletes the segments that the .swap files replace, and renames
// the .swap files.
//
// A file is replaced if the offset in its name is among those that the .swap files cover. For example, if
// 100.log.swap has the offsets 100 to 299, the files of the segments 100 and 200 are deleted, and segment 300
// stays.
func (l *load) completeSwaps(swaps []string) error {
	// The .log.swap files cover the offsets from low up to high.
	low := int64(math.MaxInt64)
	high := int64(math.MinInt64)
	firstSwap := ""
	for _, name := range swaps {
		if !strings.HasSuffix(strings.TrimSuffix(name, sufSwap), extLog) {
			continue
		}
		base, err := l.offsetOf(name)
		if err != nil {
			return err
		}
		s, err := l.openWithSuffix(base, sufSwap)
		if err != nil {
			return err
		}
		next, err := s.nextOffset()
		if err != nil {
			return err
		}
		low = min(low, base)
		high = max(high, next)
		firstSwap = cmp.Or(firstSwap, name)
	}
	for _, name := range l.dir.names() {
		// thrown is the exception for a name without an offset. Here such a file is skipped, whereas l.offsetOf
		// above makes the load fail.
		offset, thrown := offsetOf(name)
		if thrown == nil && !strings.HasSuffix(name, sufSwap) && offset >= low && offset < high {
			l.removeReplaced(name, firstSwap, high) // firstSwap is only for the message; records from high on are lost
		}
	}
	for _, name := range l.dir.names() {
		if final, ok := strings.CutSuffix(name, sufSwap); ok {
			if err := l.renameFile(name, final, reasonSwap); err != nil {
				return err
			}
		}
	}
	return nil
}
