//go:build kafka && unix

package incidents

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// forgottenProducer commits three transactions in a partition of its own, and may leave a fourth open. Its coordinator
// keeps only the first of the states that it has stored.
type forgottenProducer struct {
	partition  int32
	leavesOpen bool
	statesKept int
}

func (f forgottenProducer) id() string { return fmt.Sprintf("app-%02d", f.partition) }

// write runs transactions with one record each, and returns the offset of the last record.
func (f forgottenProducer) write(ctx context.Context, address, id string, commits int, leaveOpen bool) (offset int64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.WithContext(ctx), kgo.TransactionalID(id),
		kgo.TransactionTimeout(10*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	for i := 0; i < commits || leaveOpen; i++ {
		if err := client.BeginTransaction(); err != nil {
			return 0, err
		}
		record := &kgo.Record{Topic: "pay", Partition: f.partition, Value: []byte("v")}
		if err := client.ProduceSync(ctx, record).FirstErr(); err != nil || i == commits {
			return record.Offset, err
		}
		offset = record.Offset
		if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
			return 0, err
		}
	}
	return offset, nil
}

// For every state that a coordinator can fall back to, status names exactly the producers that a real broker locks
// out. A new transactional id and the printed abort then bring their records to consumers.
func TestLockedOutProducers(t *testing.T) {
	const commits = 3
	const states = 1 + 3*commits // Empty, and then Ongoing, PrepareCommit and CompleteCommit
	var producers []forgottenProducer
	for kept := 1; kept <= states; kept++ {
		for _, open := range []bool{false, true} {
			producers = append(producers, forgottenProducer{int32(len(producers)), open, kept})
		}
	}
	k := oracle.Open(t)
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	p := &page{t: t, dir: t.TempDir()}
	dir := filepath.Join(p.dir, "data")
	up := k.ClusterUp(oracle.BrokerOpts{Format: true, Create: []oracle.Topic{{Name: "pay", Partitions: 2 * states}}}, dir)
	lastOffsets := make([]int64, len(producers))
	forAll := func(limit time.Duration, do func(context.Context, forgottenProducer)) {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		var all sync.WaitGroup
		for _, f := range producers {
			all.Go(func() { do(ctx, f) })
		}
		all.Wait()
	}
	forAll(2*time.Minute, func(ctx context.Context, f forgottenProducer) {
		var err error
		if lastOffsets[f.partition], err = f.write(ctx, up.Address(), f.id(), commits, f.leavesOpen); err != nil {
			t.Errorf("%+v: %v", f, err)
		}
	})
	oracle.Wait(t, "all markers are written", func() bool {
		return !strings.Contains(p.shell("kafsck transactions --coordinator data"), "PrepareCommit")
	})
	up.Stop()
	forgetStates(p, dir, producers)

	status := p.shell("kafsck status --format json data")
	lockedOut := regexp.MustCompile(`"lockedOutProducers":\[.*?\}\]`) // other fields name producers too
	isNamed := func(f forgottenProducer) bool {
		return strings.Contains(lockedOut.FindString(status), `"transactionalId":"`+f.id()+`"`)
	}
	up = k.ClusterUp(oracle.BrokerOpts{}, dir)
	// Those that should work go first, so that the coordinator is ready when the others get their short time.
	for _, round := range []struct {
		named bool
		limit time.Duration
	}{{false, 2 * time.Minute}, {true, 5 * time.Second}} {
		forAll(round.limit, func(ctx context.Context, f forgottenProducer) {
			if isNamed(f) != round.named {
				return
			}
			// A broker may also drop the record as a duplicate, and answer with an old offset.
			offset, err := f.write(ctx, up.Address(), f.id(), 1, false)
			if works := err == nil && offset > lastOffsets[f.partition]; works == round.named {
				t.Errorf("%+v: named is %v, but it wrote offset %d: %v", f, round.named, offset, err)
			}
		})
	}

	stuck := producers[3] // its coordinator waits for a marker that the partition refuses
	if status = p.shell("kafsck status --format json data"); !isNamed(stuck) {
		t.Error("beside the running broker, status doesn't name", stuck.id())
	}
	written, err := stuck.write(t.Context(), up.Address(), "renamed", 1, false)
	if err != nil {
		t.Fatal(err)
	}
	advice := p.shell("kafsck transactions --topic pay --partition 3 data 2>&1")
	p.find(advice, `("app-03" is locked out, abort)`)
	abort := regexp.MustCompile(`kafka-transactions\.sh .* abort .*`).FindString(advice)
	p.shell(strings.ReplaceAll(abort, "HOST:PORT", up.Address()))
	from := map[string]map[int32]kgo.Offset{"pay": {stuck.partition: kgo.NewOffset().At(lastOffsets[stuck.partition])}}
	consumer, err := kgo.NewClient(kgo.SeedBrokers(up.Address()), kgo.ConsumePartitions(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var got []*kgo.Record
	for len(got) == 0 && ctx.Err() == nil {
		got = consumer.PollFetches(ctx).Records()
	}
	if len(got) != 1 || got[0].Offset != written {
		t.Errorf("a consumer gets %d records instead of the one at offset %d", len(got), written)
	}
}

// forgetStates leaves __transaction_state as a power cut would if each producer had a coordinator of its own.
func forgetStates(p *page, logDir string, producers []forgottenProducer) {
	p.shell("cd data && rm .kafka_cleanshutdown __transaction_state-*/*index __transaction_state-*/*.snapshot")
	write(p.t, filepath.Join(logDir, "recovery-point-offset-checkpoint"), []byte("0\n0\n"))
	logs, _ := filepath.Glob(filepath.Join(logDir, "__transaction_state-*", "*.log"))
	seen := make([]int, len(producers))
	for _, path := range logs {
		rest, err := os.ReadFile(path)
		if err != nil {
			p.t.Fatal(err)
		}
		var kept [][]byte
		for len(rest) > 0 {
			batch := rest[:12+binary.BigEndian.Uint32(rest[8:])]
			rest = rest[len(batch):]
			for i, f := range producers {
				if bytes.Contains(batch, []byte(f.id())) && seen[i] < f.statesKept {
					seen[i]++
					binary.BigEndian.PutUint64(batch, uint64(len(kept)))
					kept = append(kept, batch)
				}
			}
		}
		write(p.t, path, bytes.Join(kept, nil))
	}
}
