package triage

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
)

// This file recognises the faults that the next broker startup repairs, by their code and by where their file is.

func startupRepairsAll(f *fault) bool {
	return !slices.ContainsFunc(f.peers, func(o *finding.Finding) bool { return !startupRepairs(f.store, o) })
}

func leaveToStartup(f *fault) advice.Step {
	return because("broker startup normally repairs this by itself", checkStartup(f))
}

// startupRepairs reports whether a broker repairs a fault outside the indexes when it starts. It deletes a producer
// snapshot that it can't read, and after a crash it truncates the incomplete end of the log.
func startupRepairs(s *store.Store, f *finding.Finding) bool {
	switch {
	case f.Code.IsTail():
		endsLog := f.Detail.ContinueOffset == nil
		return endsLog && startupRecovers(s, f.File)
	case f.Code == finding.SnapshotCRCMismatch, f.Code == finding.SnapshotSize, f.Code == finding.SnapshotVersion:
		p := loadedPartition(s, f.File)
		return p != nil && !p.Running()
	}
	return false
}

// startupRecovers reports whether the next startup recovers the segment that a file belongs to.
func startupRecovers(s *store.Store, path string) bool {
	p := loadedPartition(s, path)
	name := logdir.ParseName(filepath.Base(path))
	return p != nil && name.Suffix == logdir.NoSuffix && situation.Of(p).Recovers(p.NextBaseOffset(name.BaseOffset))
}

// loadedPartition returns the partition of a file if a broker loads it from its log dir, and otherwise nil.
func loadedPartition(s *store.Store, path string) *logdir.Partition {
	p, d := partitionAndLogDir(s, path)
	if p == nil || !situation.IsInUse(d) || d.IsGraylogJournal() || p.ParsedName.Marker.IsDeleteOrStray() {
		return nil
	}
	return p
}

// NoteIfStartupRebuilds adds to a step that rebuilds some indexes that startup would do so too, if it recovers all their
// segments. That is no advice to start, because recovery also truncates a damaged log.
func NoteIfStartupRebuilds(s *store.Store, step advice.Step, indexes []string) advice.Step {
	needsUs := func(path string) bool {
		isRecovered := startupRecovers(s, path) || lacksOffsetIndex(s, path)
		return !isRecovered || !logdir.ParseName(filepath.Base(path)).Kind.IsSegment()
	}
	if len(indexes) > 0 && !slices.ContainsFunc(indexes, needsUs) {
		step.Why = "broker startup would rebuild this too, but it would also truncate the log at any damage"
	}
	return step
}

// lacksOffsetIndex reports whether a file belongs to a broker's segment without an .index, which startup recovers.
func lacksOffsetIndex(s *store.Store, path string) bool {
	p := loadedPartition(s, path)
	if p == nil || p.Running() {
		return false
	}
	i, found := p.FindSegment(logdir.ParseName(filepath.Base(path)).BaseOffset)
	return found && p.Segments[i].Index == nil
}
