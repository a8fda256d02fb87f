package triage

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// faultKind is what a finding is about, as far as that decides the next step. The kinds are bits, like the places.
type faultKind uint8

const (
	uncheckedFault faultKind = 1 << iota // some data could not be checked
	indexFault                           // an error or a warning, and only indexes have one
	errorFault                           // any other error
	warningFault                         // any other warning, which doesn't justify changing a log

	checkedFault = indexFault | errorFault | warningFault
	anyFault     = checkedFault | uncheckedFault
)

func (f *fault) kind() faultKind {
	switch {
	case f.Code.Unchecked():
		return uncheckedFault
	case f.Code.Area() == finding.AreaIndex:
		return indexFault
	case f.Severity == finding.Error:
		return errorFault
	}
	return warningFault
}

// rule gives the next step for the faults of some kinds in some places.
type rule struct {
	kinds  faultKind
	places place
	when   func(*fault) bool
	step   func(*fault) advice.Step
}

func (r rule) appliesTo(f *fault) bool {
	return r.kinds&f.kind() != 0 && r.places&f.place != 0 && r.when(f)
}

// nextSteps is the one source of the advice of sanity-check, dump, index, lookup and rebuild-index about a fault. The
// first rule that applies is used. Advice about a copy must not speak of starting or stopping a broker, and should
// mention what only a copy allows: taking it again, and accepting its damage.
var nextSteps = []rule{
	// A release that is too old also makes intact files look damaged.
	{anyFault, anywhere, needsNewerRelease, func(f *fault) advice.Step { return NewerRelease(f.store) }},
	{anyFault, changeable, hasCode(finding.DirEmpty), checkMount},

	// Data that could not be checked.
	{uncheckedFault, changeable | inRemoteFolder, isNotKafka, correctPath},
	{uncheckedFault, changeable | inRemoteFolder, isNestedLogDir, checkInnerLogDir},
	{uncheckedFault, changeable | inRemoteFolder, hasCode(finding.IOError), makeReadable},
	{uncheckedFault, anywhere, always, explain},

	// Faults that may only come from how the files were copied.
	{errorFault, changeable, hasConvertedLog, stopConversion},
	{warningFault, inCopy | archivedCopy, mayHideBatches, acceptZerosOfCopy},
	{errorFault, inCopy | archivedCopy, isTornCopy, captureTornFile},
	{errorFault, pasted, hasCode(finding.LogTornTail), pasteAgain},
	{errorFault, changeable, mayBeInUnreadLog, makeReadable},
	{warningFault, anywhere, lacksWholeSegments, acceptGapOrRestore},

	// Files that kafsck can't change.
	{checkedFault, pasted, always, fixWriter},
	{checkedFault, archivedCopy, isError, captureArchivedFiles},
	{checkedFault, archived, always, useOwnFiles},
	{indexFault, inRemoteFolder, always, rebuildInRemoteFolders},
	{checkedFault, inRemoteFolder, always, downloadAgain},

	// Faults that need no repair. Only kafsck status can confirm that, because it simulates the whole startup.
	{checkedFault, inLogDir, startupRepairsAll, leaveToStartup},
	{errorFault, inLogDir, onlyEndsAreLost, checkStartupAfterCrash},

	// Indexes.
	{indexFault, changeable, hasRenamedLog, rebuildRenamedIndex},
	{indexFault, inCopy, wasCopiedWithoutLogs, addLogsForIndex},
	{indexFault, changeable, mayShowMovedBatch, compareReplicas},
	{indexFault, changeable, hasMisleadingSnapshots, rebuildSnapshotsFirst},
	{indexFault, changeable, isInPartition, rebuildIndexes},

	// Warnings.
	{warningFault, changeable, isMisnamedSegment, renameSegments},
	{warningFault, changeable, risksBrokersRecords, findOutHowToKeep},
	{warningFault, changeable, isBrokersTail, checkStartup},
	{warningFault, inCopy, isPartitionsTail, checkStartupOnCopy},
	{warningFault, changeable, hasCode(finding.PartitionDelete), saveDeleted},
	{warningFault, changeable, hasCode(finding.FileUnread), checkUnreadFile},
	{warningFault, changeable, isOrphanOfCopy, func(*fault) advice.Step { return addMissingLogs() }},
	{warningFault, changeable, always, explainWarning},

	// Errors. In a log dir, only the repair plan knows enough.
	{errorFault, inLogDir, logDirHasNoLogs, addLogsOrSeeRepairPlan},
	{checkedFault, inLogDir, always, seeRepairPlan},
	{errorFault, inCopy, stopsMetadataReplay, restoreMetadataOnBroker},
	{errorFault, inCopy, isInLooseLog, salvageLooseLog},
	{errorFault, inCopy, isInSalvageableLog, salvageCopies},
	{errorFault, inCopy, lostAllLogs, addLogsOrMerge},
	{errorFault, inCopy, needsOtherReplica, mergeWithOtherCopy},
	{errorFault, inCopy, isInEpochCheckpoint, salvageForEpochs},
	{errorFault, inCopy, isSegmentWithoutOffset, moveOutOfPartition},
	{checkedFault, inCopy, always, explainChoices},
}

