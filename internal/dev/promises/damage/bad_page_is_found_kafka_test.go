//go:build kafka && linux

package damage

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// fineRecords fill more than two segments, each with an index of three pages.
const fineRecords = 3000

// The main job on a broker that is too large to be read whole: kafsck finds one bad page
// without a flag, and its advice mends it without reading another partition.
func TestBadPageOfALargeBroker(t *testing.T) {
	k := oracle.Open(t)
	root := filepath.Join(t.TempDir(), "data")
	writeLarge(t, k, root)
	victim := filetest.Nth(t, root, "fine-0/*.index", 1)
	intact, err := os.ReadFile(filepath.Join(root, victim))
	if err != nil || len(intact) < 8192+256 {
		t.Fatalf("an index of %d bytes: %v", len(intact), err)
	}
	spoiled := bytes.Clone(intact)
	_, _ = rand.NewChaCha8([32]byte{}).Read(spoiled[4096:8192])
	filetest.Overwrite(t, root, victim, spoiled)

	said, _, code := cmdtest.Run(t, root)
	next := regexp.MustCompile(`(?m)^next: kafsck (rebuild-index .*)$`).FindSubmatch(said)
	if code != cmdtest.ExitDamage || next == nil || !regexp.MustCompile(`fine-0 +wrong \.index`).Match(said) || bytes.Contains(said, []byte("read: all")) {
		t.Fatalf("exit %d\n%s", code, said)
	}
	readOthers := watchReads(t, filepath.Join(root, "bulk-0"))
	if said, _, code := cmdtest.Run(t, strings.Fields(string(next[1]))...); code != cmdtest.ExitOK || readOthers() {
		t.Fatalf("exit %d, or it has read the other partition\n%s", code, said)
	}
	// Only the topic's own interval gives the broker's index again.
	if rebuilt, err := os.ReadFile(filepath.Join(root, victim)); err != nil || !bytes.Equal(rebuilt, intact) {
		t.Errorf("%d bytes, and the broker wrote %d: %v", len(rebuilt), len(intact), err)
	}
	if said, _, code := cmdtest.Run(t, root); code != cmdtest.ExitOK || !readOthers() {
		t.Errorf("exit %d, or it hasn't read the other partition\n%s", code, said)
	}

	broker := k.ClusterUp(oracle.BrokerOpts{Topics: []string{"fine"}}, root)
	defer broker.Kill()
	expectRecords(t, broker.Address(), 0, fineRecords)
	base := logdir.ParseName(filepath.Base(victim)).BaseOffset
	for at := 4096 - 64; at < 8192+64; at += 384 {
		expectRecords(t, broker.Address(), base+int64(binary.BigEndian.Uint32(intact[at:])), 20)
	}
}

// writeLarge lets a broker write more than the 256 MiB that status reads in full. Each batch
// has one record.
func writeLarge(t *testing.T, k *oracle.Client, root string) {
	broker := k.ClusterUp(oracle.BrokerOpts{Format: true, Create: []oracle.Topic{
		{Name: "fine", Partitions: 1, Config: map[string]string{"index.interval.bytes": "512", "segment.bytes": "1048576"}},
		{Name: "bulk", Partitions: 1},
	}}, root)
	produce := func(topic string, count, size int) {
		producer, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.DefaultProduceTopic(topic),
			kgo.ProducerBatchMaxBytes(int32(size+200)), kgo.ProducerBatchCompression(kgo.NoCompression()))
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		records, value := make([]*kgo.Record, count), make([]byte, size)
		for i := range records {
			records[i] = kgo.SliceRecord(value)
		}
		if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	produce("fine", fineRecords, 700)
	produce("bulk", 300, 900_000)
	broker.Stop()
}

// expectRecords checks that a consumer of fine-0 gets so many records from an offset on, without a gap.
func expectRecords(t *testing.T, address string, from, records int64) {
	t.Helper()
	consumer, err := kgo.NewClient(kgo.SeedBrokers(address),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"fine": {0: kgo.NewOffset().At(from)}}))
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	for due := from; due < from+records; {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("from offset %d, at %d: %v", from, due, err)
		}
		for r := range fetches.RecordsAll() {
			if r.Offset != due {
				t.Fatalf("from offset %d: got %d instead of %d", from, r.Offset, due)
			}
			due++
		}
	}
}

// watchReads returns a function that reports whether a log in dir was read since its last call.
func watchReads(t *testing.T, dir string) func() bool {
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	if _, err := unix.InotifyAddWatch(fd, dir, unix.IN_ACCESS); err != nil {
		t.Fatal(err)
	}
	return func() bool {
		events := make([]byte, 1<<20)
		n, _ := unix.Read(fd, events) // fails if nothing was read
		return bytes.Contains(events[:max(n, 0)], []byte(".log\x00"))
	}
}
