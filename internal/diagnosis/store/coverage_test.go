package store_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// leftOut lets a run open the files of t-0 with some extensions, and describes its coverage. "2 log-absent" is a count of files and the
// Reading for which they were left out. "fails" follows if that fails the run, and "" means that nothing was left out.
func leftOut(c *Cluster, s *store.Store, extensions ...string) string {
	for _, ext := range extensions {
		for _, path := range glob(c, "t-0/*"+ext) {
			if f, _, err := s.FS().OpenFile(path); err == nil {
				c.Must(f.Close())
			}
		}
	}
	all := counts(s.Coverage().LeftOut())
	return Those(If(all != "", all), If(s.Coverage().Outcome() != outcome.Fine, "fails"))
}

func leftOutAfterOpeningAll(c *Cluster) string { return leftOut(c, c.Open(), ".log", "index") }

func counts(tallies []store.Tally) string {
	var all []string
	for _, tally := range tallies {
		all = append(all, fmt.Sprint(tally.Count, " ", tally.Reading))
	}
	return strings.Join(all, ", ")
}

func scope(sc store.Scope) Change { return option(func(o *store.Options) { o.Scope = sc }) }

func filter(f logdir.Filter) Change { return option(func(o *store.Options) { o.Filter = f }) }

func onlyOffset(offset int64) Change {
	return scope(store.Scope{Logs: true, Offsets: &offsets.Span{First: offset, Last: offset}})
}

var (
	checksAll     = scope(store.Scope{Logs: true, Indexes: store.IndexesChecked})
	checksIndexes = scope(store.Scope{Indexes: store.IndexesChecked})
)

func writtenIn1970(pattern string) Change {
	return Do(func(c *Cluster) {
		for _, path := range glob(c, pattern) {
			c.Must(os.Chtimes(path, time.Time{}, time.Unix(1, 0)))
		}
	})
}

// A run that has opened every file still fails if a log is unreadable or missing, unless a broker may have deleted that log. The result
// counts what was left out by its Reading: "2 log-absent" are the two indexes of a missing log, and "2 index-alone" are those of a log
// that a broker may have deleted. "fails" means that the run fails, and "" that nothing was left out.
func TestCoverageAfterEveryFileWasOpened(t *testing.T) {
	Rows{
		{"an intact log dir", "ab|cd|e", With{checksAll}, ""},
		{"the two indexes of an unreadable log are unchecked", "ab|cd|e", With{checksAll, Unreadable("2.log")}, "2 log-unreadable, fails"},
		{"a path that doesn't exist", "a", With{checksAll, Given(".", "../absent")}, "fails"},

		// A segment has indexes, but no .log.
		{"a log in the middle is missing", "ab|cd|e", With{checksAll, Remove("2.log")}, "2 log-absent, fails"},
		{"retention may have deleted the first log", "ab|cd|e", With{checksAll, Remove("0.log")}, "2 index-alone"},
		{"the user names an index of the missing first log",
			"ab|cd|e", With{checksAll, Remove("0.log"), Given("0.index")}, "1 log-absent, fails"},
		{"retention never deletes the only log, so its absence fails", "ab", With{checksAll, Remove("0.log")}, "2 log-absent, fails"},
		{"a running broker may be deleting any log", "ab|cd|e", With{checksAll, Remove("2.log"), Running}, "2 index-alone"},
		{"the broker is deleting the segment", "ab|cd|e", With{checksAll, Suffix(".deleted", "2.log")}, ""},
		{"the command needs an offset of the missing log", "ab|cd|e", With{onlyOffset(3), Remove("2.log")}, "2 log-absent, fails"},
		{"the command needs no offset of the missing log", "ab|cd|e", With{onlyOffset(4), Remove("2.log")}, ""},

		// "1 no-log" counts partitions without any segment.
		{"a partition has lost all its segments", "a", With{checksAll, Remove("0.*")}, "1 no-log, fails"},
		{"a running broker may be creating the partition", "a", With{checksAll, Remove("0.*"), Running}, ""},
		{"nothing shows that an empty directory ever had a segment", "a", With{checksAll, Remove("t-0/*")}, ""},
	}.Check(t, leftOutAfterOpeningAll)
}

