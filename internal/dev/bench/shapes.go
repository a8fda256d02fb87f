package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// shape builds an input with the topic t. n is the number that the shape is about.
type shape func(root string, n int) error

// shapeOf returns the shape of a name, or nil.
func shapeOf(name string) shape {
	if build, ok := troubles[name]; ok {
		return build
	}
	return shapes[name]
}

// shapes build one log dir.
var shapes = map[string]shape{
	"plain": large(batchtest.None), "lz4": large(batchtest.Lz4), "zstd": large(batchtest.Zstd),
	"events": events(batchtest.None), "zstd-events": events(batchtest.Zstd), "avro-events": avroEvents,
	"event-segments": func(root string, n int) error { return broker{segments: rolled(6*n, 6, eventBatch)}.write(root) },
	"singles":        func(root string, n int) error { return broker{segments: rolled(n, n, single(8))}.write(root) },
	"forty":          func(root string, n int) error { return broker{segments: rolled(n, n/40, single(8))}.write(root) },
	"producers":      func(root string, n int) error { return broker{segments: rolled(n, n, single(n))}.write(root) },
	"transactions":   func(root string, n int) error { return broker{segments: rolled(2*n, n, transaction)}.write(root) },
	"segments":       func(root string, n int) error { return broker{segments: rolled(30*n, 30, single(8))}.write(root) },
	"tiny-segments":  func(root string, n int) error { return broker{segments: rolled(2*n, 2, transaction)}.write(root) },
	"partitions":     func(root string, n int) error { return broker{segments: small(), partitions: n}.write(root) },
	"killed": func(root string, n int) error {
		return broker{segments: small(), partitions: n, killed: true}.write(root)
	},
	"metadata": func(root string, n int) error { return broker{segments: small(), noOps: n}.write(root) },
	"commits": func(root string, n int) error {
		return broker{topic: offsetsTopic, segments: rolled(n/10, n, commits), withIdle: true}.write(root)
	},
	"batched-transactions": func(root string, n int) error {
		const batchBytes = 12_000 // on average, with the markers
		return broker{segments: rolled(n/batchBytes, n/batchBytes, batchedTransactions())}.write(root)
	},
	"groups":           consumed(4, 0),
	"groups-past-end":  consumed(4, 7),
	"commits-past-end": consumed(1000, 7),
	"open-transactions": func(root string, n int) error {
		return broker{segments: rolled(n, n/2, openTransaction), killed: true}.write(root)
	},
	"flipped": func(root string, n int) error {
		segments := rolled(n, n, single(8))
		segments[0].Data[segments[0].Layout.Batches[n/2].Position+100] ^= 1
		return broker{segments: segments}.write(root)
	},
	"flipped-segments": func(root string, n int) error {
		segments := rolled(30*n, 30, single(8))
		for _, s := range segments {
			s.Data[100] ^= 1
		}
		return broker{segments: segments}.write(root)
	},
	"broken":     broken,
	"power-cut":  func(root string, n int) error { return coldRuns()[n].write(root) }, // n selects the run
	"production": func(root string, n int) error { return fullSize(n).write(root, 3) },
	"damages": func(root string, n int) error {
		s, next := batchtest.NewSegment(0), single(8)
		for offset := range int64(n) {
			s.Add(next(offset), batchtest.Raw{0xff})
		}
		return broker{segments: []*batchtest.Segment{s}}.write(root)
	},
}

// consumed builds a crashed broker with n groups. Each has committed an offset for each partition, which is ahead of the
// log end by so many records.
func consumed(partitions int, ahead int64) shape {
	const end = 900
	return func(root string, n int) error {
		ofGroup := func(offset int64) batchtest.Batch {
			group := offset / int64(partitions)
			return commitBatch(offset, group, partitions, end+ahead, firstTime+end+group)
		}
		return broker{segments: rolled(end, end/3, single(8)), partitions: partitions, commits: rolled(n, n, ofGroup), killed: true}.write(root)
	}
}

// broken builds a partition of n segments, most with a damaged index, a damaged batch or no log.
func broken(root string, n int) error {
	segments := rolled(30*n, 30, single(8))
	for i := 1; i < n; i += 4 {
		copy(segments[i].Data[segments[i].Layout.Batches[9].Position+100:], "damage")
	}
	err := broker{segments: segments}.write(root)
	for i := 0; i+3 < n && err == nil; i += 4 {
		path := func(k int, suffix string) string {
			return filepath.Join(root, "t-0", batchtest.FileName(int64(30*k), suffix))
		}
		err = errors.Join(os.WriteFile(path(i, ".index"), []byte("garbage!"), 0o600), os.Remove(path(i+2, ".log")))
	}
	return err
}

