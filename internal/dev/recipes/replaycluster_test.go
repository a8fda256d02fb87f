//go:build recipes

package recipes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

const orderPartitions = 3

// orderWriter writes numbered records to all partitions of the topic orders.
type orderWriter struct {
	t      *testing.T
	client *kgo.Client
	name   string
	count  int
}

func newOrderWriter(t *testing.T, address, name string, options ...kgo.Opt) *orderWriter {
	options = append(options, kgo.SeedBrokers(address), kgo.DefaultProduceTopic("orders"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	client, err := kgo.NewClient(options...)
	must(t, err)
	t.Cleanup(client.Close)
	return &orderWriter{t: t, client: client, name: name}
}

func (w *orderWriter) write(count int) {
	var records []*kgo.Record
	for range count {
		w.count++
		key, value := fmt.Appendf(nil, "customer-%d", w.count%7), fmt.Appendf(nil, "%s %d", w.name, w.count)
		records = append(records, &kgo.Record{Partition: int32(w.count % orderPartitions), Key: key, Value: value})
	}
	must(w.t, w.client.ProduceSync(w.t.Context(), records...).FirstErr())
}

func (w *orderWriter) begin() {
	must(w.t, w.client.BeginTransaction())
	w.write(12)
}

func (w *orderWriter) end(outcome kgo.TransactionEndTry) {
	must(w.t, w.client.EndTransaction(w.t.Context(), outcome))
}

// committedIn returns what a read_committed consumer gets. Kafka's own consumer counts the records.
func committedIn(t *testing.T, cluster *oracle.Cluster, topic string) map[int32][]replayedRecord {
	count := 0
	for _, served := range cluster.Read(topic) {
		count += int(served.Records)
	}
	return consumeAll(t, cluster.Address(), topic, count)
}

// Each partition has two replicas on three brokers, so no broker has them all. One broker stops early, in the middle of a
// transaction, and so lacks that abort, the later records, the DeleteRecords and the deletion of the topic.
func TestReplayOfACluster(t *testing.T) {
	const logStart = 25 // of partition 0
	top := t.TempDir()
	logDirs := []string{filepath.Join(top, "b1"), filepath.Join(top, "b2"), filepath.Join(top, "b3")}
	cluster := oracle.Open(t).ClusterUp(oracle.BrokerOpts{
		Format: true, Create: []oracle.Topic{{Name: "orders", Partitions: orderPartitions, Replicas: 2}},
		Properties: map[string]string{"transaction.state.log.replication.factor": "3", "log.segment.delete.delay.ms": "3600000"},
	}, logDirs...)
	lagging, other := 1, 2 // the first broker is the controller
	if _, err := os.Stat(filepath.Join(logDirs[lagging], "orders-0")); err != nil {
		lagging, other = other, lagging
	}

	plain := newOrderWriter(t, cluster.Address(), "plain")
	transactional := newOrderWriter(t, cluster.Address(), "transactional", kgo.TransactionalID("shop"), kgo.TransactionTimeout(15*time.Minute))
	writeRounds := func() {
		for _, outcome := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
			transactional.begin()
			plain.write(15)
			transactional.end(outcome)
		}
	}
	writeRounds()
	transactional.begin()
	cluster.StopNode(lagging)
	transactional.end(kgo.TryAbort)
	writeRounds()
	transactional.begin() // it stays open, and hides the records after it
	plain.write(15)
	cluster.DeleteRecords(map[string]int64{"orders": logStart})
	want := committedIn(t, cluster, "orders")
	if len(want) != orderPartitions || len(want[0]) >= len(want[1]) {
		t.Fatalf("the history lacks a partition or the DeleteRecords: %v", want)
	}

	// replay stops the cluster, copies its disks, and follows the recipe into a new topic.
	replay := func(topic string) map[int32][]replayedRecord {
		dir := t.TempDir()
		cluster.StopNode(other)
		cluster.StopNode(0)
		output(t, dir, "cp", "-a", top, "disks")
		cluster.LaunchNode(0)
		cluster.LaunchNode(other)
		oracle.Wait(t, "both brokers are active", func() bool { return cluster.IsActive(1) && cluster.IsActive(int32(other+1)) })
		cluster.CreateWhileDown(oracle.Topic{Name: topic, Partitions: orderPartitions})
		followReplayRecipe(t, dir, cluster.Address(), "disks/b1 disks/b2 disks/b3", strings.NewReplacer("orders-restored", topic))
		return committedIn(t, cluster, topic)
	}
	if diff := cmp.Diff(want, replay("restored")); diff != "" {
		t.Errorf("-original +replayed:\n%s", diff)
	}

	cluster.Delete("orders")
	oracle.Wait(t, "the running brokers have renamed the directories", func() bool {
		first, _ := filepath.Glob(filepath.Join(logDirs[0], "orders-?"))
		second, _ := filepath.Glob(filepath.Join(logDirs[other], "orders-?"))
		return first == nil && second == nil
	})
	if diff := cmp.Diff(want, replay("undeleted")); diff != "" {
		t.Errorf("-original +replayed after the deletion:\n%s", diff)
	}
}
