package triage

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// formerCodes says, for a code of today, as what earlier releases reported the same fault.
var formerCodes = []struct {
	today  finding.Code
	former []finding.Code
	same   func(f *finding.Finding, was *line) bool // both are in one directory
}{
	{finding.PartitionDelete, []finding.Code{finding.FileLeftover}, sameFile},
	{finding.StrayRecords, []finding.Code{finding.FileLeftover}, sameFile},
	{finding.LogTextConverted, brokenBatch, func(f *finding.Finding, was *line) bool {
		return sameFile(f, was) && f.Position == value(was.Position)
	}},
	{finding.RecordsMissing, brokenBatch, func(f *finding.Finding, was *line) bool {
		return sameFile(f, was) && (was.Offset == nil || f.Offset == *was.Offset)
	}},
	{finding.RecordsMissing, []finding.Code{finding.FileOrphan, finding.IndexBeyondLog}, func(f *finding.Finding, was *line) bool {
		return stem(f.File) == stem(was.File)
	}},
	{finding.RecordsMissing, []finding.Code{finding.OffsetGap}, func(f *finding.Finding, was *line) bool {
		return value(was.Offset) <= f.Offset && f.LastOffset <= value(was.LastOffset)
	}},
	{finding.RecordsMissing, []finding.Code{finding.SnapshotMismatch}, func(f *finding.Finding, was *line) bool {
		return was.Offset != nil && stem(was.File) == fmt.Sprintf("%020d", f.LastOffset+1)
	}},
}

var brokenBatch = []finding.Code{
	finding.LogTornTail, finding.LogZeroTail, finding.LogGarbage, finding.BatchBadSize, finding.BatchCRCMismatch,
}

func sameFile(f *finding.Finding, was *line) bool { return portable(f.File) == portable(was.File) }

func stem(file string) string {
	name, _, _ := strings.Cut(path.Base(portable(file)), ".")
	return name
}

// isZeroHole reports whether a code is about zeros in an index. They have no offset, and
// releases differ in what they print instead.
func isZeroHole(c finding.Code) bool {
	return c == finding.IndexZeroHole || c == finding.TimeIndexZeroHole
}

// selects reports whether --only or --ignore name a code, or the one that it was split from.
func selects(codes []finding.Code, c finding.Code) bool {
	return slices.Contains(codes, c) || c == finding.PartitionDelete && slices.Contains(codes, finding.FileLeftover)
}

func (b *Baseline) noteFormer(l *line) {
	for _, rule := range formerCodes {
		if code := finding.Code(l.Code); code == rule.today || slices.Contains(rule.former, code) {
			b.pending = append(b.pending, *l)
			return
		}
	}
}

// endOutput ends the output of one run. Version 0 is a release that wrote none.
func (b *Baseline) endOutput(version int) error {
	if version > sanity.FormatVersion {
		return fmt.Errorf("the baseline has version %d, and this kafsck reads up to version %d: use a newer kafsck", version, sanity.FormatVersion)
	}
	if version == 0 {
		for _, l := range b.pending {
			dir := path.Dir(portable(l.File))
			b.former[dir] = append(b.former[dir], l)
		}
	}
	b.pending = nil
	return nil
}

func (b *Baseline) hadUnderAnotherCode(f *finding.Finding) (had bool) {
	for _, was := range b.former[path.Dir(portable(f.File))] {
		code := finding.Code(was.Code)
		if code == f.Code && sameFile(f, &was) {
			return false // that release had the code, so the fault has changed
		}
		for _, rule := range formerCodes {
			had = had || rule.today == f.Code && slices.Contains(rule.former, code) && rule.same(f, &was)
		}
	}
	return had
}
