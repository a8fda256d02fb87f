package sanity

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/confirm"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// If a running broker has the last copy of a log, its partition is damaged, whatever the remaining files show. The open
// file is the proof, so the check doesn't wait for checkpoints, which would only delay an urgent rescue.

// reportDeletedDirectories adds to the result of a log dir the partitions that are only left in the broker's open files.
func (c *checker) reportDeletedDirectories(r *unitResult) {
	open := c.openLogs.Of(c.store.FS(), r.dir.Path)
	if len(open.Deleted) == 0 {
		return
	}
	isListed := make(map[logdir.PartitionDir]bool)
	for _, ref := range r.dir.Partitions {
		isListed[ref.ParsedName] = true
	}
	for _, dirName := range open.PartitionsWithDeleted() {
		name, _ := logdir.ParsePartitionDir(dirName)
		if isListed[name] || !c.store.Filter().Match(name) {
			continue
		}
		path := filepath.Join(r.dir.Path, dirName)
		switch logs := open.LastCopiesIn(path); {
		case len(logs) == 0:
		case name.IsMetadata():
			if !slices.ContainsFunc(r.report.findings, isLossOfMetadata) {
				r.report.add(evidence.DeletedMetadataFinding(path, logs))
			}
		case name.Marker == logdir.Future: // no replica is absent, because the original still has its records
			r.report.add(evidence.DeletedDirectoryFinding(path, logs))
		default:
			r.suspectedAbsent = slices.DeleteFunc(r.suspectedAbsent, func(other logdir.PartitionDir) bool { return other == name })
			r.forgetUncertainAbsence(path)
			r.addAbsent(c.store.DirEvidence(r.dir).AbsentWithLastCopies(name, logs))
		}
	}
}

func isLossOfMetadata(f *finding.Finding) bool {
	return f.Severity == finding.Error && f.Code == finding.MetadataLogMissing
}

// suspectDeletion reports the last copies of a partition's logs, unless the check or an earlier suspicion has found a loss
// in it. For example, nothing else tells the deletion of the oldest segments from retention.
func (p *partitionCheck) suspectDeletion(logs []logdir.DeletedLog) *suspicion {
	fault := confirm.Fault{Path: logs[0].Descriptor, Offset: -1}
	s := newSuspicion(p.listing.LogDir(), p.listing.ParsedName, fault, func(*logdir.Dir) bool {
		return slices.ContainsFunc(logs, logdir.DeletedLog.IsOpen)
	})
	isLoss := func(f *finding.Finding) bool {
		return f.Severity == finding.Error && f.Code == finding.RecordsMissing || isLossOfMetadata(f)
	}
	s.ifConfirmed = func() {
		if !slices.ContainsFunc(p.report.findings, isLoss) {
			p.report.add(evidence.LastCopiesFinding(p.listing.Path, logs))
		}
	}
	s.ifGone = func() bool { return false }
	return s
}
