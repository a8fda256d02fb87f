package triage_test

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/base/outcome"
	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/rebuild"
)

// runRebuild runs rebuild-index as the command does.
func runRebuild(c *Cluster, o rebuild.Options) *triage.AfterRebuild {
	if o.OutDir != "" {
		o.OutDir = c.Path("../" + o.OutDir)
	}
	c.Options.Scope, c.Options.Archives, c.Options.IndexMeansLog = o.Scope(), true, true
	s := c.Open()
	totals := triage.NewRebuildTotals(&o)
	for plan, err := range rebuild.In(s, o).All(c.Context()) {
		if err != nil {
			totals.Failures++
			continue
		}
		totals.Add(plan)
	}
	coverage := s.Coverage()
	worst := max(totals.Outcome, coverage.Outcome())
	failed := totals.Failures+totals.Segments.Refused > 0 || worst != outcome.Fine && worst != outcome.Damage
	return &triage.AfterRebuild{Totals: totals, Run: totals.Run(s, coverage, failed, false), Store: s, Coverage: coverage, Paths: c.Dirs}
}

func stepAfterRebuild(c *Cluster, o rebuild.Options) advice.Step { return runRebuild(c, o).Next() }

func afterRebuild(o rebuild.Options) func(*Cluster) string {
	return func(c *Cluster) string { return gist(c, stepAfterRebuild(c, o)) }
}

// A dry run of rebuild-index suggests the command that writes the needed files, unless a rebuild isn't the remedy. The result is that
// command, a constant for advice without one, or "" for no step. It lacks the user's own flags, such as --topic, because this test
// doesn't pass them on as the real command does.
func TestTheStepAfterADryRun(t *testing.T) {
	wrong := With{Stopped, wrongIndex("t-0", 0)}
	Rows{
		{"nothing is damaged", "ab|cd", With{Stopped}, ""},

		// The command names the affected logs of a single partition, and otherwise the user's paths.
		{"an index is wrong", "ab|cd", wrong, rebuildInPlace + "0/t-0/0.log"},
		{"two partitions have a wrong index", "ab|cd", With{wrong, Has("u-0", "ab"), wrongIndex("u-0", 0)}, rebuildInPlace + "0"},
		{"a topic was chosen", "ab|cd", With{wrong, topic("t")}, rebuildInPlace + "0"},
		{"two of three logs were named", "ab|cd|e", With{wrong, Given("0.log", "2.log")}, rebuildInPlace + "0/t-0/0.log 0/t-0/2.log"},
		{"the disk is read-only", "ab", With{wrong, readOnly}, "rebuild-index --only-damaged --out-dir OUT 0/t-0"},
		{"the wrong index is in an archive", "ab", With{wrong, Archived}, rebuildOwnFiles},

		// After a crash, startup rebuilds the newest indexes, so status says whether it is safe.
		{"recovery rebuilds the wrong index", "ab", With{wrongIndex("t-0", 0)}, "status 0"},
		{"a crash has torn the log", "ab", With{Tear(1), unflushed}, "status 0"},
		{"a crash has zeroed the end of the log", "ab", With{Zero(1), unflushed}, "status 0"},

		// No rebuild fixes a fault of the log.
		{"a log is damaged", "ab|cd", With{Stopped, Corrupt(0)}, "repair 0"},
		{"a log has lost records", "abc|d", With{Stopped, Cut(1)}, "repair 0"},
		{"the release is too old", "ab", With{Stopped, Release(0, 10)}, installNewerKafka},
		{"a copy lacks an empty log", "", With{Remove("0.log"), copied}, putLogsBack},
	}.Check(t, afterRebuild(rebuild.Options{}))
	Rows{
		{"a snapshot is missing", "a*|c", With{Stopped, Remove("2.snapshot")}, "rebuild-index --in-place 0"},
		{"a snapshot is missing on a read-only disk", "a*|c", With{Stopped, Remove("2.snapshot"), readOnly}, "rebuild-index --out-dir OUT 0"},
	}.Check(t, afterRebuild(rebuild.Options{Snapshots: true}))
	Rows{
		{"only damaged snapshots are wanted", "a*|c", With{Stopped, Append("2.snapshot", "x")}, rebuildInPlace + "0"},
	}.Check(t, afterRebuild(rebuild.Options{Snapshots: true, OnlyDamaged: true}))
}

