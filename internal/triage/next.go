package triage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/order"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/text"
)

// This file chooses the "next:" line after a check of files, such as sanity-check or index.
// That line is an advice.Step: an instruction, and the commands that carry it out. The store gives access to
// the files and their settings.

// WorstFirst orders findings by severity, then by the records at stake.
func WorstFirst(a, b *finding.Finding) int {
	return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(b.Records(), a.Records()))
}

// Next returns the one step to take about the worst findings. The commands that call it know neither the
// other replicas nor what broker startup would do. So it only advises what can't lose records, and
// refers to kafsck repair for all other damage in a log dir.
func Next(s *store.Store, all []*finding.Finding) advice.Step {
	findings := needingAction(s, all)
	if len(findings) == 0 {
		return denserIndexes(s, all)
	}
	if slices.ContainsFunc(findings, finding.NeedsNewerRelease) {
		return NewerRelease(s)
	}
	// An index is rebuilt from its log, so any other damage comes first.
	firstOther := slices.IndexFunc(findings, func(f *finding.Finding) bool { return f.Code.Area() != finding.AreaIndex })
	onlyIndexes := firstOther < 0
	worst := findings[max(firstOther, 0)]
	// p is the partition and d the log dir of that finding, or nil. An Unchecked code says that something couldn't be
	// checked, not that it is damaged.
	p, d := placeOf(s, worst.File)
	inArchive := s.FS().InArchive(worst.File)
	switch {
	case worst.Code == finding.DirEmpty && !inArchive:
		return advice.Do(`if the disk is new, read "kafsck explain dir-empty". Otherwise, check that the right disk is mounted`, advice.Run("df", "-h").Paths(worst.File))
	case worst.Code.Unchecked() && !inArchive:
		return forUnchecked(s, worst)
	case inArchive && worst.Severity == finding.Error && !worst.Code.Unchecked():
		return OnOwnFiles("the damage is inside an archive, and kafsck doesn't change archives")
	case inArchive:
		return advice.Explain(string(worst.Code))
	case worst.Code == finding.RecordsMissing && p != nil && p.Unread() != nil: // the records may be in an unreadable log
		return makeReadable()
	case onlyIndexes && renamedLog(s, worst.File) != "":
		return RebuildIndex(s, renamedLog(s, worst.File))
	// Somebody has copied indexes without their logs. Swapped are the .log.swap files.
	case onlyIndexes && p != nil && len(p.Logs()) == 0 && len(p.Swapped()) == 0 && !isUsedByBroker(d):
		step := addMissingLogs()
		step.Why = "a damaged index can only be rebuilt from its .log"
		return step
	case onlyIndexes && p != nil:
		if paths := WithMisleadingSnapshots(all); paths != nil && !s.FS().ReadOnly(p.Path) {
			return advice.RebuildSnapshots(paths...).WithInstruction("rebuild the producer snapshots first, because a .txnindex is built from them")
		}
		return rebuildIndexes(s, p, partitionsOf(findings, worst), findings)
	case worst.Severity < finding.Error: // a warning doesn't justify changing a log
		return forWarning(s, p, d, findings, worst)
	case isUsedByBroker(d):
		return repairPlan(s, d)
	}
	return forCopy(s, p, findings, worst) // the error is in files that were copied out of a broker's log dir
}

