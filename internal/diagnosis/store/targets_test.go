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

// targets lists what a run reads, and then the paths that it can't open.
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

func TestTheDisksOfABroker(t *testing.T) {
	second := Disk("d", Meta("version=0 broker.id=0"), Has("u-0", "a"), Withheld)
	both := With{second, Config(zooKeeper, "0", "d")}
	Rows{
		{"no path", "a", With{both, Given()}, "log dir 0, log dir d"},
		{"one disk", "a", With{both}, "log dir 0"},
		{"one disk, for a command about whole brokers", "a", With{both, wholeBrokers}, "log dir 0, log dir d"},
		{"a partition doesn't stand for its broker", "a", With{both, wholeBrokers, Given("t-0")}, "partition 0/t-0"},
		{"a disk replaces its partition", "a", With{both, wholeBrokers, Given("t-0", "../d")}, "log dir d, log dir 0"},
		{"it doesn't replace a file", "a", With{both, wholeBrokers, Given("0.log", "../d")}, "file 0/t-0/0.log, log dir d, log dir 0"},
		{"nor a copy outside any log dir", "a", With{both, wholeBrokers, Copy("t-0", "../saved"), Given("../saved", "../d")}, "partition saved, log dir d, log dir 0"},
		{"a file doesn't stand for its broker", "a", With{both, wholeBrokers, Given("0.log")}, "file 0/t-0/0.log"},
		{"a disk that log.dirs lacks", "a", With{second, Config(zooKeeper, "d"), wholeBrokers}, "log dir 0, log dir d"},
		{"a copy of the configured disk", "a", With{Copy(".", "../d"), Config(zooKeeper, "d"), wholeBrokers}, "log dir 0"},
		{"the file is another node's", "a", With{Disk("d", Withheld), Config("broker.id=1", "d"), wholeBrokers}, "log dir 0"},
		{"a configured disk is missing", "a", With{Config(zooKeeper, "0", "d"), wholeBrokers}, "log dir 0, log dir d"},
		{"the only one is missing", "a", With{Config(zooKeeper, "d"), wholeBrokers, Given()}, "log dir d"},
		{"the disks are mounted elsewhere", "a", With{Config(zooKeeper, "d"), wholeBrokers}, "log dir 0"},
		{"log.dirs names a partition", "a", With{Config(zooKeeper, "0/t-0"), Given()}, "log dir 0/t-0"},
		{"log.dirs has a link to the disk", "a", With{link("../d", "."), Config(zooKeeper, "d"), wholeBrokers}, "log dir 0"},
		{"a partition of another broker stays", "a", With{both, Broker(1, "a"), wholeBrokers, Given("../1/t-0", "../d")}, "partition 1/t-0, log dir d, log dir 0"},
		{"an empty disk that isn't configured", "a", With{Config(zooKeeper, "0"), Disk("d", Write("README", "x")), wholeBrokers}, "log dir 0, error d"},
		{"the user names the missing disk", "a", With{Config("broker.id=0", "d"), Given(".", "../d"), wholeBrokers}, "log dir 0, log dir d"},
		{"log.dirs names the parent of a log dir", "a", With{Config(zooKeeper, "."), Given()}, "log dir ."},
	}.Check(t, targets)
}

func TestWhichEmptyDirectoriesAreDisks(t *testing.T) {
	Rows{
		{"beside a log dir", "a", With{wholeBrokers, Disk("d")}, "log dir 0, log dir d"},
		{"for a command about files", "a", With{Disk("d")}, "log dir 0, error d"},
		{"alone", "a", With{wholeBrokers, Disk("d"), Withheld}, "error d"},
		{"with lost+found", "a", With{wholeBrokers, Disk("d", Mkdir("lost+found"))}, "log dir 0, log dir d"},
		{"with more directories", "a", With{wholeBrokers, Disk("d", Mkdir("bin"), Mkdir("lib"))}, "log dir 0, error d"},
		{"with a file", "a", With{wholeBrokers, Disk("d", Write("README", "x"))}, "log dir 0, error d"},
		{"it doesn't exist", "a", With{wholeBrokers, Given(".", "../d")}, "log dir 0, error d"},
	}.Check(t, targets)
}

