package triage

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file builds the kafsck rebuild-index commands that other commands suggest. Each names as few logs as it can, so
// that the rebuild reads no others. It repeats this run's --config, --metadata and --kafka-version (SettingFlags), and
// gets as flags any index settings that it still wouldn't find by itself.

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
	ofSameFileKind := sparse[0] // all are about indexes, so this excludes none
	paths := partitionsOf(sparse, ofSameFileKind)
	if slices.ContainsFunc(paths, s.FS().ReadOnly) {
		return advice.Step{}
	}
	step := advice.RebuildSparseIndex()
	step.Commands[0] = WithinSelection(s, step.Commands[0].With(s.SettingFlags()...), paths...)
	return step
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
			spoiled[f.Dir()] = true
		}
	}
	for _, f := range findings {
		if path := f.Dir(); f.Code == finding.SnapshotMismatch && spoiled[path] {
			paths = append(paths, path)
			spoiled[path] = false // list each partition once
		}
	}
	return paths
}

func rebuildSnapshotsFirst(f *fault) advice.Step {
	return advice.RebuildSnapshots(WithMisleadingSnapshots(f.all)...).WithInstruction("rebuild the producer snapshots first, because a .txnindex is built from them")
}

func rebuildRenamedIndex(f *fault) advice.Step {
	return RebuildIndex(f.store, renamedLog(f.store, f.File))
}

func addLogsForIndex(*fault) advice.Step {
	return because("a damaged index can only be rebuilt from its .log", addMissingLogs())
}

func compareReplicas(f *fault) advice.Step {
	return because("a rebuilt index would no longer show that a batch may have wrong offsets",
		advice.Do("compare the log with another replica. If they agree, or if there is none, use kafsck rebuild-index",
			advice.Kafsck("compare").Paths(f.partition.Path).With(advice.Placeholder("OTHER-DIR"))))
}

// rebuildIndexes returns the step for all partitions with a faulty index.
func rebuildIndexes(f *fault) advice.Step {
	s := f.store
	p := f.partition
	findings := slices.Concat(f.peers, f.otherIndexWarnings())
	partitions := partitionsOf(findings, f.Finding)
	step := RebuildIndex(s, f.pathsToRebuild(partitions, findings)...)
	if inPlace := step.StopBrokerFirst; inPlace && allMissing(findings) {
		step.Instruction = "create the missing indexes"
	}
	if mayHideLogStart(p, findings) {
		step.More = append(step.More, advice.Do("if records were deleted with DeleteRecords, the .txnindex may be right. "+
			"In that case, copy the partition's leader-epoch-checkpoint too, because it shows where the log starts"))
	}
	var files []string
	for _, index := range findings {
		files = append(files, index.File)
	}
	return NoteIfStartupRebuilds(s, step, files, findings...)
}

// pathsToRebuild names the affected logs of a few partitions, and otherwise directories.
func (f *fault) pathsToRebuild(partitions []string, findings []*finding.Finding) (paths []string) {
	const few = 3
	if len(partitions) > few {
		return LogDirsToIndex(f.store, partitions)
	}
	for _, path := range partitions {
		paths = append(paths, pathsFor(f.store, path, findings)...)
	}
	return paths
}

// LogDirsToIndex returns the paths to give rebuild-index for many partitions. Those are their log dirs, if the user has named
// them and no partition needs flags of its own, and otherwise the partitions.
func LogDirsToIndex(s *store.Store, partitions []string) (logDirs []string) {
	for _, path := range partitions {
		p, d := partitionAndLogDir(s, path)
		if !isChosenInLogDir(s, p) || settingsFromElsewhere(s, path) != nil {
			return partitions
		}
		if !slices.Contains(logDirs, d.Path) {
			logDirs = append(logDirs, d.Path)
		}
	}
	return logDirs
}

// otherIndexWarnings returns the warnings about missing or slow indexes that the rebuild for an error can fix too.
func (f *fault) otherIndexWarnings() []*finding.Finding {
	return slices.DeleteFunc(slices.Clone(f.all), func(o *finding.Finding) bool {
		isOtherWarning := o.Severity == finding.Warning && f.Severity == finding.Error && !o.Detail.Baseline
		needsRebuild := isMissingIndex(o) || finding.OnlySlowsFetches(o)
		if !isOtherWarning || !needsRebuild {
			return true
		}
		p, d := partitionAndLogDir(f.store, o.File)
		return p == nil || placeOf(f.store, o, p, d) != f.place
	})
}