// NewerRelease returns the step for logs that the release in --kafka-version can't read. It comes before any repair,
// because such a release also makes intact files look damaged.
func NewerRelease(s *store.Store) advice.Step {
	return advice.Step{
		Why:         "don't start Kafka " + s.Version().Name() + " on these logs: they have intact batches in a format that is too new for it",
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
	if !slices.ContainsFunc(s.Targets(), func(t *logdir.Target) bool { return t.Dir == d }) { // only a part of it was checked
		plan += " for the whole log dir"
	}
	// With SettingFlags, the suggested command sees the same settings as this run.
	return advice.Do("before you start "+owner+", look at "+plan+" (this changes nothing)",
		advice.Kafsck("repair").With(s.SettingFlags()...).Paths(logDirsWith(s, d)...))
}

// isUsedByBroker tells a real log dir, which kafsck repair can work on, from a folder of copied
// partitions. Graylog's journal is a log dir too, but has no meta.properties.
func isUsedByBroker(d *logdir.Dir) bool {
	if d == nil {
		return false
	}
	return !d.Meta().Absent() || d.IsGraylogJournal()
}

// allEmpty reports whether the partitions at paths are known to have only empty logs.
func allEmpty(s *store.Store, paths []string) bool {
	for _, path := range paths {
		p, _ := placeOf(s, path)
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

// denserIndexes returns the step that rebuilds sparse indexes, which are intact but have too few entries. It returns
// the zero Step if there are none outside archives, or if one of them is read-only. It skips the findings that the
// user has accepted with --baseline.
func denserIndexes(s *store.Store, findings []*finding.Finding) advice.Step {
	sparse := slices.DeleteFunc(slices.Clone(findings), func(f *finding.Finding) bool {
		return f.Code != finding.IndexSparse || f.Detail.Baseline || s.FS().InArchive(f.File)
	})
	if len(sparse) == 0 {
		return advice.Step{}
	}
	paths := partitionsOf(sparse, sparse[0])
	if slices.ContainsFunc(paths, s.FS().ReadOnly) {
		return advice.Step{}
	}
	step := advice.RebuildSparseIndex()
	step.Commands[0] = step.Commands[0].With(s.SettingFlags()...).Paths(paths...)
	return step
}

// SalvageFlags returns --decode if a finding is about the content of a batch, because kafsck salvage would otherwise
// copy that batch as it is.
func SalvageFlags(findings []*finding.Finding) advice.Command {
	if slices.ContainsFunc(findings, (*finding.Finding).SpoilsContent) {
		return advice.Run("--decode")
	}
	return nil
}

// SpoilsTxnIndex reports whether a finding calls for a new .txnindex.
func SpoilsTxnIndex(f *finding.Finding) bool {
	return f.Severity > finding.Info && f.Code.Area() == finding.AreaIndex && kindOf(f) == logdir.KindTxnIndex
}

// WithMisleadingSnapshots returns the partitions that need a new .txnindex, and have a producer
// snapshot that contradicts the log. A rebuild begins at a snapshot, and would repeat its fault.
func WithMisleadingSnapshots(findings []*finding.Finding) (paths []string) {
	spoiled := map[string]bool{}
	for _, f := range findings {
		if SpoilsTxnIndex(f) {
			spoiled[logdir.Parent(f.File)] = true
		}
	}
	for _, f := range findings {
		if path := logdir.Parent(f.File); f.Code == finding.SnapshotMismatch && spoiled[path] {
			paths = append(paths, path)
			spoiled[path] = false // list each partition once
		}
	}
	return paths
}

// rebuildIndexes returns the step for the partitions at paths, of which p is one. If there are many in one log
// dir, the command names that log dir instead.
func rebuildIndexes(s *store.Store, p *logdir.Partition, paths []string, findings []*finding.Finding) advice.Step {
	const few = 3 // the most partitions whose logs the command lists one by one
	d := p.LogDir()
	var named []string
	for _, path := range paths {
		if len(paths) > few {
			named = append(named, path)
		} else {
			named = append(named, pathsFor(s, path, findings)...)
		}
	}
	step := RebuildIndex(s, named...)
	// Only a rebuild in place needs a Stopped broker.
	if inPlace := step.Stopped; inPlace && allMissing(findings) {
		step.Instruction = "create the missing indexes"
	}
	// A command for the whole log dir would miss this partition, or use the wrong settings for it.
	needsOwnCommand := func(path string) bool {
		return logdir.Parent(path) != logdir.Parent(p.Path) || settingsFromElsewhere(s, path) != nil
	}
	// guessed means that index.interval.bytes was estimated from the spacing of the intact indexes.
	switch _, guessed := s.SuggestedInterval(p); {
	case len(paths) == 1 && guessed:
		step.Instruction += " (with the same index.interval.bytes as the intact indexes)"
	case len(paths) == 1:
		interval := s.Config(p).IndexInterval
		step.Instruction += fmt.Sprintf(" (with index.interval.bytes=%d, from %s)", interval.Value, interval.Source.Phrase())
	case len(paths) > few && d != nil && !slices.ContainsFunc(paths, needsOwnCommand):
		step.Commands[0] = rebuildIn(s, d.Path).Commands[0].With(s.SettingFlags()...).Args("--all").Paths(d.Path)
		step.Instruction += " (--all looks for them in every partition)"
	}
	return step
}

// allMissing reports whether each finding is about an index that doesn't exist.
func allMissing(findings []*finding.Finding) bool {
	missing := []finding.Code{finding.IndexMissing, finding.TimeIndexMissing}
	return !slices.ContainsFunc(findings, func(f *finding.Finding) bool { return !slices.Contains(missing, f.Code) })
}

// pathsFor is PathsToIndex for the findings in the partition at path.
func pathsFor(s *store.Store, path string, findings []*finding.Finding) []string {
	p, _ := placeOf(s, path)
	if p == nil {
		return []string{path}
	}
	var names []string
	for _, f := range findings {
		if logdir.Parent(f.File) == path {
			names = append(names, filepath.Base(f.File))
		}
	}
	slices.Sort(names)
	return PathsToIndex(p, path, names)
}

// MostNamed is how many paths a printed command names one by one.
const MostNamed = 4

// PathsToIndex returns the paths to give rebuild-index for the index files with these names, which must be
// sorted, in the partition at path. It returns their .log files, so that no other log is read. It returns the
// directory instead if there are more than MostNamed, if they are all its logs, if one is missing, or if a
// .log.swap is waiting to replace segments.
func PathsToIndex(p *logdir.Partition, path string, names []string) (logs []string) {
	for _, name := range names {
		file := logdir.ParseName(name)
		if file.Kind == logdir.KindLog { // the finding about a missing index may name its log
			file.Kind = logdir.KindOffsetIndex
		}
		log := p.SegmentOf(&logdir.Entry{File: file}).Log
		if log == nil || len(p.Swapped()) > 0 {
			return []string{path}
		}
		logs = append(logs, log.Path)
	}
	logs = slices.Compact(logs)
	if len(logs) > MostNamed || len(logs) == len(p.Logs()) {
		return []string{path}
	}
	return logs
}

// renamedLog returns capture.log for an index such as capture.index, which somebody has copied out of its
// partition and renamed. It returns "" for any other index.
func renamedLog(s *store.Store, index string) string {
	t, err := s.FS().Open(index)
	if err != nil || t.File == nil || !t.File.File.Renamed {
		return ""
	}
	log := t.File.Segment().Log
	if log == nil || filepath.Ext(log.Name) != logdir.KindLog.String() {
		return ""
	}
	return log.Path
}

// RebuildIndex returns the step that rebuilds the damaged indexes of partitions with the
// settings that the store has for them.
func RebuildIndex(s *store.Store, paths ...string) advice.Step {
	step := rebuildIn(s, paths...)
	command := step.Commands[0].With(s.SettingFlags()...)
	commands := []advice.Command{}
	var last advice.Command
	for i, path := range paths {
		// Neighbouring paths that need the same flags share one command.
		if flags := settingsFromElsewhere(s, path); i == 0 || !slices.Equal(flags, last) {
			commands = append(commands, command.With(flags...))
			last = flags
		}
		commands[len(commands)-1] = commands[len(commands)-1].Paths(path)
	}
	step.Commands = commands
	return step
}

// rebuildIn chooses between --in-place and --out-dir for some paths. The caller appends the paths.
func rebuildIn(s *store.Store, paths ...string) advice.Step {
	if slices.ContainsFunc(paths, s.FS().ReadOnly) {
		return advice.RebuildIndexElsewhere()
	}
	return advice.RebuildIndex()
}

// settingsFromElsewhere returns as flags the settings that this run took from another log dir, from a
// digest or from the intact indexes. A command that gets only the partition would not find them.
func settingsFromElsewhere(s *store.Store, path string) (flags advice.Command) {
	p, d := placeOf(s, path)
	if interval, ok := s.SuggestedInterval(p); ok {
		return flags.Flag("--interval", text.Int(interval))
	}
	ownMetadata, _ := s.OwnMetadata(d) // the check has reported its errors
	used := s.Cluster(d)
	// The suggested command reads the log dir's own metadata again, or the copy that was Named with --metadata.
	foundAgain := used == nil || used == ownMetadata || used.Named
	if p == nil || foundAgain {
		return nil
	}
	add := func(flag string, setting store.Setting[int64]) {
		if setting.Source != store.FromDefault && setting.Source != store.FromConfig {
			flags = flags.Flag(flag, text.Int(setting.Value))
		}
	}
	config := s.ConfigForNewFiles(p)
	add("--interval", config.IndexInterval)
	add("--max-index-size", config.MaxIndexSize)
	return flags
}

// needingAction returns the errors, or the warnings if there are none, the worst first.
// It leaves out the findings that the user has accepted with --baseline, and paths that don't exist.
func needingAction(s *store.Store, all []*finding.Finding) []*finding.Finding {
	findings := slices.DeleteFunc(slices.Clone(all), func(f *finding.Finding) bool {
		if f.Code == finding.IOError {
			_, err := os.Lstat(s.FS().Actual(f.File)) // a dangling link exists, and its disk may only be unmounted
			return errors.Is(err, fs.ErrNotExist)
		}
		return f.Detail.Baseline || f.Severity == finding.Info
	})
	slices.SortStableFunc(findings, func(a, b *finding.Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), order.TrueFirst(a.Detail.RecordsAtRisk, b.Detail.RecordsAtRisk), WorstFirst(a, b))
	})
	return slices.DeleteFunc(findings, func(f *finding.Finding) bool { return f.Severity < findings[0].Severity })
}

// placeOf returns the partition and the log dir of a path that may be missing. Either may
// be nil.
func placeOf(s *store.Store, path string) (*logdir.Partition, *logdir.Dir) {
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
	return t.Partition, t.LogDir()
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