func always(*fault) bool { return true }

func hasCode(code finding.Code) func(*fault) bool {
	return func(f *fault) bool { return f.Code == code }
}

func isError(f *fault) bool       { return f.Severity == finding.Error }
func isInPartition(f *fault) bool { return f.partition != nil }
func isNotKafka(f *fault) bool    { return f.Internal.NotKafka }
func hasRenamedLog(f *fault) bool { return renamedLog(f.store, f.File) != "" }
func isTornCopy(f *fault) bool    { return TornEndOfCopy(f.store, f.peers, f.Finding) != nil }

// lacksWholeSegments reports whether a gap is a warning although the user hasn't ruled out compaction.
func lacksWholeSegments(f *fault) bool {
	return f.Code == finding.OffsetGap && f.store.PolicyFromFlag() == evidence.PolicyUnknown
}

func needsNewerRelease(f *fault) bool { return slices.ContainsFunc(f.peers, finding.NeedsNewerRelease) }

func hasConvertedLog(f *fault) bool { return f.conversion() != nil }

// isWritable reports whether the fault is in a partition whose files can be changed.
func isWritable(f *fault) bool { return f.partition != nil && !f.store.FS().ReadOnly(f.partition.Path) }

// stopsMetadataReplay reports whether a node can't replay its metadata, and would lack records in a salvaged copy too.
func stopsMetadataReplay(f *fault) bool {
	isInMetadataLog := f.partition != nil && f.partition.ParsedName.IsMetadata()
	isRefused := f.Code == finding.RecordUndecodable || f.Code == finding.MetadataReference
	return f.Code == finding.MetadataGap || isInMetadataLog && isRefused
}

func isNestedLogDir(f *fault) bool {
	return f.Code == finding.IOError && isLogDir(f.store, f.File) && isLogDir(f.store, f.Dir())
}

func mayHideBatches(f *fault) bool { return f.Detail.MayHideBatches }

// TornEndOfCopy returns the finding that worst is, or follows from, if its file is a copy that ends inside a batch.
// Otherwise it returns nil.
func TornEndOfCopy(s *store.Store, errs []*finding.Finding, worst *finding.Finding) *finding.Finding {
	if worst.Code != finding.LogTornTail && worst.Code != finding.RecordsMissing {
		return nil
	}
	i := slices.IndexFunc(errs, func(f *finding.Finding) bool { return f.Code == finding.LogTornTail && f.File == worst.File })
	if i < 0 || errs[i].Severity < finding.Error || !isCopy(s, worst.File) {
		return nil
	}
	return errs[i]
}

func mayBeInUnreadLog(f *fault) bool {
	return f.Code == finding.RecordsMissing && f.partition != nil && f.partition.Unread() != nil
}

// wasCopiedWithoutLogs reports whether the partition is outside a log dir, and has neither a .log nor a .log.swap.
func wasCopiedWithoutLogs(f *fault) bool {
	p := f.partition
	return p != nil && len(p.Logs()) == 0 && len(p.Swapped()) == 0 && !situation.IsInUse(f.logDir)
}

// lostAllLogs reports whether records are missing because a copy has no log under any name.
func lostAllLogs(f *fault) bool {
	return f.Code == finding.RecordsMissing && wasCopiedWithoutLogs(f) && len(f.partition.IgnoredLogs(f.Offset, f.LastOffset)) == 0
}

