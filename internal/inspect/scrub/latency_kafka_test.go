//go:build kafka

package scrub

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// BenchmarkProduceBeside measures how long a broker takes to acknowledge a record,
// with and without a scrub of other logs on the same disk:
//
//	go test -tags kafka ./internal/inspect/scrub -run xxx -bench Beside -benchtime 20s
func BenchmarkProduceBeside(b *testing.B) {
	const size, rate = 1 << 30, 50_000_000
	old := filepath.Join(b.TempDir(), "data")
	if err := os.MkdirAll(filepath.Join(old, "old-0"), 0o755); err != nil {
		b.Fatal(err)
	}
	f, err := os.Create(filepath.Join(old, "old-0", batchtest.FileName(0, ".log")))
	if err != nil {
		b.Fatal(err)
	}
	if _, err := batchtest.Uniform(size, 16<<10, batchtest.None).WriteTo(f); err != nil || f.Close() != nil {
		b.Fatal(err)
	}
	broker := oracle.Open(b).BrokerUp(b.TempDir(), oracle.BrokerOpts{Format: true, Create: []oracle.Topic{{Name: "t", Partitions: 1}}})
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Address), kgo.DefaultProduceTopic("t"), kgo.ProducerLinger(0))
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	produce := func(b *testing.B) {
		var took []time.Duration
		for b.Loop() {
			began := time.Now()
			if err := client.ProduceSync(b.Context(), kgo.SliceRecord(make([]byte, 1000))).FirstErr(); err != nil {
				b.Fatal(err)
			}
			took = append(took, time.Since(began))
		}
		slices.Sort(took)
		b.ReportMetric(took[len(took)/2].Seconds()*1000, "p50-ms")
		b.ReportMetric(took[len(took)*99/100].Seconds()*1000, "p99-ms")
	}
	b.Run("alone", produce)
	b.Run("scrub", func(b *testing.B) {
		ctx, stop := context.WithCancel(b.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			for ctx.Err() == nil {
				again(ctx, b, old, rate)
			}
		}()
		produce(b)
		stop()
		<-done
	})
}

// again verifies a whole log dir once more.
func again(ctx context.Context, b *testing.B, dir string, rate int64) {
	s := storetest.With(b, store.Options{Rate: rate}, dir)
	_, err := Run(ctx, s, Options{
		State: b.TempDir(), Every: time.Nanosecond, Bytes: 1 << 40,
		Verified: func(*Verified) error { return nil }, Findings: func([]finding.Finding) error { return nil }, ReportIfError: func(err error) { b.Error(err) },
	})
	if err != nil && ctx.Err() == nil {
		b.Error(err)
	}
}
