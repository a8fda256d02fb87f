package store_test

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Walk visits each partition that passes the filter, and each file that the user has named. The result has the logs of each visit in
// brackets, and "0" is the log dir.
func TestWhichLogsAWalkSelects(t *testing.T) {
	Rows{
		{"a log dir", "ab|c", With{Has("u-0", "a")}, "[0/t-0/0.log 0/t-0/2.log] [0/u-0/0.log]"},
		{"one topic", "ab|c", With{Has("u-0", "a"), filter(logdir.Filter{Topic: "u"})}, "[0/u-0/0.log]"},
		{"the newest segment", "ab|c", With{Given("t-0"), filter(logdir.Filter{Newest: 1})}, "[0/t-0/2.log]"},
		{"an index stands for its segment", "ab|c", With{Given("0.index")}, "[0/t-0/0.log]"},
		{"two named logs stay apart, in the given order", "ab|c", With{Given("2.log", "0.log")}, "[0/t-0/2.log] [0/t-0/0.log]"},
	}.Check(t, func(c *Cluster) string {
		var all []string
		for selection, err := range c.Open().Walk(c.Context(), logdir.WholePartition) {
			c.Must(err)
			var paths []string
			for _, log := range selection.Logs() {
				paths = append(paths, log.Path)
			}
			all = append(all, fmt.Sprint(paths))
		}
		return c.Short(strings.Join(all, " "))
	})
}

// Each command decides for itself whether to skip a partition directory with a suffix such as -delete. Marker reports that suffix
// ("true"), but not if the user has named the directory, so that every command then reads it.
func TestWhichInputsAreMarked(t *testing.T) {
	Rows{
		{"a partition of a log dir", "a", nil, "false"},
		{"a partition that is being deleted", "a", With{Suffix(Deleting, "t-0")}, "true"},
		{"the user names a partition that is being deleted", "a", With{Suffix(Deleting, "t-0"), Given("t-0" + Deleting)}, "false"},
	}.Check(t, func(c *Cluster) string { return fmt.Sprint(c.Open().Inputs()[0].Marker() != logdir.NoMarker) })
}

// store.Of makes a store from paths that another store has already listed, and normally shares that store's file system (FS). Rate,
// Reading and Open change how files are read, so each of them needs a new FS, or it would have no effect.
func TestAStoreOfListedTargetsReadsAsItsOptionsSay(t *testing.T) {
	listed := Changed(t, "a").Open()
	for name, row := range map[string]struct {
		options store.Options
		keepsFS bool
	}{
		"no options": {store.Options{}, true},
		"Rate":       {store.Options{Rate: 1 << 20}, false},
		"Reading":    {store.Options{Reading: func(r io.ReaderAt) io.ReaderAt { return r }}, false},
		"Open":       {store.Options{Open: func(path string) (logdir.Opened, int64, error) { return readonly.Open(path) }}, false},
	} {
		if keepsFS := store.Of(t.Context(), listed.Targets(), row.options).FS() == listed.FS(); keepsFS != row.keepsFS {
			t.Errorf("%s: it keeps the FS of the targets: %t", name, keepsFS)
		}
	}
}

// Walk and Partitions must stop when a loop breaks, although another partition and another log dir remain. Go panics if an iterator goes
// on after a break, so the test needs no assertion.
func TestTheCallerCanEndAWalk(t *testing.T) {
	c := Changed(t, "a", Has("u-0", "a"), Broker(1, "a"))
	s := c.Open()
	for range s.Walk(c.Context(), logdir.WholePartition) {
		break
	}
	for range s.Partitions() {
		break
	}
}

// The result says whether "the log dir" itself is to be read, and not just something in it, whether "all of it" passes the filter, and
// whether any log dir was found "by a search" below a given path. "" means that none of these holds.
func TestWhatARunCovers(t *testing.T) {
	Rows{
		{"the user names the log dir", "a", nil, "the log dir, all of it"},
		{"a filter chooses one topic", "a", With{filter(logdir.Filter{Topic: "t"})}, "the log dir"},
		{"the user names a partition", "a", With{Given("t-0")}, ""},
		{"the user names the parent of the log dir", "a", With{Given("..")}, "the log dir, all of it, by a search"},
		{"a search counts even if a named log dir follows it",
			"a", With{Copy(".", "../parent/copy"), Given("../parent", ".")}, "the log dir, all of it, by a search"},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		d := s.Dirs()[0]
		return Those(If(s.IsTarget(d), "the log dir"), If(s.SelectsAllOf(d), "all of it"), If(s.FoundBelowPaths(), "by a search"))
	})
}

// A store caches its listings, and Reopen renews them, so the first log dir then shows the new partition u-0 beside t-0. The empty disk
// must remain the second log dir, although no file marks it as one.
func TestReopenShowsChanges(t *testing.T) {
	c := Changed(t, "a", wholeBrokers, Disk("empty"))
	s := c.Open()
	c.Apply(Has("u-0", "a"))
	c.Must(s.Reopen())
	if dirs := s.Dirs(); len(dirs) != 2 || len(dirs[0].Partitions) != 2 {
		t.Errorf("the log dirs are %v", dirs)
	}
}

