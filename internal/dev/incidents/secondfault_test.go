//go:build kafka && unix

package incidents

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// Each topic of TestYesStaysTrue has a twin, which gets the same damage only after kafsck has run. The twin shows what a plain
// start does.
const (
	emptiedLog  = "emptied"   // a follower's active log is emptied after a clean shutdown
	twoFaults   = "twofaults" // a follower has a torn end, and wrong indexes in a closed segment
	zeroedBatch = "zeroed"    // the only replica ends in a damaged batch of an open transaction
	purgedTxn   = "purged"    // the only replica has lost the marker of a transaction whose records are purged
)

func twinOf(topic string) string { return topic + "-plain" }

func withTwins(topics ...string) (all []string) {
	for _, topic := range topics {
		all = append(all, topic, twinOf(topic))
	}
	return all
}

// thirdBroker is a cluster whose third broker is stopped and damaged, while the others run.
type thirdBroker struct {
	*page
	up     *oracle.Cluster
	ledger *oracle.Ledger
	logDir string
}

// TestYesStaysTrue follows the advice of status until it says yes, and then lets the damaged replicas lead.
func TestYesStaysTrue(t *testing.T) {
	k, base := oracle.Open(t), t.TempDir()
	b := &thirdBroker{page: &page{t: t, dir: base}, logDir: filepath.Join(base, "c")}
	b.up = k.ClusterUp(oracle.BrokerOpts{Format: true, Properties: map[string]string{
		"transaction.state.log.replication.factor":      "3",
		"log.initial.task.delay.ms":                     "100",
		"log.retention.check.interval.ms":               "500",
		"replica.high.watermark.checkpoint.interval.ms": "200",
		// A checkpointed log start would make startup delete the snapshot with the purged transaction.
		"log.flush.start.offset.checkpoint.interval.ms": "3600000",
	}}, filepath.Join(base, "a"), filepath.Join(base, "b"), b.logDir)
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	b.create([]int32{1, 2, 3}, "1000000", emptiedLog)
	b.create([]int32{1, 2, 3}, "6000", twoFaults)
	b.ledger = b.up.NewLedger()
	b.ledger.Write(4, withTwins(emptiedLog, twoFaults)...)
	b.up.AwaitInSync()

	b.afterCleanShutdown()
	b.afterCrash() // the clean shutdown has moved the recovery point past the closed segments
}

func (b *thirdBroker) create(replicas []int32, segmentBytes string, topics ...string) {
	placement := oracle.Placement{}
	for _, topic := range withTwins(topics...) {
		placement[topic] = replicas
	}
	b.up.CreateOn(placement, map[string]string{"internal.segment.bytes": segmentBytes, "index.interval.bytes": "500"})
}

func (b *thirdBroker) replica(topic string) string { return filepath.Join(b.logDir, topic+"-0") }

func (b *thirdBroker) emptyActiveLog(topic string) { write(b.t, newest(b.t, b.replica(topic)), nil) }

func (b *thirdBroker) afterCleanShutdown() {
	b.up.StopNode(2)
	b.restartWith(map[string]func(string){emptiedLog: b.emptyActiveLog})

	isRefusal := func(line string) bool {
		return strings.Contains(line, "InvalidOffsetException") && strings.Contains(line, twinOf(emptiedLog))
	}
	oracle.Wait(b.t, "after a plain start, the follower can't append", func() bool { return slices.ContainsFunc(b.up.Warnings(2), isRefusal) })
	b.up.Delete(twinOf(emptiedLog))
	b.up.AwaitInSync()
	b.up.Move(emptiedLog, 3, 1, 2)
	b.ledger.Check(emptiedLog)
}

func (b *thirdBroker) afterCrash() {
	b.create([]int32{3}, "1000", zeroedBatch, purgedTxn)
	producer := b.writeTransactions()
	b.up.KillNode(2)
	b.restartWith(map[string]func(string){twoFaults: b.tearAndSpoilIndexes, zeroedBatch: b.zeroLastBytes, purgedTxn: b.emptyActiveLog})
	b.up.AwaitInSync()

	b.up.MoveAll(oracle.Placement{twoFaults: {3, 1, 2}, twinOf(twoFaults): {3, 1, 2}})
	b.ledger.Check(twoFaults)
	harm := b.ledger.Differences(twinOf(twoFaults))
	if b.t.Log("after a plain start: ", harm); harm == nil {
		b.t.Error("a plain start does as well as the repair of the indexes")
	}

	const oldEnd = 2 // of all these logs
	written := map[string]int64{}
	for _, topic := range withTwins(zeroedBatch, purgedTxn) {
		written[topic] = b.appendRecord(topic)
	}
	if err := producer.EndTransaction(b.t.Context(), kgo.TryAbort); err != nil {
		b.t.Fatal(err)
	}
	for _, topic := range []string{zeroedBatch, purgedTxn} {
		oracle.Wait(b.t, "a read_committed consumer gets just the new record of "+topic, func() bool {
			served := b.up.Read(topic)[topic+"-0"]
			return served.Records == 1 && *served.LastOffset == written[topic]
		})
		if repaired, plain := written[topic], written[twinOf(topic)]; repaired < oldEnd || plain >= oldEnd {
			b.t.Errorf("%s: a new record has the offset %d after the repair, and %d after a plain start", topic, repaired, plain)
		}
	}
}

