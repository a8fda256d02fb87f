package assess

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Some losses leave no gap that a reader could meet: a partition has no directory, or no .log, or somebody has deleted
// its oldest segments beside a running broker.

// Needs says on which data the result of a command depends.
type Needs struct {
	// Partitions says which of the chosen partitions are needed; nil means all.
	Partitions func(logdir.PartitionDir) bool
	// Offsets says which of their offsets; nil means all.
	Offsets *offsets.Span
	// AnyReplica means that a partition is only missing if none of the targets has a log of it.
	AnyReplica bool
	// ListsRecords means that the result is also incomplete if a partition only may be missing. A check has no such result.
	ListsRecords bool
}

func (n *Needs) has(name logdir.PartitionDir) bool { return n.Partitions == nil || n.Partitions(name) }

// Absence is what the targets of a run lack, although none of their logs shows it.
type Absence struct {
	// Lost has the findings about partitions without a directory, or without any .log.
	Lost []finding.Finding
	// Unproven has the partitions without a directory about which sanity-check says nothing, because without the cluster's
	// metadata they may as well have been deleted or moved.
	Unproven []store.Omission
	// LastCopies has a finding for each partition with deleted logs that only its running broker still has.
	LastCopies []finding.Finding
}

// Absent returns what a command lacks. Call it after the reading, which may show that less is needed.
func (a Assessor) Absent(needs Needs) (absence Absence) {
	if a.store.Context().Err() != nil {
		return absence
	}
	for _, t := range a.store.Targets() {
		if t.LogDir != nil {
			a.addMissingDirectories(&absence, t.LogDir, &needs)
		}
	}
	for p := range a.store.PartitionsWithoutLog(needs.has) {
		if a.isNeeded(p.ParsedName, &needs) {
			absence.Lost = append(absence.Lost, a.lacksWithoutLog(p, needs.ListsRecords)...)
		}
	}
	if wanted := needs.Offsets; wanted != nil {
		isUnwanted := func(f finding.Finding) bool { return f.LastOffset < wanted.First || f.Offset > wanted.Last }
		absence.Lost = slices.DeleteFunc(absence.Lost, isUnwanted)
	}
	absence.LastCopies = a.lastCopies(&needs)
	absence.Lost = slices.DeleteFunc(absence.Lost, absence.supersedes)
	return absence
}

// supersedes reports whether a finding only suspects a loss in a partition whose logs are known to be deleted.
func (absence *Absence) supersedes(suspicion finding.Finding) bool {
	isInPartition := func(f finding.Finding) bool { return f.Dir() == suspicion.Dir() }
	return suspicion.Code == finding.RecordsUncertain && slices.ContainsFunc(absence.LastCopies, isInPartition)
}

// isNeeded reports whether a command depends on a replica that is missing.
func (a Assessor) isNeeded(name logdir.PartitionDir, needs *Needs) bool {
	hasReplica := func(t *logdir.Target) bool {
		p := t.Partition
		if ref, exists := t.LogDir.Ref(name.Topic, name.Partition); exists {
			p, _ = ref.Open() // its reader reports the error
		}
		return p != nil && p.ParsedName == name && p.Newest() != nil
	}
	return needs.has(name) && !(needs.AnyReplica && slices.ContainsFunc(a.store.Targets(), hasReplica))
}

// addMissingDirectories adds the chosen partitions that have no directory in a log dir, although its checkpoints show that
// they had records.
func (a Assessor) addMissingDirectories(absence *Absence, d *logdir.Dir, needs *Needs) {
	filter := *a.store.Filter()
	suspects := evidence.ListedWithoutDirectory(d, filter)
	if !slices.ContainsFunc(suspects, needs.has) || d.Unread() != nil { // the usual case, which needn't read the metadata log
		return
	}
	dir := a.store.DirEvidence(d)
	isProved := map[string]bool{}
	for _, state := range dir.Absent(filter) {
		dirName := filepath.Base(state.Path)
		isProved[dirName] = true
		if name, _ := logdir.ParsePartitionDir(dirName); a.isNeeded(name, needs) {
			absence.Lost = append(absence.Lost, state.Findings...)
		}
	}
	for _, name := range suspects {
		if needs.ListsRecords && !isProved[name.String()] && a.isNeeded(name, needs) && dir.MayLack(name) {
			const message = "the result lacks this partition, which the checkpoints list, but which has no directory. If it is on another disk, add that log dir"
			omission := store.Omission{Reason: store.PartitionAbsent, Path: filepath.Join(d.Path, name.String()), Message: message}
			absence.Unproven = append(absence.Unproven, omission)
		}
	}
}

// lacksWithoutLog returns what a partition has lost if it has no .log at all.
func (a Assessor) lacksWithoutLog(p *logdir.Partition, withDoubts bool) Lacks {
	if len(p.AfterSwaps().Logs()) > 0 || p.Unread() != nil {
		return nil
	}
	lacks := a.missingInGap(p, lacksKey{path: p.Path}, offsets.All, offsets.All)
	if withDoubts {
		return lacks
	}
	return lacks.Proved()
}

// lastCopies finds the deleted logs that a running broker still has open. If they were the oldest ones, the remaining files
// look as they do after retention, so nothing else proves the loss without a wait. A named file depends on no other log.
func (a Assessor) lastCopies(needs *Needs) (found []finding.Finding) {
	for _, t := range a.store.Targets() {
		d := t.EnclosingLogDir()
		if t.File != nil || !d.Locked() {
			continue
		}
		open := d.OpenLogs()
		for _, dirName := range open.PartitionsWithDeleted() {
			name, _ := logdir.ParsePartitionDir(dirName)
			dir := filepath.Join(t.Path, dirName)
			isChosen := a.store.Filter().Match(name)
			if t.Partition != nil {
				dir, isChosen = t.Path, name == t.Partition.ParsedName
			}
			if !isChosen || !needs.has(name) {
				continue
			}
			if logs := a.store.SelectedDeletedLogs(open, dir); len(logs) > 0 {
				found = append(found, evidence.LastCopiesFinding(dir, logs))
			}
		}
	}
	return found
}
