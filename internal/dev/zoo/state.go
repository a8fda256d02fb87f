package zoo

import (
	"bytes"
	"math"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// MetadataBatch is a batch with one record that a controller can replay.
func MetadataBatch(offset int64) batchtest.Raw {
	data, _ := cluster.AppendRecords(nil, offset, 0, At, []cluster.Record{cluster.FeatureRecord("metadata.version", 21)})
	return data
}

func stateExhibits() []Exhibit {
	checkpoint := func(name string, offset int64) Exhibit {
		const file = "log-start-offset-checkpoint"
		return Exhibit{Code: finding.CheckpointOffsetOutOfRange, Name: name, Targets: []string{"data"}, File: "data/" + file, Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true,
			Tree: LogDir("data", Small(nil), Tree{file: batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "small", Partition: 0, Offset: offset})})}
	}
	meta := func(code finding.Code, name, content string) Exhibit {
		return Exhibit{Code: code, Name: name, Targets: []string{"data"}, File: "data/meta.properties", Severity: finding.Error, Slot: -1, Quiet: true,
			Position: -1, Tree: LogDir("data", Small(nil), Tree{"meta.properties": []byte(content)})}
	}
	// Brokers that used ZooKeeper started without the ids.
	kraftMeta := func(name, content string) Exhibit {
		x := meta(finding.MetaPropertiesMalformed, name, content)
		x.Tree["data/__cluster_metadata-0/00000000000000000000.log"] = nil
		return x
	}
	placed := func(x Exhibit, position int64) Exhibit { x.Position = position; return x }
	both := []string{"d1", "d2"}
	conflict := func(name string, a, b []byte) Exhibit {
		return Exhibit{Code: finding.MetaPropertiesConflict, Name: name, Targets: both, File: "d2/meta.properties", Position: -1, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: Merged(LogDir("d1", Small(nil), Tree{"meta.properties": a}), Tree{"d2/meta.properties": b})}
	}
	quorum := func(name, content string) Exhibit {
		return Exhibit{Code: finding.QuorumStateMalformed, Name: name, File: Dir0 + "quorum-state", Position: 0, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: Small(func(t Tree) { t[Dir0+"quorum-state"] = []byte(content) })}
	}
	kraft := func(name string, position int64, change func([]batchtest.Entry) []byte) Exhibit {
		file := Dir0 + "00000000000000000010-0000000002.checkpoint"
		return Exhibit{Code: finding.KRaftCheckpointMalformed, Name: name, File: file, Position: position, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: Small(func(t Tree) {
				t[file] = change(batchtest.KRaftCheckpoint(2, At, [][]byte{{1, 20, 0, 0}}, [][]byte{{1, 20, 0, 0}}))
			})}
	}
	joined := func(entries []batchtest.Entry) []byte {
		var b []byte
		for _, e := range entries {
			b = e.Append(b)
		}
		return b
	}
	header := int64(len(batchtest.KRaftCheckpoint(2, At)[0].Append(nil)))
	snapshot := func(name string, entries ...batchtest.ProducerEntry) Exhibit {
		return Exhibit{Code: finding.SnapshotMismatch, Name: name, File: Dir0 + "00000000000000000011.snapshot", Position: -1, Slot: -1, Severity: finding.Warning, Quiet: true,
			Tree: Small(func(t Tree) { t[Dir0+"00000000000000000011.snapshot"] = batchtest.Snapshot(entries...) })}
	}
	seven := batchtest.ProducerEntry{ProducerID: 7, LastSequence: 4, LastOffset: 9, OffsetDelta: 1, Timestamp: At + 50, CoordinatorEpoch: 3, CurrentTxnFirstOffset: 8}
	eight := batchtest.ProducerEntry{ProducerID: 8, ProducerEpoch: 1, LastSequence: 0, LastOffset: 5, Timestamp: At + 40, CoordinatorEpoch: 3, CurrentTxnFirstOffset: -1}
	closed, older := seven, seven
	closed.CurrentTxnFirstOffset, older.LastOffset = -1, 7
	id := func(b byte) []byte { return batchtest.PartitionMetadata([16]byte{b, 7}) }
	sibling := func(name, second string, order ...string) Exhibit {
		a, b := Small(func(t Tree) { t[Dir0+"partition.metadata"] = id(1) }), Tree{}
		for path, data := range Small(func(t Tree) { t[Dir0+"partition.metadata"] = id(2) }) {
			b[second+path[len("small-0"):]] = data
		}
		x := Exhibit{Code: finding.TopicIDMismatch, Name: name, Targets: order, File: second + "/partition.metadata", Position: -1, Slot: -1, Severity: finding.Error, Quiet: true, Tree: Merged(a, b)}
		if len(order) == 0 {
			x.Targets, x.File = []string{"data"}, "data/"+x.File
			x.Tree = LogDir("data", x.Tree, nil)
		}
		return x
	}
	twice := func(name, path string) Exhibit {
		return Exhibit{Code: finding.PartitionDuplicate, Name: name, Targets: both, File: "d2/" + path, Position: -1, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: Merged(LogDir("d1", Tree{path + "/00000000000000000000.log": nil}, nil), LogDir("d2", Tree{path + "/00000000000000000000.log": nil}, nil))}
	}
	metadata := func(name string, position int64, files Tree) Exhibit {
		log := "__cluster_metadata-0/00000000000000000007.log"
		x := Exhibit{Code: finding.MetadataGap, Name: name, Targets: []string{"__cluster_metadata-0"}, File: log, Position: position, Slot: -1, Severity: finding.Error, Quiet: true, Tree: Tree{}}
		x.Tree[log] = batchtest.NewSegment(7, MetadataBatch(7), MetadataBatch(8)).Data
		x.Tree[log[:len(log)-3]+"index"], x.Tree[log[:len(log)-3]+"timeindex"] = nil, nil
		for path, data := range files {
			x.Tree["__cluster_metadata-0/"+path] = data
		}
		return x
	}
	return []Exhibit{
		metadata("no checkpoint", 0, nil),
		metadata("a checkpoint that ends before the log", 0, Tree{"00000000000000000006-0000000002.checkpoint": joined(batchtest.KRaftCheckpoint(2, At))}),
		metadata("a checkpoint that is being deleted", 0, Tree{"00000000000000000007-0000000002.checkpoint.deleted": joined(batchtest.KRaftCheckpoint(2, At))}),
		metadata("inside of the log", int64(len(MetadataBatch(7))), Tree{
			"00000000000000000007-0000000002.checkpoint": joined(batchtest.KRaftCheckpoint(2, At)),
			"00000000000000000007.log":                   batchtest.NewSegment(7, MetadataBatch(7), MetadataBatch(9)).Data,
		}),
		checkpoint("log start", 12),
		checkpoint("log start, far away", 1000),
		checkpoint("log start, the largest", math.MaxInt64),
		meta(finding.MetaPropertiesMalformed, "unknown version", "version=9\nnode.id=1\ncluster.id=c\n"),
		meta(finding.MetaPropertiesMalformed, "no node", "version=1\ncluster.id=c\n"),
		kraftMeta("nothing, after a power failure", ""),
		meta(finding.MetaPropertiesMalformed, "no number", "version=1\nnode.id=one\ncluster.id=c\n"),
		conflict("another cluster", batchtest.MetaProperties(1, "a", [16]byte{9}), batchtest.MetaProperties(1, "b", [16]byte{8})),
		conflict("the same directory", batchtest.MetaProperties(1, "a", [16]byte{9}), batchtest.MetaProperties(2, "a", [16]byte{9})),
		conflict("another version", batchtest.MetaProperties(1, "a", [16]byte{9}), []byte("version=0\nbroker.id=1\ncluster.id=a\n")),
		placed(quorum("cut", `{"leaderId":1,`), 14),
		quorum("unknown version", `{"leaderId":1,"leaderEpoch":3,"votedId":-1,"data_version":7}`),
		quorum("empty", ""),
		kraft("no footer", header+2*int64(len(batchtest.KRaftCheckpoint(2, At, [][]byte{{1, 20, 0, 0}})[1].Append(nil))), func(e []batchtest.Entry) []byte { return joined(e[:len(e)-1]) }),
		kraft("no header", 0, func(e []batchtest.Entry) []byte { return joined(e[1:]) }),
		kraft("bit flipped", header, func(e []batchtest.Entry) []byte { b := joined(e); b[header+65] ^= 4; return b }),
		kraft("another epoch", 0, func([]batchtest.Entry) []byte {
			return joined(batchtest.KRaftCheckpoint(3, At, [][]byte{{1, 20, 0, 0}}))
		}),
		snapshot("open transaction unknown", eight),
		snapshot("transaction closed", closed, eight),
		snapshot("last offset behind", older, eight),
		snapshot("producer from nowhere", seven, eight, batchtest.ProducerEntry{ProducerID: 99, LastSequence: 1, LastOffset: 9, CoordinatorEpoch: -1, CurrentTxnFirstOffset: -1}),
		sibling("in a log directory", "small-1"),
		sibling("side by side", "small-2", "small-0", "small-2"),
		sibling("a future copy", "small-3.0123456789abcdef0123456789abcdef-future"),
		twice("first", "small-0"),
		twice("another number", "small-17"),
		twice("a topic with dashes", "a-b-c-1"),
		{Code: finding.CheckpointMalformed, Name: "of the log directory", Targets: []string{"data"}, File: "data/cleaner-offset-checkpoint", Position: 4, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: LogDir("data", Small(nil), Tree{"cleaner-offset-checkpoint": []byte("0\n1\na 0\n")})},
		{Code: finding.CheckpointMalformed, Name: "another version", Targets: []string{"data"}, File: "data/log-start-offset-checkpoint", Position: 0, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: LogDir("data", Small(nil), Tree{"log-start-offset-checkpoint": []byte("3\n0\n")})},
		{Code: finding.CheckpointMalformed, Name: "count", Targets: []string{"data"}, File: "data/recovery-point-offset-checkpoint", Position: 11, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: LogDir("data", Small(nil), Tree{"recovery-point-offset-checkpoint": bytes.Clone([]byte("0\n3\na 0 15\n"))})},
	}
}
