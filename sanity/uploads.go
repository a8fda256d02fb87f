package sanity

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// reportBlockedUploads reports the producer snapshots that an upload needs, and that are absent after the predicted startup.
// Each finding is about the file that has to be rebuilt, which is an index if startup deletes intact snapshots because of it.
func (p *partitionCheck) reportBlockedUploads() {
	if p.prediction == nil || p.prediction.AbsentSnapshots == nil || !p.isServedAfterStartup() {
		return
	}
	remote := p.checker.store.Bounds(p.listing)
	indexes := p.prediction.RefusedIndexes
	for _, absent := range p.prediction.AbsentSnapshots {
		if !remote.UploadNeedsSnapshotAt(absent.Offset) {
			continue
		}
		for ; len(indexes) > 0 && indexes[0].BaseOffset < absent.Offset; indexes = indexes[1:] {
			f := finding.About(finding.UploadBlocked, p.listing.Subject(indexes[0].Path))
			f.Message = fmt.Sprintf("to rebuild this index, startup deletes the later producer snapshots, "+
				"and an upload needs the one at offset %d", absent.Offset)
			p.report.add(f)
		}
		if absent.Cause != startup.DeletedByRecovery {
			p.reportAbsentSnapshot(absent)
		}
	}
}

func (p *partitionCheck) reportAbsentSnapshot(absent startup.AbsentSnapshot) {
	what := "the producer snapshot at offset %d is missing"
	if absent.Cause == startup.DeletedAsCorrupt {
		what = "startup deletes the damaged producer snapshot at offset %d"
	}
	f := finding.At(finding.UploadBlocked, filepath.Join(p.listing.Path, logdir.FileName(absent.Offset, logdir.KindProducerSnapshot)))
	f.Message = fmt.Sprintf(what+", and the upload of the segment before it needs that file", absent.Offset)
	p.report.add(f)
}

// isServedAfterStartup reports whether a stopped broker will load the directory as a replica.
func (p *partitionCheck) isServedAfterStartup() bool {
	isReplica := p.listing.Remote == nil && p.listing.ParsedName.Marker == logdir.NoMarker
	return isReplica && !p.known.Running() && p.partitionState.StartupAction == evidence.Stays
}

// mayLackSnapshotsAfterStartup reports whether only the model of startup can show that every segment has its snapshot afterwards.
func (p *partitionCheck) mayLackSnapshotsAfterStartup() bool {
	lacksFile := func(s logdir.Segment) bool {
		return s.Index == nil || s.Snapshot == nil && s.BaseOffset > p.listing.FirstBase()
	}
	isUnreadable := func(f *finding.Finding) bool { return f.Code.IsUnreadableSnapshot() }
	return slices.ContainsFunc(p.listing.Segments, lacksFile) || slices.ContainsFunc(p.report.findings, isUnreadable)
}