func TestFoldersOfSegments(t *testing.T) {
	aboveLogDir := With{Copy("0.log", "../0.log"), Given("..")}
	besideLogDir := With{Copy("0.log", "../saved/0.log"), Given("..")}
	noLooseFolders := option(func(o *store.Options) { o.NoLooseFolders = true })
	Rows{
		{"above a log dir", "a", With{aboveLogDir, wholeBrokers}, "log dir 0"},
		{"beside a log dir", "a", With{besideLogDir}, "log dir 0, partition saved"},
		{"for a command that wants no loose ones", "a", With{besideLogDir, noLooseFolders}, "log dir 0"},
		{"the user names it", "a", With{besideLogDir, noLooseFolders, Given(".", "../saved")}, "log dir 0, partition saved"},
		{"there is no log dir", "a", With{besideLogDir, noLooseFolders, Remove(".")}, "partition saved"},
		{"it has leader epochs", "a", With{besideLogDir, noLooseFolders, Write("../saved/leader-epoch-checkpoint", "0\n0\n")}, "log dir 0, partition saved"},
		{"it has a topic id", "a", With{besideLogDir, noLooseFolders, Copy("t-0/partition.metadata", "../saved/partition.metadata")}, "log dir 0, partition saved"},
		{"inside a given log dir", "a", With{Copy("0.log", "saved/0.log"), Given(".", "saved"), wholeBrokers}, "log dir 0"},
		{"inside one that isn't given", "a", With{Copy("0.log", "saved/0.log"), Given("saved"), wholeBrokers}, "partition 0/saved"},
		{"it has a partition's name", "a", With{Copy("0.log", "../x/u-0/0.log"), Given(".", "../x/u-0"), noLooseFolders}, "log dir 0, partition x/u-0"},
	}.Check(t, targets)
}

func TestPathsThatArentKafkas(t *testing.T) {
	skipForeign := With{readsLogs, option(func(o *store.Options) { o.SkipForeign = true })}
	beside := func(name, content string) Change { return With{skipForeign, Copied, Write(name, content)} }
	Rows{
		{"a text", "a", With{beside("README", "hello\n"), Given("t-0", "README")}, "partition 0/t-0"},
		{"an empty file", "a", With{beside("keep", ""), Given("t-0", "keep")}, "partition 0/t-0"},
		{"a picture", "a", With{beside("a.PNG", "\x00\x01\x02"), Given("t-0", "a.PNG")}, "partition 0/t-0"},
		{"other bytes may be a damaged log", "a", With{beside("a.bin", "\x00\x01\x02"), Given("t-0", "a.bin")}, "partition 0/t-0, file 0/a.bin"},
		{"a text with one of Kafka's names", "a", With{skipForeign, Given("0.log", "meta.properties")}, "file 0/t-0/0.log, file 0/meta.properties"},
		{"nothing but a text", "a", With{beside("README", "hello\n"), Given("README")}, "file 0/README"},
		{"a folder beside a copied partition", "a", With{beside("expected/a.txt", "x"), Given("t-0", "expected")}, "partition 0/t-0"},
		{"a folder somewhere else", "a", With{beside("../expected/a.txt", "x"), Given("t-0", "../expected")}, "partition 0/t-0, error expected"},
		{"a folder beside a broker's partition", "a", With{skipForeign, Write("expected/a.txt", "x"), Given("t-0", "expected")}, "partition 0/t-0, error 0/expected"},
		{"an empty folder", "a", With{skipForeign, Copied, Mkdir("empty"), Given("t-0", "empty")}, "partition 0/t-0, error 0/empty"},
		{"a folder beside a log dir may be a disk", "a", With{skipForeign, Disk("d", Write("a.txt", "x"))}, "log dir 0, error d"},
	}.Check(t, targets)
}