// restartWith damages the stopped broker, follows the advice, damages the twins likewise, and starts the broker.
func (b *thirdBroker) restartWith(damage map[string]func(topic string)) {
	b.ledger.Write(1, withTwins(twoFaults)...) // acknowledged only once the others have dropped the broker
	for topic, harm := range damage {
		harm(topic)
	}
	b.shell("kafka-topics.sh --bootstrap-server " + b.up.Address() + " --describe > topics.txt")
	b.followUntilYes("--leaders topics.txt " + b.logDir)
	for topic, harm := range damage {
		harm(twinOf(topic))
	}
	b.up.LaunchNode(2)
}

// followUntilYes runs the commands that status advises. There must be at least one.
func (b *thirdBroker) followUntilYes(args string) {
	const mostCommands = 3
	for commands := range mostCommands + 1 {
		var status struct{ Start, Command string }
		lines := strings.Split(strings.TrimSpace(b.shell("kafsck status --format json "+args)), "\n")
		if err := json.Unmarshal([]byte(lines[len(lines)-1]), &status); err != nil {
			b.t.Fatal(err)
		}
		if status.Start == "yes" && commands > 0 {
			return
		}
		if status.Start == "yes" || status.Command == "" {
			b.t.Fatal("status advises no repair")
		}
		b.shell(strings.ReplaceAll(status.Command, "OUT", filepath.Join(b.t.TempDir(), "kept")))
	}
	b.t.Fatal("the advice doesn't end")
}

func (b *thirdBroker) tearAndSpoilIndexes(topic string) {
	active := newest(b.t, b.replica(topic))
	log := read(b.t, active)
	write(b.t, active, log[:len(log)-30])

	txnIndex := raw.Files(b.replica(topic), ".txnindex")[0]
	if err := os.Remove(txnIndex); err != nil {
		b.t.Fatal(err)
	}
	// Each entry of the oldest .index gets the position of the last one.
	const entrySize, positionAt = 8, 4
	path := raw.Files(b.replica(topic), ".index")[0]
	index := read(b.t, path)
	for entry := range slices.Chunk(index, entrySize) {
		copy(entry[positionAt:], index[len(index)-entrySize+positionAt:])
	}
	write(b.t, path, index)
}

func (b *thirdBroker) zeroLastBytes(topic string) {
	active := newest(b.t, b.replica(topic))
	log := read(b.t, active)
	clear(log[len(log)-30:])
	write(b.t, active, log)
}

// writeTransactions gives each purged topic a segment with nothing but a commit marker, and each zeroed one two batches of a
// transaction. It returns the producer, in which that transaction is still open.
func (b *thirdBroker) writeTransactions() *kgo.Client {
	producer := b.client(kgo.TransactionalID("left open"), kgo.TransactionTimeout(2*oracle.Patience))
	must := func(err error) {
		if err != nil {
			b.t.Fatal(err)
		}
	}
	send := func(topic string, size int) {
		for _, topic := range withTwins(topic) {
			must(producer.ProduceSync(b.t.Context(), &kgo.Record{Topic: topic, Value: []byte(strings.Repeat("v", size))}).FirstErr())
		}
	}
	must(producer.BeginTransaction())
	send(purgedTxn, 900) // the marker doesn't fit into the same segment
	must(producer.EndTransaction(b.t.Context(), kgo.TryCommit))
	must(producer.BeginTransaction())
	send(zeroedBatch, 100)
	send(zeroedBatch, 100)

	for _, topic := range withTwins(zeroedBatch, purgedTxn) {
		oracle.Wait(b.t, "the high watermark is checkpointed", func() bool { return raw.Noted(b.replica(topic), raw.HighWatermarks) == 2 })
	}
	for _, topic := range withTwins(purgedTxn) {
		b.up.DeleteRecords(map[string]int64{topic: 1})
		oracle.Wait(b.t, "the first segment is deleted", func() bool { return len(logsOf(b.t, b.replica(topic))) == 1 })
	}
	return producer
}

func (b *thirdBroker) client(opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(b.up.Address()), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.UnknownTopicRetries(-1), kgo.RetryTimeout(oracle.Patience))...)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(client.Close)
	return client
}

// appendRecord writes a record, and returns its offset.
func (b *thirdBroker) appendRecord(topic string) int64 {
	record := &kgo.Record{Topic: topic, Value: []byte("new")}
	if err := b.client().ProduceSync(b.t.Context(), record).FirstErr(); err != nil {
		b.t.Fatal(err)
	}
	return record.Offset
}