// logDirHasNoLogs reports whether no partition of the log dir has a .log, as in a clone of a repository that ignores them.
func logDirHasNoLogs(f *fault) bool {
	return f.Code == finding.RecordsMissing && !slices.ContainsFunc(f.logDir.Partitions, func(ref logdir.PartitionRef) bool {
		p, err := ref.Open()
		return err != nil || p.Locked() || len(p.Logs())+len(p.Swapped()) > 0
	})
}

// mayShowMovedBatch reports whether a wrong index entry may be the only sign of a batch with wrong offsets. A .txnindex
// that contradicts its log shows aborted records to consumers, so it must be rebuilt either way.
func mayShowMovedBatch(f *fault) bool {
	return f.partition != nil && f.Detail.BatchPosition != nil && f.Code != finding.TxnIndexMismatch
}

func hasMisleadingSnapshots(f *fault) bool {
	return isWritable(f) && WithMisleadingSnapshots(f.all) != nil
}

func isMisnamedSegment(f *fault) bool {
	return f.Code == finding.FileName && f.Detail.RecordsAtRisk && isWritable(f) && len(renameSegments(f).Commands) > 0
}

// The next conditions ask for the log dir instead of the place, because a renamed file there counts as a copy.

func risksBrokersRecords(f *fault) bool { return f.Detail.RecordsAtRisk && situation.IsInUse(f.logDir) }
func isBrokersTail(f *fault) bool       { return f.Code.IsTail() && situation.IsInUse(f.logDir) }
func isOrphanOfCopy(f *fault) bool {
	return f.Code == finding.FileOrphan && !situation.IsInUse(f.logDir)
}

// isPartitionsTail reports whether a log ends with an incomplete batch or with zeros, in a directory named like orders-0.
func isPartitionsTail(f *fault) bool {
	return f.Code.IsTail() && f.partition != nil && f.partition.HasName
}

func isInLooseLog(f *fault) bool { return hasLooseLog(f.store, f.Finding) }

// hasLooseLog reports whether f is about damaged bytes in a log that is outside any partition, or that
// doesn't have a segment's name.
func hasLooseLog(s *store.Store, f *finding.Finding) bool {
	if f.Code.Area() != finding.AreaLog || f.Position < 0 {
		return false
	}
	if info, err := s.FS().Stat(f.File); err != nil || info.Size() == 0 {
		return false
	}
	p, _ := partitionAndLogDir(s, f.File)
	hasSegmentName := kindOf(f) == logdir.KindLog && logdir.ParseName(filepath.Base(f.File)).HasOffset
	return p == nil || !hasSegmentName
}

func isInSalvageableLog(f *fault) bool {
	inLogBytes := kindOf(f.Finding) == logdir.KindLog && f.Position >= 0
	return f.partition != nil && inLogBytes && !allEmpty(f.store, partitionsOf(f.peers, f.Finding))
}

// allEmpty reports whether the partitions at paths are known to have only empty logs, and no .log.swap that would
// replace one at startup. There is nothing to salvage from them.
func allEmpty(s *store.Store, paths []string) bool {
	for _, path := range paths {
		p, _ := partitionAndLogDir(s, path)
		if p == nil || len(p.Logs()) == 0 || len(p.Swapped()) > 0 {
			return false
		}
		for _, log := range p.Logs() {
			if info, err := s.FS().Stat(log.Path); err != nil || info.Size() > 0 {
				return false
			}
		}
	}
	return true
}

// needsOtherReplica reports whether records are missing, and no compressed or renamed segment here may still have them.
func needsOtherReplica(f *fault) bool {
	p := f.partition
	isTopic := p != nil && p.HasName && !p.ParsedName.IsMetadata()
	return f.Code == finding.RecordsMissing && isTopic && len(p.IgnoredLogs(f.Offset, f.LastOffset)) == 0
}

func isInEpochCheckpoint(f *fault) bool {
	return f.partition != nil && kindOf(f.Finding) == logdir.KindLeaderEpochCheckpoint
}

func isSegmentWithoutOffset(f *fault) bool {
	name := logdir.ParseName(filepath.Base(f.File))
	hasUnusableName := f.Code == finding.FileName && name.Kind.IsSegment() && !name.HasOffset
	// A file with batches may be a renamed segment.
	return hasUnusableName && isWritable(f) && f.store.FS().Head(f.File).Content != sniff.Batches
}
