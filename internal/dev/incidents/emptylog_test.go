//go:build kafka && unix

package incidents

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// TestEmptyLogs lets a broker empty the segments of two compacted topics: one by its cleaner, and the other by a recovery.
func TestEmptyLogs(t *testing.T) {
	k, p := oracle.Open(t), &page{t: t, dir: t.TempDir()}
	dir := filepath.Join(p.dir, "data")
	checkpoint := filepath.Join(dir, "cleaner-offset-checkpoint")
	uncleaned := map[string]string{"cleanup.policy": "compact", "internal.segment.bytes": "1000", "min.cleanable.dirty.ratio": "1"}
	up := k.ClusterUp(oracle.BrokerOpts{
		Format: true, Produce: records("dirty", 4), Properties: map[string]string{"log.cleaner.backoff.ms": "100"},
		Create: []oracle.Topic{{Name: "cleaned", Partitions: 1, Config: uncleaned}, {Name: "dirty", Partitions: 1, Config: uncleaned}},
	}, dir)
	// Each segment takes two records. The cleaner empties two segments, keeps the third, and removes half of the fourth.
	produceKeys(t, up, "cleaned", "aa"+"aa"+"ab"+"cc"+"d")
	up.Configure("cleaned", "min.cleanable.dirty.ratio", "0")
	oracle.Wait(t, "the cleaner has reached the active segment", func() bool {
		lines, _ := os.ReadFile(checkpoint)
		return strings.Contains(string(lines), "cleaned 0 8")
	})
	up.Stop()
	p.shell("rm -f " + dir + "/cleaned-0/*.deleted") // as the broker does after a minute
	requireEmpty(t, filepath.Join(dir, "cleaned-0", batchtest.FileName(0, ".log")))
	p.mayStart("--full", dir)
	write(t, checkpoint, nil) // as operators do if the cleaner is stuck
	p.mayStart("--full", dir)

	// The first batch of a closed segment is damaged, and an operator deletes the segment's indexes.
	segment := filepath.Join(dir, "dirty-0", batchtest.FileName(50, ""))
	log, err := os.ReadFile(segment + ".log")
	if err != nil {
		t.Fatal(err)
	}
	log[len(log)/2] ^= 1
	write(t, segment+".log", log)
	p.shell("rm " + segment + ".index " + segment + ".timeindex")
	if got := p.serves(k, dir, "dirty")["dirty-0"]; got.Records != 150 || got.EndOffset != 200 {
		t.Fatalf("a consumer gets %+v", got)
	}
	requireEmpty(t, segment+".log")
	for _, command := range []string{"sanity-check", "status --quick", "status --full"} {
		found := p.shell("kafsck " + command + " -f json " + dir + "; echo exit $?")
		if !strings.Contains(found, "records-missing") || !strings.Contains(found, "exit 3") {
			t.Errorf("%s doesn't report the 50 records:\n%s", command, found)
		}
	}
}

// produceKeys writes a batch of about 400 bytes for each letter, which is its key.
func produceKeys(t *testing.T, up *oracle.Cluster, topic, keys string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(up.Address()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for _, key := range []byte(keys) {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte{key}, Value: make([]byte, 330)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func requireEmpty(t *testing.T, log string) {
	t.Helper()
	if content, err := os.ReadFile(log); err != nil || len(content) > 0 {
		t.Fatalf("%s has %d bytes: %v", log, len(content), err)
	}
}