// After a rebuild in place, the step checks the result: status for a broker's whole log dir, and sanity-check if there are only copies.
// After --out-dir, the originals still need the rebuild. The result is the suggested command, and each row's name says where the indexes
// were written.
func TestTheStepAfterWritingIndexes(t *testing.T) {
	wrong := With{Stopped, wrongIndex("t-0", 0)}
	second := With{Has("u-0", "ab"), wrongIndex("u-0", 0)}
	Rows{
		{"in a log dir", "ab", wrong, "status 0"},
		{"in two named partitions of a log dir", "ab", With{wrong, second, Has("v-0", ""), Given("t-0", "u-0")}, "status 0"},
		{"in a named log", "ab|cd", With{wrong, Given("0.log")}, "status 0"},
		{"in a log dir and a copy", "ab", With{wrong, Copy("t-0", "../x/u-0"), Given(".", "../x/u-0")}, "status 0 x/u-0"},
		{"in a copy", "ab", With{wrongIndex("t-0", 0), Copied}, "sanity-check 0/t-0"},
		{"in two named logs of copies", "ab|c", With{wrongIndex("t-0", 0), second, Copied, Given("0.log", "u-0/0.log")}, "sanity-check 0/t-0 0/u-0"},
		{"in a chosen copy", "ab", With{wrongIndex("t-0", 0), second, Copied, topic("t")}, "sanity-check 0/t-0"},
		{"in the log dirs of --config", "ab", With{wrong, second, Config("broker.id=0", "0"), Given()}, "status --config server.properties 0"},
		{"in two chosen copies", "ab", With{wrongIndex("t-0", 0), second, Copied, topic("t,u")}, "sanity-check --topic t,u 0"},
	}.Check(t, afterRebuild(rebuild.Options{InPlace: true, OnlyDamaged: true}))
	Rows{{"after a quick run", "ab", With{Stopped, Remove("0.index")}, "status --quick 0"}}.Check(t, afterRebuild(rebuild.Options{InPlace: true, OnlyDamaged: true, Quick: true}))
	Rows{
		{"to another directory", "ab", wrong, rebuildInPlace + "0/t-0"},
		{"the output directory already has the file", "ab", With{wrong, Write("../out/t-0/0.index", "x")}, useNewOutDir},
	}.Check(t, afterRebuild(rebuild.Options{OutDir: "out"}))
}

// The wording of the step fits what the run has found: whether all needed indexes are only missing, whether the originals are yet to
// be replaced, and which limit an index exceeds. The result lists the phrases that the step has.
func TestWhatTheStepAfterARebuildSays(t *testing.T) {
	phrases := func(o rebuild.Options) func(*Cluster) string {
		return func(c *Cluster) string {
			return Phrases(wording(stepAfterRebuild(c, o)), "create the missing", "replace the originals", "once its disk is writable", "larger --max-index-size", "add --only-damaged")
		}
	}
	wrong := With{Stopped, wrongIndex("t-0", 0)}
	Rows{
		{"an index is missing", "ab", With{Stopped, Remove("0.index")}, "create the missing"},
		{"one index is missing, and another is wrong", "ab", With{wrong, Remove("0.timeindex")}, ""},
	}.Check(t, phrases(rebuild.Options{}))
	Rows{
		{"the new files are elsewhere", "ab", wrong, "replace the originals"},
		{"the originals are read-only", "ab", With{wrong, readOnly}, "once its disk is writable"},
	}.Check(t, phrases(rebuild.Options{OutDir: "out"}))
	Rows{
		{"a missing snapshot isn't called a missing index", "a*|c", With{Stopped, Remove("2.snapshot")}, ""},
	}.Check(t, phrases(rebuild.Options{Snapshots: true, OnlyDamaged: true}))
	tooSmall := With{Stopped, KRaft(0), TopicConfig("index.interval.bytes", "0")}
	Rows{
		// 24 bytes hold three entries of an .index, and this log needs more.
		{"the topic's limit is too small", "abcdef", With{tooSmall, TopicConfig("segment.index.bytes", "24"), Given("t-0")}, "add --only-damaged"},
		{"the flag's limit is too small", "abcdef", With{tooSmall, Given("t-0"), Do(func(c *Cluster) { c.Options.TopicFlags.MaxIndexSize = new(int64(24)) })}, "larger --max-index-size"},
	}.Check(t, phrases(rebuild.Options{}))
}

