package zoo

import (
	"bytes"
	"maps"
	"math"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// known returns a log dir whose metadata log has these topics, each with
// partition 0 on the given broker. The log dir itself belongs to broker 1.
func known(inside Tree, broker int32, topics map[string]cluster.UUID) Tree {
	records := []cluster.Record{cluster.FeatureRecord("metadata.version", 21)}
	for name, id := range topics {
		p := &cluster.Partition{Replicas: []int32{broker}, ISR: []int32{broker}, Leader: broker}
		records = append(records, cluster.TopicRecord(name, id), cluster.PartitionRecord(id, 0, p))
	}
	return LogDir("data", inside, Tree{"__cluster_metadata-0/00000000000000000000-0000000000.checkpoint": cluster.AppendCheckpoint(nil, 0, At, records)})
}

func evidenceExhibits() []Exhibit {
	end8 := int64(len(Small(nil)[Dir0+"00000000000000000008.log"]))
	small0 := map[string]cluster.UUID{"small": {1, 2, 3}}
	missing := func(name, file string, position int64, change func(Tree)) Exhibit {
		return Exhibit{Code: finding.RecordsMissing, Name: name, Tree: Small(change), File: Dir0 + file, Position: position, Slot: -1, Severity: finding.Error, Quiet: true}
	}
	checkpoint := func(name, file string, offset int64) Exhibit {
		return Exhibit{Code: finding.RecordsMissing, Name: name, Targets: []string{"data"}, File: "data/" + Dir0 + "00000000000000000008.log", Position: end8, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: LogDir("data", Small(nil), Tree{file: batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "small", Partition: 0, Offset: offset})})}
	}
	uncertain := func(e Exhibit) Exhibit {
		e.Code, e.Severity = finding.RecordsUncertain, finding.Info
		return e
	}
	whole := func(code finding.Code, name, file string, severity finding.Severity, t Tree) Exhibit {
		return Exhibit{Code: code, Name: name, Targets: []string{"data"}, File: file, Position: -1, Slot: -1, Severity: severity, Quiet: true, Tree: t}
	}
	converted := func(name string, convert func([]byte) []byte) Exhibit {
		return Exhibit{Code: finding.LogTextConverted, Name: name, File: Seg0 + ".log", Position: 0, Slot: -1, Severity: finding.Error, Quiet: true,
			Tree: Built(Of(batchtest.NewBatch(0, At, batchtest.KV("a", "one\ntwo\r\n")), KV(1)), func(t Tree) { t[Seg0+".log"] = convert(t[Seg0+".log"]) })}
	}
	const doomed = "small-0.0123456789abcdef0123456789abcdef-delete"
	deleting := func(change func(Tree)) Tree {
		t := Tree{}
		for path, data := range Small(change) {
			t["data/"+doomed+path[len("small-0"):]] = data
		}
		return Merged(t, Tree{"data/meta.properties": batchtest.MetaProperties(1, "c", [16]byte{9})})
	}
	noSnapshots := func(t Tree) {
		maps.DeleteFunc(t, func(path string, _ []byte) bool { return strings.HasSuffix(path, ".snapshot") })
	}
	clean := func(change func(Tree)) Tree {
		return LogDir("data", Small(func(t Tree) { noSnapshots(t); change(t) }), Tree{".kafka_cleanshutdown": nil})
	}
	cached := func(name, suffix string, index []byte) Exhibit {
		file := "remote-log-index-cache/0_kQ4aofEEQCa2bRgcXdQe3w" + suffix
		return whole(finding.RemoteIndexCached, name, "data/"+file, finding.Error, LogDir("data", Small(nil), Tree{file: index}))
	}
	// incomplete is a folder of two remote segments with some further objects, of which the second lacks one.
	incomplete := func(name string, severity finding.Severity, missing string, objects Tree) Exhibit {
		const folder, id = "small-0-QQQQQQQQQQQQQQQQQQQQQQ", "-kQ4aofEEQCa2bRgcXdQe3w"
		const first, second = folder + "/00000000000000000000" + id, folder + "/00000000000000000001" + id
		t := Tree{first + ".log": KV(0).Encode(), second + ".log": KV(1).Encode()}
		for extension, content := range objects {
			t[first+extension] = content
			t[second+extension] = content
		}
		delete(t, second+missing)
		return Exhibit{Code: finding.RemoteIncomplete, Name: name, Tree: t, Targets: []string{folder}, File: second + missing, Position: -1, Slot: -1, Severity: severity}
	}
	ofAiven := Tree{".indexes": nil, ".rsm-manifest": []byte(`{"remoteLogSegmentMetadata":{"endOffset":0}}`)}
	state := batchtest.NewBatch(0, At, batchtest.Record{Key: []byte{0, 0, 0, 1, 'a'}})
	hangs := func(name string, position int, segments ...*batchtest.Segment) Exhibit {
		p := &batchtest.Partition{Topic: "__transaction_state", Segments: segments, IndexInterval: -1}
		return Exhibit{Code: finding.CoordinatorHangs, Name: name, Tree: Built(p, nil), Targets: []string{p.Dir()},
			File: p.Dir() + "/00000000000000000000.log", Position: int64(position), Slot: -1, Severity: finding.Error, Quiet: true}
	}
	placeholder := batchtest.EmptyBatch(4, 0, -1)
	neverCompacted := Tree{"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint()}
	undated := func(name, file string, segments ...*batchtest.Segment) Exhibit {
		p := &batchtest.Partition{Topic: "small", Segments: segments, IndexInterval: -1}
		return whole(finding.SegmentUndated, name, "data/"+p.Dir()+"/"+file, finding.Error, LogDir("data", Built(p, nil), neverCompacted))
	}
	transactional := KV(0).WithProducer(7, 0, 0).WithAttributes(batchtest.AttrTransactional)
	ghost := func(name string, entries ...batchtest.Entry) Exhibit {
		const snapshot = Dir0 + "00000000000000000002.snapshot"
		partition := Built(Of(entries...), func(t Tree) { t[snapshot] = batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 7}) })
		e := whole(finding.TransactionGhost, name, "data/"+snapshot, finding.Warning, LogDir("data", partition, Tree{".kafka_cleanshutdown": nil}))
		e.Quiet = false // the snapshot may get snapshot-mismatch too
		return e
	}
	now := time.Now().UnixMilli()
	expiredEarly := func(name string, timeIndex []byte) Exhibit {
		partition := &batchtest.Partition{Topic: "small", Segments: []*batchtest.Segment{batchtest.NewSegment(1, KV(1))}}
		return whole(finding.ExpiredEarly, name, "data/small-0", finding.Info, LogDir("data", Built(partition, func(t Tree) {
			t[Seg0+".log.deleted"] = batchtest.NewBatch(0, now, batchtest.KV("k", "v")).Encode()
			t[Seg0+".timeindex.deleted"] = timeIndex
		}), nil))
	}
	truncated := func(name string, severity finding.Severity, inLogDir func(Tree) Tree, bases ...int64) Exhibit {
		deleted := func(base int64) string { return Dir0 + batchtest.FileName(base, ".log.deleted") }
		return whole(finding.SegmentsTruncated, name, "data/"+deleted(bases[0]), severity, inLogDir(Small(func(t Tree) {
			for _, base := range bases {
				t[deleted(base)] = KV(base).Encode()
			}
		})))
	}
	renamed := func(name, extension string, change func(Tree)) Exhibit {
		file := Dir0 + batchtest.FileName(2, extension)
		partition := Built(Two([]batchtest.Entry{KV(0)}, []batchtest.Entry{KV(5)}, 5), func(t Tree) {
			t[file] = batchtest.NewBatch(2, At, batchtest.KV("another key", "v")).Encode()
			change(t)
		})
		cleaned := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "small", Offset: 5})
		return whole(finding.SegmentRenamed, name, "data/"+file, finding.Warning, LogDir("data", partition, Tree{"cleaner-offset-checkpoint": cleaned}))
	}
	asOnlyReplica := func(t Tree) Tree { return known(t, 1, small0) }
	epochMissing := func(name string, listed ...batchtest.EpochStart) Exhibit {
		const file = Dir0 + "leader-epoch-checkpoint"
		partition := Built(Of(KV(0), KV(1).WithEpoch(2), KV(2).WithEpoch(2)), func(t Tree) { t[file] = batchtest.EpochCheckpoint(listed...) })
		e := whole(finding.EpochMissing, name, "data/"+file, finding.Warning, LogDir("data", partition, Tree{".kafka_cleanshutdown": nil}))
		e.Quiet = false // the batches get epoch-unknown too
		return e
	}
	return []Exhibit{
		truncated("one segment", finding.Warning, asOnlyReplica, 20),
		truncated("two segments", finding.Warning, asOnlyReplica, 20, 21),
		truncated("perhaps a follower", finding.Info, func(t Tree) Tree { return LogDir("data", t, nil) }, 20),
		renamed("rotated", ".log.1", func(Tree) {}),
		renamed("before an old copy", ".log.old", func(t Tree) { t[Dir0+batchtest.FileName(3, ".log.old")] = KV(3).Encode() }),
		renamed("marked as deleted", ".log.deleted", func(Tree) {}),
		epochMissing("the newest", batchtest.EpochStart{}),
		epochMissing("in the middle", batchtest.EpochStart{}, batchtest.EpochStart{Epoch: 4, Offset: 3}),
		epochMissing("after one without batches", batchtest.EpochStart{}, batchtest.EpochStart{Epoch: 1, Offset: 1}),
		hangs("at the end of the log", len(state.Encode()), batchtest.NewSegment(0, state, placeholder)),
		hangs("at the end of a closed segment", len(state.Encode()), batchtest.NewSegment(0, state, placeholder), batchtest.NewSegment(5)),
		hangs("alone in its segment", 0, batchtest.NewSegment(0, placeholder)),
		undated("at the beginning", "00000000000000000000.log", batchtest.NewSegment(0, placeholder), batchtest.NewSegment(5, KV(5))),
		undated("in the middle", "00000000000000000001.log", batchtest.NewSegment(0, KV(0)), batchtest.NewSegment(1, placeholder), batchtest.NewSegment(5, KV(5))),
		undated("before an empty segment", "00000000000000000001.log", batchtest.NewSegment(0, KV(0)), batchtest.NewSegment(1, placeholder), batchtest.NewSegment(5)),
		missing("a snapshot is beyond the end", "00000000000000000008.log", end8, func(t Tree) { t[Dir0+"00000000000000000040.snapshot"] = batchtest.Snapshot() }),
		missing("a leader epoch begins beyond the end", "00000000000000000008.log", end8, func(t Tree) {
			t[Dir0+"leader-epoch-checkpoint"] = batchtest.EpochCheckpoint(batchtest.EpochStart{}, batchtest.EpochStart{Epoch: 1, Offset: 8}, batchtest.EpochStart{Epoch: 2, Offset: 12})
		}),
		checkpoint("recovery point", "recovery-point-offset-checkpoint", 12),
		checkpoint("high watermark", "replication-offset-checkpoint", 1000),
		uncertain(checkpoint("cleaner offset", "cleaner-offset-checkpoint", math.MaxInt64)),
		uncertain(checkpoint("cleaner offset just past the end", "cleaner-offset-checkpoint", 12)),
		uncertain(checkpoint("a namesake's cleaner offset", "cleaner-offset-checkpoint", 1000)),
		{Code: finding.RecordsMissing, Name: "between segments", Policy: evidence.PolicyDelete, Tree: Built(Two([]batchtest.Entry{KV(0)}, []batchtest.Entry{KV(5)}, 5), nil),
			File: Seg0 + ".log", Position: int64(len(KV(0).Append(nil))), Slot: -1, Severity: finding.Error, Quiet: true},
		whole(finding.RecordsMissing, "a whole partition", "data/gone-0/00000000000000000000.log", finding.Error, Merged(
			known(Small(nil), 1, map[string]cluster.UUID{"small": {1, 2, 3}, "gone": {5}}),
			Tree{"data/replication-offset-checkpoint": batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "gone", Partition: 0, Offset: 7})})),

		whole(finding.RecordsMissing, "metadata after the newest checkpoint", "data/__cluster_metadata-0/00000000000000000000.log", finding.Error, Merged(
			known(Small(nil), 1, small0), Tree{"data/__cluster_metadata-0/00000000000000000009.snapshot": batchtest.Snapshot()})),

		whole(finding.PartitionStray, "another topic id", "data/small-0", finding.Error, known(Small(nil), 1, map[string]cluster.UUID{"small": {4}})),
		whole(finding.PartitionStray, "on another broker", "data/small-0", finding.Error, known(Small(nil), 2, small0)),
		whole(finding.PartitionStray, "no partition.metadata", "data/small-0", finding.Error, known(Small(func(t Tree) { Without(t, "partition.metadata") }), 1, small0)),

		whole(finding.TopicIDMismatch, "a copy under another name", "data/small-0/partition.metadata", finding.Error, known(Small(nil), 1, map[string]cluster.UUID{"other": {1, 2, 3}})),

		whole(finding.PartitionDelete, "whole", "data/"+doomed, finding.Warning, deleting(nil)),
		whole(finding.PartitionDelete, "one segment left", "data/"+doomed, finding.Warning, deleting(func(t Tree) { delete(t, Seg0+".log") })),
		whole(finding.PartitionDelete, "beside its successor", "data/"+doomed, finding.Info, Merged(deleting(nil), known(Small(nil), 1, small0))),

		whole(finding.SnapshotMissing, "all", "data/small-0", finding.Warning, clean(func(Tree) {})),
		whole(finding.SnapshotMissing, "a log that begins later", "data/small-0", finding.Warning, clean(func(t Tree) {
			Without(t, "00000000000000000000.log", "00000000000000000000.index", "00000000000000000000.timeindex", "00000000000000000000.txnindex", "leader-epoch-checkpoint")
		})),
		whole(finding.SnapshotMissing, "with metadata", "data/small-0", finding.Warning, Merged(known(Small(noSnapshots), 1, small0), Tree{"data/.kafka_cleanshutdown": nil})),

		ghost("its batch is gone", KV(1)),
		ghost("its marker is before the snapshot", transactional, batchtest.Marker(1, At, 7, 0, true, 0)),
		ghost("only a later empty batch is left", batchtest.EmptyBatch(1, 0, At).WithProducer(7, 0, 1).WithAttributes(batchtest.AttrTransactional)),

		expiredEarly("a time index that ends in zeros", append(batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: now}), make([]byte, 24)...)),
		expiredEarly("a time index of zeros", make([]byte, 24)),
		expiredEarly("a time index of an older segment", batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: At})),

		cached("a torn entry", ".index", make([]byte, 7)),
		cached("two entries of zeros", ".timeindex", make([]byte, 24)),
		cached("an unknown version", ".txnindex", bytes.Repeat([]byte{1}, 34)),

		incomplete("no manifest", finding.Error, ".rsm-manifest", ofAiven),
		incomplete("no indexes", finding.Error, ".indexes", ofAiven),
		incomplete("no leader epochs", finding.Warning, ".leader_epoch_checkpoint", Tree{".leader_epoch_checkpoint": []byte("0\n1\n0 0\n")}),

		converted("by FTP", func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n")) }),
		converted("by git", func(b []byte) []byte { return bytes.Replace(b, []byte("\n"), []byte("\r\n"), 1) }),
		converted("by git, the other way", func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\r\n"), []byte("\n")) }),
	}
}
