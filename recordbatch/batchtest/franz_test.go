//go:build long

package batchtest

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The second reader: franz-go decodes what this package writes, as if it had
// been fetched from a broker.

// seen is what franz-go returns for a record, in terms of both sides.
type seen struct {
	Offset, Timestamp, ProducerID   int64
	ProducerEpoch                   int16
	LeaderEpoch                     int32
	Key, Value                      string
	NullKey, NullValue              bool
	Headers                         []Header
	Codec                           uint8
	Transactional, Control, Stamped bool
}

func franzRecords(data []byte) ([]seen, error) {
	response := kmsg.NewFetchResponseTopicPartition()
	response.RecordBatches = data
	opts := kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, Offset: math.MinInt64}
	fetched, _ := kgo.ProcessFetchPartition(opts, &response, kgo.DefaultDecompressor(), nil)
	var out []seen
	for _, r := range fetched.Records {
		s := seen{
			Offset: r.Offset, Timestamp: -1, ProducerID: r.ProducerID, ProducerEpoch: r.ProducerEpoch,
			LeaderEpoch: r.LeaderEpoch, Key: string(r.Key), Value: string(r.Value),
			NullKey: r.Key == nil, NullValue: r.Value == nil,
			Codec: r.Attrs.CompressionType(), Transactional: r.Attrs.IsTransactional(),
			Control: r.Attrs.IsControl(), Stamped: r.Attrs.TimestampType() == 1,
		}
		if r.Attrs.TimestampType() >= 0 {
			s.Timestamp = r.Timestamp.UnixMilli()
		}
		for _, h := range r.Headers {
			s.Headers = append(s.Headers, Header{h.Key, h.Value})
		}
		out = append(out, s)
	}
	return out, fetched.Err
}

// writtenRecords returns what a reader must see according to the layout.
func writtenRecords(l *Layout) []seen {
	var out []seen
	for i := range l.Batches {
		c := &l.Batches[i]
		for _, r := range c.Records {
			out = append(out, seen{
				Offset: r.Offset, Timestamp: r.Timestamp, ProducerID: c.ProducerID,
				ProducerEpoch: c.ProducerEpoch, LeaderEpoch: c.LeaderEpoch,
				Key: string(r.Key), Value: string(r.Value),
				NullKey: r.Key == nil, NullValue: r.Value == nil,
				Headers: r.Headers, Codec: uint8(c.Codec()),
				Transactional: c.Transactional(), Control: c.Control(), Stamped: c.LogAppendTime(),
			})
		}
	}
	return out
}

// forgiveStampedWrappers replaces the timestamps of messages in a wrapper that
// the broker stamped. franz-go returns the inner messages' own timestamps;
// Kafka's reader returns the wrapper's.
func forgiveStampedWrappers(l *Layout, want, got []seen) {
	n := 0
	for b := range l.All() {
		for range b.Records {
			if n < len(got) && b.Magic == 1 && b.Codec() != None && b.LogAppendTime() {
				got[n].Timestamp, got[n].Stamped = want[n].Timestamp, want[n].Stamped
			}
			n++
		}
	}
}

func franzAgrees(t *testing.T, s *Segment) {
	t.Helper()
	got, err := franzRecords(s.Data)
	if err != nil {
		t.Errorf("franz-go: %v", err)
	}
	want := writtenRecords(&s.Layout)
	forgiveStampedWrappers(&s.Layout, want, got)
	if diff := difference(want, got); diff != "" {
		t.Errorf("franz-go reads other records (-written +read):\n%s", diff)
	}
}

// compressions lists every way to write each codec that franz-go accepts.
var compressions = map[Codec][]Compression{
	None:   {{}},
	Gzip:   {{}, {Stored: true}, {Parts: 3}},
	Snappy: {{}, {Stored: true}, {SnappyRaw: true}, {SnappyRaw: true, Stored: true}, {SnappyBlock: 1 << 10}, {SnappyLittleEndian: true}},
	Lz4: {{}, {Stored: true}, {Lz4BlockChecksum: true}, {Lz4ContentSize: true}, {Lz4ContentChecksum: true},
		{Lz4BlockID: 7, Lz4BlockChecksum: true, Lz4ContentSize: true, Lz4ContentChecksum: true}},
	Zstd: {{}, {Stored: true}, {Parts: 2}, {ZstdContentSize: true}, {ZstdChecksum: true}},
}

func TestFranzReadsEveryCodec(t *testing.T) {
	for codec, ways := range compressions {
		for i, how := range ways {
			t.Run(fmt.Sprintf("%s %d", codec, i), func(t *testing.T) {
				franzAgrees(t, NewSegment(0,
					NewBatch(0, ts, someRecords(3, 1)...).WithCodec(codec, how),
					NewBatch(3, ts, someRecords(700, 200)...).WithCodec(codec, how),
				))
			})
		}
	}
}

func TestFranzReadsOddBatches(t *testing.T) {
	franzAgrees(t, NewSegment(0,
		EmptyBatch(0, 9, ts).WithProducer(1, 1, 5),
		NewBatch(10, ts, Record{}, Record{Key: []byte{}, Value: []byte{}}).WithEpoch(4),
		shifted(stamped(), 20), compacted(),
		NewBatch(200, ts, KV("k", "v")).WithProducer(7, 1, math.MaxInt32).WithAttributes(AttrTransactional),
		Marker(201, ts, 7, 1, false, 3),
		NewBatch(1<<50, ts, Record{}).WithDeleteHorizon(ts+99),
		NewBatch(1<<51, ts, Record{}).WithAttributes(1<<8|1<<14|-1<<15),
	))
}

