//go:build unix

package dump

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func BenchmarkDump(b *testing.B) {
	template := fixture.ReadFile(b, "kafka-4.4.0/closed/codec-none-0/00000000000000000000.log")
	path := filepath.Join(b.TempDir(), "00000000000000000000.log")
	var data []byte
	for len(data) < 32<<20 {
		data = append(data, template...)
	}
	if err := os.WriteFile(path, data, 0o644); err != nil {
		b.Fatal(err)
	}
	for _, c := range []struct {
		name string
		set  func(*Options)
	}{
		{"headers", func(*Options) {}},
		{"deep", func(o *Options) { o.Deep = true }},
		{"data", func(o *Options) { o.Deep, o.PrintData = true, true }},
		{"json", func(o *Options) { o.Format = JSON }},
		{"json-data", func(o *Options) { o.Format, o.Deep, o.PrintData = JSON, true, true }},
	} {
		b.Run(c.name, func(b *testing.B) {
			o := DefaultOptions()
			c.set(&o)
			b.SetBytes(int64(len(data)))
			b.ReportAllocs()
			for b.Loop() {
				if _, err := Run(b.Context(), storetest.Open(b, path), &recorder{Writer: io.Discard}, &o); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkSchemas dumps captured orders and payments as JSON, with and without their
// schemas in turn, and compares the CPU time. The limits are 4 for Avro and 6 for Protobuf.
func BenchmarkSchemas(b *testing.B) {
	root, _ := capture(b)
	for _, c := range []struct{ format, partition string }{{"avro", "orders-1"}, {"protobuf", "payments-0"}} {
		var records []batchtest.Record
		reader := topiclog.Reader{Last: 149, Record: func(r *topiclog.Record) {
			records = append(records, batchtest.KV(string(r.RawKey), string(r.RawValue)))
		}}
		p := storetest.Open(b, filepath.Join(root, "data", c.partition)).Targets()[0].Partition
		if err := p.View(b.Context(), func(v *logdir.View) error { return reader.Read(b.Context(), v, v.Logs()) }); err != nil {
			b.Fatal(err)
		}
		const count = 150_000
		var log []byte
		for offset := 0; offset < count; offset += 15 {
			log = batchtest.NewBatch(int64(offset), 1e12, records[offset%len(records):][:15]...).Append(log)
		}
		path := filepath.Join(p.Path, logName)
		if err := os.WriteFile(path, log, 0o600); err != nil {
			b.Fatal(err)
		}
		cpu := func(decoded bool) float64 {
			o := DefaultOptions()
			o.Format, o.PrintData, o.UseSchemas, o.Workers = JSON, true, decoded, runtime.GOMAXPROCS(0)
			before := cpuTime()
			if _, err := Run(b.Context(), storetest.Open(b, path), &recorder{Writer: io.Discard}, &o); err != nil {
				b.Fatal(err)
			}
			return float64(cpuTime()-before) / count
		}
		b.Run(c.format, func(b *testing.B) {
			var raw, decoded float64
			for b.Loop() {
				raw, decoded = raw+cpu(false), decoded+cpu(true)
			}
			b.ReportMetric(decoded/float64(b.N), "cpu-ns/record")
			b.ReportMetric(decoded/raw, "x-undecoded")
		})
	}
}

// BenchmarkPlainRecords dumps 200 MB of records with their schema file, and in turn the same records in a registry's frame,
// with the registry and with the file. Plain records should take no more CPU time than the registry does. Framed ones with the
// file must also be tried without their frame, and should take at most 1.3 times as much.
func BenchmarkPlainRecords(b *testing.B) {
	const payment = `syntax = "proto3"; import "google/protobuf/timestamp.proto";
		message Payment { message Money { string currency = 1; int32 cents = 2; }
			Money amount = 1; google.protobuf.Timestamp paid = 2; repeated string tags = 3; }`
	order, err := os.ReadFile(plainFixture("order.avsc"))
	if err != nil {
		b.Fatal(err)
	}
	for _, c := range []struct{ format, partition, file, schema, frame string }{
		{"AVRO", "orders-0", "order.avsc", string(order), "\x00\x00\x00\x00\x01"},
		{"PROTOBUF", "payments-0", "payment.proto", payment, "\x00\x00\x00\x00\x01\x00"},
	} {
		b.Run(c.format, func(b *testing.B) {
			dir := b.TempDir()
			write := func(name string, content []byte) string {
				path := filepath.Join(dir, name)
				if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
					b.Fatal(err)
				}
				return path
			}
			value := firstValue(b, plainFixture(c.partition))
			const perBatch = 500
			batchOf := func(offset int, value string) batchtest.Batch {
				return batchtest.NewBatch(int64(offset), 1e12, slices.Repeat([]batchtest.Record{batchtest.KV("k", value)}, perBatch)...)
			}
			var plainLog, framedLog []byte
			count := 0
			for ; len(plainLog) < 200e6; count += perBatch {
				plainLog, framedLog = batchOf(count, value).Append(plainLog), batchOf(count, c.frame+value).Append(framedLog)
			}
			plain, framed := DefaultOptions(), DefaultOptions()
			plain.ValueSchema.Paths = []string{write(c.file, []byte(c.schema))}
			export := fmt.Sprintf(`[{"subject":"framed-value","id":1,"schemaType":%q,"schema":%q}]`, c.format, c.schema)
			framed.Schemas = []string{write("export.json", []byte(export))}
			plainPath, framedPath := write("plain-0/"+logName, plainLog), write("framed-0/"+logName, framedLog)
			cpu := func(path string, o *Options) float64 {
				before := cpuTime()
				files, err := Run(b.Context(), storetest.Open(b, path), &recorder{Writer: io.Discard}, o)
				if err != nil || !files[0].Decoding.HasContents {
					b.Fatal("nothing was decoded:", err)
				}
				return float64(cpuTime()-before) / float64(count)
			}
			var ofPlain, ofFramed, ofFramedWithFile float64
			for b.Loop() {
				ofPlain += cpu(plainPath, &plain)
				ofFramed += cpu(framedPath, &framed)
				ofFramedWithFile += cpu(framedPath, &plain)
			}
			b.ReportMetric(ofFramedWithFile/ofFramed, "x-framed-with-file")
			b.ReportMetric(ofPlain/float64(b.N), "cpu-ns/record")
			b.ReportMetric(ofPlain/ofFramed, "x-framed")
		})
	}
}

func firstValue(b *testing.B, partition string) (value string) {
	reader := topiclog.Reader{Last: topiclog.All, Record: func(r *topiclog.Record) { value = cmp.Or(value, string(r.RawValue)) }}
	p := storetest.Open(b, partition).Targets()[0].Partition
	if err := p.View(b.Context(), func(v *logdir.View) error { return reader.Read(b.Context(), v, v.Logs()) }); err != nil || value == "" {
		b.Fatal("no value:", err)
	}
	return value
}

// BenchmarkNamedFiles dumps named logs of a partition with 10,000 segments. A running broker, for which they need views,
// should add no bytes, no opened files and no accesses, and hardly any time.
func BenchmarkNamedFiles(b *testing.B) {
	files := map[string][]byte{}
	for base := range int64(10_000) {
		files[batchtest.FileName(base, ".log")] = batchtest.OneRecord(base)
		files[batchtest.FileName(base, ".index")] = nil
		files[batchtest.FileName(base, ".timeindex")] = nil
	}
	partition := locktest.Partition(b, false, files)
	for _, broker := range []string{"stopped", "running"} {
		if broker == "running" {
			locktest.Hold(b, filepath.Dir(partition))
		}
		for _, names := range []int64{1, 1000} {
			var paths []string
			for base := range names {
				paths = append(paths, filepath.Join(partition, batchtest.FileName(base, ".log")))
			}
			b.Run(fmt.Sprintf("%s/names=%d", broker, names), func(b *testing.B) { dumpNamedFiles(b, paths) })
		}
	}
}

// BenchmarkExportAmongPartitions exports one small topic of a log dir with 5,000 partitions, so it shows what an export spends on
// finding out what it skips, repeats or lacks.
func BenchmarkExportAmongPartitions(b *testing.B) {
	var dir batchtest.LogDir
	for i := range 5000 {
		segment := batchtest.NewSegment(0, batchtest.NewBatch(0, 0, batchtest.KV("k", "v")))
		dir.Partitions = append(dir.Partitions, &batchtest.Partition{Topic: fmt.Sprint("t", i/10), Number: i % 10, Segments: []*batchtest.Segment{segment}})
	}
	path := b.TempDir()
	if err := dir.Write(path); err != nil {
		b.Fatal(err)
	}
	o := DefaultOptions()
	o.Format = Envelope
	before := cpuTime()
	for b.Loop() {
		s, err := store.Open(b.Context(), []string{path}, store.Options{Filter: logdir.Filter{Topic: "t7"}, Scope: o.Scope()})
		if err != nil {
			b.Fatal(err)
		}
		out := &recorder{Writer: io.Discard}
		if files, err := Run(b.Context(), s, out, &o); err != nil || out.failure != nil || len(files) != 10 {
			b.Fatal(err, out.failure, len(files))
		}
	}
	b.ReportMetric(float64(cpuTime()-before)/1e6/float64(b.N), "cpu-ms/op")
}

func dumpNamedFiles(b *testing.B, paths []string) {
	var accesses atomic.Int64
	var counts logdir.Counts
	ctx := logdir.WithAccessHook(b.Context(), func(string) { accesses.Add(1) })
	before := cpuTime()
	for b.Loop() {
		s, err := store.Open(ctx, paths, store.Options{Repeats: true})
		if err != nil {
			b.Fatal(err)
		}
		out := &recorder{Writer: io.Discard}
		if _, err := Run(ctx, s, out, new(DefaultOptions())); err != nil || out.failure != nil {
			b.Fatal(err, out.failure)
		}
		counts = s.FS().Counts()
	}
	b.ReportMetric(float64(cpuTime()-before)/1e6/float64(b.N), "cpu-ms/op")
	b.ReportMetric(float64(counts.Bytes), "read-B/op")
	b.ReportMetric(float64(counts.Opens), "opens/op")
	b.ReportMetric(float64(accesses.Load())/float64(b.N), "accesses/op")
}

func cpuTime() int64 {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return usage.Utime.Nano() + usage.Stime.Nano()
}

func BenchmarkExportOfSmallTransactions(b *testing.B) {
	segment := batchtest.NewSegment(0)
	for i := range int64(100_000) {
		batch := batchtest.NewBatch(2*i, 1000, batchtest.KV("key", strings.Repeat("v", 100)))
		segment.Add(batch.WithProducer(1, 0, int32(i)).WithAttributes(batchtest.AttrTransactional))
		segment.Add(batchtest.Marker(2*i+1, 1000, 1, 0, i%10 != 0, 0))
	}
	dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}}).Write(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	benchmarkSettings(b, dir, "json data", "kcat", `%o:%k:%s\n`, `%s\n`, "kcat grep=absent")
}

// BenchmarkSearchOfOffsets searches the decoded text of committed offsets, in batches of ten.
func BenchmarkSearchOfOffsets(b *testing.B) {
	const value = "\x00\x03\x00\x00\x00\x00\x00\x12\xd6\x87\x00\x00\x00\x05\x00\x00\x00\x00\x01\x74\x87\x6e\x80\x00"
	var commits []batchtest.Record
	for partition := range 10 {
		key := fmt.Sprintf("\x00\x01\x00\x0fbilling-service\x00\x06orders\x00\x00\x00%c", partition)
		commits = append(commits, batchtest.KV(key, value))
	}
	segment := batchtest.NewSegment(0)
	for offset := int64(0); len(segment.Data) < 32<<20; offset += int64(len(commits)) {
		segment.Add(batchtest.NewBatch(offset, 1000, commits...))
	}
	dir, err := (&batchtest.Partition{Topic: "__consumer_offsets", Segments: []*batchtest.Segment{segment}}).Write(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	benchmarkSettings(b, dir, "search-decoded grep=absent", "search-decoded key=absent", "grep=absent")
}

// benchmarkSettings measures dumps of a path with each of the settings for optionsOf.
func benchmarkSettings(b *testing.B, path string, all ...string) {
	for _, settings := range all {
		b.Run(settings, func(b *testing.B) {
			o := optionsOf(b, settings)
			b.ReportAllocs()
			before := cpuTime()
			for b.Loop() {
				if _, err := Run(b.Context(), storetest.Open(b, path), &recorder{Writer: io.Discard}, o); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(cpuTime()-before)/float64(b.N), "cpu-ns/op")
		})
	}
}