// rebuild-index counts the files that need a rebuild. Those whose fault is only a warning, and so doesn't fail a check, also count as
// advisable. The result has both numbers: "1 0" is one needed file, which is more than advisable.
func TestWhichNeededFilesAreOnlyAdvisable(t *testing.T) {
	Rows{
		{"an index is wrong", "ab", With{Stopped, wrongIndex("t-0", 0)}, "1 0"},
		{"a missing index is only a warning", "ab", With{Stopped, Remove("0.index")}, "1 1"},
	}.Check(t, func(c *Cluster) string {
		files := runRebuild(c, rebuild.Options{}).Totals.Files
		return fmt.Sprint(files.Needed, files.Advisable)
	})
}

// rebuild-index skips an index without its log, and doesn't find out whether records are lost. So it suggests status, or restoring a
// renamed log. The result is that command or advice, or "" for none.
func TestTheStepForWhatARebuildHasLeftOut(t *testing.T) {
	Rows{
		{"a broker's log is missing", "ab|c", With{Stopped, Remove("2.log")}, "status 0/t-0"},
		{"the log was renamed", "ab|c", With{Stopped, Suffix(".bak", "2.log")}, turnBackIntoLog},
		{"the log is missing in an archive", "ab|c", With{Stopped, Remove("2.log"), Archived}, ""},
		{"retention may have deleted the oldest log", "ab|c", With{Stopped, Remove("0.log")}, ""},
	}.Check(t, func(c *Cluster) string {
		after := runRebuild(c, rebuild.Options{})
		return gist(c, triage.ForLeftOutOfRebuild(after.Store, after.Coverage))
	})
}

// A rebuild has refused a damaged log, but has no finding that says what is wrong. It then suggests a full check of the log's partition:
// status for a broker's log, and sanity-check for a segment from remote storage, whose name has a UUID.
func TestTheStepForADamagedLogWithoutAFinding(t *testing.T) {
	c := Changed(t, "ab", Stopped)
	for log, want := range map[string]string{
		"0.log": "status --full 0/t-0",
		"t-0/00000000000000000000-CQAAAAAAAAAAAAAAAAAAAA.log": "sanity-check 0/t-0", // no broker starts from a remote segment
	} {
		totals := triage.NewRebuildTotals(new(rebuild.Options))
		totals.Add(&rebuild.Plan{Log: c.Path(log), Err: rebuild.ErrDamaged})
		after := triage.AfterRebuild{Totals: totals, Run: triage.RebuildRun{LogDamaged: true}, Store: c.Open()}
		if got := gist(c, after.Next()); got != want {
			t.Errorf("%s: got %q, want %q", log, got, want)
		}
	}
}

// The input of a rebuild is on a read-only disk. For plain files, the run is ReadOnly, which leads to the advice to use --out-dir. For an
// archive, it is only Archived, because kafsck never changes one, whether or not its disk is writable.
func TestAnArchiveOnAReadOnlyDiskCountsAsAnArchive(t *testing.T) {
	after := runRebuild(Changed(t, "ab", Stopped, readOnly), rebuild.Options{})
	for _, fromArchive := range []bool{false, true} {
		run := after.Totals.Run(after.Store, after.Coverage, false, fromArchive)
		if run.Archived != fromArchive || run.ReadOnly == fromArchive {
			t.Errorf("from an archive: %t, and the run is %+v", fromArchive, run)
		}
	}
}
