package evidence

import (
	"path/filepath"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// One cause can produce many findings. For example, a deleted .log leaves a gap in the offsets, orphaned
// indexes, and producer snapshots that no longer match. This file recognizes such symptoms, so that they needn't
// be reported separately.
//
// PartitionState has three such causes:
//   - Missing are the ranges of offsets that existed and are gone, in order. Proofs maps each file that has
//     evidence of such a loss to the first offset that it proves missing.
//   - conversions are the byte ranges of logs that were damaged by a conversion of line endings.
//   - A StartupAction of Delete means that the broker deletes the directory at its next startup.

// Explains reports whether a finding about the partition only repeats what its state already
// shows: it follows from missing records, from converted line endings, or from an unfinished
// deletion.
func (a *PartitionState) Explains(f *finding.Finding) bool {
	if a.StartupAction == Delete && (f.Code == finding.FileOrphan || f.Code == finding.FileLeftover) {
		return true
	}
	if len(a.Missing) > 0 && a.missingExplains(f) {
		return true
	}
	return slices.ContainsFunc(a.conversions, func(c conversion) bool {
		if f.File == c.file {
			return c.from <= f.Position && f.Position < c.to
		}
		// The segment's indexes match the log as it was before the conversion.
		return logdir.SiblingPath(f.File, logdir.KindLog) == c.file
	})
}

// missingExplains reports whether a finding is about a gap in the offsets, or about a
// file that is evidence for one. Findings about the entries of an index are
// kept: every command that reads the index reports them.
func (a *PartitionState) missingExplains(f *finding.Finding) bool {
	switch name := logdir.ParseName(filepath.Base(f.File)); {
	case f.Code == finding.OffsetGap:
		i := sort.Search(len(a.Missing), func(i int) bool { return a.Missing[i].Last >= f.Offset })
		return i < len(a.Missing) && a.Missing[i].First <= f.Offset
	case f.Code == finding.SnapshotMismatch:
		// A producer snapshot covers the offsets below the one in its name, so it includes lost batches. The name
		// of a remote one doesn't show that offset.
		return name.BaseOffset > a.Missing[0].First || name.RemoteID != ""
	case name.Kind == logdir.KindLog, name.Kind.IsIndex() && f.Code != finding.FileOrphan:
		return false
	}
	// The finding is a symptom if its file proves the loss, unless it is about an offset before the loss. A
	// negative Offset means that the finding names none.
	first, proves := a.Proofs[f.File]
	return proves && (f.Offset < 0 || f.Offset >= first)
}
