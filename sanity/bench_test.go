package sanity

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// BenchmarkCheck checks a log of 32 MiB whose batches of 16 KiB compress to a
// half, on one core.
func BenchmarkCheck(b *testing.B) {
	log := batchtest.Uniform(32<<20, 16<<10, batchtest.Lz4)
	dir := filepath.Join(b.TempDir(), "bench-0")
	if err := os.Mkdir(dir, 0o755); err != nil {
		b.Fatal(err)
	}
	offsets, times := log.RebuiltIndexes(4096)
	f, err := os.Create(filepath.Join(dir, logFile))
	if err != nil {
		b.Fatal(err)
	}
	if _, err := log.WriteTo(f); err != nil {
		b.Fatal(err)
	}
	if err := f.Close(); err != nil {
		b.Fatal(err)
	}
	for name, data := range map[string][]byte{
		idxFile: batchtest.AppendIndex(nil, 0, offsets...), timeFile: batchtest.AppendTimeIndex(nil, 0, times...),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			b.Fatal(err)
		}
	}
	for _, depth := range []struct {
		name  string
		depth Depth
	}{{"checksums", Checksums}, {"records", Records}} {
		b.Run(depth.name, func(b *testing.B) {
			targets := resolve(b, dir)
			b.SetBytes(log.Size())
			b.ReportAllocs()
			for b.Loop() {
				summary, err := checkTargets(context.Background(), targets, Options{Depth: depth.depth}, func(f *finding.Finding) error {
					if f.Severity > finding.Info {
						b.Fatalf("%s", f.AppendJSON(nil))
					}
					return nil
				})
				if err != nil || summary.Batches != log.Len() {
					b.Fatalf("%d batches of %d, %v", summary.Batches, log.Len(), err)
				}
			}
		})
	}
}

// BenchmarkCheckOffsetCommits checks 32 MiB of commits in batches of ten, on one core. Only the name of the topic
// decides whether their keys and values are decoded.
func BenchmarkCheckOffsetCommits(b *testing.B) {
	const key = "\x00\x01" + "\x00\x0fbilling-service" + "\x00\x06orders" + "\x00\x00\x00\x07"
	value := append([]byte{0, 3}, make([]byte, 22)...) // version 3: offset, leader epoch, empty metadata, timestamp
	commits := slices.Repeat([]batchtest.Record{{Key: []byte(key), Value: value}}, 10)
	var log []byte
	for offset := int64(0); len(log) < 32<<20; offset += int64(len(commits)) {
		log = batchtest.NewBatch(offset, zoo.At, commits...).Append(log)
	}
	for _, topic := range []string{"ordinary", "__consumer_offsets"} {
		file := filepath.Join(b.TempDir(), topic+"-0", logFile)
		if err := errors.Join(os.Mkdir(filepath.Dir(file), 0o755), os.WriteFile(file, log, 0o644)); err != nil {
			b.Fatal(err)
		}
		b.Run(topic, func(b *testing.B) {
			targets := resolve(b, file)
			b.SetBytes(int64(len(log)))
			b.ReportAllocs()
			for b.Loop() {
				if summary, err := checkTargets(b.Context(), targets, Options{}, nil); err != nil || summary.Errors > 0 {
					b.Fatalf("%d errors, %v", summary.Errors, err)
				}
			}
		})
	}
}