// If the user names only some files of a segment, the run counts the log as checked in part, but doesn't fail. "1 not-named" is one log
// that was checked without its indexes, "1 headers-only" is one whose checksums weren't verified, and "" means that nothing was left
// out.
func TestCoverageOfNamedFiles(t *testing.T) {
	Rows{
		{"a log without its indexes", "ab", With{checksAll, Given("0.log")}, "1 not-named"},
		{"a log with its indexes", "ab", With{checksAll, Given("0.log", "0.index", "0.timeindex")}, ""},
		{"a command that only reads logs needs no indexes", "ab", With{readsLogs, Given("0.log")}, ""},
		{"an index that is only compared with the headers of its log",
			"ab", With{scope(store.Scope{Indexes: store.IndexesChecked, LogDepth: store.HeadersOnly}), Given("0.index")}, "1 headers-only"},
		{"an index whose log is verified too", "ab", With{checksAll, Given("0.index")}, ""},
		{"an index together with its log",
			"ab", With{scope(store.Scope{Indexes: store.IndexesChecked, LogDepth: store.HeadersOnly}), Given("0.index", "0.log", "0.timeindex")}, ""},
		{"a command that searches only some segments needs no indexes",
			"ab", With{scope(store.Scope{Logs: true, Indexes: store.IndexesChecked, Selects: true}), Given("0.log")}, ""},
		{"a checkpoint belongs to no segment", "a", With{checksAll, Given(HighWatermarks)}, ""},
	}.Check(t, leftOutAfterOpeningAll)
}

// What the user's filter excludes is counted, but doesn't fail the run. The result counts partitions as "partition-not-chosen", and
// files as "not-chosen". A segment has three files.
func TestCoverageOfAFilteredRun(t *testing.T) {
	Rows{
		{"a partition of another topic", "a", With{checksAll, Has("u-0", "a"), filter(logdir.Filter{Topic: "t"})}, "1 partition-not-chosen"},
		{"a named partition of another topic",
			"a", With{checksAll, Has("u-0", "a"), Given("t-0", "u-0"), filter(logdir.Filter{Topic: "t"})}, "1 partition-not-chosen"},
		{"a segment that is too old",
			"ab|c", With{checksAll, writtenIn1970("0.*"), filter(logdir.Filter{ModifiedSince: time.Unix(2, 0)})}, "3 not-chosen"},
		{"a segment that isn't the newest", "ab|c", With{checksAll, filter(logdir.Filter{Newest: 1})}, "3 not-chosen"},
		{"a named log of another topic",
			"a", With{readsLogs, Has("u-0", "a"), Given("0.log", "u-0/0.log"), filter(logdir.Filter{Topic: "t"})}, "1 not-chosen"},
	}.Check(t, leftOutAfterOpeningAll)
}

// A run fails if it hasn't opened the files that its command intends to read, unless a broker may have deleted them. "2 not-read" counts
// those files, of which a segment has three, and "" means that nothing was left out.
func TestCoverageIfNoFileWasOpened(t *testing.T) {
	Rows{
		{"a command that reads logs", "ab|c", With{readsLogs}, "2 not-read, fails"},
		{"a command that also checks indexes", "ab|c", With{checksAll}, "6 not-read, fails"},
		{"a command that reads no segments", "ab|c", nil, ""},
		{"a running broker may have deleted the files", "ab|c", With{checksAll, Running}, ""},
		{"the partition is being deleted", "ab|c", With{checksAll, Suffix(Deleting, "t-0")}, ""},
		{"a missing log is normal in a partition that is being deleted", "ab|c", With{checksAll, Remove("2.log"), Suffix(Deleting, "t-0")}, ""},
	}.Check(t, func(c *Cluster) string { return leftOut(c, c.Open()) })
}

// A log with batches needs a .index. It needs a .timeindex once the segment is closed, if its broker is new enough to write those. "1
// index-absent" counts the logs that lack an index, and "" means that none does.
func TestWhichLogsLackAnIndex(t *testing.T) {
	Rows{
		{"no .index", "ab|c", With{checksIndexes, Remove("2.index")}, "1 index-absent"},
		{"an empty log needs no index", "ab|", With{checksIndexes, Remove("2.index")}, ""},
		{"a swap file needs no index", "ab|c", With{checksIndexes, Remove("0.*index"), Suffix(".swap", "0.log")}, ""},
		{"a rolled segment without a .timeindex", "ab|c", With{checksIndexes, Remove("0.timeindex")}, "1 index-absent"},
		{"a crash hasn't closed the active segment", "ab|c", With{checksIndexes, Remove("2.timeindex")}, ""},
		{"a clean shutdown has closed the active segment", "ab|c", With{checksIndexes, Remove("2.timeindex"), Stopped}, "1 index-absent"},
		{"a broker that writes leader epochs also writes time indexes", "ab|c", With{checksIndexes, Remove("t-0/*.timeindex")}, "1 index-absent"},
		{"another segment shows that the broker writes time indexes",
			"ab|c", With{checksIndexes, Remove("0.timeindex", "t-0/leader-epoch-checkpoint")}, "1 index-absent"},
		{"the broker may be older than time indexes", "ab|c", With{checksIndexes, Remove("t-0/*.timeindex", "t-0/leader-epoch-checkpoint")}, ""},
	}.Check(t, func(c *Cluster) string { return leftOut(c, c.Open(), "index") })
}

