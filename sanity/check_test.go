package sanity

import (
	"os"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestUnitsOfACheck(t *testing.T) {
	none := func(logdir.PartitionDir) bool { return false }
	expect(t, "a log dir", "pp", "unit data [-1--1]|unit small-0 [0-1]|2 records, healthy=true")
	expect(t, "an empty log", "", "unit small-0 [-1--1]")
	expect(t, "only headers", "pp", "2 records, healthy=false", atDepth(Headers))
	expect(t, "the marker of a clean shutdown", "p", "1 files", cleanShutdown, naming("../.kafka_cleanshutdown"))
	expect(t, "around a partition", "p", "unit data", naming("."), surveyed(checks.Survey{Around: true}))
	expect(t, "no partition is chosen", "p", "unit data|!unit small-0", surveyed(checks.Survey{Only: none, WithLogDirs: true}))
}

func TestTopicIDsAcrossPartitions(t *testing.T) {
	const code = "topic-id-mismatch"
	other := func(dir string) step {
		return withFile(dir+"/partition.metadata", batchtest.PartitionMetadata([16]byte{7}))
	}
	own := batchtest.PartitionMetadata([16]byte{1, 2, 3})
	expect(t, "they differ", "p", code+"|-stray", other("../small-1"))
	expect(t, "with ZooKeeper", "p", code+"|id in ZooKeeper", other("../small-1"), withFile("../meta.properties", []byte("version=0\nbroker.id=1\n")))
	expect(t, "a stray", "p", "!"+code, other("../small-1"+strayEnding))
	expect(t, "an unreadable id", "p", "!"+code, withFile("../small-1/partition.metadata", nil))
	expect(t, "the metadata confirms this one", "p", "!"+code, inDir("small-1"), other("../small-0"), withMetadata(21, cluster.UUID{1, 2, 3}))
	expect(t, "only the second is named", "p", code, inDir("small-2"), naming("."), other("../small-1"),
		withFile("../other-0/partition.metadata", own), withFile("../small-0"+strayEnding+"/partition.metadata", own), withFile("../small-0/x", nil))
	expect(t, "copies in different places", "p", "!"+code+"|!duplicate", other("../../copy/small-0"), lacking("meta.properties"), naming(".", "../../copy/small-0"))
}

func TestPartitionInTwoLogDirs(t *testing.T) {
	const code = "partition-duplicate"
	second := func(clusterID string) step {
		return func(s *scene) {
			s.files["../../more/meta.properties"] = batchtest.MetaProperties(1, clusterID, [16]byte{8})
			s.files["../../more/"+s.dir+"/"+fullName("0.log")] = nil
			s.targets = []string{"..", "../../more"}
		}
	}
	expect(t, "one broker", "p", code, second("cluster"))
	expect(t, "two clusters", "p", "!"+code, second("other"))
	expect(t, "two folders of fixtures", "p", noAlarm, second("cluster"), lacking("meta.properties"),
		withFile("../../more/small-0/partition.metadata", batchtest.PartitionMetadata([16]byte{7})))
	expect(t, "captures of two clusters", "p", noAlarm, second("other"))
	expect(t, "strays", "p", "!"+code, stray, second("cluster"))
	expect(t, "found below a directory", "p", "!"+code, second("cluster"), naming("../.."))
}

func TestFilesOfALogDir(t *testing.T) {
	meta := func(content string) step { return withFile("../meta.properties", []byte(content)) }
	folder := withFile("../expected/x", nil)
	expect(t, "no cluster id with KRaft", "p", "meta-properties-malformed", meta("version=1\nnode.id=1\n"))
	expect(t, "no cluster id with ZooKeeper", "p", noAlarm, meta("version=0\nbroker.id=1\n"))
	expect(t, "no node id with KRaft", "p", "node.id is missing", meta("version=0\ncluster.id=c\n"), withConfig("process.roles=broker"))
	expect(t, "a missing partition", "p", "records-missing", checkpointed("replication", 5), withMetadata(21, cluster.UUID{1, 2, 3}), inDir("other-0"), lacking("partition.metadata"))
	expect(t, "an unknown folder", "p", "error file-name", folder)
	expect(t, "on a controller", "", "info file-name", folder, metadataLog, withConfig("process.roles=controller\nnode.id=1\nlog.dirs=LOGDIR"))
	expect(t, "among fixtures", "p", noAlarm, folder, withFile("expected/x", nil), lacking("meta.properties"))
	expect(t, "if a broker were to load them", "p", "file-name", folder, lacking("meta.properties"), fully)
	expect(t, "the cache of tiered storage", "p", noAlarm, withFile("../remote-log-index-cache/x", nil))
}

func TestNamesInAPartition(t *testing.T) {
	expect(t, "an unknown file", "p", noAlarm, withFile("notes", nil))
	expect(t, "a folder", "p", "warning file-name", withFile("expected/x", nil))
	expect(t, "a folder named like an index of no log", "p", "warning file-name", withFile("5.index/x", nil), lacking("meta.properties"))
	for _, name := range []string{"0.index.deleted", "00.index", "0.snapshot"} {
		expect(t, "a folder "+name, "p", "!error file-name", withFile(name+"/x", nil))
	}
	expect(t, "a short name hides records", "p", "error file-name", renamed("0.log", "00.log"))
	expect(t, "but not among fixtures", "p", "warning file-name", renamed("0.log", "00.log"), lacking("meta.properties"))
	expect(t, "an empty log", "", "warning file-name", renamed("0.log", "00.log"))
	expect(t, "an index", "pp", "warning file-name", renamed("0.index", "00.index"))
	expect(t, "two names for one offset", "p", "same offset", withFile("00.index", nil))
	expect(t, "a snapshot without an offset", "p", "NumberFormatException", withFile("old.snapshot", nil))
	expect(t, "a padded partition number", "p", "file-name", inDir("small-00"))
	expect(t, "a copy under any name", "p", noAlarm, inDir("copy"), naming("."), lacking("meta.properties"))
}

func TestSwapFiles(t *testing.T) {
	const prefix = "this file becomes"
	swap := renamed("0.log", "0.log.swap")
	expect(t, "damaged", "ppp", prefix, corrupted(1), swap)
	expect(t, "intact", "ppp", "!"+prefix+"|!orphan", swap)
	expect(t, "another file is damaged", "ppp", "!"+prefix, corrupted(1))
}

func TestConflictsBetweenLogDirs(t *testing.T) {
	const code = "meta-properties-conflict"
	sameID := func(s *scene) {
		s.files["../../more/meta.properties"] = s.files["../meta.properties"]
		s.targets = []string{"..", "../../more"}
	}
	expect(t, "one directory id twice", "p", code, sameID)
	expect(t, "a survey is about one broker", "p", code, sameID, fully)
	expect(t, "copies without a topic in their names", "p", "!topic-id", inDir("copy"), lacking("meta.properties"), naming(".", "../other"),
		withFile("../other/partition.metadata", batchtest.PartitionMetadata([16]byte{7})), withFile("../other/"+logFile, nil))
}

func TestSegmentsThatAFilterLeavesOut(t *testing.T) {
	_, p := openPartition(t, "*|*|*", written(2, func(b *batchtest.Batch) { b.LeaderEpoch = 1 }))
	since := time.Now().Add(-time.Hour)
	for _, old := range []int{1, 2} { // first the middle one, then the newest too
		if err := os.Chtimes(p.Segments[old].Log.Path, since, since.Add(-time.Hour)); err != nil {
			t.Fatal(err)
		}
		if r := check(t, Options{Filter: Filter{ModifiedSince: since}}, p.Path); len(r.findings) > 0 || !r.summary.Healthy() {
			t.Errorf("without segment %d: %+v\n%s", old, r.summary, r)
		}
	}
}

func TestFilesInTheWrongPlace(t *testing.T) {
	expect(t, "a checkpoint of the log dir", "p", "doesn't belong", withFile("cleaner-offset-checkpoint", nil))
	expect(t, "a folder in place of a checkpoint", "p", "file-name|!io-error", lacking("leader-epoch"), withFile("leader-epoch-checkpoint/x", nil))
	expect(t, "a lone log for a release", "p", noAlarm, onlyTheLog, readBy("3.9"))
	expect(t, "an unreadable swap file", "p", "io-error|!this file becomes", renamed("0.log", "0.log.swap"), unopenable("0.log.swap", os.ErrPermission))
	expect(t, "a shutdown marker beside a running broker", "p", noAlarm, withFile("0.timeindex", nil), cleanShutdown, running)
}

func TestInvalidOptionsAreRefused(t *testing.T) {
	for _, o := range []Options{{Depth: Headers + 1}, {Filter: Filter{Topic: "["}}, {Filter: Filter{Newest: -1}}} {
		if summary, err := CheckPaths(t.Context(), []string{"../testdata/example/orders-1"}, o, nil); err == nil || summary.Healthy() {
			t.Errorf("%+v is accepted", o)
		}
	}
}

// The log cleaner leaves an empty batch without a timestamp if the producer sent none.
func TestUndatedSegmentsThatKafkaMayHaveLeft(t *testing.T) {
	const dated, undated = 1 << 40, -1
	for name, c := range map[string]struct {
		policy       CleanupPolicy
		laterRecords int64
		wantHealthy  bool
	}{
		"a compacted topic":              {evidence.PolicyCompact, dated, true},
		"a copy that may be compacted":   {evidence.PolicyUnknown, dated, true},
		"a log without timestamps":       {evidence.PolicyDelete, undated, true},
		"only a repair can have left it": {evidence.PolicyDelete, dated, false},
	} {
		p := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{
			batchtest.NewSegment(0, batchtest.EmptyBatch(0, 0, undated)),
			batchtest.NewSegment(1, batchtest.NewBatch(1, c.laterRecords, batchtest.KV("k", "v"))),
		}}
		dir := t.TempDir()
		if _, err := p.Write(dir); err != nil {
			t.Fatal(err)
		}
		if r := check(t, Options{CleanupPolicy: c.policy}, dir); r.summary.Healthy() != c.wantHealthy {
			t.Errorf("%s:\n%s", name, r)
		}
	}
}
