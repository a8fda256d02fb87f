package triage

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file has the steps of the table nextSteps, except those for errors in copies, indexes and remote segments.

// because returns a step with the statement that explains it.
func because(why string, step advice.Step) advice.Step {
	step.Why = why
	return step
}

// kafsck returns a command that sees the same settings as this run.
func (f *fault) kafsck(command string) advice.Command {
	return advice.Kafsck(command).With(f.store.SettingFlags()...)
}

func explain(f *fault) advice.Step    { return advice.Explain(string(f.Code)) }
func makeReadable(*fault) advice.Step { return advice.MakeReadable() }

func explainWarning(f *fault) advice.Step {
	return explain(f).WithInstruction("read whether this warning needs any action")
}

// RestoreSegments returns the step that closes a gap of whole segments.
func RestoreSegments() advice.Step {
	return advice.Do("restore the missing segments from the original, a backup or another replica")
}

// acceptGapOrRestore returns the step for segments that are missing from a log whose cleanup policy is unknown.
func acceptGapOrRestore(*fault) advice.Step {
	step := RestoreSegments()
	step.More = []advice.Step{
		advice.Do("if the topic is compacted, add --cleanup-policy compact"),
		advice.Do("if the gap is intended, run sanity-check with --format json > known.ndjson, and from then on with --baseline known.ndjson"),
	}
	return step
}

// NewerRelease returns the step for logs that the release in --kafka-version can't read. It comes before any repair,
// because such a release also makes intact files look damaged.
func NewerRelease(s *store.Store) advice.Step {
	return advice.Step{
		Why:         "don't start Kafka " + s.Version().Name() + " on these logs: they have intact data in a format that is too new for it",
		Instruction: "install the Kafka release that wrote these logs, or a newer one",
	}
}

// OnOwnFiles returns the step for findings in files that kafsck can't change, such as an archive.
func OnOwnFiles(why string) advice.Step {
	return because(why, advice.Do("to get advice on a repair, run kafsck again on the broker's own files"))
}

const archivesStay = "kafsck doesn't change archives or piped input"

// useOwnFiles also names a copy of a running broker as a possible cause, unless crash.Sentence already does.
func useOwnFiles(f *fault) advice.Step {
	if crash.MayBeFromLiveCopy(f.partition, f.Finding) && !crash.IsLostEnd(f.partition, f.Finding) {
		return OnOwnFiles("a copy of a running broker can have this fault although the broker doesn't. " + archivesStay)
	}
	return OnOwnFiles(archivesStay)
}

func checkMount(f *fault) advice.Step {
	return advice.Do(`if the disk is new, read "kafsck explain dir-empty". Otherwise, check that the right disk is mounted`, advice.Run("df", "-h").Paths(f.File))
}

func correctPath(f *fault) advice.Step {
	if len(f.store.GivenPaths()) > 1 {
		return advice.Do("correct the path " + f.File + ", or leave it out")
	}
	return advice.Do("correct the path: it must be a log dir, a partition directory, or one of Kafka's files in them")
}

func checkInnerLogDir(f *fault) advice.Step {
	return advice.Do("check the inner log dir by itself", f.kafsck("sanity-check").Paths(f.File))
}

func checkUnreadFile(f *fault) advice.Step {
	return because("the result says nothing about the unread file. If it is a damaged archive, get a new copy of it",
		advice.Do("then check the file by itself", f.kafsck("sanity-check").Paths(f.File)))
}

// checkStartup names the user's other log dirs too, because they may have copies of the records.
func checkStartup(f *fault) advice.Step {
	return advice.Do("before you start the broker, check whether startup is safe (this changes nothing)",
		f.kafsck("status").Paths(logDirsWith(f.store, f.logDir)...))
}

func findOutHowToKeep(f *fault) advice.Step {
	return checkStartup(f).WithInstruction("before you start the broker, find out how to keep those records (this changes nothing)")
}

