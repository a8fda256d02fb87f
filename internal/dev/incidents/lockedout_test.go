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
	"slices"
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

// restart lets several instances of the producer follow each other. Each but the last leaves a transaction open,
// which the coordinator must abort before the next one can write.
func (f forgottenProducer) restart(ctx context.Context, address string, instances int) error {
	for i := range instances {
		if _, err := f.write(ctx, address, f.id(), 1, i < instances-1); err != nil {
			return err
		}
	}
	return nil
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
	up := k.ClusterUp(oracle.BrokerOpts{Format: true, Create: []oracle.Topic{{Name: "pay", Partitions: 2*states + 1}}}, dir)
	lastOffsets := make([]int64, len(producers))
	ctx, cancel := context.WithTimeout(t.Context(), 2*oracle.Patience)
	defer cancel()
	forAll := func(do func(forgottenProducer)) {
		var all sync.WaitGroup
		for _, f := range producers {
			all.Go(func() { do(f) })
		}
		all.Wait()
	}
	forAll(func(f forgottenProducer) {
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
	try := func(ctx context.Context, named bool) {
		forAll(func(f forgottenProducer) {
			if isNamed(f) != named {
				return
			}
			// A broker may also drop the record as a duplicate, and answer with an old offset.
			offset, err := f.write(ctx, up.Address(), f.id(), 1, false)
			if works := err == nil && offset > lastOffsets[f.partition]; works == named {
				t.Errorf("%+v: named is %v, but it wrote offset %d: %v", f, named, offset, err)
			}
		})
	}
	try(ctx, false)
	// A producer that is locked out may retry forever. It gets as long as a healthy one needs for ten times the work.
	whileHealthyWorks, giveUp := context.WithCancel(ctx)
	var healthy sync.WaitGroup
	healthy.Go(func() {
		defer giveUp()
		if err := (forgottenProducer{partition: 2 * states}).restart(ctx, up.Address(), 10); err != nil {
			t.Error("the healthy producer:", err)
		}
	})
	try(whileHealthyWorks, true)
	healthy.Wait()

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
		if len(kept) > 0 { // zeros begin inside the next batch
			torn := slices.Clone(kept[0])
			binary.BigEndian.PutUint64(torn, uint64(len(kept)))
			clear(torn[70:])
			kept = append(kept, torn, make([]byte, 300))
		}
		write(p.t, path, bytes.Join(kept, nil))
	}
}
