package triage

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// In the baselines of older releases of kafsck, some faults have other codes. This file matches those with today's
// findings, so that an upgrade doesn't make known faults look new.
//
// The output is one JSON object for each finding (a line), followed by a summary. Only the summary has the version
// of the format, and the older releases wrote none.

// formerCodes maps a current code to the codes with which earlier releases reported the same fault. same reports
// whether today's finding f and the old line was describe the same place.
var formerCodes = []struct {
	today  finding.Code
	former []finding.Code
	same   func(f *finding.Finding, was *line) bool // both are in one directory
}{
	{finding.PartitionDelete, []finding.Code{finding.FileLeftover}, sameFile},
	{finding.SegmentsTruncated, []finding.Code{finding.FileLeftover}, sameFile},
	{finding.EpochMissing, []finding.Code{finding.EpochUnknown}, func(f *finding.Finding, was *line) bool {
		return f.Internal.MissingEpochStart == orMinusOne(was.Offset)
	}},
	{finding.StrayRecords, []finding.Code{finding.FileLeftover}, sameFile},
	{finding.LogTextConverted, brokenBatch, func(f *finding.Finding, was *line) bool {
		return sameFile(f, was) && f.Position == orMinusOne(was.Position)
	}},
	{finding.RecordsMissing, brokenBatch, func(f *finding.Finding, was *line) bool {
		return sameFile(f, was) && (was.Offset == nil || f.Offset == int64(*was.Offset))
	}},
	{finding.RecordsMissing, []finding.Code{finding.FileOrphan, finding.IndexBeyondLog}, func(f *finding.Finding, was *line) bool {
		return stem(f.File) == stem(was.File)
	}},
	{finding.RecordsMissing, []finding.Code{finding.OffsetGap}, func(f *finding.Finding, was *line) bool {
		return orMinusOne(was.Offset) <= f.Offset && f.LastOffset <= orMinusOne(was.LastOffset)
	}},
	{finding.RecordsMissing, []finding.Code{finding.SnapshotMismatch}, func(f *finding.Finding, was *line) bool {
		// The old finding was about the producer snapshot just after the missing offsets.
		return was.Offset != nil && stem(was.File) == fmt.Sprintf("%020d", f.LastOffset+1)
	}},
}

var brokenBatch = []finding.Code{
	finding.LogTornTail, finding.LogZeroTail, finding.LogGarbage, finding.BatchBadSize, finding.BatchCRCMismatch,
}

// sameFile compares the paths regardless of which kind of slash they have.
func sameFile(f *finding.Finding, was *line) bool { return portable(f.File) == portable(was.File) }

// stem returns a file's name up to the first dot, which for a segment's file is its base offset.
func stem(file string) string {
	name, _, _ := strings.Cut(path.Base(portable(file)), ".")
	return name
}

// noteFormer keeps a line that formerCodes or hadEntries may need, until the summary shows which release wrote it.
func (b *Baseline) noteFormer(l *line) {
	isAboutIndexEntries := l.Slot != nil // a slot is the number of an entry in an index file
	if isAboutIndexEntries || hasRule(finding.Code(l.Code)) {
		b.pending = append(b.pending, *l)
	}
}

func hasRule(code finding.Code) bool {
	for _, rule := range formerCodes {
		if code == rule.today || slices.Contains(rule.former, code) {
			return true
		}
	}
	return false
}

// endOutput handles the summary of one run. It keeps the pending lines only if an older release wrote them, which
// version 0 shows.
func (b *Baseline) endOutput(version int) error {
	if version > sanity.FormatVersion {
		return fmt.Errorf("the baseline has version %d, and this kafsck reads up to version %d: use a newer kafsck", version, sanity.FormatVersion)
	}
	if version == 0 {
		for _, l := range b.pending {
			file := portable(l.File)
			if hasRule(finding.Code(l.Code)) {
				b.former[path.Dir(file)] = append(b.former[path.Dir(file)], l)
			}
			if l.Slot != nil {
				b.wrongEntries[file] = append(b.wrongEntries[file], l)
			}
		}
	}
	b.pending = nil
	return nil
}

// hadUnderAnotherCode reports whether an older release found the same fault, according to formerCodes.
func (b *Baseline) hadUnderAnotherCode(f *finding.Finding) (had bool) {
	for _, was := range b.former[path.Dir(portable(f.File))] {
		code := finding.Code(was.Code)
		if code == f.Code && sameFile(f, &was) {
			return false // that release had the code, so the fault has changed
		}
		for _, rule := range formerCodes {
			applies := rule.today == f.Code && slices.Contains(rule.former, code)
			if applies && rule.same(f, &was) {
				had = true
			}
		}
	}
	return had
}

// hadEntries reports whether an older release found the same index entries wrong, under any codes. For example, of
// 12 entries of garbage it reports 11 for their position and 1 for its offset, while today's has 7 and 5.
//
// A finding covers Count wrong entries from Slot to LastSlot. The old findings about the file must include the first
// and the last slot of f, and together have at least as many entries.
func (b *Baseline) hadEntries(f *finding.Finding) bool {
	var count int64
	var hadFirst, hadLast bool
	for _, was := range b.wrongEntries[portable(f.File)] {
		// An old finding doesn't cover a more severe one. The severity was validated when the baseline was read.
		if severity, _ := finding.ParseSeverity(was.Severity); severity < f.Severity {
			continue
		}
		first, last := *was.Slot, max(*was.Slot, was.Detail.LastSlot)
		if slices.Contains(outOfOrder, f.Code) {
			first-- // of two entries in the wrong order, it blamed the second; now it may be the first
		}
		covers := func(slot int64) bool { return first <= slot && slot <= last }
		hadFirst = hadFirst || covers(f.Slot)
		hadLast = hadLast || covers(f.LastSlot())
		count += max(1, was.Detail.Count)
	}
	return hadFirst && hadLast && f.Count() <= count
}

var outOfOrder = []finding.Code{finding.IndexNotIncreasing, finding.TimeIndexNotIncreasing, finding.TxnIndexNotIncreasing}
