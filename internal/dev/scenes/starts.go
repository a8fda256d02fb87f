package scenes

import (
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Starts are situations, each with its answer and the code of its first reason.
var Starts = []struct {
	Name   string
	Want   facts.When
	Code   finding.Code
	Change func(*Scene)
}{
	{"intact", facts.Yes, "", func(s *Scene) { s.Configure(Combined, "data") }},
	{"mounted elsewhere", facts.Yes, "", func(s *Scene) { s.Configure(Combined, "var") }},

	{"unused file of another node", facts.Yes, "", func(s *Scene) { s.Configure("broker.id=0 zookeeper.connect=h:1 ", "."); s.Given = []string{"data"} }},
	{"old and new volume", facts.Later, finding.MetaPropertiesConflict, func(s *Scene) {
		s.Must(os.CopyFS(s.At("old"), os.DirFS(s.At("data"))))
		s.EditMeta("old", "directory.id=.*", "directory.id="+OtherID)
		s.Given = []string{"data", "old"}
	}},
	{"original and copy", facts.Later, finding.MetaPropertiesConflict, func(s *Scene) {
		s.Must(os.CopyFS(s.At("copy"), os.DirFS(s.At("data"))))
		s.Given = []string{"data", "copy"}
	}},
	{"original and copy in log.dirs", facts.No, finding.MetadataLogMisplaced, func(s *Scene) {
		s.Must(os.CopyFS(s.At("copy"), os.DirFS(s.At("data"))))
		s.Configure(Combined, "data", "copy")
	}},
	{"copied meta.properties", facts.No, finding.MetaPropertiesConflict, func(s *Scene) {
		s.Write("new/meta.properties", s.Read("data/meta.properties"))
		s.Given = []string{"data", "new"}
	}},
	{"metadata log on two registered disks", facts.No, finding.MetadataLogMisplaced, func(s *Scene) {
		s.Captured("jbod", "a/moving-deleted-stopped", "d1", "d2")
		s.Must(os.CopyFS(s.At("d2/"+evidence.MetadataDir), os.DirFS(s.At("d1/"+evidence.MetadataDir))))
	}},
	{"absent log dir", facts.No, finding.LogDirUnformatted, func(s *Scene) { s.Configure(Combined, "absent"); s.Given = nil }},

	{"another node id", facts.No, finding.NodeIDMismatch, func(s *Scene) { s.Configure(Combined+"node.id=2", "data") }},
	{"node id edited", facts.No, finding.NodeIDMismatch, func(s *Scene) { s.Captured("kraft", "a/clean", "n1"); s.EditMeta("n1", "node.id=1", "node.id=2") }},
	{"another cluster id", facts.No, finding.ClusterIDMismatch, func(s *Scene) {
		s.Captured("kraft", "a/clean", "n1", "n2", "n3")
		s.EditMeta("n1", "cluster.id=.*", "cluster.id="+OtherID)
	}},
	{"another directory id of a voter", facts.Later, finding.QuorumMismatch, func(s *Scene) {
		s.Captured("kraft", "a/clean", "n1")
		s.EditMeta("n1", "directory.id=.*", "directory.id="+OtherID)
	}},
	{"disk of another cluster", facts.No, finding.MetaPropertiesConflict, func(s *Scene) {
		s.NewDisk()
		s.EditMeta("new", "cluster.id=.*", "cluster.id="+OtherID)
		s.Configure(Combined, "data", "new")
	}},

	{"no meta.properties", facts.No, finding.LogDirUnformatted, func(s *Scene) { s.Remove("data/meta.properties") }},
	{"unformatted disk", facts.No, finding.LogDirUnformatted, func(s *Scene) { s.Configure(Combined, "data", "new") }},
	{"empty directory beside KRaft", facts.No, finding.LogDirUnformatted, func(s *Scene) {
		s.Must(os.Mkdir(s.At("new"), 0o755))
		s.Given = []string{"data", "new"}
	}},
	{"only meta.properties left", facts.No, finding.LogDirMissing, func(s *Scene) {
		s.NewDisk()
		s.EditMeta("new", "node.id=1", "node.id=2")
		s.WriteMetadata(21, ordersOn(2)...)
		s.Given = []string{"data", "new"}
	}},
	{"new disk last", facts.Yes, "", func(s *Scene) { s.NewDisk(); s.Configure(Combined, "data", "new") }},
	{"new disk first", facts.No, finding.MetadataLogMisplaced, func(s *Scene) { s.NewDisk(); s.Configure(Combined, "new", "data") }},
	{"disk without its id", facts.Later, finding.LogDirUnformatted, func(s *Scene) {
		s.Captured("jbod", "a/moving-deleted-stopped")
		deleted, _ := filepath.Glob(s.At("d?/*-delete"))
		for _, path := range deleted {
			s.Must(os.RemoveAll(path))
		}
		s.EditMeta("d2", "directory.id=", "#")
		s.Configure(Combined, "d1", "d2")
	}},
	{"disk left out", facts.No, finding.LogDirMissing, func(s *Scene) { s.Captured("jbod", "a/moving-deleted-stopped"); s.Configure(Combined, "d1") }},

	{"log.dirs too high", facts.No, finding.LogDirsWrong, func(s *Scene) { s.Configure(Combined, ".") }},
	{"log.dirs too high without a path", facts.No, finding.LogDirsWrong, func(s *Scene) { s.OfZooKeeper(); s.Given = nil; s.Configure(ZooKeeper, ".") }},
	{"log.dirs too low", facts.No, finding.LogDirsWrong, func(s *Scene) { s.Configure(Combined, "data/orders-0") }},
	{"log dir in two spellings", facts.No, finding.LogDirsWrong, func(s *Scene) { s.Configure(Combined+"metadata.log.dir="+filepath.ToSlash(s.At("data"))+"/", "data") }},
	{"log dir repeated", facts.Yes, "", func(s *Scene) { s.Configure(Combined, "data", "data") }},
	{"log dir repeated in 3.9", facts.No, finding.LogDirsWrong, func(s *Scene) { s.OfZooKeeper(); s.Configure(ZooKeeper, "data", "data") }},
	{"ZooKeeper with a disk left out", facts.No, finding.LogDirsWrong, func(s *Scene) { s.OfZooKeeper(); s.NewDisk(); s.Configure(ZooKeeper, "new") }},
	{"ZooKeeper beside its backup", facts.Yes, "", func(s *Scene) {
		s.OfZooKeeper()
		s.Must(os.CopyFS(s.At("new"), os.DirFS(s.At("data"))))
		s.Configure(ZooKeeper, "new")
	}},
	{"ZooKeeper with a generated id", facts.Yes, "", func(s *Scene) { s.OfZooKeeper(); s.Configure(ZooKeeper+"broker.id=-1", "data") }},
	{"ZooKeeper without any id", facts.No, finding.NodeIDMismatch, func(s *Scene) {
		s.OfZooKeeper()
		s.Remove("data/meta.properties")
		s.Configure(ZooKeeper+"broker.id=-1", "data")
	}},

	{"tiered", facts.Yes, "", func(s *Scene) { s.tiered(); s.Configure(Combined+"remote.log.storage.system.enable=true", "d1") }},
	{"tiering off", facts.No, finding.RemoteUnreachable, func(s *Scene) { s.tiered(); s.Configure(Combined, "d1") }},
	{"tiered without epochs", facts.No, finding.RemoteUnreachable, func(s *Scene) { s.tiered(); s.Remove(tieredEpochs) }},
	{"tiered with empty epochs", facts.No, finding.RemoteUnreachable, func(s *Scene) { s.tiered(); s.Write(tieredEpochs, "") }},
	{"tiered with late epochs", facts.No, finding.RemoteUnreachable, func(s *Scene) { s.tiered(); s.Write(tieredEpochs, "0\n1\n0 100\n") }},

	{"damaged cache of remote indexes", facts.Later, finding.RemoteIndexCached, func(s *Scene) {
		s.Incident("tiered", "b2")
		s.Write("b2/remote-log-index-cache/360_kQ4aofEEQCa2bRgcXdQe3w.index", "an entry")
	}},
	{"a cached remote index that fails startup", facts.No, finding.RemoteIndexCached, func(s *Scene) {
		s.Incident("uploads/stopped", "d1", "d2")
		s.Write("d1/remote-log-index-cache/0_7JqoGMTcQqOc7b8f6xsQCw.index", "too short")
	}},
	{"tiered and all local, without epochs", facts.No, finding.RemoteUnreachable, func(s *Scene) {
		s.Incident("uploads/stopped", "d1", "d2")
		s.Remove("d1/young02-1/leader-epoch-checkpoint")
	}},
	{"without the snapshot for an upload", facts.Later, finding.UploadBlocked, func(s *Scene) {
		s.Incident("uploads/stopped", "d1", "d2")
		s.Remove("d1/plain00-1/00000000000000000339.snapshot")
	}},
	{"without the snapshot of a finished upload", facts.Yes, "", func(s *Scene) {
		s.Incident("uploads/stopped", "d1", "d2")
		s.Remove("d2/young02-2/00000000000000000107.snapshot")
	}},
	{"moved without its log start", facts.Later, finding.LogStartLeftBehind, func(s *Scene) {
		s.Incident("jbod", "d1", "d2")
		s.Rename("d2/erased-0", "d1/erased-0")
	}},
	{"without its log start offsets", facts.Later, finding.LogStartLost, func(s *Scene) {
		s.Incident("jbod", "d1", "d2")
		s.Remove("d2/log-start-offset-checkpoint")
	}},
	{"moved without its cleaner offset", facts.Later, finding.CleanerOffsetLeftBehind, func(s *Scene) {
		s.WriteMetadata(21, append(ordersOn(1), cluster.TopicConfigRecord("orders", "cleanup.policy", "compact"))...)
		s.NewDisk()
		s.Given = append(s.Given, "new")
		s.Write("new/recovery-point-offset-checkpoint", "0\n0\n")
		s.Write("data/cleaner-offset-checkpoint", "0\n1\norders 0 2\n")
		s.Rename("data/orders-0", "new/orders-0")
	}},

	{"one voter more", facts.Yes, "", func(s *Scene) { s.voters("1@h:1,2@h:2") }},
	{"one voter more in 3.7", facts.No, finding.QuorumMismatch, func(s *Scene) {
		s.voters("1@h:1,2@h:2")
		s.WriteMetadata(19, ordersOn(1)...)
		s.Version = kafkaversion.Version{3, 7}
	}},
	{"two voters more", facts.Later, finding.QuorumMismatch, func(s *Scene) { s.voters("1@h:1,2@h:2,3@h:3") }},
	{"static quorum without voters", facts.No, finding.QuorumMismatch, func(s *Scene) {
		s.Captured("deleterecords", "a/stopped")
		s.Configure(Combined+"controller.quorum.voters= controller.quorum.bootstrap.servers=h:1", "d1")
	}},
	{"leader without quorum-state", facts.No, finding.QuorumStateMalformed, func(s *Scene) { s.forgetful(1, "n1", "n2", "n3") }},
	{"follower without quorum-state", facts.Yes, "", func(s *Scene) { s.forgetful(2, "n1", "n2", "n3") }},
	{"one of three without quorum-state", facts.Later, finding.QuorumStateMalformed, func(s *Scene) { s.forgetful(1, "n1") }},
	{"misnamed snapshot", facts.No, finding.FileName, func(s *Scene) { s.Write("data/"+evidence.MetadataDir+"/bootstrap.checkpoint", s.Read(Snapshot)) }},
	{"misnamed part of a snapshot", facts.No, finding.FileName, func(s *Scene) { s.Write("data/"+evidence.MetadataDir+"/5-1.checkpoint.part", "") }},
	{"snapshot in a topic", facts.Yes, "", func(s *Scene) { s.Write("data/orders-0/backup.checkpoint", "") }},

	{"only controller without metadata", facts.No, finding.MetadataLogMissing, func(s *Scene) { s.withoutMetadata(); s.Configure(Combined, "data") }},
	{"broker without metadata", facts.Yes, "", func(s *Scene) { s.withoutMetadata(); s.Configure(brokerOnly, "data") }},
	{"unknown role without metadata", facts.Later, finding.MetadataLogMissing, (*Scene).withoutMetadata},
	{"topics in bootstrap.checkpoint", facts.Yes, "", func(s *Scene) { s.Rename(Snapshot, "data/bootstrap.checkpoint"); s.withoutMetadata() }},
	{"empty bootstrap.checkpoint", facts.No, finding.KRaftCheckpointMalformed, func(s *Scene) { s.Write("data/bootstrap.checkpoint", "") }},
	{"empty snapshot", facts.No, finding.KRaftCheckpointMalformed, func(s *Scene) { s.Write(Snapshot, "") }},
	{"empty quorum-state", facts.No, finding.QuorumStateMalformed, func(s *Scene) { s.Write("data/"+evidence.MetadataDir+"/quorum-state", "") }},
	{"metadata record cut short", facts.No, finding.RecordUndecodable, func(s *Scene) {
		s.Write("data/"+evidence.MetadataDir+FirstLog, string(batchtest.NewSegment(0, batchtest.NewBatch(0, 1, batchtest.Record{Value: []byte{1, 2, 0, 9}})).Data))
	}},
	{"metadata record of no type", facts.Later, finding.RecordUndecodable, func(s *Scene) {
		s.Write("data/"+evidence.MetadataDir+FirstLog, string(batchtest.NewSegment(0, batchtest.NewBatch(0, 1, batchtest.Record{Value: []byte{1, 99, 0, 0}})).Data))
	}},
	{"lost+found", facts.No, finding.FileName, func(s *Scene) { s.Write("data/lost+found/1", "") }},
	{"lost+found of a controller", facts.Yes, "", func(s *Scene) {
		s.Write("data/lost+found/1", "")
		s.Configure(Combined+"process.roles=controller", "data")
	}},
	{"topic in a torn end of the metadata", facts.No, finding.PartitionStray, func(s *Scene) {
		log, _ := cluster.AppendRecords(nil, 0, 0, 1, ordersOn(1))
		s.WriteMetadata(21)
		s.Write("data/"+evidence.MetadataDir+FirstLog, string(log[:70]))
		s.Configure(Combined, "data")
	}},
	{"partition of no topic", facts.No, finding.MetadataReference, func(s *Scene) { s.WriteMetadata(21, ordersOn(1)[1]) }},
	{"commit cut short", facts.Later, finding.RecordUndecodable, func(s *Scene) {
		s.OfZooKeeper()
		s.Write("data/__consumer_offsets-0"+FirstLog, string(batchtest.NewSegment(0, batchtest.NewBatch(0, 1, batchtest.KV("\x00\x01\x00\x09g", ""))).Data))
	}},
	{"commit of an unknown version", facts.Later, finding.RecordUndecodable, func(s *Scene) {
		s.OfZooKeeper()
		commit := batchtest.KV("\x00\x01\x00\x01g\x00\x01t\x00\x00\x00\x00", "\x00\x09")
		s.Write("data/__consumer_offsets-0"+FirstLog, string(batchtest.NewSegment(0, batchtest.NewBatch(0, 1, commit)).Data))
	}},

	{"ZooKeeper", facts.Yes, "", (*Scene).OfZooKeeper},
	{"ZooKeeper without meta.properties", facts.Yes, "", func(s *Scene) { s.OfZooKeeper(); s.Remove("data/meta.properties"); s.Configure(ZooKeeper, "data") }},
	{"ZooKeeper with a blank disk", facts.Later, finding.LogDirMissing, func(s *Scene) { s.OfZooKeeper(); s.Configure(ZooKeeper, "data", "new") }},
	{"ZooKeeper without a partition", facts.Later, finding.RecordsMissing, func(s *Scene) {
		s.OfZooKeeper()
		s.Remove("data/orders-0")
		s.Version = kafkaversion.Version{2, 8}
	}},
	{"ZooKeeper under KRaft", facts.No, finding.ModeMismatch, func(s *Scene) { s.OfZooKeeper(); s.Configure(Combined, "data") }},
	{"ZooKeeper under 4.0", facts.No, finding.ModeMismatch, func(s *Scene) { s.OfZooKeeper(); s.Version = kafkaversion.Version{4} }},
	{"KRaft under ZooKeeper", facts.No, finding.ModeMismatch, func(s *Scene) { s.Configure(ZooKeeper, "data") }},
	{"migrated with a new disk", facts.Yes, "", func(s *Scene) { s.NewDisk(); s.migrated(); s.Configure(Combined, "data", "new") }},
	{"migrated with a stray", facts.No, finding.PartitionStray, func(s *Scene) { s.migrated(); s.WriteMetadata(21); s.Configure(Combined, "data") }},
	{"reverted", facts.Yes, "", func(s *Scene) { s.migrated(); s.WriteMetadata(21); s.Configure(ZooKeeper, "data") }},
	{"migrated or reverted", facts.Later, finding.PartitionStray, func(s *Scene) { s.migrated(); s.WriteMetadata(21) }},

	{"Graylog's journal", facts.Yes, "", func(s *Scene) { s.ofGraylog("0") }},
	{"Graylog has read past the end", facts.No, finding.JournalReadOffset, func(s *Scene) { s.ofGraylog("1") }},

	{"upgrade", facts.Yes, "", func(s *Scene) { s.Version = kafkaversion.Latest }},
	{"downgrade", facts.No, finding.ReleaseMismatch, func(s *Scene) { s.Version = kafkaversion.Version{3, 8} }},
	{"downgrade to the level's release", facts.Yes, "", func(s *Scene) { s.Version = kafkaversion.Version{3, 9} }},
	{"downgrade with another feature", facts.No, finding.ReleaseMismatch, func(s *Scene) {
		s.WriteMetadata(21, append(ordersOn(1), cluster.FeatureRecord("group.version", 1))...)
		s.Version = kafkaversion.Version{3, 9}
	}},
	{"downgrade after a feature was lowered", facts.No, finding.ReleaseMismatch, func(s *Scene) {
		s.WriteMetadata(21, append(ordersOn(1), cluster.FeatureRecord("group.version", 1), cluster.FeatureRecord("group.version", 0))...)
		s.Configure(Combined, "data")
		s.Version = kafkaversion.Version{3, 9}
	}},
	{"upgrade of old metadata", facts.No, finding.ReleaseMismatch, func(s *Scene) { s.WriteMetadata(6, ordersOn(1)...); s.Version = kafkaversion.Latest }},
	{"upgrade before a snapshot replaces old metadata", facts.No, finding.ReleaseMismatch, func(s *Scene) {
		s.WriteMetadata(6, append(ordersOn(1), cluster.FeatureRecord("metadata.version", 21))...)
		s.Configure(Combined, "data")
		s.Version = kafkaversion.Latest
	}},
	{"upgrade with small segments", facts.No, finding.ReleaseMismatch, func(s *Scene) {
		s.WriteMetadata(21, append(ordersOn(1), cluster.TopicConfigRecord("orders", "segment.bytes", "1048575"))...)
		s.Version = kafkaversion.Latest
	}},
	{"no topic id", facts.No, finding.PartitionStray, func(s *Scene) { s.Remove("data/orders-0/partition.metadata") }},
	{"no topic id in 3.6", facts.Yes, "", func(s *Scene) {
		s.WriteMetadata(14, ordersOn(1)...)
		s.Remove("data/orders-0/partition.metadata")
		s.Version = kafkaversion.Version{3, 6}
	}},

	{"all strays", facts.Later, finding.StrayRecords, func(s *Scene) { s.WriteMetadata(21); s.Rename("data/orders-0", stray) }},
	{"only replica a stray", facts.Later, finding.StrayRecords, func(s *Scene) { s.Rename("data/orders-0", stray) }},
	{"stray that moved", facts.Yes, "", func(s *Scene) { s.WriteMetadata(21, ordersOn(2)...); s.Rename("data/orders-0", stray) }},

	{"zeroed cleaner offsets", facts.No, finding.CheckpointMalformed, func(s *Scene) { s.Write("data/cleaner-offset-checkpoint", "\x00\x00") }},
	{"bad number in the log starts", facts.Later, finding.CheckpointMalformed, func(s *Scene) { s.Write("data/log-start-offset-checkpoint", "0\n1\norders 0 x\n") }},
	{"log start past the end", facts.No, finding.CheckpointOffsetOutOfRange, func(s *Scene) { s.Write("data/log-start-offset-checkpoint", "0\n1\norders 0 99\n") }},
	{"torn tail after a clean stop", facts.Later, finding.LogTornTail, (*Scene).tornTail},
	{"torn tail after a crash", facts.Yes, "", func(s *Scene) { s.tornTail(); s.Remove("data/.kafka_cleanshutdown") }},
	{"garbage index", facts.Later, finding.IndexPositionOutOfRange, func(s *Scene) {
		s.Write("data/orders-0/00000000000000000000.index", "\x00\x00\x00\x01\xff\xff\x00\x00")
	}},
}

// Named returns the situation of Starts with a name.
func Named(name string) func(*Scene) {
	for _, c := range Starts {
		if c.Name == name {
			return c.Change
		}
	}
	panic("no situation is called " + name)
}