func shifted(b Batch, baseOffset int64) Batch {
	b.BaseOffset = baseOffset
	return b
}

func TestFranzReadsLegacy(t *testing.T) {
	for _, magic := range []int8{0, 1} {
		s := NewSegment(0)
		m := func(offset int64, key, value []byte) Message {
			m := Message{Offset: offset, Magic: magic, Key: key, Value: value}
			if magic == 1 {
				m.Timestamp = ts + offset
			}
			return m
		}
		s.Add(m(0, nil, nil), m(1, []byte{}, []byte{}), m(2, []byte("k"), []byte("v")))
		for i, codec := range []Codec{Gzip, Snappy, Lz4} {
			base := int64(10 * (i + 1))
			w := NewWrapper(magic, codec, Compression{}, m(base, nil, []byte("x")), m(base+3, []byte("k"), nil))
			w.Compression.Lz4BrokenChecksum = false // franz-go refuses the lz4 frames of v0
			s.Add(w)
		}
		t.Run(fmt.Sprint("magic ", magic), func(t *testing.T) { franzAgrees(t, s) })
	}
}

func TestFranzReadsGenerated(t *testing.T) {
	for name, p := range profiles() {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(12) {
				franzAgrees(t, Generate(seed, p))
				if t.Failed() {
					t.Fatal("seed", seed)
				}
			}
		})
	}
}

// franz-go as a second opinion: it never reads all of a log whose damage it can
// see, and reads everything if nothing was lost.
func TestFranzSeesDamage(t *testing.T) {
	s := plain(t, 2)
	whole := len(writtenRecords(&s.Layout))
	for _, d := range logDamages() {
		out, what := d.Apply(s.Data, &s.Layout)
		if strings.Contains(d.Name, "bomb") || strings.Contains(d.Name, "claims") {
			continue // it would expand them
		}
		records, _ := franzRecords(out)
		if slices.Contains(what.Codes, "batch-crc-mismatch") && len(records) >= whole {
			t.Errorf("%s: franz-go reads %d records of %d", d.Name, len(records), whole)
		}
		if slices.Contains(what.Codes, "log-zero-tail") && what.Batch < 0 && len(records) != whole {
			t.Errorf("%s: franz-go reads %d records of %d", d.Name, len(records), whole)
		}
	}
}

func TestFranzReadsUniform(t *testing.T) {
	for _, codec := range Codecs {
		t.Run(fmt.Sprint(codec), func(t *testing.T) {
			r := Uniform(300_000, 4096, codec)
			if r.Size() > 300_000 || r.Size() < 290_000 {
				t.Errorf("%d bytes, wanted about 300000", r.Size())
			}
			var b bytes.Buffer
			if _, err := r.WriteTo(&b); err != nil {
				t.Fatal(err)
			}
			records, err := franzRecords(b.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			last := r.Batch(r.Len() - 1)
			if int64(len(records)) != last.LastOffset+1 || records[len(records)-1].Timestamp != last.MaxTimestamp {
				t.Errorf("franz-go reads %d records to %+v", len(records), records[len(records)-1])
			}
		})
	}
}

// Past 4 GiB, where 32 bits end.
func TestFranzReadsTheEndOfAVirtualLog(t *testing.T) {
	r := Uniform(10<<30, 16<<10, None)
	last := r.Batch(r.Len() - 1)
	if last.End() != r.Size() || r.Size() < 9<<30 {
		t.Fatalf("%d bytes, last batch ends at %d", r.Size(), last.End())
	}
	data := make([]byte, last.Size)
	if _, err := r.ReadAt(data, last.Position); err != nil {
		t.Fatal(err)
	}
	records, err := franzRecords(data)
	if err != nil || records[0].Offset != last.BaseOffset || len(records) != int(last.Count) {
		t.Errorf("franz-go reads %d records: %v", len(records), err)
	}
}

func TestFranzReadsSparse(t *testing.T) {
	r := NewRepeat(ZeroValues(1<<20), 20<<20, 1000)
	path := filepath.Join(t.TempDir(), FileName(0, ".log"))
	if err := r.WriteSparse(path); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	records, err := franzRecords(data)
	if err != nil || int64(len(records)) != r.Len() || len(data) != int(r.Size()) {
		t.Errorf("franz-go reads %d of %d records in %d bytes: %v", len(records), r.Len(), len(data), err)
	}
	if err := r.WriteSparse(path); err == nil {
		t.Error("an existing file was overwritten")
	}
}

func TestFranzReadsBombs(t *testing.T) {
	for _, codec := range Codecs[1:] {
		franzAgrees(t, NewSegment(0, bombWithContent(codec, 5000)))
	}
}

// A bomb is an intact batch with one record.
func bombWithContent(codec Codec, n int64) Entry {
	b := Bomb(codec, 3, n)
	b.Records = []Record{{Value: make([]byte, n)}}
	return b
}

func TestFranzReadsKRaftCheckpoint(t *testing.T) {
	batches := KRaftCheckpoint(9, ts, [][]byte{[]byte("a"), []byte("b")}, [][]byte{[]byte("c")})
	franzAgrees(t, NewSegment(0, batches...))
}