// Graylog keeps its journal in Kafka's format. If a run reads only such journals, and has no server.properties, it assumes "Kafka 0.9"
// and that the logs are "never compacted". Each journal gets "a note" in any case. The result lists which of the three apply.
func TestWhenTheDefaultsOfGraylogApply(t *testing.T) {
	journal := With{Copied, Write(".lock", ""), RecoveryPoint(None), Rename("t-0", "messagejournal-0")}
	Rows{
		{"a broker's log dir", "a", nil, ""},
		{"a journal", "a", With{journal}, "Kafka 0.9, never compacted, a note"},
		{"the user's release overrides 0.9", "a", With{journal, Release(2, 8)}, "never compacted, a note"},
		{"a journal beside a broker's log dir", "a", With{journal, Broker(1, "a")}, "a note"},
		{"a journal with a server.properties", "a", With{journal, Config("", "0")}, "a note"},
		{"no given path exists", "a", With{Given("absent")}, ""},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		return Those(
			If(s.Version() == evidence.GraylogRelease, "Kafka 0.9"),
			If(s.PolicyFromFlag() == evidence.PolicyDelete, "never compacted"),
			If(strings.Contains(strings.Join(s.Notes(), "\n"), "journal of Graylog"), "a note"))
	})
}

// If index.interval.bytes is only a guess, intact indexes show the real interval. "suggested" means that SuggestedInterval finds another
// one than the guess, perhaps in another partition of the topic. "likely" means that LikelyInterval does, which only looks at the
// partition itself. "" means that the configured interval stays.
func TestWhenAnIndexIntervalIsEstimated(t *testing.T) {
	const everyBatch = "abcdefghijklmnop" // far more entries than the default gives
	noIndex := Empty("t-0/*index")
	rows{
		{"the partition's own index contradicts the guess", everyBatch, nil, "suggested, likely"},
		{"every setting is known", everyBatch, With{configured("")}, ""},
		{"the topic sets the interval", everyBatch, With{KRaft(0), TopicConfig("index.interval.bytes", "4096")}, ""},
		{"an unseen server.properties may set the interval", everyBatch, With{KRaft(0)}, "suggested, likely"},
		{"a server.properties with other log.dirs sets it, and the topic doesn't",
			everyBatch, With{KRaft(0), Config("log.index.interval.bytes=4096", "other")}, ""},
		{"with ZooKeeper, an unseen topic config may override server.properties",
			everyBatch, With{Config(zooKeeper+"log.index.interval.bytes=4096", "0")}, "suggested, likely"},

		// The indexes of t-0 are empty, so only another partition of the same topic can show the interval.
		{"another partition shows the interval", "a", With{noIndex, Has("t-1", everyBatch)}, "suggested"},
		{"a copy outside any log dir has no other partitions", "a", With{noIndex, Copy("t-0", "../x/saved"), Given("../x/saved")}, ""},
		{"the other partition is on another disk",
			"a", With{noIndex, Disk("d", Meta("version=0 broker.id=0"), Has("t-1", everyBatch))}, "suggested"},
		{"the other partition is being deleted", "a", With{noIndex, Has("t-1", everyBatch), Suffix(Deleting, "t-1")}, ""},
		{"the other partition has another topic id", "a", With{noIndex, Has("u-1", everyBatch), Rename("u-1", "t-1")}, ""},
		{"the other partition has no topic id", "a", With{noIndex, Has("t-1", everyBatch), Remove("t-1/partition.metadata")}, "suggested"},
		{"t-0 has no topic id", "a", With{noIndex, Has("t-1", everyBatch), Remove("t-0/partition.metadata")}, "suggested"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string {
		_, suggested := s.SuggestedInterval(p)
		return Those(If(suggested, "suggested"), If(s.LikelyInterval(p) != store.DefaultIndexInterval, "likely"))
	})
}

// If a finding reports a missing log, IndexesOfMissingLogs counts the index files that are left of it. The deleted 2.log has left its
// .index and .timeindex. The other rows count none: 0.log is there, 1.log never existed, and IndexMissing isn't about a missing log.
func TestIndexesOfMissingLogs(t *testing.T) {
	c := Changed(t, "ab|cd|e", Remove("2.log"))
	s := c.Open()
	for _, row := range []struct {
		code finding.Code
		file string
		want int64
	}{
		{finding.RecordsMissing, "2.log", 2},
		{finding.RecordsMissing, "0.log", 0},
		{finding.RecordsMissing, "1.log", 0},
		{finding.IndexMissing, "2.log", 0},
	} {
		if got := s.IndexesOfMissingLogs([]finding.Finding{finding.At(row.code, c.Path(row.file))}); got != row.want {
			t.Errorf("%+v: got %d", row, got)
		}
	}
}

// Size adds up only the files that the run reads. The partition has two logs of equal size, so Logs is twice the size of one log, and
// All is larger because of the indexes and other files. With --newest 1, only one log counts.
func TestSizeCountsTheChosenFiles(t *testing.T) {
	size := func(changes ...Change) store.Size { return Changed(t, "a|b", changes...).Open().Size() }
	oneLog := size(Given("0.log")).Logs
	if all := size(); oneLog == 0 || all.Logs != 2*oneLog || all.All <= all.Logs {
		t.Errorf("one log has %d bytes, and the partition %+v", oneLog, all)
	}
	if newest := size(filter(logdir.Filter{Newest: 1})); newest.Logs != oneLog {
		t.Errorf("the newest log has %d bytes, want %d", newest.Logs, oneLog)
	}
}

// Waiters is the number of goroutines for work that mostly waits for the disk. It is 16 however many workers there are, unless the user
// has limited the run to one worker.
func TestOneWorkerMeansOneWaiter(t *testing.T) {
	const usualWaiters = 16
	for workers, want := range map[int]int{1: 1, 2: usualWaiters} {
		if got := store.Of(t.Context(), nil, store.Options{Workers: workers}).Waiters(); got != want {
			t.Errorf("%d workers: got %d, want %d", workers, got, want)
		}
	}
}

// The log dir contains backup.tar, an archive of itself, which the run finds and reads too. The archived log dir has the same ids as the
// real one, which would be a conflict between two disks of one broker. So Dirs has only the real log dir, and the backup counts as the
// only disk of its own broker.
func TestALogDirInABackupIsCheckedByItself(t *testing.T) {
	c := Changed(t, "a", KRaft(0), readsLogs, Archived, Rename("../packed.tar", "backup.tar"), Given("."))
	s := c.Open()
	backup := s.Targets()[1].LogDir
	if dirs, disks := s.Dirs(), s.DirEvidence(backup).Broker.Dirs; len(dirs) != 1 || len(disks) != 1 || disks[0] != backup {
		t.Errorf("the run has the log dirs %v, and the backup's broker %v", dirs, disks)
	}
}

// The run finds a renamed log, a.bin, in the first of a broker's two log dirs. A log dir that is only known through such a find may be a
// backup, and is checked by itself. But the user has named this one, so its broker must still have both disks.
func TestAStrayFileDoesntSeparateALogDirFromItsBroker(t *testing.T) {
	c := Changed(t, "a", readsLogs, Copy("0.log", "t-0/a.bin"), Disk("d", Meta("version=0 broker.id=0"), Has("u-0", "a")))
	s := c.Open()
	if disks := s.DirEvidence(s.Dirs()[0]).Broker.Dirs; len(disks) != 2 {
		t.Errorf("the broker has the log dirs %v", disks)
	}
}

// A directory is a broker's log dir ("true") if it has a broker's files, or if log.dirs names it.
func TestWhichDirectoriesAreABrokersLogDirs(t *testing.T) {
	rows{
		{"the directory has a broker's files", "a", nil, "true"},
		{"a folder of fixtures", "a", With{Copied}, "false"},
		{"log.dirs names the folder", "a", With{Copied, Config("", "0")}, "true"},
		{"log.dirs names another folder", "a", With{Copied, Config("", "other")}, "false"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string { return fmt.Sprint(s.IsLogDirOfBroker(p.LogDir())) })
}

// The path "-" reads an archive from standard input. Its log dir "0" then appears below the name "stdin".
func TestStandardInputIsAPathToo(t *testing.T) {
	c := Changed(t, "a", Archived)
	c.Dirs, c.Options.Stdin = []string{"-"}, bytes.NewReader(c.Read(c.Path("../packed.tar")))
	if got := targets(c); got != "log dir stdin/0" {
		t.Errorf("got %q", got)
	}
}

// With Narrow, a command says that its answer depends only on offset 3 of t-0. The result lists the unread files that may have that
// offset, with a missing log named by its first index. The run fails because of those, unless the result says "no failure". The user has
// named each partition.
func TestWhichFilesNarrowMakesMatter(t *testing.T) {
	Rows{
		{"the missing log had the offset", "ab|cd|e", With{Remove("2.log")}, "[0/t-0/2.index]"},
		{"the missing log belongs to another partition", "ab|cd|e", With{Has("u-0", "ab|cd|e"), Remove("u-0/2.log")}, "[] and no failure"},
		{"an unreadable archive in a subfolder may belong to any partition",
			"ab|cd|e", With{Write("u-0/old/a.tgz", "damaged")}, "[0/u-0/old/a.tgz]"},
	}.Check(t, func(c *Cluster) string {
		c.Apply(scope(store.Scope{Logs: true, Selects: true}), expanded("?-0"))
		s := c.Open()
		unread := c.Short(fmt.Sprint(s.Narrow(s.Targets()[0], offsets.Span{First: 3, Last: 3})))
		if s.Coverage().Outcome() == outcome.Fine {
			return unread + " and no failure"
		}
		return unread
	})
}