// mayHideLogStart reports whether a .txnindex disagrees with a copied log whose start is unknown. After a crash, a
// broker rebuilds that index without the transactions below the log start.
func mayHideLogStart(p *logdir.Partition, findings []*finding.Finding) bool {
	known := situation.Of(p)
	return known.InCopy() && !known.LogStart.Known() && slices.ContainsFunc(findings, func(f *finding.Finding) bool {
		return f.Code == finding.TxnIndexMismatch || f.Code == finding.TxnIndexEntryMissing
	})
}

func isMissingIndex(f *finding.Finding) bool {
	return f.Code == finding.IndexMissing || f.Code == finding.TimeIndexMissing
}

func allMissing(findings []*finding.Finding) bool {
	return !slices.ContainsFunc(findings, func(f *finding.Finding) bool { return !isMissingIndex(f) })
}

// pathsFor is PathsToIndex for the findings in the partition at path.
func pathsFor(s *store.Store, path string, findings []*finding.Finding) []string {
	p, _ := partitionAndLogDir(s, path)
	if p == nil {
		return []string{path}
	}
	var names []string
	for _, f := range findings {
		if f.Dir() == path {
			names = append(names, filepath.Base(f.File))
		}
	}
	slices.Sort(names)
	return PathsToIndex(p, path, names)
}

// MostNamed is how many paths a printed command names one by one. With more, it names their directory.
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
		log := p.SegmentOf(&logdir.Entry{ParsedName: file}).Log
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
	if err != nil || t.File == nil || !t.File.ParsedName.Renamed {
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
	type group struct {
		flags advice.Command
		paths []string
	}
	var groups []*group // neighbouring paths that need the same flags share one command
	var last *group
	for _, path := range paths {
		if flags := settingsFromElsewhere(s, path); last == nil || !slices.Equal(flags, last.flags) {
			last = &group{flags: flags}
			groups = append(groups, last)
		}
		last.paths = append(last.paths, path)
	}
	step.Commands = nil
	for _, g := range groups {
		step.Commands = append(step.Commands, WithinSelection(s, command.With(g.flags...), g.paths...))
	}
	return step
}

// rebuildIn chooses between --in-place and --out-dir for some paths. The caller appends the paths.
func rebuildIn(s *store.Store, paths ...string) advice.Step {
	if slices.ContainsFunc(paths, s.FS().ReadOnly) {
		return advice.RebuildIndexElsewhere()
	}
	return advice.RebuildIndex()
}

// IntervalFlag returns --interval with the value that intact indexes show for a partition, or nil. rebuild-index finds that value by
// itself, unless only other partitions show it, or a setting of the broker, which the topic may override, gives another one.
func IntervalFlag(s *store.Store, path string) (flag advice.Command) {
	p, _ := partitionAndLogDir(s, path)
	interval, isContradicted := s.SuggestedInterval(p)
	if !isContradicted {
		return nil
	}
	if findsItself := s.Config(p).IndexInterval.Source == store.FromDefault && s.LikelyInterval(p) == interval; findsItself {
		return nil
	}
	return flag.Flag("--interval", text.Int(interval))
}

// settingsFromElsewhere returns as flags the settings that this run took from another log dir, from a digest or from
// the intact indexes of other partitions. A command that gets only the partition would not find them.
func settingsFromElsewhere(s *store.Store, path string) (flags advice.Command) {
	p, d := partitionAndLogDir(s, path)
	if _, isContradicted := s.SuggestedInterval(p); isContradicted {
		return IntervalFlag(s, path)
	}
	ownMetadata, _ := s.OwnMetadata(d) // the check has reported its errors
	used := s.Cluster(d)               // the newest cluster metadata that this run has seen, or nil
	// The suggested command reads the log dir's own metadata again, or the copy that was Named with --metadata.
	foundAgain := used == nil || used == ownMetadata || used.Named
	if p == nil || foundAgain {
		return nil
	}
	// Kafka's defaults and the values from server.properties need no flag, because the command sees them too.
	add := func(flag string, setting store.Setting[int64]) {
		if setting.Source != store.FromDefault && setting.Source != store.FromConfig {
			flags = flags.Flag(flag, text.Int(setting.Value))
		}
	}
	// These are the topic's settings, with the index size capped at what the broker accepts when it loads the log.
	config := s.ConfigForNewFiles(p)
	add("--interval", config.IndexInterval)
	add("--max-index-size", config.MaxIndexSize)
	return flags
}
