package triage

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file builds the step with which kafsck rebuild-index ends. afterrebuild.go chooses its kind.

// AfterRebuild is a finished run of rebuild-index.
type AfterRebuild struct {
	Totals   *RebuildTotals
	Run      RebuildRun
	Store    *store.Store
	Coverage store.Coverage
	// Flags are those of the run that a suggested command must repeat.
	Flags []advice.Word
	// Paths are the user's. Next adds the further ones that its command names, so that they are printed as the run spells them.
	Paths []string
}

// Next returns the step of the run's FollowUp, or the zero Step.
func (a *AfterRebuild) Next() advice.Step {
	s := a.Store
	switch a.Run.FollowUp() {
	case UpgradeKafka:
		return NewerRelease(s)
	case LeaveFailingDisk:
		return ForFailingDisk(s)
	case ExamineLog:
		return a.examineLog()
	case ExamineLeftOut: // some files weren't checked, or a log is missing
		return ForLeftOutOfRebuild(s, a.Coverage)
	case MakeRoom:
		return a.makeRoom()
	case OtherOutDir:
		step := advice.Do("repeat the command with a new directory for --out-dir")
		step.Why = "kafsck doesn't overwrite files in the output directory"
		return step
	case WriteFiles: // after a dry run, --out-dir, or an attempt to write to a read-only partition
		return NoteIfStartupRebuilds(s, a.writeStep(), a.Totals.Needed.Paths, a.Totals.Needed.Faults...)
	case CheckAgain: // files were replaced in place
		if OnlyCopies(s) {
			selection := s.SelectionFlags()
			check := advice.Kafsck("sanity-check").With(s.SettingFlags()...).With(selection.Segments...)
			if len(a.Totals.Partitions) > 1 { // a single one is named by its path
				check = check.With(selection.Partitions...)
			}
			return advice.Do("check the result", check.Paths(a.pathsToCheck()...))
		}
		return advice.Do("check the result before you start the broker", a.checkAgain())
	case CheckStartup: // the run has no finding about a lost end, so the table of Next can't answer
		step := advice.Do("check whether it is safe to start the broker", a.checkAgain())
		step.Why = "you don't need to rebuild an index, because startup rebuilds the newest ones after a crash"
		return step
	case WriteDenser:
		step := advice.RebuildSparseIndex()
		step.Commands[0] = step.Commands[0].With(a.Flags...).Paths(SelectedPaths(s, a.Totals.Files.SparseIn)...)
		step.Why = "no index is damaged, but some have so few entries that lookups are slow"
		return step
	case UseOriginals:
		step := advice.Do("run kafsck rebuild-index with --only-damaged --in-place on the broker's own files")
		step.Why = "kafsck can't change compressed or archived files, so the originals still need the rebuild"
		return step
	case WriteForUpload:
		return RebuildRemoteIndexes(s, a.Totals.Partitions...)
	case Upload:
		return UploadIndexes()
	}
	return advice.Step{}
}

// examineLog returns the step that the other commands give for the same damage in a log.
func (a *AfterRebuild) examineLog() advice.Step {
	step := Next(a.Store, a.Totals.Logs.Faults)
	if step.IsZero() { // not all damage that stops a rebuild comes with a finding
		step = advice.Do("find out how to repair the log", AboutPartitions(a.Store, advice.Kafsck("status", "--full"), a.Totals.Logs.FirstDamaged))
		if a.Totals.OnlyRemote() {
			step.Commands = []advice.Command{advice.Kafsck("sanity-check").Paths(a.Totals.Logs.FirstDamaged)}
		}
	}
	return step
}

// makeRoom returns the step after a new index didn't fit into segment.index.bytes. a.Totals.Segments.SettingsTooSmall has the settings
// of that attempt, and where each of them came from.
func (a *AfterRebuild) makeRoom() advice.Step {
	// --only-damaged sets the option Fit, which builds an index even if its entries exceed the limit. If the run
	// failed despite Fit, the limit has no room for a single entry, so only a larger one helps.
	if a.Totals.Segments.SettingsTooSmall.MaxIndexSizeSource == store.FromFlag || a.Totals.options.Fit {
		step := advice.Do("repeat the command with a larger --max-index-size")
		step.Why = "the flag --max-index-size sets segment.index.bytes for the rebuild"
		return step
	}
	step := advice.Do(advice.RaiseIndexSize + ", and repeat the command")
	step.More = []advice.Step{advice.Do("if you can't change the setting, add --only-damaged. " +
		"kafsck then keeps the valid indexes, and rebuilds damaged ones so that a broker can load them")}
	return step
}

