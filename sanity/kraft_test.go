package sanity

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func metadataLog(s *scene) {
	s.dir = "__cluster_metadata-0"
	s.files["partition.metadata"] = batchtest.PartitionMetadata(startup.MetadataTopicID)
}

const firstCheckpoint = "00000000000000000000-0000000000.checkpoint"

// withMetadata adds a metadata log in which broker 1 has the topic small with an id.
func withMetadata(version int16, id cluster.UUID, more ...cluster.Record) step {
	records := append([]cluster.Record{
		cluster.FeatureRecord("metadata.version", version),
		cluster.TopicRecord("small", id),
		cluster.PartitionRecord(id, 0, &cluster.Partition{Replicas: []int32{1}, ISR: []int32{1}, Leader: 1}),
	}, more...)
	return withFile("../__cluster_metadata-0/"+firstCheckpoint, cluster.AppendCheckpoint(nil, 0, zoo.At, records))
}

func TestStructureOfAKRaftSnapshot(t *testing.T) {
	header := batchtest.ControlBatch(0, zoo.At, batchtest.ControlRecord(batchtest.ControlSnapshotHeader, batchtest.SnapshotHeader(zoo.At)))
	footer := func(offset int64) batchtest.Batch {
		return batchtest.ControlBatch(offset, zoo.At, batchtest.ControlRecord(batchtest.ControlSnapshotFooter, batchtest.SnapshotFooter()))
	}
	snapshot := func(entries ...batchtest.Entry) step {
		return func(s *scene) {
			s.files[firstCheckpoint] = batchtest.NewSegment(0, entries...).Data
			s.targets = []string{firstCheckpoint}
		}
	}
	hole := batchtest.Raw(make([]byte, 70))
	expect(t, "intact", "", noAlarm, snapshot(header, zoo.MetadataBatch(1), footer(2)))
	expect(t, "bootstrap.checkpoint has no epoch", "", noAlarm, withFile("../bootstrap.checkpoint", footer(1).Append(header.Encode())))
	expect(t, "a gap", "", "should be 1", snapshot(header, footer(2)))
	expect(t, "another epoch", "", "the epoch is 1", snapshot(header, footer(1).WithEpoch(1)))
	expect(t, "data comes first", "", "SNAPSHOT_HEADER", snapshot(zoo.KV(0), footer(1)))
	expect(t, "the footer comes first", "", "SNAPSHOT_HEADER", snapshot(footer(0)))
	expect(t, "damage before data", "", "×1: log-zero-hole", snapshot(hole, zoo.MetadataBatch(1), footer(2)))
	expect(t, "damage before the footer", "", "×1: log-zero-hole", snapshot(hole, footer(1)))
	expect(t, "a quick check reads it", "", "kraft-checkpoint-malformed", metadataLog, withFile(firstCheckpoint, nil), quickly)
	expect(t, "bootstrap.checkpoint", "", "kraft-checkpoint-malformed", withFile("../bootstrap.checkpoint", nil))
}

func TestNamesOfKRaftSnapshots(t *testing.T) {
	short := withFile("old.checkpoint", nil)
	expect(t, "misnamed", "", "error file-name|!warning file-name", metadataLog, short)
	expect(t, "in another topic", "", "!OFFSET-EPOCH", short)
	expect(t, "in a stray", "", "!OFFSET-EPOCH", short, inDir("__cluster_metadata-0"+strayEnding))
	expect(t, "other files", "", "!OFFSET-EPOCH", metadataLog, withFile("notes", nil), withFile(firstCheckpoint+".part", nil))
}

func TestReplayOfTheMetadataLog(t *testing.T) {
	const code = "record-undecodable"
	incomplete := exchanged(0, batchtest.NewBatch(0, zoo.At, batchtest.Record{Value: []byte{1, 2, 0, 9}}))
	feature := func(offset int64) step { return exchanged(offset, zoo.MetadataBatch(offset)) }
	expect(t, "an incomplete record", "p", code, metadataLog, incomplete, extended("0.index", []byte{1}))
	expect(t, "beside a warning", "pp", code, metadataLog, incomplete, leaderEpochs(0, 5))
	expect(t, "beside damage", "pp", code, metadataLog, incomplete, corrupted(1))
	expect(t, "records aren't decoded", "p", "!"+code, metadataLog, incomplete, atDepth(Checksums))
	expect(t, "a running node", "p", code, metadataLog, incomplete, running)
	expect(t, "a gap", "p.pp", "metadata-gap", metadataLog, feature(0), feature(2), feature(3), onlyTheLog)
	expect(t, "a gap in a quick check", "p.pp", "metadata-gap", metadataLog, feature(0), feature(2), feature(3), quickly)

	unknownTopic := cluster.PartitionRecord(cluster.UUID{7}, 0, &cluster.Partition{})
	got := newScene(t, "p", withMetadata(21, cluster.UUID{1, 2, 3}, unknownTopic), withFile("../__cluster_metadata-0"+strayEnding+"/x", nil)).check()
	if strings.Count(got, "metadata-reference") != 1 {
		t.Errorf("only the metadata log must report an unknown topic:\n%s", got)
	}
}