func TestWhatPathsStandFor(t *testing.T) {
	const remoteFolder = "../store/t-0-BwAAAAAAAAAAAAAAAAAAAA/"
	const remote = remoteFolder + "00000000000000000000-CQAAAAAAAAAAAAAAAAAAAA"
	indexMeansLog := option(func(o *store.Options) { o.IndexMeansLog = true })
	belowLogDirs := option(func(o *store.Options) { o.BelowLogDirs = true })
	list := Do(func(c *Cluster) { c.Dirs = []string{strings.Join(c.Dirs, ", ")} })
	Rows{
		{"a list as in log.dirs", "a", With{Broker(1, "a"), list}, "log dir 0, log dir 1"},
		{"one of its parts is missing", "a", With{Given(".", "../d"), list}, "log dir 0, error d"},
		{"all are missing", "a", With{Given("../d", "../e"), list}, "error d, e"},
		{"a name with a comma", "a", With{Copy(".", "../0,1"), Given("../0,1")}, "log dir 0,1"},
		{"a path twice", "a", With{Given("0.log", "0.log")}, "file 0/t-0/0.log"},
		{"for a command that repeats", "a", With{Given("0.log", "0.log"), repeats}, "file 0/t-0/0.log, file 0/t-0/0.log"},
		{"an index", "a", With{Given("0.index")}, "file 0/t-0/0.index"},
		{"for a command about logs", "a", With{Given("0.index"), indexMeansLog}, "file 0/t-0/0.log"},
		{"the index is missing", "a", With{Given("0.index"), indexMeansLog, Remove("0.index")}, "file 0/t-0/0.log"},
		{"the log is missing", "a", With{Given("0.index"), indexMeansLog, Remove("0.log")}, "file 0/t-0/0.index"},
		{"both are missing", "a", With{Given("7.index"), indexMeansLog}, "error 0/t-0/7.index"},
		{"a snapshot stands for no log", "a", With{Given("1.snapshot"), indexMeansLog, Write("1.log", "")}, "file 0/t-0/1.snapshot"},
		{"nor does a missing one", "a", With{Given("0.snapshot"), indexMeansLog}, "error 0/t-0/0.snapshot"},
		{"nor does a partition", "a", With{Given("t-0"), indexMeansLog}, "partition 0/t-0"},
		{"a link to a partition", "a", With{link("../t-0", "t-0"), Given("../t-0")}, "partition t-0"},
		{"for a command that wants its real place", "a", With{link("../t-0", "t-0"), Has("u-0", "a"), Given("../t-0", "u-0/0.log"), belowLogDirs}, "partition 0/t-0, file 0/u-0/0.log"},
		{"a list of places in an archive", "a", With{Has("u-0", "a"), Archived, Given("../packed.tar/0/t-0", "../packed.tar/0/u-0"), list}, "partition packed.tar/0/t-0, partition packed.tar/0/u-0"},
		{"all that is in a log dir", "a", With{expanded("*")}, "log dir 0"},
		{"all that is in a partition", "a", With{expanded("t-0/*")}, "partition 0/t-0"},
		{"it has a further file", "a", With{Write("t-0/readme", "x"), expanded("t-0/*")}, "partition 0/t-0"},
		{"it has lost its segments", "a", With{Remove("t-0/0*"), expanded("t-0/*")}, "partition 0/t-0"},
		{"all that is in a renamed partition", "a", With{Rename("t-0", "../saved"), expanded("../saved/*")}, "partition saved"},
		{"all that is in a folder of remote segments", "a", With{Copy("0.log", remote+".log"), Copy("0.index", remote+".index"), expanded(remote + ".*")}, "partition store/t-0-BwAAAAAAAAAAAAAAAAAAAA"},
		{"that folder has a further file", "a", With{Copy("0.log", remote+".log"), Write(remoteFolder+"readme", "x"), expanded(remoteFolder + "*")}, "partition store/t-0-BwAAAAAAAAAAAAAAAAAAAA"},
		{"it has only the named log", "a", With{Copy("0.log", remote+".log"), expanded(remote + ".*")}, "file store/t-0-BwAAAAAAAAAAAAAAAAAAAA/0-CQAAAAAAAAAAAAAAAAAAAA.log"},
		{"for a command that repeats and selects", "a", With{expanded("t-0/*"), repeats, scope(store.Scope{Selects: true})}, "partition 0/t-0"},
		{"for one that repeats and has a filter", "a", With{expanded("t-0/*"), repeats, filter(logdir.Filter{Newest: 1})}, "partition 0/t-0"},
		{"an archive in a log dir stays apart", "a", With{Archived, Rename("../packed.tar", "z.tar"), expanded("*")}, "log dir 0, log dir 0/z.tar/0"},
		{"so does a folder of segments", "a", With{Copy("0.log", "z/0.log"), expanded("*")}, "log dir 0, partition 0/z"},
		{"a partition and a file of its log dir", "a", With{Given("t-0", "meta.properties")}, "partition 0/t-0"},
		{"some files of a partition", "a", With{Given("0.log", "t-0/partition.metadata")}, "file 0/t-0/0.log, file 0/t-0/partition.metadata"},
		{"all files of a folder of logs", "a", With{Copy("0.log", "saved/0.log"), expanded("saved/*")}, "file 0/saved/0.log"},
	}.Check(t, targets)
}

