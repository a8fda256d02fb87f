//go:build kafka && linux

package matrix

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/raw"
)

// Real brokers serve the records of a cut and of a redacted fixture, and their cleaner keeps the same offsets of a
// redacted log as of the original.
func TestBrokersWorkWithFixtures(t *testing.T) {
	for _, b := range slices.DeleteFunc(slices.Clone(brokers), func(b broker) bool { return b.zooKeeper }) {
		t.Run(b.name, func(t *testing.T) {
			j := b.install(t)
			s := &story{T: t, jvm: j, home: j.newHome(t)}
			newPartition := func(topic string) *partition {
				return &partition{t: t, topic: topic, dir: s.home + "/data/" + topic + "-0"}
			}
			source, cut, redacted := newPartition("source"), newPartition("cut"), newPartition("redacted")
			compacted, redactedCompacted := newPartition("compacted"), newPartition("redacted-compacted")
			copies := []*partition{cut, redacted, compacted, redactedCompacted}

			s.start("writing the source", func(w *workload) {
				for _, p := range append(copies, source) {
					policy := "delete"
					if p == compacted || p == redactedCompacted {
						policy = "compact"
					}
					createTopic(w.ctx, t, w.client, p.topic, policy, 1)
				}
				source.end = writeSecrets(w, source.topic)
				source.records = w.consume([]*partition{source})[source]
			})

			// The range begins in an aborted transaction, and ends in a committed one.
			const first, last = 30, 3*roundOffsets + 10
			rangeFlag := fmt.Sprintf("--records=%d-%d", first, last)
			s.installFixture(source, cut, rangeFlag)
			s.installFixture(source, redacted, rangeFlag, "--redact")
			s.installFixture(source, compacted, "--segment-bytes=1")
			s.installFixture(source, redactedCompacted, "--segment-bytes=1", "--redact")
			cut.end, redacted.end = last, last
			compacted.end, redactedCompacted.end = source.end, source.end

			s.start("reading the fixtures", func(w *workload) {
				w.configureTopics([]string{compacted.topic, redactedCompacted.topic}, "min.compaction.lag.ms", "0")
				w.must("the cleaner gets through", func() error {
					for _, p := range []*partition{compacted, redactedCompacted} {
						if raw.Noted(p.dir, raw.CleanerOffsets) < p.end {
							return fmt.Errorf("it hasn't reached the end of %s", p)
						}
					}
					return nil
				})
				served := w.consume(copies)
				want := maps.Clone(source.records)
				maps.DeleteFunc(want, func(offset int64, _ string) bool { return offset < first || offset > last })
				if len(want) == 0 || !maps.Equal(served[cut], want) {
					t.Errorf("the cut has\n%v, want\n%v", served[cut], want)
				}
				requireRedacted(t, served[redacted], want)
				requireRedacted(t, served[redactedCompacted], served[compacted])
				if len(served[compacted]) > len(source.records)/2 {
					t.Errorf("the cleaner has kept %d of %d records", len(served[compacted]), len(source.records))
				}
			})
		})
	}
}

// roundOffsets is how many offsets writeSecrets uses for each codec: two transactions of 20 records and a marker.
const roundOffsets = 2 * 21

// writeSecrets writes a committed and an aborted transaction in each codec, with keys of several lengths that repeat.
// It returns the offset of one more record after them.
func writeSecrets(w *workload, topic string) (last int64) {
	random := rand.New(rand.NewPCG(1, 2))
	codecs := []kgo.CompressionCodec{kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()}
	for _, codec := range codecs {
		producer := w.connect(kgo.TransactionalID("secrets"), kgo.ProducerBatchCompression(codec))
		for _, ending := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
			check(w.t, producer.BeginTransaction())
			var records []*kgo.Record
			for range 20 {
				key := strings.Repeat(fmt.Sprint(random.IntN(8)), 1+random.IntN(3)*9)
				r := &kgo.Record{Topic: topic, Key: []byte(key), Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte("SECRET")}}}
				if isTombstone := random.IntN(10) == 0; !isTombstone {
					r.Value = []byte(strings.Repeat("SECRET", 1+random.IntN(2000))) // a batch takes several blocks
				}
				records = append(records, r)
			}
			check(w.t, producer.ProduceSync(w.ctx, records...).FirstErr())
			check(w.t, producer.EndTransaction(w.ctx, ending))
		}
		producer.Close()
	}
	// The last marker may be written after EndTransaction has returned. A new producer waits for it.
	successor := w.connect(kgo.TransactionalID("secrets"))
	defer successor.Close()
	_, _, err := successor.ProducerID(w.ctx)
	check(w.t, err)
	r, err := w.client.ProduceSync(w.ctx, &kgo.Record{Topic: topic, Key: []byte("last"), Value: []byte("SECRET")}).First()
	check(w.t, err)
	return r.Offset
}

// installFixture replaces a partition by what salvage makes of the source. Only its topic id stays.
func (s *story) installFixture(source, p *partition, flags ...string) {
	out := scratch(s.T) + "/out"
	if said, exit := kafsck(s.T, append([]string{"salvage", source.dir, "--as", p.String(), "--out-dir", out}, flags...)...); exit != 0 {
		s.Fatalf("salvage %v exits with %d:\n%s", flags, exit, said)
	}
	written := filepath.Join(out, p.String())
	check(s.T, os.Rename(p.dir+"/partition.metadata", written+"/partition.metadata"))
	check(s.T, os.RemoveAll(p.dir))
	check(s.T, os.Rename(written, p.dir))
	handOver(s.T, p.dir)
}

func requireRedacted(t *testing.T, redacted, original map[int64]string) {
	t.Helper()
	got, want := slices.Sorted(maps.Keys(redacted)), slices.Sorted(maps.Keys(original))
	if !slices.Equal(got, want) {
		t.Errorf("the redacted log has the offsets\n%v, and the original\n%v", got, want)
	}
	for offset, record := range redacted {
		if strings.Contains(record, "SECRET") {
			t.Errorf("offset %d isn't redacted", offset)
		}
	}
}
