package diagnostic

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// NeedsAction reports whether a finding has a fix. Of the notes, only that about the unit of timestamps has one: the
// files are valid, but a producer is faulty.
func NeedsAction(f *finding.Finding) bool {
	return f.Severity > finding.Info || f.Code == finding.TimestampUnit
}

// fix says in words what resolves a finding, or "". It has no command that changes files, because the right
// order of such commands depends on all findings together. That is the job of the next step, below the summary.
func fix(f *finding.Finding, damagedLogs map[string]bool) string {
	class, area := f.Code.Class(), f.Code.Area()
	kind := logdir.ParseName(filepath.Base(f.File)).Kind
	// A rebuilt .txnindex or snapshot can change which records are committed, so these have no fix that is always right.
	isLookupIndex := area == finding.AreaIndex && (kind == logdir.KindOffsetIndex || kind == logdir.KindTimeIndex)
	switch {
	case !NeedsAction(f):
		return ""
	case f.Code == finding.TimestampUnit:
		return "make the producer send milliseconds"
	case f.Detail.TooNew:
		return "use the Kafka release that wrote these files, or a newer one"
	case f.Detail.UnreadLog != "":
		return "make that log readable, and check again"
	case f.Detail.InCopy && f.Code == finding.RecordsMissing:
		return "capture the files again, or restore the records from a backup"
	case f.Detail.InCopy && f.Code == finding.LogZeroTail && f.Severity == finding.Warning && !damagedLogs[filepath.Dir(f.File)]:
		return "nothing, if the log was copied from a running broker that preallocates its logs"
	case f.Detail.InCopy && f.Code.IsTail():
		return "capture the file again"
	case f.Code.IsTail() && f.Severity == finding.Warning:
		return "after a crash, the broker's recovery removes this end by itself"
	case f.Code == finding.RecordsMissing:
		return "restore the records from another copy, such as a replica or a backup"
	case area == finding.AreaLog && (class == finding.BrokenBytes || class == finding.Misplaced):
		return "restore this part of the log from another replica or a backup"
	case isLookupIndex && damagedLogs[filepath.Dir(f.File)]:
		return "repair the partition's log first, and then rebuild the index from it"
	case isLookupIndex && f.Detail.BatchPosition != nil:
		return "compare the log with another replica; if they agree, rebuild the index from its log"
	case isLookupIndex:
		return "rebuild the index from its log"
	case class == finding.BadCheckpoint && kind == logdir.KindLeaderEpochCheckpoint:
		return "rebuild the file from the batches of the log"
	case class == finding.BadOwner:
		return "make the broker's user the owner of the files"
	}
	return "see kafsck explain " + string(f.Code)
}

// partitionsWithDamagedLogs returns the directories in which an error says that batches are damaged or missing.
func partitionsWithDamagedLogs(findings []*finding.Finding) map[string]bool {
	dirs := map[string]bool{}
	for _, f := range findings {
		if isDamage(f) && f.Code.Class().HarmsLog() {
			dirs[filepath.Dir(f.File)] = true
		}
	}
	return dirs
}

// isDamage tells errors about damaged data from those about data that is unchecked or too new.
func isDamage(f *finding.Finding) bool {
	return f.Severity == finding.Error && !finding.OnlyUnchecked(f) && !f.Detail.TooNew
}