func TestOptionsThatEndARun(t *testing.T) {
	Rows{
		{"a relative log dir", "a", With{properties("log.dirs=data"), Given()}, "is relative"},
		{"a path stands in for it", "a", With{properties("log.dirs=data"), wholeBrokers}, ""},
		{"a name of one letter", "a", With{properties("log.dirs=d"), Given()}, "is relative"},
		{"a variable in log.dirs", "a", With{properties("log.dirs=${env:DIRS}"), Given()}, "depends on a variable"},
		{"a path stands in for that", "a", With{properties("log.dirs=${env:DIRS}"), wholeBrokers}, ""},
		{"the settings of a client", "a", With{properties("bootstrap.servers=h:1")}, "not the server.properties"},
		{"only process.roles", "a", With{properties("process.roles=broker")}, ""},
		{"--metadata names a log dir", "a", With{KRaft(0), metadataFlag(".")}, ""},
		{"it names another partition", "a", With{KRaft(0), metadataFlag("t-0")}, "no KRaft metadata log"},
		{"it names nothing", "a", With{metadataFlag("absent")}, "no KRaft metadata log"},
		{"it names an empty directory", "a", With{Mkdir("../empty"), metadataFlag("../empty")}, "no KRaft metadata log"},
	}.Check(t, func(c *Cluster) string {
		if _, err := store.Open(c.Context(), c.Dirs, c.Options); err != nil {
			return Phrases(err.Error(), "is relative", "a Windows path", "depends on a variable", "not the server.properties", "no KRaft metadata log")
		}
		return ""
	})
}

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
		{"a segment outside the partitions", "a", With{loose}, "outside any partition"},
		{"a command that reads it", "a", With{loose, readsLogs}, ""},
		{"a folder of segments in a log dir", "a", With{inFolder}, "outside any partition"},
		{"a command that reports that folder as a fault", "a", With{inFolder, option(func(o *store.Options) { o.Replays = true })}, ""},
		{"a log that was pasted as hex", "a", With{pasted, readsArchives}, "read this text as"},
		{"three such segments", "a", With{loose, Write("./1.log", "x"), Write("./2.log", "x")}, "outside any partition"},
		{"four", "a", With{loose, Write("./1.log", "x"), Write("./2.log", "x"), Write("./3.log", "x")}, "outside any partition, 1 more file"},
		{"a foreign file", "a", With{Write("README", "x"), Given("t-0", "README"), option(func(o *store.Options) { o.SkipForeign = true })}, "aren't Kafka's"},
		{"no segment is too old", "a", With{filter(logdir.Filter{ModifiedSince: time.Unix(1, 0)})}, ""},
		{"there is no partition", "a", With{Remove("t-0"), filter(logdir.Filter{ModifiedSince: time.Unix(1, 0)})}, ""},
		{"there is no segment", "a", With{Remove("0.*"), filter(logdir.Filter{ModifiedSince: time.Unix(1, 0)})}, ""},
		{"an archive", "a", With{archive, readsArchives}, "has archives"},
		{"a command that can't read archives", "a", With{archive}, ""},
		{"a setting that can't be parsed", "a", With{Config("log.preallocate=yes", "0")}, "can't parse log.preallocate=yes"},
		{"one that can", "a", With{Config("log.preallocate=FALSE", "0")}, ""},
		{"a doubtful server.properties", "a", With{doubtful}, "can't confirm"},
		{"a command that ignores retention", "a", With{doubtful, ignoresRetention}, ""},
		{"and another node's file", "a", With{otherNode, ignoresRetention}, "are not used"},
		{"an archive of a stopped broker", "a", With{Stopped, Archived}, ""},
		{"one of a running broker", "a", With{Packed("0.log")}, "was packed while"},
		{"one with an empty partition", "a", With{Has("u-0", "a"), Remove("u-0/*"), Archived}, "has no files in u-0"},
		{"that partition is beside the archive", "a", With{Stopped, Archived, Broker(1, "a", Remove("t-0/*"))}, ""},
	}.Check(t, func(c *Cluster) string {
		return Phrases(strings.Join(c.Open().Notes(), "\n"), "directory is empty", "outside any partition", "has archives",
			"read this text as", "aren't Kafka's", "1 more file", "older than", "can't parse log.preallocate=yes", "can't confirm", "are not used", "was packed while", "has no files in u-0")
	})
}

