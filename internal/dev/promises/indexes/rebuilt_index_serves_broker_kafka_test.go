//go:build kafka && unix

package indexes

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

var writeExample = flag.Bool("write-example", false, "replace testdata/example with the log dir of TestCorruptIndexIsRebuiltForTheBroker")

// garbageIndex has an entry below every offset, which points past the log.
var garbageIndex = []byte("\x9b\x11\x8e\x10\x0c\xa1\x4c\x04\xf9\x50\x38\xb7\xa1\x57\xb2\x1e\xff\x00\xb8\x1c" +
	"\x44\x3c\x54\xe6\x78\x9f\xb0\x02\x77\xb3\x26\xda\xfb\x26\x79\x7d\xde\x30\xa5\x43")

const ordersEach = 300

// The main job: kafsck names a corrupt index, and its advice gives the file that the
// broker itself would rebuild.
func TestCorruptIndexIsRebuiltForTheBroker(t *testing.T) {
	k := oracle.Open(t)
	root := filepath.Join(t.TempDir(), "data")
	want := writeOrders(t, k, root)
	victim := filetest.Nth(t, root, "orders-0/*.index", 1)
	filetest.Overwrite(t, root, victim, garbageIndex)
	if *writeExample {
		example := filepath.Join(fixture.Root(), "example")
		if err := errors.Join(os.RemoveAll(example), os.CopyFS(example, os.DirFS(root))); err != nil {
			t.Fatal(err)
		}
		t.Skip("the example is written")
	}
	brokers := withoutRepair(t, k, root, victim)

	before, err := fixture.HashTree(root)
	if err != nil {
		t.Fatal(err)
	}
	said, _, code := cmdtest.Run(t, root)
	if code != cmdtest.ExitDamage || !regexp.MustCompile(`orders-0.*index`).Match(said) {
		t.Fatalf("exit %d\n%s", code, said)
	}
	next := regexp.MustCompile(`(?m)^next: .*?kafsck ((?:rebuild-index|repair) .*)$`)
	for i := 0; i < 2 && next.Match(said); i++ { // a plan may come first
		said, _, code = cmdtest.Run(t, strings.Fields(string(next.FindSubmatch(said)[1]))...)
	}
	if ours, err := os.ReadFile(filepath.Join(root, victim)); code != cmdtest.ExitOK || err != nil || !bytes.Equal(ours, brokers) {
		t.Fatalf("exit %d, %v: the index is %x, the broker's %x\n%s", code, err, ours, brokers, said)
	}
	after, err := fixture.HashTree(root)
	if err != nil {
		t.Fatal(err)
	}
	for name, sum := range before {
		if info, err := os.Stat(filepath.Join(root, name)); err != nil || !info.IsDir() && name != victim && after[name] != sum {
			t.Errorf("%s has changed", name)
		}
	}
	if said, _, code := cmdtest.Run(t, root); code != cmdtest.ExitOK {
		t.Errorf("exit %d\n%s", code, said)
	}
	got := k.BrokerCheck(root, oracle.BrokerOpts{Topics: []string{"orders"}})
	for _, name := range []string{"orders-0", "orders-1"} {
		if p := got.Partitions[name]; p.Records != ordersEach || p.Digest != want[name].Digest {
			t.Errorf("%s: %+v, want %+v", name, p, want[name])
		}
	}
}

// withoutRepair shows on a copy that a broker does what sanity-check says of corrupt
// indexes. It returns the index that the broker builds in place of victim.
func withoutRepair(t *testing.T, k *oracle.Client, original, victim string) []byte {
	root := t.TempDir()
	if err := errors.Join(os.CopyFS(root, os.DirFS(original)), os.Remove(filepath.Join(root, victim))); err != nil {
		t.Fatal(err)
	}
	filetest.Overwrite(t, root, filetest.Nth(t, root, "orders-1/*.index", 1), garbageIndex)
	filetest.Overwrite(t, root, filetest.Nth(t, root, "recent-0/*.timeindex", 0), make([]byte, 120))
	doomed := filepath.Join(root, filetest.Nth(t, root, "recent-0/*.log", 0))
	said, _, _ := cmdtest.Run(t, "sanity-check", "-f", "json", root)
	skipped := regexp.MustCompile(`lookups of offsets (\d+) to (\d+) [^"]*consumers skip`).FindSubmatch(said)
	if skipped == nil || !bytes.Contains(said, []byte(`"timeindex-preallocated","severity":"error"`)) {
		t.Fatalf("%s", said)
	}
	first, _ := strconv.ParseInt(string(skipped[1]), 10, 64)
	last, _ := strconv.ParseInt(string(skipped[2]), 10, 64)

	broker := k.ClusterUp(oracle.BrokerOpts{Topics: []string{"orders"},
		Properties: map[string]string{"log.initial.task.delay.ms": "0", "log.retention.check.interval.ms": "100"}}, root)
	defer broker.Kill()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		if _, err := os.Stat(doomed); err != nil {
			break
		}
	}
	served := broker.Read("orders", "recent")
	for name, want := range map[string]int64{"orders-1": ordersEach - (last - first + 1), "recent-0": 0, "recent-1": ordersEach} {
		if got := served[name].Records; got != want {
			t.Errorf("%s: a consumer gets %d records, not %d", name, got, want)
		}
	}
	rebuilt, err := os.ReadFile(filepath.Join(root, victim))
	if err != nil || len(rebuilt) == 0 {
		t.Fatalf("the broker's own index: %x, %v", rebuilt, err)
	}
	return rebuilt
}

// writeOrders lets a broker write a log dir, and returns what it serves.
func writeOrders(t *testing.T, k *oracle.Client, root string) map[string]oracle.Served {
	topics := []oracle.Topic{{Name: "orders", Partitions: 2,
		Config: map[string]string{"index.interval.bytes": "1024", "retention.ms": "-1", "internal.segment.bytes": "12000"}}}
	if !*writeExample {
		topics = append(topics, oracle.Topic{Name: "recent", Partitions: 2, Config: map[string]string{"retention.ms": "604800000"}})
	}
	broker := k.ClusterUp(oracle.BrokerOpts{Format: true, Create: topics}, root)
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	var records []*kgo.Record
	for i := range 2 * ordersEach {
		item := []string{"lamp", "chair", "kettle", "book", "rug"}[i%5]
		for _, topic := range topics {
			records = append(records, &kgo.Record{Topic: topic.Name, Partition: int32(i % 2), Key: fmt.Appendf(nil, "order-%d", 1000+i),
				Value: fmt.Appendf(nil, `{"order":%d,"item":%q,"quantity":%d,"status":"paid"}`, 1000+i, item, 1+i%3)})
		}
	}
	for some := range slices.Chunk(records, 8) {
		if err := producer.ProduceSync(t.Context(), some...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	producer.Close()
	served := broker.Read("orders")
	broker.Stop()
	trimMetadataIndexes(t, root)
	return served
}

// trimMetadataIndexes cuts the 20 MiB of zeros that the metadata log keeps at a clean stop.
func trimMetadataIndexes(t *testing.T, root string) {
	for _, kind := range []indexfile.Kind{indexfile.Offset, indexfile.Time} {
		name := filetest.Nth(t, root, "__cluster_metadata-0/*"+kind.Suffix(), 0)
		data, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		used, size := len(bytes.TrimRight(data, "\x00")), kind.EntrySize()
		filetest.Overwrite(t, root, name, data[:(used+size-1)/size*size])
	}
}
