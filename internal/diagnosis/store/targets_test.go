package store_test

import (
	"archive/zip"
	"bytes"
	"encoding/hex"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// targets lists what a run reads, each as "log dir", "partition" or "file" with its path, and then as "error" the paths that it can't
// open. The paths are relative to the cluster's root, so "0" is the log dir of broker 0.
func targets(c *Cluster) string {
	s := c.Open()
	var all []string
	for _, t := range s.Targets() {
		switch {
		case t.LogDir != nil:
			all = append(all, "log dir "+t.Path)
		case t.Partition != nil:
			all = append(all, "partition "+t.Path)
		default:
			all = append(all, "file "+t.Path)
		}
	}
	for _, err := range s.PathErrors() {
		all = append(all, "error "+err.(*store.PathError).Path)
	}
	return c.Short(strings.Join(all, ", "))
}

// expanded gives the paths to which a shell expands a pattern.
func expanded(pattern string) Change {
	return Do(func(c *Cluster) { c.Dirs = glob(c, pattern) })
}

func glob(c *Cluster, pattern string) []string {
	paths, err := filepath.Glob(c.Path(pattern))
	c.Must(err)
	return paths
}

// A run opens the log dirs of server.properties if the user gives no path, or if a command about whole brokers gets one of that broker's
// disks. The result lists what the run reads, and as "error" the paths that can't be opened. "0" and "d" are log dirs, and the user
// gives "0" unless a row says otherwise.
func TestTheDisksOfABroker(t *testing.T) {
	second := Disk("d", Meta("version=0 broker.id=0"), Has("u-0", "a"), Withheld)
	both := With{second, Config(zooKeeper, "0", "d")}
	Rows{
		{"no path means all disks", "a", With{both, Given()}, "log dir 0, log dir d"},
		{"one disk means only itself, for other commands", "a", With{both}, "log dir 0"},
		{"one disk means all, for a command about whole brokers", "a", With{both, wholeBrokers}, "log dir 0, log dir d"},
		{"a partition doesn't stand for its broker", "a", With{both, wholeBrokers, Given("t-0")}, "partition 0/t-0"},
		{"a file doesn't stand for its broker", "a", With{both, wholeBrokers, Given("0.log")}, "file 0/t-0/0.log"},

		// The user gives the disk "d", so the run adds the disk "0". That replaces the given partitions of "0", but no other path.
		{"a partition of the added disk is replaced", "a", With{both, wholeBrokers, Given("t-0", "../d")}, "log dir d, log dir 0"},
		{"a file of the added disk stays", "a", With{both, wholeBrokers, Given("0.log", "../d")}, "file 0/t-0/0.log, log dir d, log dir 0"},
		{"a copy outside any log dir stays",
			"a", With{both, wholeBrokers, Copy("t-0", "../saved"), Given("../saved", "../d")}, "partition saved, log dir d, log dir 0"},
		{"a partition of another broker stays",
			"a", With{both, Broker(1, "a"), wholeBrokers, Given("../1/t-0", "../d")}, "partition 1/t-0, log dir d, log dir 0"},

		// log.dirs names only "d", which is added if it can be another disk of the same broker.
		{"the disks have different partitions", "a", With{second, Config(zooKeeper, "d"), wholeBrokers}, "log dir 0, log dir d"},
		{"the given disk is a copy of the configured one", "a", With{Copy(".", "../d"), Config(zooKeeper, "d"), wholeBrokers}, "log dir 0"},
		{"server.properties is another node's", "a", With{Disk("d", Withheld), Config("broker.id=1", "d"), wholeBrokers}, "log dir 0"},

		// A configured disk that doesn't exist counts as a log dir, unless the user gives only log dirs that aren't configured.
		{"a configured disk is missing", "a", With{Config(zooKeeper, "0", "d"), wholeBrokers}, "log dir 0, log dir d"},
		{"the user names the missing disk too", "a", With{Config("broker.id=0", "d"), Given(".", "../d"), wholeBrokers}, "log dir 0, log dir d"},
		{"the only configured disk is missing", "a", With{Config(zooKeeper, "d"), wholeBrokers, Given()}, "log dir d"},
		{"no given disk is configured, so the disks are mounted elsewhere", "a", With{Config(zooKeeper, "d"), wholeBrokers}, "log dir 0"},
		{"a directory with only a README is no disk",
			"a", With{Config(zooKeeper, "0"), Disk("d", Write("README", "x")), wholeBrokers}, "log dir 0, error d"},

		// Whatever log.dirs names is a log dir, as it is for a broker.
		{"log.dirs names a partition", "a", With{Config(zooKeeper, "0/t-0"), Given()}, "log dir 0/t-0"},
		{"log.dirs names the parent of a log dir", "a", With{Config(zooKeeper, "."), Given()}, "log dir ."},
		{"log.dirs has a link to the given disk, which counts once",
			"a", With{link("../d", "."), Config(zooKeeper, "d"), wholeBrokers}, "log dir 0"},
	}.Check(t, targets)
}

// A command about whole brokers takes an empty directory beside a log dir for a replaced disk. The result lists the directory "d" as a
// "log dir" if it counts as a disk, and otherwise as an "error". "0" is an ordinary log dir.
func TestWhichEmptyDirectoriesAreDisks(t *testing.T) {
	Rows{
		{"an empty directory beside a log dir", "a", With{wholeBrokers, Disk("d")}, "log dir 0, log dir d"},
		{"a command about files knows no empty disks", "a", With{Disk("d")}, "log dir 0, error d"},
		{"an empty directory without any log dir", "a", With{wholeBrokers, Disk("d"), Withheld}, "error d"},
		{"the directory has only lost+found", "a", With{wholeBrokers, Disk("d", Mkdir("lost+found"))}, "log dir 0, log dir d"},
		{"the directory has several subdirectories", "a", With{wholeBrokers, Disk("d", Mkdir("bin"), Mkdir("lib"))}, "log dir 0, error d"},
		{"the directory has a file", "a", With{wholeBrokers, Disk("d", Write("README", "x"))}, "log dir 0, error d"},
		{"the directory doesn't exist", "a", With{wholeBrokers, Given(".", "../d")}, "log dir 0, error d"},
	}.Check(t, targets)
}

// A folder with segments is read as a partition, even without a partition's name. The result lists what the run reads, where "0" is the
// log dir and "saved" is such a folder.
func TestFoldersOfSegments(t *testing.T) {
	aboveLogDir := With{Copy("0.log", "../0.log"), Given("..")}
	besideLogDir := With{Copy("0.log", "../saved/0.log"), Given("..")}
	noLooseFolders := option(func(o *store.Options) { o.NoLooseFolders = true })
	Rows{
		{"a folder beside a log dir", "a", With{besideLogDir}, "log dir 0, partition saved"},

		// A command about whole brokers leaves out a folder that is above or inside one of its log dirs.
		{"the folder is above a log dir", "a", With{aboveLogDir, wholeBrokers}, "log dir 0"},
		{"the folder is inside a given log dir", "a", With{Copy("0.log", "saved/0.log"), Given(".", "saved"), wholeBrokers}, "log dir 0"},
		{"the folder is inside a log dir that isn't given",
			"a", With{Copy("0.log", "saved/0.log"), Given("saved"), wholeBrokers}, "partition 0/saved"},

		// NoLooseFolders leaves out a folder that a search finds beside a log dir, unless something shows that it is a partition.
		{"the folder has only a log", "a", With{besideLogDir, noLooseFolders}, "log dir 0"},
		{"the user names the folder", "a", With{besideLogDir, noLooseFolders, Given(".", "../saved")}, "log dir 0, partition saved"},
		{"there is no log dir", "a", With{besideLogDir, noLooseFolders, Remove(".")}, "partition saved"},
		{"the folder has leader epochs",
			"a", With{besideLogDir, noLooseFolders, Write("../saved/leader-epoch-checkpoint", "0\n0\n")}, "log dir 0, partition saved"},
		{"the folder has a topic id",
			"a", With{besideLogDir, noLooseFolders, Copy("t-0/partition.metadata", "../saved/partition.metadata")}, "log dir 0, partition saved"},
		{"the folder has a partition's name",
			"a", With{Copy("0.log", "../x/u-0/0.log"), Given(".", "../x/u-0"), noLooseFolders}, "log dir 0, partition x/u-0"},
	}.Check(t, targets)
}

// A pattern such as fixtures/* also matches paths that aren't Kafka's. SkipForeign drops those that evidently aren't, if another path
// remains. The result lists what the run still reads, and as "error" the folders that are refused. "0" is the parent of t-0.
func TestPathsThatArentKafkas(t *testing.T) {
	skipForeign := With{readsLogs, option(func(o *store.Options) { o.SkipForeign = true })}
	beside := func(name, content string) Change { return With{skipForeign, Copied, Write(name, content)} }
	Rows{
		{"a text", "a", With{beside("README", "hello\n"), Given("t-0", "README")}, "partition 0/t-0"},
		{"an empty file", "a", With{beside("keep", ""), Given("t-0", "keep")}, "partition 0/t-0"},
		{"a picture", "a", With{beside("a.PNG", "\x00\x01\x02"), Given("t-0", "a.PNG")}, "partition 0/t-0"},
		{"other bytes may be a damaged log", "a", With{beside("a.bin", "\x00\x01\x02"), Given("t-0", "a.bin")}, "partition 0/t-0, file 0/a.bin"},
		{"a text with one of Kafka's names stays",
			"a", With{skipForeign, Given("0.log", "meta.properties")}, "file 0/t-0/0.log, file 0/meta.properties"},
		{"a text stays if it is the only path", "a", With{beside("README", "hello\n"), Given("README")}, "file 0/README"},

		// A folder is only dropped if it has other files, and is beside a partition that no broker uses.
		{"a folder beside a copied partition", "a", With{beside("expected/a.txt", "x"), Given("t-0", "expected")}, "partition 0/t-0"},
		{"a folder somewhere else", "a", With{beside("../expected/a.txt", "x"), Given("t-0", "../expected")}, "partition 0/t-0, error expected"},
		{"a folder beside a broker's partition",
			"a", With{skipForeign, Write("expected/a.txt", "x"), Given("t-0", "expected")}, "partition 0/t-0, error 0/expected"},
		{"an empty folder", "a", With{skipForeign, Copied, Mkdir("empty"), Given("t-0", "empty")}, "partition 0/t-0, error 0/empty"},
		{"a folder beside a log dir may be a disk", "a", With{skipForeign, Disk("d", Write("a.txt", "x"))}, "log dir 0, error d"},
	}.Check(t, targets)
}

// A path with commas is a list, as in log.dirs, unless it exists or none of its parts does. A path that is given twice is read once,
// unless the command sets Options.Repeats. The result lists what the run reads, and as "error" the paths that can't be opened. "0" and
// "1" are log dirs.
func TestListsOfPaths(t *testing.T) {
	list := Do(func(c *Cluster) { c.Dirs = []string{strings.Join(c.Dirs, ", ")} })
	Rows{
		{"a list as in log.dirs", "a", With{Broker(1, "a"), list}, "log dir 0, log dir 1"},
		{"one part of the list is missing", "a", With{Given(".", "../d"), list}, "log dir 0, error d"},
		{"all parts are missing, so the text is one path", "a", With{Given("../d", "../e"), list}, "error d, e"},
		{"an existing name with a comma", "a", With{Copy(".", "../0,1"), Given("../0,1")}, "log dir 0,1"},
		{"a list of places in an archive",
			"a", With{Has("u-0", "a"), Archived, Given("../packed.tar/0/t-0", "../packed.tar/0/u-0"), list}, "partition packed.tar/0/t-0, partition packed.tar/0/u-0"},
		{"a path twice", "a", With{Given("0.log", "0.log")}, "file 0/t-0/0.log"},
		{"a path twice, with Options.Repeats", "a", With{Given("0.log", "0.log"), repeats}, "file 0/t-0/0.log, file 0/t-0/0.log"},
	}.Check(t, targets)
}

// With IndexMeansLog, the path of an index stands for the log of its segment, if that log exists. The result is what the run reads in
// the log dir "0", or an "error" for a path that can't be opened.
func TestWhenAnIndexStandsForItsLog(t *testing.T) {
	indexMeansLog := option(func(o *store.Options) { o.IndexMeansLog = true })
	Rows{
		{"without the option, an index stands for itself", "a", With{Given("0.index")}, "file 0/t-0/0.index"},
		{"an index stands for its log", "a", With{Given("0.index"), indexMeansLog}, "file 0/t-0/0.log"},
		{"the index is missing", "a", With{Given("0.index"), indexMeansLog, Remove("0.index")}, "file 0/t-0/0.log"},
		{"the log is missing", "a", With{Given("0.index"), indexMeansLog, Remove("0.log")}, "file 0/t-0/0.index"},
		{"both are missing", "a", With{Given("7.index"), indexMeansLog}, "error 0/t-0/7.index"},
		{"a snapshot stands for no log", "a", With{Given("1.snapshot"), indexMeansLog, Write("1.log", "")}, "file 0/t-0/1.snapshot"},
		{"a missing snapshot stands for no log", "a", With{Given("0.snapshot"), indexMeansLog}, "error 0/t-0/0.snapshot"},
		{"a partition stands for itself", "a", With{Given("t-0"), indexMeansLog}, "partition 0/t-0"},
	}.Check(t, targets)
}

// A partition keeps the path of the link by which the user has named it, unless BelowLogDirs asks for its path in the log dir "0".
func TestThePathOfALinkedPartition(t *testing.T) {
	belowLogDirs := option(func(o *store.Options) { o.BelowLogDirs = true })
	Rows{
		{"without the option", "a", With{link("../t-0", "t-0"), Given("../t-0")}, "partition t-0"},
		{"with the option",
			"a", With{link("../t-0", "t-0"), Has("u-0", "a"), Given("../t-0", "u-0/0.log"), belowLogDirs}, "partition 0/t-0, file 0/u-0/0.log"},
	}.Check(t, targets)
}

// The paths to which a shell expands DIR/* stand for DIR, if that is a log dir, a partition or a folder of remote segments. The result
// lists what the run reads, and "0" is the log dir.
func TestAnExpandedPatternStandsForItsDirectory(t *testing.T) {
	// In remote storage, the name of a folder ends with the topic id, and that of a segment with the id of its upload.
	const remoteFolder = "../store/t-0-BwAAAAAAAAAAAAAAAAAAAA/"
	const remote = remoteFolder + "00000000000000000000-CQAAAAAAAAAAAAAAAAAAAA"
	Rows{
		{"all that is in a log dir", "a", With{expanded("*")}, "log dir 0"},
		{"all that is in a partition", "a", With{expanded("t-0/*")}, "partition 0/t-0"},
		{"the partition has a further file", "a", With{Write("t-0/readme", "x"), expanded("t-0/*")}, "partition 0/t-0"},
		{"the partition has lost its segments", "a", With{Remove("t-0/0*"), expanded("t-0/*")}, "partition 0/t-0"},
		{"all that is in a renamed partition", "a", With{Rename("t-0", "../saved"), expanded("../saved/*")}, "partition saved"},
		{"all that is in a folder of remote segments",
			"a", With{Copy("0.log", remote+".log"), Copy("0.index", remote+".index"), expanded(remote + ".*")}, "partition store/t-0-BwAAAAAAAAAAAAAAAAAAAA"},
		{"the remote folder has a further file",
			"a", With{Copy("0.log", remote+".log"), Write(remoteFolder+"readme", "x"), expanded(remoteFolder + "*")}, "partition store/t-0-BwAAAAAAAAAAAAAAAAAAAA"},
		{"a single remote log stays a file",
			"a", With{Copy("0.log", remote+".log"), expanded(remote + ".*")}, "file store/t-0-BwAAAAAAAAAAAAAAAAAAAA/0-CQAAAAAAAAAAAAAAAAAAAA.log"},

		// Options.Repeats normally keeps each given path, but not if the command or a filter chooses among the segments.
		{"the command selects its segments", "a", With{expanded("t-0/*"), repeats, scope(store.Scope{Selects: true})}, "partition 0/t-0"},
		{"the user has given a filter", "a", With{expanded("t-0/*"), repeats, filter(logdir.Filter{Newest: 1})}, "partition 0/t-0"},

		// Reading the log dir would skip these paths, so they are read separately.
		{"an archive in a log dir", "a", With{Archived, Rename("../packed.tar", "z.tar"), expanded("*")}, "log dir 0, log dir 0/z.tar/0"},
		{"a folder of segments in a log dir", "a", With{Copy("0.log", "z/0.log"), expanded("*")}, "log dir 0, partition 0/z"},

		// These paths aren't a whole log dir or partition.
		{"a file of the log dir is read with the partition anyway", "a", With{Given("t-0", "meta.properties")}, "partition 0/t-0"},
		{"some files of a partition stay files",
			"a", With{Given("0.log", "t-0/partition.metadata")}, "file 0/t-0/0.log, file 0/t-0/partition.metadata"},
		{"logs without a partition's other files stay files", "a", With{Copy("0.log", "saved/0.log"), expanded("saved/*")}, "file 0/saved/0.log"},
	}.Check(t, targets)
}

// Open fails if --config or --metadata doesn't lead to the files that the run needs. The result is a phrase from the error, or "" if the
// run goes on.
func TestOptionsThatEndARun(t *testing.T) {
	Rows{
		{"a relative log dir", "a", With{properties("log.dirs=data"), Given()}, "is relative"},
		{"a given path stands in for a relative log dir", "a", With{properties("log.dirs=data"), wholeBrokers}, ""},
		{"a log dir of one letter is no Windows drive", "a", With{properties("log.dirs=d"), Given()}, "is relative"},
		{"a variable in log.dirs", "a", With{properties("log.dirs=${env:DIRS}"), Given()}, "depends on a variable"},
		{"a given path stands in for the variable", "a", With{properties("log.dirs=${env:DIRS}"), wholeBrokers}, ""},
		{"the settings of a client", "a", With{properties("bootstrap.servers=h:1")}, "not the server.properties"},
		{"process.roles is enough to show a server.properties", "a", With{properties("process.roles=broker")}, ""},
		{"--metadata names a log dir", "a", With{KRaft(0), metadataFlag(".")}, ""},
		{"--metadata names another partition", "a", With{KRaft(0), metadataFlag("t-0")}, "no KRaft metadata log"},
		{"--metadata names a missing path", "a", With{metadataFlag("absent")}, "no KRaft metadata log"},
		{"--metadata names an empty directory", "a", With{Mkdir("../empty"), metadataFlag("../empty")}, "no KRaft metadata log"},
	}.Check(t, func(c *Cluster) string {
		if _, err := store.Open(c.Context(), c.Dirs, c.Options); err != nil {
			return Phrases(err.Error(), "is relative", "a Windows path", "depends on a variable", "not the server.properties", "no KRaft metadata log")
		}
		return ""
	})
}

// A note tells the user about an input or a flag that had no effect, or that limits the result. The result has a phrase from each note,
// and "" means that none of the listed notes appears.
func TestNotes(t *testing.T) {
	loose := Copy("0.log", "./0.log")
	inFolder := Copy("0.log", "saved/0.log")
	pasted := Do(func(c *Cluster) {
		c.Apply(Write("../a.txt", hex.EncodeToString(c.Read(c.Path("0.log")))), Given("../a.txt"))
	})
	archive := Write("backup.tar", "")
	otherNode, doubtful := Config("broker.id=1", "0"), Config(zooKeeper, "other")
	ignoresRetention := option(func(o *store.Options) { o.IgnoresRetention = true })
	Rows{
		{"a plain log dir", "a", nil, ""},
		{"an empty partition", "a", With{Remove("t-0/*"), Given("t-0")}, "directory is empty"},
		{"a log that was pasted as hex", "a", With{pasted, readsArchives}, "read this text as"},
		{"a foreign file",
			"a", With{Write("README", "x"), Given("t-0", "README"), option(func(o *store.Options) { o.SkipForeign = true })}, "aren't Kafka's"},

		// A note names the segments and archives that the command skips, and counts those after the first three.
		{"a segment outside the partitions", "a", With{loose}, "outside any partition"},
		{"a command that reads the loose segment needs no note", "a", With{loose, readsLogs}, ""},
		{"three loose segments are all named", "a", With{loose, Write("./1.log", "x"), Write("./2.log", "x")}, "outside any partition"},
		{"a fourth loose segment is only counted",
			"a", With{loose, Write("./1.log", "x"), Write("./2.log", "x"), Write("./3.log", "x")}, "outside any partition, 1 more file"},
		{"a folder of segments in a log dir", "a", With{inFolder}, "outside any partition"},
		{"a command that reports the folder as a fault needs no note",
			"a", With{inFolder, option(func(o *store.Options) { o.Replays = true })}, ""},
		{"an archive", "a", With{archive, readsArchives}, "has archives"},
		{"a command that can't read archives doesn't suggest them", "a", With{archive}, ""},

		// The note about --modified-since only appears if that flag has skipped segments, which it hasn't here.
		{"no segment is too old", "a", With{filter(logdir.Filter{ModifiedSince: time.Unix(1, 0)})}, ""},
		{"there is no partition", "a", With{Remove("t-0"), filter(logdir.Filter{ModifiedSince: time.Unix(1, 0)})}, ""},
		{"there is no segment", "a", With{Remove("0.*"), filter(logdir.Filter{ModifiedSince: time.Unix(1, 0)})}, ""},

		// These notes are about server.properties.
		{"a setting that can't be parsed", "a", With{Config("log.preallocate=yes", "0")}, "can't parse log.preallocate=yes"},
		{"a boolean in capitals can be parsed", "a", With{Config("log.preallocate=FALSE", "0")}, ""},
		{"a file that may be another broker's", "a", With{doubtful}, "can't confirm"},
		{"a command that ignores retention doesn't mind that doubt", "a", With{doubtful, ignoresRetention}, ""},
		{"a command that ignores retention does mind another node's file", "a", With{otherNode, ignoresRetention}, "are not used"},

		// These notes say that an archive may be incomplete.
		{"an archive of a stopped broker", "a", With{Stopped, Archived}, ""},
		{"an archive of a running broker", "a", With{Packed("0.log")}, "was packed while"},
		{"an archive with an empty partition", "a", With{Has("u-0", "a"), Remove("u-0/*"), Archived}, "has no files in u-0"},
		{"an empty partition outside the archive", "a", With{Stopped, Archived, Broker(1, "a", Remove("t-0/*"))}, ""},
	}.Check(t, func(c *Cluster) string {
		return Phrases(strings.Join(c.Open().Notes(), "\n"), "directory is empty", "outside any partition", "has archives",
			"read this text as", "aren't Kafka's", "1 more file", "older than", "can't parse log.preallocate=yes", "can't confirm", "are not used", "was packed while", "has no files in u-0")
	})
}

// server.properties is for broker 1, but the log dir is broker 0's, so a note says that its settings aren't used. The user names two
// partitions of that log dir, which must not give the note twice.
func TestANoteAboutALogDirAppearsOnce(t *testing.T) {
	c := Changed(t, "a", Has("u-0", "a"), Config("broker.id=1", "0"), Given("t-0", "u-0"))
	if notes := c.Open().Notes(); len(notes) != 1 {
		t.Errorf("got %q", notes)
	}
}

// kafsck looks for a cluster's __transaction_state in that cluster's log dirs, and in copies that name no cluster. The result lists
// those places. "0" is a log dir of the cluster, and "1" has the partition of __transaction_state.
func TestWhereTheCoordinatorsOfAClusterAre(t *testing.T) {
	const state = "__transaction_state-0"
	coordinator := func(changes ...Change) Change { return With{Formatted, Broker(1, "a", Has(state, "a"), With(changes))} }
	Rows{
		{"a log dir of the same cluster", "a", With{coordinator(Formatted)}, "0, 1"},
		{"a log dir of another cluster", "a", With{coordinator(Meta("version=1 node.id=1 cluster.id=other"))}, "0"},
		{"a copy of the partition", "a", With{coordinator(Copied), Given(".", "../1/"+state)}, "0, 1/" + state},
		{"a copy of another topic", "a", With{coordinator(Copied), Given(".", "../1/t-0")}, "0"},
		{"a single log of another topic", "a", With{coordinator(Copied), Given(".", "../1/t-0/0.log")}, "0"},
		{"a log dir without meta.properties", "a", With{coordinator(Remove("meta.properties"))}, "0, 1"},
	}.Check(t, func(c *Cluster) string {
		var paths []string
		for _, t := range c.Open().CoordinatorLogs("c") {
			paths = append(paths, t.Path)
		}
		return c.Short(strings.Join(paths, ", "))
	})
}

// A filter that excludes everything ends the run with an error, and one that partly misses gets a note. The result has phrases from that
// error or from the notes, and "" means that there is neither.
func TestWhatARunSaysAboutItsSelection(t *testing.T) {
	topics := func(pattern string, partitions ...int32) Change {
		return filter(logdir.Filter{Topic: pattern, Partitions: partitions})
	}
	since := func(t time.Time) Change { return filter(logdir.Filter{ModifiedSince: t}) }
	download := With{Copy("0.log", "../x/a.log"), Given(".", "../x/a.log")}
	Rows{
		// The run goes on with a note.
		{"one of two topics doesn't exist", "a", With{topics("t,u")}, "matches no partition"},
		{"one of two partition numbers doesn't exist", "a", With{topics("", 0, 1)}, "matches no partition"},
		{"a number misses, and a topic was given too", "a", With{topics("t", 0, 1)}, "matches no partition, must match both"},
		{"a filter by topic can't apply to a file outside any partition", "a", With{download, topics("t")}, "have no effect"},
		{"the only path is a file outside any partition", "a", With{download, Given("../x/a.log"), topics("t")}, "have no effect"},
		{"all segments are too old, but a partition without any remains",
			"a", With{since(time.Now().Add(time.Hour)), Broker(1, "a", Remove("0.*"))}, "older than"},

		// The run ends with an error, which begins with the path, such as the log dir "0".
		{"no topic matches", "a", With{topics("u")}, "0: no partition in it"},
		{"no topic matches in a log dir from --config", "a", With{topics("u"), Config("", "0"), Given()}, "0: no partition in it"},
		{"all segments are too old", "a", With{since(time.Now().Add(time.Hour))}, "no segment in it"},
		{"the only named log is too old", "a", With{since(time.Now().Add(time.Hour)), Given("0.log")}, "no segment in it"},

		// The filter has excluded nothing.
		{"a checkpoint has the topic, whose directory is missing", "a", With{topics("t"), Remove("t-0")}, ""},
		{"a named checkpoint belongs to no segment", "a", With{filter(logdir.Filter{Newest: 1}), Given(HighWatermarks)}, ""},
		{"a log dir without partitions has none to exclude", "", With{filter(logdir.Filter{Newest: 1}), Remove("t-0"), Checkpointed(None)}, ""},
	}.Check(t, func(c *Cluster) string {
		s, err := store.Open(c.Context(), c.Dirs, c.Options)
		if err != nil {
			return Phrases(err.Error(), "0: no partition in it", "no segment in it")
		}
		return Phrases(strings.Join(s.Notes(), "\n"), "matches no partition", "must match both", "have no effect", "older than")
	})
}

// A zipped attachment often has a tarball of a log dir. The result is the log dir "0" inside both archives.
func TestAnArchiveInAnArchive(t *testing.T) {
	zipped := func(name string) Change {
		return Do(func(c *Cluster) {
			var data bytes.Buffer
			w := zip.NewWriter(&data)
			c.Must(errors.Join(w.AddFS(fstest.MapFS{name: {Data: c.Read(c.Path("../packed.tar"))}}), w.Close()))
			c.Apply(Write("../a.zip", data.Bytes()), Given("../a.zip"))
		})
	}
	Rows{
		{"the inner file is named like an archive", "a", With{Archived, zipped("b.tar")}, "log dir a.zip/b.tar/0"},
		{"only the content shows that the inner file is an archive", "a", With{Archived, zipped("b")}, "log dir a.zip/b/0"},
	}.Check(t, targets)
}