func TestANoteAboutALogDirAppearsOnce(t *testing.T) {
	c := Changed(t, "a", Has("u-0", "a"), Config("broker.id=1", "0"), Given("t-0", "u-0"))
	if notes := c.Open().Notes(); len(notes) != 1 {
		t.Errorf("got %q", notes)
	}
}

func TestWhereTheCoordinatorsOfAClusterAre(t *testing.T) {
	const state = "__transaction_state-0"
	coordinator := func(changes ...Change) Change { return With{Formatted, Broker(1, "a", Has(state, "a"), With(changes))} }
	Rows{
		{"in its log dirs", "a", With{coordinator(Formatted)}, "0, 1"},
		{"not in another cluster's", "a", With{coordinator(Meta("version=1 node.id=1 cluster.id=other"))}, "0"},
		{"in a copy", "a", With{coordinator(Copied), Given(".", "../1/"+state)}, "0, 1/" + state},
		{"not in a copy of another topic", "a", With{coordinator(Copied), Given(".", "../1/t-0")}, "0"},
		{"not in a single log", "a", With{coordinator(Copied), Given(".", "../1/t-0/0.log")}, "0"},
		{"in a log dir without meta.properties", "a", With{coordinator(Remove("meta.properties"))}, "0, 1"},
	}.Check(t, func(c *Cluster) string {
		var paths []string
		for _, t := range c.Open().CoordinatorLogs("c") {
			paths = append(paths, t.Path)
		}
		return c.Short(strings.Join(paths, ", "))
	})
}

func TestWhatARunSaysAboutItsSelection(t *testing.T) {
	topics := func(pattern string, partitions ...int32) Change {
		return filter(logdir.Filter{Topic: pattern, Partitions: partitions})
	}
	since := func(t time.Time) Change { return filter(logdir.Filter{ModifiedSince: t}) }
	download := With{Copy("0.log", "../x/a.log"), Given(".", "../x/a.log")}
	Rows{
		{"one of two topics doesn't exist", "a", With{topics("t,u")}, "matches no partition"},
		{"one of two numbers doesn't", "a", With{topics("", 0, 1)}, "matches no partition"},
		{"both flags were given", "a", With{topics("t", 0, 1)}, "matches no partition, must match both"},
		{"a file has no partition", "a", With{download, topics("t")}, "have no effect"},
		{"only such a file was given", "a", With{download, Given("../x/a.log"), topics("t")}, "have no effect"},
		{"no topic matches", "a", With{topics("u")}, "0: no partition in it"},
		{"the log dir is from --config", "a", With{topics("u"), Config("", "0"), Given()}, "0: no partition in it"},
		{"only the checkpoint has the topic", "a", With{topics("t"), Remove("t-0")}, ""},
		{"all segments are too old", "a", With{since(time.Now().Add(time.Hour))}, "no segment in it"},
		{"the only named log is too old", "a", With{since(time.Now().Add(time.Hour)), Given("0.log")}, "no segment in it"},
		{"a named checkpoint belongs to no segment", "a", With{filter(logdir.Filter{Newest: 1}), Given(HighWatermarks)}, ""},
		{"a log dir without partitions has none to exclude", "", With{filter(logdir.Filter{Newest: 1}), Remove("t-0"), Checkpointed(None)}, ""},
		{"a partition without segments isn't", "a", With{since(time.Now().Add(time.Hour)), Broker(1, "a", Remove("0.*"))}, "older than"},
	}.Check(t, func(c *Cluster) string {
		s, err := store.Open(c.Context(), c.Dirs, c.Options)
		if err != nil {
			return Phrases(err.Error(), "0: no partition in it", "no segment in it")
		}
		return Phrases(strings.Join(s.Notes(), "\n"), "matches no partition", "must match both", "have no effect", "older than")
	})
}

// A zipped attachment often has a tarball of a log dir.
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
		{"it is named like one", "a", With{Archived, zipped("b.tar")}, "log dir a.zip/b.tar/0"},
		{"only its content shows that", "a", With{Archived, zipped("b")}, "log dir a.zip/b/0"},
	}.Check(t, targets)
}