// The command intends to read logs, but never opens the only one, which normally fails the run. Accept says that the user tolerates
// this, for example with --ignore. The log is then still counted as unread ("1 not-read"), but "fails" doesn't follow.
func TestAnAcceptedFileCountsButDoesntFail(t *testing.T) {
	c := Changed(t, "a", readsLogs)
	s := c.Open()
	s.Accept(c.Path("0.log"))
	if got := leftOut(c, s); got != "1 not-read" {
		t.Errorf("got %q", got)
	}
}

// The command intends to read logs, but opens neither 0.log nor 1.log. The user only tolerates that for 1.log (Accept), for example with
// --ignore. Both logs are counted as unread, and 0.log still fails the run.
func TestAcceptingAFileExcusesNoOther(t *testing.T) {
	c := Changed(t, "a|b", readsLogs)
	s := c.Open()
	s.Accept(c.Path("1.log"))
	if got := leftOut(c, s); got != "2 not-read, fails" {
		t.Errorf("got %q", got)
	}
}

// The user presses Ctrl-C before 0.log and 2.log are opened. They aren't counted as unread, because the exit code already reports the
// interrupt. 1.log is missing regardless of the interrupt, so its two index files are still counted ("2 log-absent").
func TestAnInterruptExcusesOnlyTheUnopenedFiles(t *testing.T) {
	c := Changed(t, "a|b|c", readsLogs, Remove("1.log"))
	ctx, interrupt := context.WithCancel(t.Context())
	s, err := store.Open(ctx, c.Dirs, c.Options)
	interrupt()
	c.Must(err)
	if got := counts(s.Coverage().LeftOut()); got != "2 log-absent" {
		t.Errorf("got %q", got)
	}
}

// A log disappears after the run has listed it, so opening it fails. The code that opens it reports that error, unless a running broker
// has deleted the file. So the store must neither count the log as left out nor fail the run, and the result is "".
func TestAFileThatHasVanishedDoesntCountAsUnreadable(t *testing.T) {
	c := Changed(t, "a", readsLogs)
	s := c.Open()
	c.Apply(Remove("0.log"))
	if _, _, err := s.FS().OpenFile(c.Path("0.log")); err == nil {
		t.Fatal("the file is still there")
	}
	if got := leftOut(c, s); got != "" {
		t.Errorf("got %q", got)
	}
}

// A log with a fault can't confirm all entries of its two indexes. After damage, those two count as checked in part ("2 log-damaged").
// After a read error, they count as unchecked, which also "fails" the run. A gap in the offsets is only a warning, and leaves nothing
// out ("").
func TestWhichFaultsOfALogLeaveItsIndexesUnconfirmed(t *testing.T) {
	for _, row := range []struct {
		code     finding.Code
		severity finding.Severity
		want     string
	}{
		{finding.OffsetGap, finding.Warning, ""},
		{finding.BatchCRCMismatch, finding.Error, "2 log-damaged"},
		{finding.IOError, finding.Error, "2 log-unreadable, fails"},
	} {
		c := Changed(t, "a", checksAll)
		s := c.Open()
		s.LogFault(&finding.Finding{Code: row.code, Severity: row.severity, File: c.Path("0.log")})
		if got := leftOut(c, s, ".log", "index"); got != row.want {
			t.Errorf("%s: got %q, want %q", row.code, got, row.want)
		}
	}
}