// firstTime is the timestamp of offset 0; each offset is a millisecond later.
const firstTime = 1_790_000_000_000

// large builds a partition without a log dir: n bytes in batches of 16 KiB.
func large(codec batchtest.Codec) func(root string, n int) error {
	return func(root string, n int) error {
		return writeSegment(filepath.Join(root, "t-0"), batchtest.Uniform(int64(n), 16<<10, codec))
	}
}

// writeSegment writes a log that begins at offset 0, with its indexes.
func writeSegment(dir string, content *batchtest.Repeat) error {
	offsets, times := content.RebuiltIndexes(4096)
	path := func(suffix string) string { return filepath.Join(dir, batchtest.FileName(0, suffix)) }
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	f, err := os.Create(path(".log"))
	if err != nil {
		return err
	}
	_, err = content.WriteTo(f)
	return errors.Join(err, f.Close(),
		os.WriteFile(path(".index"), batchtest.AppendIndex(nil, 0, offsets...), 0o600),
		os.WriteFile(path(".timeindex"), batchtest.AppendTimeIndex(nil, 0, times...), 0o600))
}

// rolled returns n batches in segments of each.
func rolled(n, each int, batch func(offset int64) batchtest.Batch) (segments []*batchtest.Segment) {
	offset := int64(0)
	for i := range n {
		if i%each == 0 {
			segments = append(segments, batchtest.NewSegment(offset))
		}
		b := batch(offset)
		segments[len(segments)-1].Add(b)
		offset = b.LastOffset() + 1
	}
	return segments
}

// small is a partition of 30 kB.
func small() []*batchtest.Segment { return rolled(180, 60, single(8)) }

func event(offset int64) batchtest.Batch {
	return batchtest.NewBatch(offset, firstTime+offset, batchtest.KV(fmt.Sprintf("user-%06d", offset%1000),
		fmt.Sprintf(`{"id":"%016x","type":"page_view","page":"/items/%05d","status":"ok"}`, offset*0x9e3779b97f, offset*7919%100_000)))
}

// single gives batches of one record, from idempotent producers that take turns.
func single(producers int) func(offset int64) batchtest.Batch {
	return func(offset int64) batchtest.Batch {
		return event(offset).WithProducer(1000+offset%int64(producers), 0, int32(offset/int64(producers)))
	}
}

// transaction gives transactions of one record. One in ten aborts.
func transaction(offset int64) batchtest.Batch {
	if offset%2 == 1 {
		return batchtest.Marker(offset, firstTime+offset, 1000, 0, offset%20 != 1, 0)
	}
	return event(offset).WithProducer(1000, 0, int32(offset/2)).WithAttributes(batchtest.AttrTransactional)
}

// batchedTransactions returns a function for the batches of three producers that take turns. Each writes two batches of
// events, and then a marker. One transaction in ten aborts.
func batchedTransactions() func(offset int64) batchtest.Batch {
	const producers, turnsPerTransaction = 3, 3
	var count int64
	var sequences [producers]int32
	return func(offset int64) batchtest.Batch {
		producer, turn := count%producers, count/producers
		count++
		if turn%turnsPerTransaction == turnsPerTransaction-1 {
			return batchtest.Marker(offset, firstTime+offset, 1000+producer, 0, count%10 != 0, 0)
		}
		b := eventBatch(offset).WithProducer(1000+producer, 0, sequences[producer]).WithAttributes(batchtest.AttrTransactional)
		sequences[producer] += int32(len(b.Records))
		return b
	}
}

// openTransaction gives transactions of one record, each from another producer, and no marker.
func openTransaction(offset int64) batchtest.Batch {
	return event(offset).WithProducer(1000+offset, 0, 0).WithAttributes(batchtest.AttrTransactional)
}

// commits gives offset commits of ten partitions each, from a thousand groups.
func commits(offset int64) batchtest.Batch {
	return commitBatch(offset, offset/10%1000, 10, offset, firstTime)
}

// commitBatch returns a batch in which a group commits the same offset for the first partitions of the topic t.
func commitBatch(offset, group int64, partitions int, committed, timestamp int64) batchtest.Batch {
	name := fmt.Appendf(nil, "group-%d", group)
	records := make([]batchtest.Record, partitions)
	for i := range int32(len(records)) {
		records[i] = batchtest.Record{OffsetDelta: i,
			Key:   fields(int16(1), int16(len(name)), name, int16(1), byte('t'), i),
			Value: fields(int16(3), committed, int32(0), int16(0), timestamp)}
	}
	return batchtest.NewBatch(offset, firstTime+offset, records...)
}
