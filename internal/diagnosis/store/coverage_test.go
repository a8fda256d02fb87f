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

// leftOut lets a run open the files of t-0 with some extensions, and describes its coverage.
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

func TestCoverageAfterEveryFileWasOpened(t *testing.T) {
	Rows{
		{"an intact log dir", "ab|cd|e", With{checksAll}, ""},
		{"an unreadable log", "ab|cd|e", With{checksAll, Unreadable("2.log")}, "2 log-unreadable, fails"},
		{"a path that doesn't exist", "a", With{checksAll, Given(".", "../absent")}, "fails"},
		{"indexes without their log", "ab|cd|e", With{checksAll, Remove("2.log")}, "2 log-absent, fails"},
		{"retention may have deleted the first log", "ab|cd|e", With{checksAll, Remove("0.log")}, "2 index-alone"},
		{"the user names its index", "ab|cd|e", With{checksAll, Remove("0.log"), Given("0.index")}, "1 log-absent, fails"},
		{"a running broker may be deleting any log", "ab|cd|e", With{checksAll, Remove("2.log"), Running}, "2 index-alone"},
		{"the broker is deleting the segment", "ab|cd|e", With{checksAll, Suffix(".deleted", "2.log")}, ""},
		{"a partition without any segment", "a", With{checksAll, Remove("0.*")}, "1 no-log, fails"},
		{"a running broker may be creating it", "a", With{checksAll, Remove("0.*"), Running}, ""},
		{"nothing shows that it ever had one", "a", With{checksAll, Remove("t-0/*")}, ""},
		{"a named log", "ab", With{checksAll, Given("0.log")}, "1 not-named"},
		{"named with its indexes", "ab", With{checksAll, Given("0.log", "0.index", "0.timeindex")}, ""},
		{"named for a command about logs", "ab", With{readsLogs, Given("0.log")}, ""},
		{"a named index", "ab", With{scope(store.Scope{Indexes: store.IndexesChecked, LogDepth: store.HeadersOnly}), Given("0.index")}, "1 headers-only"},
		{"a named index whose log is verified too", "ab", With{checksAll, Given("0.index")}, ""},
		{"a partition that isn't chosen", "a", With{checksAll, Has("u-0", "a"), filter(logdir.Filter{Topic: "t"})}, "1 partition-not-chosen"},
		{"a named partition that isn't chosen", "a", With{checksAll, Has("u-0", "a"), Given("t-0", "u-0"), filter(logdir.Filter{Topic: "t"})}, "1 partition-not-chosen"},
		{"a segment that is too old", "ab|c", With{checksAll, writtenIn1970("0.*"), filter(logdir.Filter{ModifiedSince: time.Unix(2, 0)})}, "3 not-chosen"},
		{"a segment that isn't chosen", "ab|c", With{checksAll, filter(logdir.Filter{Newest: 1})}, "3 not-chosen"},
		{"a named log that isn't chosen", "a", With{readsLogs, Has("u-0", "a"), Given("0.log", "u-0/0.log"), filter(logdir.Filter{Topic: "t"})}, "1 not-chosen"},
		{"a named checkpoint", "a", With{checksAll, Given(HighWatermarks)}, ""},
		{"an index named with its log", "ab", With{scope(store.Scope{Indexes: store.IndexesChecked, LogDepth: store.HeadersOnly}), Given("0.index", "0.log", "0.timeindex")}, ""},
		{"a named log, for a command that selects", "ab", With{scope(store.Scope{Logs: true, Indexes: store.IndexesChecked, Selects: true}), Given("0.log")}, ""},
		{"indexes are all that is left", "ab", With{checksAll, Remove("0.log")}, "2 log-absent, fails"},
		{"the missing log has the offsets that matter", "ab|cd|e", With{onlyOffset(3), Remove("2.log")}, "2 log-absent, fails"},
		{"it has others", "ab|cd|e", With{onlyOffset(4), Remove("2.log")}, ""},
	}.Check(t, func(c *Cluster) string { return leftOut(c, c.Open(), ".log", "index") })
}

func TestCoverageIfNoFileWasOpened(t *testing.T) {
	Rows{
		{"a command that reads logs", "ab|c", With{readsLogs}, "2 not-read, fails"},
		{"one that also checks indexes", "ab|c", With{checksAll}, "6 not-read, fails"},
		{"one that reads no segments", "ab|c", nil, ""},
		{"a running broker may have deleted them", "ab|c", With{checksAll, Running}, ""},
		{"the partition is being deleted", "ab|c", With{checksAll, Suffix(Deleting, "t-0")}, ""},
		{"so are its indexes without a log", "ab|c", With{checksAll, Remove("2.log"), Suffix(Deleting, "t-0")}, ""},
	}.Check(t, func(c *Cluster) string { return leftOut(c, c.Open()) })
}

func TestWhichLogsLackAnIndex(t *testing.T) {
	Rows{
		{"no .index", "ab|c", With{checksIndexes, Remove("2.index")}, "1 index-absent"},
		{"an empty log needs none", "ab|", With{checksIndexes, Remove("2.index")}, ""},
		{"nor does a swap file", "ab|c", With{checksIndexes, Remove("0.*index"), Suffix(".swap", "0.log")}, ""},
		{"a rolled segment without a .timeindex", "ab|c", With{checksIndexes, Remove("0.timeindex")}, "1 index-absent"},
		{"the active one after a crash", "ab|c", With{checksIndexes, Remove("2.timeindex")}, ""},
		{"the active one after a clean shutdown", "ab|c", With{checksIndexes, Remove("2.timeindex"), Stopped}, "1 index-absent"},
		{"leader epochs are newer than time indexes", "ab|c", With{checksIndexes, Remove("t-0/*.timeindex")}, "1 index-absent"},
		{"another time index shows that too", "ab|c", With{checksIndexes, Remove("0.timeindex", "t-0/leader-epoch-checkpoint")}, "1 index-absent"},
		{"a broker from before time indexes", "ab|c", With{checksIndexes, Remove("t-0/*.timeindex", "t-0/leader-epoch-checkpoint")}, ""},
	}.Check(t, func(c *Cluster) string { return leftOut(c, c.Open(), "index") })
}