// A run counts its unchecked files by reason, and drops a count only if findings have already named all its files. Retention may have
// deleted 0.log, which leaves two indexes ("2 index-alone"), but not 4.log ("2 log-absent"). ForPeople merges the two counts, and
// WithoutReportedOrphans drops both or neither.
func TestTalliesThatFindingsHaveReported(t *testing.T) {
	c := Changed(t, "ab|cd|ef|g", scope(store.Scope{Logs: true, Selects: true}), Remove("0.log", "4.log"))
	all := c.Open().Coverage()
	for name, row := range map[string]struct {
		tallies []store.Tally
		want    string
	}{
		"nothing is reported":          {all.LeftOut(), "2 log-absent, 2 index-alone"},
		"merged for people":            {all.ForPeople(), "4 log-absent"},
		"one log-absent is reported":   {all.WithoutReported(store.LogAbsent, 1).LeftOut(), "2 log-absent, 2 index-alone"},
		"both log-absent are reported": {all.WithoutReported(store.LogAbsent, 2).ForPeople(), "2 index-alone"},
		"three of four are reported":   {all.WithoutReportedOrphans(3).ForPeople(), "4 log-absent"},
		"all four are reported":        {all.WithoutReportedOrphans(4).LeftOut(), ""},
	} {
		if got := counts(row.tallies); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

// Each count of unchecked files has the smallest path as its example, here 0.log, although the user has named 1.log first. There are two
// counts, because the logs were never opened, and were named without their indexes. Adding an empty Coverage changes nothing. The test
// ignores the advice at the end of the text.
func TestATallyNamesItsFirstFile(t *testing.T) {
	c := Changed(t, "a|b", checksAll, Given("1.log", "0.log"))
	var sum store.Coverage
	sum.Add(c.Open().Coverage())
	sum.Add(store.Coverage{})
	var got []string
	for _, tally := range sum.LeftOut() {
		got = append(got, c.Short(tally.First)+": "+tally.String())
	}
	want := "0/t-0/0.log: not checked: 2 files that kafsck didn't read; 0/t-0/0.log: checked in part: 2 logs without the indexes"
	if all := strings.Join(got, "; "); !strings.HasPrefix(all, want) {
		t.Error(all)
	}
}

// A search may find segment files or archives outside the regular files of any partition ("strays"). A run that reads logs reads those
// too, unless it reads the file anyway, or must leave it alone. The result lists the paths that it adds, and after "unread" those that
// it reports as skipped. "0" is the log dir, and the option repeats turns off the usual removal of duplicate paths.
func TestWhichStraysARunAdopts(t *testing.T) {
	inPlace := scope(store.Scope{Logs: true, InPlace: true})
	asBroker := scope(store.Scope{Logs: true, AsBroker: true})
	fixture := With{readsLogs, readsArchives, Copied} // "0" is then a folder that no broker uses
	Rows{
		{"a renamed log", "a", With{fixture, Copy("0.log", "a.bin")}, "0/a.bin"},
		{"a renamed log that the user has named is not added again", "a", With{fixture, Copy("0.log", "a.bin"), Given(".", "a.bin"), repeats}, ""},
		{"a renamed log that the user has named through a link",
			"a", With{fixture, Copy("0.log", "a.bin"), link("../b.bin", "a.bin"), Given(".", "../b.bin"), repeats}, ""},
		{"a renamed log in a log dir from --config", "a", With{readsLogs, Copy("0.log", "a.bin"), Config("", "0"), Given()}, "0/a.bin"},
		{"a temporary file of rsync", "a", With{fixture, Copy("0.log", ".a.log.Xy12Zq")}, ""},
		{"an empty index beside a renamed log",
			"a", With{fixture, Copy("0.log", "x/a.log"), Write("x/a.timeindex", "")}, "0/x/a.log, 0/x/a.timeindex"},
		{"the log dir in an archive", "a", With{fixture, Archived, Rename("../packed.tar", "a.tar"), Given(".")}, "0/a.tar/0"},
		{"an archive that the user has named is not added again", "a", With{fixture, Archived, Rename("../packed.tar", "a.tar"), Given(".", "a.tar"), repeats}, ""},
		{"another program's snapshot", "a", With{fixture, Write("a.snapshot", "\x00\x01\x02")}, ""},
		{"another program's checkpoint", "a", With{fixture, Write("a.checkpoint", "\x00\x01\x02")}, ""},
		{"a renamed snapshot of the metadata has batches", "a", With{fixture, Copy("0.log", "a.checkpoint")}, "0/a.checkpoint"},
		{"an index stands for its log, which is added once",
			"a", With{fixture, Copy("0.log", "a.log"), Write("a.index", ""), option(func(o *store.Options) { o.IndexMeansLog = true })}, "0/a.log"},

		// In a copy, 0.log.gz is read in the place of 0.log, so it is no stray.
		{"a compressed log in a copy", "a", With{fixture, compressed("0.log")}, ""},
		{"a compressed log in a named copy", "a", With{fixture, compressed("0.log"), Given("t-0")}, ""},
		{"a compressed log in a broker's partition is a stray",
			"a", With{readsLogs, readsArchives, compressed("0.log"), Given("t-0")}, "0/t-0/0.log.gz"},
		{"a command that writes in place can't use a compressed log", "a", With{fixture, inPlace, compressed("0.log")}, "unread 0/t-0/0.log.gz"},

		// These files are in a broker's log dir. A command that answers as a broker would (asBroker) opens no stray.
		{"a backup beside its log is reported, but not read", "a", With{readsLogs, Copy("0.log", "0.log.orig")}, "unread 0/t-0/0.log.orig"},
		{"the partition has the stray's segment anyway", "a", With{asBroker, Copy("0.log", "t-0/old/0.log")}, ""},
		{"the partition lacks the stray's segment", "a", With{asBroker, Copy("0.log", "t-0/old/5.log")}, "unread 0/t-0/old/5.log"},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		var all []string
		for _, t := range s.Targets() {
			if t.FoundBySearch {
				all = append(all, t.Path)
			}
		}
		for _, file := range s.Unread() {
			all = append(all, "unread "+file.Path)
		}
		return c.Short(strings.Join(all, ", "))
	})
}