// writeStep returns the rebuild-index command that writes the files which this run found necessary. A step made with
// advice.Change requires a stopped broker, whereas one made with advice.Do is safe while it runs.
func (a *AfterRebuild) writeStep() advice.Step {
	readOnly := a.Run.ReadOnly
	step := advice.RebuildIndex()                                // rebuild-index --only-damaged --in-place
	writesElsewhere := readOnly && a.Totals.options.OutDir == "" // the suggested command has --out-dir instead of --in-place
	switch allSnapshots := a.Totals.options.Snapshots && !a.Totals.options.OnlyDamaged; {
	case writesElsewhere && allSnapshots:
		step = advice.Do("write the files to another disk", advice.Kafsck("rebuild-index", "--out-dir").With(advice.Out))
	case writesElsewhere:
		step = advice.RebuildIndexElsewhere()
	case allSnapshots:
		step = advice.Change("write the rebuilt files", advice.Kafsck("rebuild-index", "--in-place"))
	case a.Totals.Files.Needed > 0 && !a.Totals.Needed.AnyExist && !a.Totals.options.Snapshots: // all needed files are missing, none is damaged
		step = step.WithInstruction("create the missing indexes")
	}
	if a.Totals.options.OutDir != "" { // the files have been rebuilt, but the broker doesn't have them
		step.Instruction = "to replace the originals, repeat the rebuild in place"
		if readOnly {
			step.Why = "the partition still has the old files, because it is read-only"
			step.Instruction = "once its disk is writable, repeat the rebuild in place"
		}
	}
	command := step.Commands[0].With(a.Flags...)
	if partitions := a.Totals.Needed.Partitions; len(partitions) == 1 && !a.Totals.OnlySnapshots() {
		command = command.With(IntervalFlag(a.Store, partitions[0])...)
	}
	step.Commands = []advice.Command{command.Paths(a.damagedPaths()...)}
	return step
}

// damagedPaths returns only the logs whose indexes are damaged, as the advice of sanity-check does.
// For several partitions, or if flags select among them, it returns the paths that the user typed.
func (a *AfterRebuild) damagedPaths() []string {
	partitions := a.Totals.Needed.Partitions
	if len(partitions) != 1 || a.Totals.options.Snapshots || a.Store.Filter().Chooses() {
		return a.Paths
	}
	p, err := a.Store.FS().Partition(partitions[0])
	if err != nil || a.Totals.Segments.All < len(p.Logs()) || len(p.Logs()) == 0 { // single logs were named
		return a.Paths
	}
	var names []string
	for _, file := range a.Totals.Needed.Paths {
		names = append(names, filepath.Base(file))
	}
	return PathsToIndex(p, p.Path, names)
}

// checkAgain returns the status command to run after a rebuild. It only gets --quick if the user has chosen that
// for the rebuild, because a quick check doesn't compare all entries of a closed segment with its log.
func (a *AfterRebuild) checkAgain() advice.Command {
	s := a.Store
	status := advice.Kafsck("status").With(s.SettingFlags()...)
	if a.Totals.options.Quick {
		status = status.Args("--quick")
	}
	paths := wholeLogDirs(s, a.pathsToCheck())
	a.Paths = slices.Concat(a.Paths, paths)
	return status.Paths(paths...)
}

// pathsToCheck returns the directories whose indexes the run has rebuilt.
func (a *AfterRebuild) pathsToCheck() []string {
	paths := a.Paths
	namesLogs := slices.ContainsFunc(paths, func(path string) bool { return logdir.ParseName(filepath.Base(path)).Kind.IsSegment() })
	if namesLogs || len(a.Totals.Partitions) == 1 {
		paths = a.Totals.Partitions
		a.Paths = slices.Concat(a.Paths, paths) // paths in a.Paths are printed as they are spelled there
	} else if len(paths) == 0 && len(a.Totals.Partitions) > 0 { // the log dirs came from --config
		last := a.Totals.Partitions[len(a.Totals.Partitions)-1]
		paths = []string{logdir.Parent(last)}
	}
	return paths
}
