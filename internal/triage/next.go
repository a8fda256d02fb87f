package triage

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/order"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
)

// This file chooses the "next:" line after a check of files, such as sanity-check or index.

// WorstFirst orders findings by severity, then by the records at stake.
func WorstFirst(a, b *finding.Finding) int {
	return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(b.Records(), a.Records()))
}

// Next returns the one step to take about the worst findings. The commands that call it know neither the
// other replicas nor what broker startup would do. So it only advises what can't lose records, and
// refers to kafsck repair for all other damage in a log dir.
func Next(s *store.Store, all []*finding.Finding) advice.Step { return FitToPlace(s, next(s, all)) }

func next(s *store.Store, all []*finding.Finding) advice.Step {
	findings := needingAction(s, all)
	if len(findings) == 0 {
		return forNotes(s, all)
	}
	if slices.ContainsFunc(findings, finding.NeedsNewerRelease) {
		return NewerRelease(s)
	}
	// An index is rebuilt from its log, so any other damage comes first.
	firstOther := slices.IndexFunc(findings, func(f *finding.Finding) bool { return f.Code.Area() != finding.AreaIndex })
	onlyIndexes := firstOther < 0
	worst := findings[max(firstOther, 0)]
	p, d := partitionAndLogDir(s, worst.File)
	if p != nil && p.Remote != nil && !worst.Code.Unchecked() {
		return forRemoteFolder(p.Path, worst)
	}
	if torn := TornEndOfCopy(s, findings, worst); torn != nil {
		return forIncompleteCopy(s, p, findings, torn)
	}
	if step := forPossiblePreallocation(s, findings); !step.IsZero() {
		return step
	}
	couldNotCheck := worst.Code.Unchecked()
	inArchive := s.FS().InArchive(worst.File)
	switch {
	case worst.Code == finding.DirEmpty && !inArchive:
		return advice.Do(`if the disk is new, read "kafsck explain dir-empty". Otherwise, check that the right disk is mounted`, advice.Run("df", "-h").Paths(worst.File))
	case couldNotCheck && !inArchive:
		return forUnchecked(s, worst)
	case inArchive && worst.Severity == finding.Error && !couldNotCheck:
		if step := ForArchivedCopy(s, []*finding.Finding{worst}); !step.IsZero() {
			return step
		}
		return OnOwnFiles("the damage is inside an archive, and kafsck doesn't change archives")
	case inArchive:
		return advice.Explain(string(worst.Code))
	case worst.Code == finding.RecordsMissing && p != nil && p.Unread() != nil: // the records may be in an unreadable log
		return advice.MakeReadable()
	case onlyIndexes && renamedLog(s, worst.File) != "": // a renamed copy, such as capture.index with capture.log
		return RebuildIndex(s, renamedLog(s, worst.File))
	case onlyIndexes && wasCopiedWithoutLogs(p, d):
		step := addMissingLogs()
		step.Why = "a damaged index can only be rebuilt from its .log"
		return step
	case onlyIndexes && p != nil && mayWaitForComparison(worst):
		return forMovedBatch(p)
	case onlyIndexes && p != nil:
		// These partitions need a new .txnindex, and have a producer snapshot that contradicts the log.
		if paths := WithMisleadingSnapshots(all); paths != nil && !s.FS().ReadOnly(p.Path) {
			return advice.RebuildSnapshots(paths...).WithInstruction("rebuild the producer snapshots first, because a .txnindex is built from them")
		}
		return rebuildIndexes(s, p, partitionsOf(findings, worst), findings)
	case worst.Severity < finding.Error: // a warning doesn't justify changing a log
		return forWarning(s, p, d, findings, worst)
	case situation.IsInUse(d) && !isCopy(s, worst.File):
		return repairPlan(s, d)
	}
	return forCopy(s, p, findings, worst) // the error is in files that were copied out of a broker's log dir
}

// forNotes returns the step for the few notes that the user should act on, or the zero Step.
func forNotes(s *store.Store, notes []*finding.Finding) advice.Step {
	if slices.ContainsFunc(notes, func(f *finding.Finding) bool { return f.Code == finding.TimestampUnit && !f.Detail.Baseline }) {
		return advice.Do("make the producer send its timestamps in milliseconds")
	}
	return denserIndexes(s, notes)
}

// mayWaitForComparison reports whether a wrong index entry may be the only sign of a batch with wrong offsets. A .txnindex
// that contradicts its log shows aborted records to consumers, so it must be rebuilt either way.
func mayWaitForComparison(f *finding.Finding) bool {
	return f.Detail.BatchPosition != nil && f.Code != finding.TxnIndexMismatch
}

// forMovedBatch returns the step for such an entry.
func forMovedBatch(p *logdir.Partition) advice.Step {
	step := advice.Do("compare the log with another replica. If they agree, or if there is none, use kafsck rebuild-index",
		advice.Kafsck("compare").Paths(p.Path).With(advice.Placeholder("OTHER-DIR")))
	step.Why = "a rebuilt index would no longer show that a batch may have wrong offsets"
	return step
}