func TestAnAcceptedFileCountsButDoesntFail(t *testing.T) {
	c := Changed(t, "a", readsLogs)
	s := c.Open()
	s.Accept(c.Path("0.log"))
	if got := leftOut(c, s); got != "1 not-read" {
		t.Errorf("got %q", got)
	}
}

func TestAcceptingAFileExcusesNoOther(t *testing.T) {
	c := Changed(t, "a|b", readsLogs)
	s := c.Open()
	s.Accept(c.Path("1.log"))
	if got := leftOut(c, s); got != "2 not-read, fails" {
		t.Errorf("got %q", got)
	}
}

// The exit code already reports the interrupt.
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

// Its reader reports the error, unless a running broker has deleted the file.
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

// The run has opened all files, and has found a fault in the log while it compared both indexes with it.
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

// The partition has two indexes whose log retention may have deleted, and two whose log is missing.
func TestTalliesThatFindingsHaveReported(t *testing.T) {
	c := Changed(t, "ab|cd|ef|g", scope(store.Scope{Logs: true, Selects: true}), Remove("0.log", "4.log"))
	all := c.Open().Coverage()
	for name, row := range map[string]struct {
		tallies []store.Tally
		want    string
	}{
		"all":                      {all.LeftOut(), "2 log-absent, 2 index-alone"},
		"merged for people":        {all.ForPeople(), "4 log-absent"},
		"one index is reported":    {all.WithoutReported(store.LogAbsent, 1).LeftOut(), "2 log-absent, 2 index-alone"},
		"both are":                 {all.WithoutReported(store.LogAbsent, 2).ForPeople(), "2 index-alone"},
		"three of either kind are": {all.WithoutReportedOrphans(3).ForPeople(), "4 log-absent"},
		"all four are":             {all.WithoutReportedOrphans(4).LeftOut(), ""},
	} {
		if got := counts(row.tallies); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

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

// The run reads all logs, and its targets and coverage show what has become of each further file.
func TestWhichStraysARunAdopts(t *testing.T) {
	inPlace := scope(store.Scope{Logs: true, InPlace: true})
	asBroker := scope(store.Scope{Logs: true, AsBroker: true})
	fixture := With{readsLogs, readsArchives, Copied}
	Rows{
		{"a renamed log", "a", With{fixture, Copy("0.log", "a.bin")}, "0/a.bin"},
		{"one that the user has named too", "a", With{fixture, Copy("0.log", "a.bin"), Given(".", "a.bin"), repeats}, ""},
		{"one that the user has named through a link", "a", With{fixture, Copy("0.log", "a.bin"), link("../b.bin", "a.bin"), Given(".", "../b.bin"), repeats}, ""},
		{"one in a log dir from --config", "a", With{readsLogs, Copy("0.log", "a.bin"), Config("", "0"), Given()}, "0/a.bin"},
		{"a temporary file of rsync", "a", With{fixture, Copy("0.log", ".a.log.Xy12Zq")}, ""},
		{"an empty index beside a renamed log", "a", With{fixture, Copy("0.log", "x/a.log"), Write("x/a.timeindex", "")}, "0/x/a.log, 0/x/a.timeindex"},
		{"an archive", "a", With{fixture, Archived, Rename("../packed.tar", "a.tar"), Given(".")}, "0/a.tar/0"},
		{"an archive that the user has named too", "a", With{fixture, Archived, Rename("../packed.tar", "a.tar"), Given(".", "a.tar"), repeats}, ""},
		{"another program's snapshot", "a", With{fixture, Write("a.snapshot", "\x00\x01\x02")}, ""},
		{"another program's checkpoint", "a", With{fixture, Write("a.checkpoint", "\x00\x01\x02")}, ""},
		{"a renamed snapshot of the metadata has batches", "a", With{fixture, Copy("0.log", "a.checkpoint")}, "0/a.checkpoint"},
		{"an index stands for its log", "a", With{fixture, Copy("0.log", "a.log"), Write("a.index", ""), option(func(o *store.Options) { o.IndexMeansLog = true })}, "0/a.log"},
		{"a compressed log takes its place", "a", With{fixture, compressed("0.log")}, ""},
		{"also if the copy is named", "a", With{fixture, compressed("0.log"), Given("t-0")}, ""},
		{"not in a broker's partition", "a", With{readsLogs, readsArchives, compressed("0.log"), Given("t-0")}, "0/t-0/0.log.gz"},
		{"not for a command that writes beside it", "a", With{fixture, inPlace, compressed("0.log")}, "unread 0/t-0/0.log.gz"},
		{"a backup of a broker's log", "a", With{readsLogs, Copy("0.log", "0.log.orig")}, "unread 0/t-0/0.log.orig"},
		{"a broker has that segment anyway", "a", With{asBroker, Copy("0.log", "t-0/old/0.log")}, ""},
		{"it lacks that segment", "a", With{asBroker, Copy("0.log", "t-0/old/5.log")}, "unread 0/t-0/old/5.log"},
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
