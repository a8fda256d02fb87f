//go:build cost && unix

package worst

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const started = 1_600_000_000_000

// input is a log dir from an attacker who could produce records, or write the
// files.
type input struct {
	name  string
	write func(t *testing.T, dir string)
}

var inputs = []input{
	{"one record with 30 million headers", func(t *testing.T, dir string) {
		logs(t, dir, "headers-0", batchtest.HeaderBomb(batchtest.Gzip, 0, 30_000_000).Encode())
	}},
	{"6 records of 99 MB", func(t *testing.T, dir string) {
		var log []byte
		for i := range int64(6) {
			log = batchtest.Bomb(batchtest.Lz4, i, 99<<20).Append(log)
		}
		logs(t, dir, "large-0", log)
	}},
	{"32 partitions with batches of 40 MB", func(t *testing.T, dir string) {
		log := batchtest.Bomb(batchtest.Gzip, 0, 40<<20).Encode()
		for p := range 32 {
			logs(t, dir, fmt.Sprintf("many-%d", p), log)
		}
	}},
	{"batches that unfold to a gigabyte", func(t *testing.T, dir string) {
		var log []byte
		for i := range int64(16) {
			log = batchtest.Bomb(batchtest.Zstd, i, 1<<30).Append(log)
		}
		logs(t, dir, "unfolds-0", log)
	}},
	{"1,000 segments and 10,000 producers", func(t *testing.T, dir string) {
		var entries []batchtest.ProducerEntry
		for i := range int64(10_000) {
			entries = append(entries, batchtest.ProducerEntry{ProducerID: i, LastOffset: -1, LastSequence: -1, Timestamp: started, CoordinatorEpoch: -1, CurrentTxnFirstOffset: -1})
		}
		var segments [][]byte
		for i := range int64(1000) {
			segments = append(segments, batchtest.NewBatch(i, started, batchtest.Record{}).WithProducer(i, 0, 0).Encode())
		}
		put(t, filepath.Join(logs(t, dir, "producers-0", segments...), batchtest.FileName(0, ".snapshot")), batchtest.Snapshot(entries...))
	}},
	{"a producer with 50,000 transactions at once", func(t *testing.T, dir string) {
		var entries []batchtest.ProducerEntry
		var log []byte
		for i := range int64(50_000) {
			entries = append(entries, batchtest.ProducerEntry{ProducerID: 1, LastOffset: i, Timestamp: started, CoordinatorEpoch: -1, CurrentTxnFirstOffset: i})
			log = batchtest.Marker(100_000+i, started, 1, 0, false, 0).Append(log)
		}
		path := logs(t, dir, "markers-0")
		put(t, filepath.Join(path, batchtest.FileName(100_000, ".log")), log)
		put(t, filepath.Join(path, batchtest.FileName(100_000, ".snapshot")), batchtest.Snapshot(entries...))
	}},
	{"200,000 consumer groups", func(t *testing.T, dir string) {
		var log []byte
		for i := int64(0); i < 200_000; i += 10_000 {
			var records []batchtest.Record
			for n := i; n < i+10_000; n++ {
				group := fmt.Sprintf("group %d", n)
				records = append(records, batchtest.Record{Key: join(short(1), text(group), text("topic"), long(0)), Value: join(short(3), wide(n), long(0), text(""), wide(started))})
			}
			log = batchtest.NewBatch(i, started, records...).WithCodec(batchtest.Gzip, batchtest.Compression{}).Append(log)
		}
		logs(t, dir, "__consumer_offsets-0", log)
	}},
	{"20,000 topics and as many cleared replicas", func(t *testing.T, dir string) {
		var records []batchtest.Record
		for i := range 20_000 {
			name := fmt.Sprintf("t%d", i)
			id := make([]byte, 16)
			binary.BigEndian.PutUint64(id, uint64(i+1))
			records = append(records, batchtest.Record{Value: join([]byte{1, 2, 0, byte(len(name) + 1)}, []byte(name), id, []byte{0})})
		}
		for range 20_000 {
			records = append(records, batchtest.Record{Value: []byte{1, 28, 0, 1, 0}})
		}
		logs(t, dir, "__cluster_metadata-0", batchtest.NewBatch(0, started, records...).WithCodec(batchtest.Gzip, batchtest.Compression{}).Encode())
	}},
	{"4,000 segments", func(t *testing.T, dir string) {
		var segments [][]byte
		for i := range int64(4000) {
			segments = append(segments, batchtest.NewBatch(i, started, batchtest.Record{}).Encode())
		}
		logs(t, dir, "segments-0", segments...)
	}},
	{"headers that claim what is there", func(t *testing.T, dir string) {
		header := batchtest.NewBatch(0, started, batchtest.Record{}).Encode()
		binary.BigEndian.PutUint32(header[8:], 3<<20)
		logs(t, dir, "claims-0", bytes.Repeat(header, 8<<20/len(header)))
	}},
}

// logs writes a partition with a segment for each log; the n-th one begins with
// offset n.
func logs(t *testing.T, dir, partition string, segments ...[]byte) string {
	t.Helper()
	path := filepath.Join(dir, partition)
	if err := os.Mkdir(path, 0o700); err != nil {
		t.Fatal(err)
	}
	for i, log := range segments {
		put(t, filepath.Join(path, batchtest.FileName(int64(i), ".log")), log)
		put(t, filepath.Join(path, batchtest.FileName(int64(i), ".index")), nil)
	}
	return path
}

func join(parts ...[]byte) []byte { return bytes.Join(parts, nil) }
func short(n int16) []byte        { return binary.BigEndian.AppendUint16(nil, uint16(n)) }
func long(n int32) []byte         { return binary.BigEndian.AppendUint32(nil, uint32(n)) }
func wide(n int64) []byte         { return binary.BigEndian.AppendUint64(nil, uint64(n)) }
func text(s string) []byte        { return append(short(int16(len(s))), s...) }
