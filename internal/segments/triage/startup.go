package triage

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file recognises the faults that the next broker startup repairs, by their code and by where their file is.

func startupRepairsAll(f *fault) bool {
	return !slices.ContainsFunc(f.peers, func(o *finding.Finding) bool { return !startupRepairs(f.store, o) })
}

func leaveToStartup(f *fault) advice.Step {
	isOther := func(o *finding.Finding) bool { return o.Code != finding.LogTornTail && !o.Detail.MayHideBatches }
	isDeletion := func(o *finding.Finding) bool { return o.Code == finding.PartitionDelete && o.Severity > finding.Info }
	why := "broker startup normally repairs this by itself"
	if !slices.ContainsFunc(f.peers, isOther) { // to call that a repair would hide that records may be gone
		why = "broker startup cuts off such an end by itself"
	}
	if slices.ContainsFunc(f.all, isDeletion) {
		why = "broker startup normally repairs the damage, but it also removes deleted partitions for good"
	}
	return because(why, checkStartup(f))
}

// startupRepairs reports whether a broker repairs a fault when it starts. It deletes the newest producer
// snapshot if it can't read it, and after a crash it truncates the incomplete end of the log and rebuilds the newest indexes.
func startupRepairs(s *store.Store, f *finding.Finding) bool {
	endsLog := f.Code.IsTail() && f.Detail.ContinueOffset == nil
	isUnreadableSnapshot := f.Code.IsUnreadableSnapshot()
	if !endsLog && !isUnreadableSnapshot {
		return isRecoveredIndex(s, f)
	}
	p := loadedPartition(s, f.File)
	if p == nil {
		return false
	}
	if isUnreadableSnapshot {
		return !p.IsOlderSnapshot(f.File)
	}
	return crash.Recovers(p, f.File)
}

// startupRebuilds reports whether the next startup recovers the segment of a file, and so rebuilds its indexes. It does
// after a crash, and if the segment has no .index.
func startupRebuilds(s *store.Store, path string) bool {
	name := logdir.ParseName(filepath.Base(path))
	p := loadedPartition(s, path)
	if p == nil || !name.Kind.IsSegment() {
		return false
	}
	i, found := p.FindSegment(name.BaseOffset)
	lacksIndex := found && p.Segments[i].Index == nil
	return lacksIndex || crash.Recovers(p, path)
}

// loadedPartition returns the partition of a file if a stopped broker will load it from its log dir, and otherwise nil.
func loadedPartition(s *store.Store, path string) *logdir.Partition {
	p, d := partitionAndLogDir(s, path)
	isOfBroker := p != nil && situation.IsInUse(d) && !d.IsGraylogJournal()
	if !isOfBroker || situation.IsRunning(p) || p.ParsedName.Marker.IsDeleteOrStray() {
		return nil
	}
	return p
}

func failsStartup(f *finding.Finding) bool { return f.Does(finding.StartupFails) }

// NoteIfStartupRebuilds adds to a step that rebuilds some indexes that startup would do so too, if it recovers all their
// segments and fails at none of the faults. That is no advice to start, because recovery also truncates a damaged log.
func NoteIfStartupRebuilds(s *store.Store, step advice.Step, indexes []string, faults ...*finding.Finding) advice.Step {
	if slices.ContainsFunc(faults, failsStartup) {
		return step
	}
	staysAsItIs := func(path string) bool { return !startupRebuilds(s, path) }
	if len(indexes) > 0 && !slices.ContainsFunc(indexes, staysAsItIs) {
		step.Why = "startup would also rebuild these indexes, but would then take longer"
	}
	return step
}