func TestFilesOfANewerKafka(t *testing.T) {
	newer := withMetadata(999, cluster.UUID{1, 2, 3})
	magic3 := altered(1, func(b *batchtest.Batch) { b.Magic = new(int8(3)) })
	expect(t, "an unknown magic", "pppp", "unsupported 0.log|batch-crc-mismatch|!epoch-|small-0: plan=false", newer, magic3, corrupted(3), leaderEpochs(5), fully)
	expect(t, "the files of a log dir are independent", "p", "unsupported|kraft-checkpoint-malformed", newer,
		withFile("../expected/x", nil), withFile("../bootstrap.checkpoint", nil))
	expect(t, "known formats", "pp", "epoch-unknown", newer, leaderEpochs(5))
}

func TestTieredPartition(t *testing.T) {
	const code = "remote-unreachable"
	id := cluster.UUID{1, 2, 3}
	remote := cluster.TopicConfigRecord("small", "remote.storage.enable", "true")
	tiered := withMetadata(21, id, remote)
	noEpochs := lacking("leader-epoch")
	disabled := withConfig("process.roles=broker")
	expect(t, "intact", "pp|p", "!"+code, expiredHead, tiered, cleanShutdown, logStartAt(0))
	expect(t, "no epochs", "pp|p", "leader-epoch-checkpoint [0-1]", expiredHead, tiered, noEpochs)
	expect(t, "unreadable epochs", "pp|p", "!"+code+"|line 1", expiredHead, tiered, withFile("leader-epoch-checkpoint", []byte("x\n")))
	expect(t, "late epochs", "pp|p", "leader-epoch-checkpoint [0-0]", expiredHead, tiered, epochsFrom(1), cleanShutdown, logStartAt(0))
	expect(t, "the log start may be outdated", "pp|p", "!"+code, expiredHead, tiered, epochsFrom(1), logStartAt(0))
	expect(t, "the log start is unknown", "pp|p", "!"+code, expiredHead, tiered, epochsFrom(1), cleanShutdown)
	expect(t, "a running broker", "pp|p", "!"+code, expiredHead, tiered, noEpochs, running)
	expect(t, "a future replica", "pp|p", "!"+code, expiredHead, tiered, noEpochs, inDir("small-0.0123456789abcdef0123456789abcdef-future"))
	expect(t, "tiering is disabled", "p", code, tiered, disabled)
	expect(t, "only the files show tiering", "pp|p", code, expiredHead, disabled, logStartAt(0), withFile("../remote-log-index-cache/x", nil))
	expect(t, "tiering is enabled", "p", "!"+code, tiered, withConfig("process.roles=broker\nremote.log.storage.system.enable=true"))
}

func TestDataBeforeTheSnapshotHeader(t *testing.T) {
	header := batchtest.ControlBatch(1, zoo.At, batchtest.ControlRecord(batchtest.ControlSnapshotHeader, batchtest.SnapshotHeader(zoo.At)))
	expect(t, "bootstrap.checkpoint", "", "SNAPSHOT_HEADER", withFile("../bootstrap.checkpoint", header.Append(zoo.KV(0).Encode())))
}

func TestNamesInAStrayMetadataLogStopNoNode(t *testing.T) {
	strayMetadata := inDir("__cluster_metadata-0" + strayEnding)
	expect(t, "a misnamed snapshot", "p", "!error", metadataLog, strayMetadata, withFile("x.checkpoint", nil))
}

func TestAKRaftLogDirNeedsAClusterID(t *testing.T) {
	const code = "meta-properties-malformed"
	metadata := withMetadata(21, cluster.UUID{1, 2, 3})
	expect(t, "no cluster id", "p", code, metadata, withFile("../meta.properties", []byte("version=1\nnode.id=1\n")))
}