// wasCopiedWithoutLogs reports whether p is outside a broker's log dir, and has neither a .log nor a .log.swap.
func wasCopiedWithoutLogs(p *logdir.Partition, d *logdir.Dir) bool {
	return p != nil && len(p.Logs()) == 0 && len(p.Swapped()) == 0 && !situation.IsInUse(d)
}

// NewerRelease returns the step for logs that the release in --kafka-version can't read. It comes before any repair,
// because such a release also makes intact files look damaged.
func NewerRelease(s *store.Store) advice.Step {
	return advice.Step{
		Why:         "don't start Kafka " + s.Version().Name() + " on these logs: they have intact data in a format that is too new for it",
		Instruction: "install the Kafka release that wrote these logs, or a newer one",
	}
}

// OnOwnFiles returns the step for findings in a copy that kafsck can't change, such as an archive.
func OnOwnFiles(why string) advice.Step {
	step := advice.Do("to get advice on a repair, run kafsck again on the broker's own files")
	step.Why = why
	return step
}

func repairPlan(s *store.Store, d *logdir.Dir) advice.Step {
	owner := "a broker"
	if d.IsGraylogJournal() {
		owner = "Graylog"
	}
	plan := "the repair plan"
	if !slices.ContainsFunc(s.Targets(), func(t *logdir.Target) bool { return t.LogDir == d }) { // only a part of it was checked
		plan += " for the whole log dir"
	}
	// With SettingFlags, the suggested command sees the same settings as this run.
	return advice.Do("before you start "+owner+", look at "+plan+" (this changes nothing)",
		advice.Kafsck("repair").With(s.SettingFlags()...).Paths(logDirsWith(s, d)...))
}

// SalvageFlags returns --decode if a finding is about the content of a batch, because kafsck salvage would otherwise
// copy that batch as it is.
func SalvageFlags(findings []*finding.Finding) advice.Command {
	if slices.ContainsFunc(findings, (*finding.Finding).SpoilsContent) {
		return advice.Run("--decode")
	}
	return nil
}

// needingAction returns the errors, or the warnings if there are none, the worst first.
// It leaves out the findings that the user has accepted with --baseline, and paths that don't exist.
func needingAction(s *store.Store, all []*finding.Finding) []*finding.Finding {
	findings := slices.DeleteFunc(slices.Clone(all), func(f *finding.Finding) bool {
		if f.Code == finding.IOError {
			_, err := os.Lstat(s.FS().UnpackedPath(f.File)) // a dangling link exists, and its disk may only be unmounted
			return errors.Is(err, fs.ErrNotExist)
		}
		return f.Detail.Baseline || f.Severity == finding.Info
	})
	slices.SortStableFunc(findings, func(a, b *finding.Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), order.TrueFirst(a.Detail.RecordsAtRisk, b.Detail.RecordsAtRisk), WorstFirst(a, b))
	})
	return slices.DeleteFunc(findings, func(f *finding.Finding) bool { return f.Severity < findings[0].Severity })
}

// partitionAndLogDir returns the partition and the log dir of a path that may be missing. Either may
// be nil.
func partitionAndLogDir(s *store.Store, path string) (*logdir.Partition, *logdir.Dir) {
	t, err := s.FS().Open(path)
	if err != nil || t.File != nil {
		t, err = s.FS().Open(logdir.Parent(path))
	}
	if errors.Is(err, fs.ErrNotExist) { // the whole partition is missing
		t, err = s.FS().Open(filepath.Dir(filepath.Dir(path)))
	}
	if err != nil {
		return nil, nil
	}
	return t.Partition, t.EnclosingLogDir()
}

func kindOf(f *finding.Finding) logdir.Kind { return logdir.ParseName(filepath.Base(f.File)).Kind }

// partitionsOf returns the directories with findings in the same kind of file as like: logs, or all other
// files.
func partitionsOf(findings []*finding.Finding, like *finding.Finding) (paths []string) {
	seen := map[string]bool{}
	for _, f := range findings {
		path := logdir.Parent(f.File)
		sameKind := (kindOf(f) == logdir.KindLog) == (kindOf(like) == logdir.KindLog)
		if sameKind && !seen[path] {
			paths = append(paths, path)
			seen[path] = true
		}
	}
	return paths
}

// logDirsWith returns the paths for a suggested command about the log dir d. The more log dirs a repair sees, the more
// records it can restore, so these are all that the user named. Log dirs that kafsck found by searching a directory may
// be unrelated, so of those it takes only the disks of the same broker.
func logDirsWith(s *store.Store, d *logdir.Dir) (paths []string) {
	dirs := s.Dirs()
	if s.FoundBelowPaths() {
		dirs = s.DisksOf(d)
	}
	for _, other := range dirs {
		if other == d || !s.FS().InArchive(other.Path) {
			paths = append(paths, other.Path)
		}
	}
	return paths
}