// checkStartupOnCopy covers all partitions that have a warning in a log.
func checkStartupOnCopy(f *fault) advice.Step {
	return because("the zeros are normal if the log was copied from a running broker with log.preallocate",
		advice.Do("only if a broker is to load this copy, check whether that is safe (this changes nothing)",
			f.kafsck("status").Paths(partitionsOf(f.peers, f.Finding)...)))
}

func seeRepairPlan(f *fault) advice.Step {
	if f.logDir.Locked() && !f.logDir.IsGraylogJournal() { // there is no plan for files that are in use
		return advice.Do("a broker is running on these files, so see what to do first",
			f.kafsck("status").Paths(logDirsWith(f.store, f.logDir)...))
	}
	owner := "a broker"
	if f.logDir.IsGraylogJournal() {
		owner = "Graylog"
	}
	plan := "the repair plan"
	repair := f.kafsck("repair")
	switch {
	case f.store.SelectsAllOf(f.logDir):
	case onlyInChosenPartitions(f):
		plan += " for the selected partitions"
		repair = repair.With(f.store.SelectionFlags().Partitions...)
	default:
		plan += " for the whole log dir"
	}
	return advice.Do("before you start "+owner+", look at "+plan+" (this changes nothing)", repair.Paths(logDirsWith(f.store, f.logDir)...))
}

func onlyInChosenPartitions(f *fault) bool {
	return f.store.Filter().ChoosesPartitions() && !slices.ContainsFunc(f.peers, func(o *finding.Finding) bool {
		p, _ := partitionAndLogDir(f.store, o.File)
		return p == nil || !f.store.Filter().Match(p.ParsedName)
	})
}

func addLogsOrSeeRepairPlan(f *fault) advice.Step {
	return because("no partition of this log dir has a .log. If it is a copy, the logs may only have been left out, "+
		"for example because of "+ignoredByGit, seeRepairPlan(f))
}

// saveDeleted returns the step that copies the records out of the -delete directories, because the next startup
// removes them all.
func saveDeleted(f *fault) advice.Step {
	var dirs []string
	for _, warning := range f.peers {
		if warning.Code == finding.PartitionDelete {
			dirs = append(dirs, warning.File)
		}
	}
	named, namedPhrase := advice.LimitDirectories(dirs)
	step := advice.Salvage(named).WithInstruction("if you still need the records, copy them before the broker starts")
	if len(named) < len(dirs) {
		step.Instruction = "if you still need the records, copy them out of " + namedPhrase
		step.More = []advice.Step{advice.Do("before the broker starts, repeat that for the other -delete directories, with another OUT")}
	}
	step.Why = "if the deletion was intended, there is nothing to do"
	return step
}

// renameSegments returns the step that gives a partition's segment files the names that a broker opens. It
// leaves out the files whose names are already right (Canonical), and those with a further suffix, such as .swap or
// .gz.
func renameSegments(f *fault) advice.Step {
	p := f.partition
	var renames []advice.Rename
	for _, segment := range p.Segments {
		for _, e := range append(segment.Indexes(), segment.Log) {
			if e == nil || e.ParsedName.Canonical || e.ParsedName.Suffix != logdir.NoSuffix || f.store.FS().InArchive(e.Path) {
				continue
			}
			right := filepath.Join(p.Path, logdir.FileName(segment.BaseOffset, e.ParsedName.Kind))
			renames = append(renames, advice.Rename{From: e.Path, To: right})
		}
	}
	return advice.RenameFiles(renames...).WithInstruction("rename the segment, so that the broker loads it")
}

// ignoredByGit is the usual reason why test fixtures lack their logs.
const ignoredByGit = "*.log in a .gitignore"

func addMissingLogs() advice.Step {
	why := "kafsck needs the .log of each segment. They are often left out of a copy, for example because of " + ignoredByGit +
		", and rebuild-index --out-dir writes only indexes"
	return because(why, advice.Do("put the missing .log files back beside the other files, and run this command again"))
}
