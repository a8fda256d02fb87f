//go:build kafka && linux

package matrix

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// newHome returns a home in which the broker can start for the first time.
func (j *jvm) newHome(t *testing.T) (home string) {
	t.Helper()
	home = scratch(t)
	if j.zooKeeper {
		check(t, os.Mkdir(home+"/zookeeper", 0o755))
	}
	handOver(t, home)
	if !j.zooKeeper {
		j.configure(t, home, 9092, 9093)
		execute(t, j.command("kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qk", "-c", home+"/server.properties"))
	}
	return home
}

// seed lets a new broker write every kind of file, and stores its log dir twice: copied
// while it is idle, which is what a kill leaves, and after a clean stop.
func (j *jvm) seed(t *testing.T) {
	t.Helper()
	home := j.newHome(t)
	start := j.run(t, home, func(ctx context.Context, address string) {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
		defer cancel()
		writeTopics(ctx, t, address)
		for _, name := range []string{"cleaner", "recovery-point", "log-start"} {
			eventually(ctx, func() bool {
				info, err := os.Stat(home + "/data/" + name + "-offset-checkpoint")
				return err == nil && info.Size() > 0
			})
		}
		pause(ctx, 2*time.Second)
		check(t, ctx.Err())
		check(t, os.CopyFS(home+"/killed", os.DirFS(home+"/data")))
	}, "metadata.log.max.record.bytes.between.snapshots=1024", "log.segment.delete.delay.ms=500", "broker.session.timeout.ms=30000")
	if start != "runs" {
		t.Fatalf("the new broker %s:\n%s", start, complaints(t, home))
	}
	_, err := os.Stat(home + "/data/.kafka_cleanshutdown")
	check(t, err)
	check(t, os.Rename(home+"/data", home+"/clean"))
	check(t, os.Remove(home+"/server.log"))
	check(t, os.Remove(home+"/server.properties"))
	check(t, fixture.Pack(j.file(".tar.zst"), home))
}

// writeTopics writes two segments of orders-0, the second with an aborted and a committed
// transaction, a compacted topic, and the offset of a group.
func writeTopics(ctx context.Context, t *testing.T, address string) {
	t.Helper()
	plain, writer := connect(t, address), connect(t, address, kgo.TransactionalID("writer"))
	defer plain.Close()
	defer writer.Close()
	id := createTopic(ctx, t, plain, "orders", "delete", 1)
	createTopic(ctx, t, plain, "prices", "compact", 1)
	earlier := time.Now().AddDate(0, 0, -8) // a segment rolls after 7 days
	for _, at := range []time.Time{earlier, earlier, time.Now()} {
		check(t, plain.ProduceSync(ctx, &kgo.Record{Topic: "prices", Key: []byte("tea"), Value: []byte("3"), Timestamp: at}).FirstErr())
	}
	n := 0
	produce := func(client *kgo.Client, from time.Time) {
		for range written / 3 {
			n++
			record := &kgo.Record{Value: fmt.Append(nil, "order ", n), Timestamp: from.Add(time.Duration(n) * time.Millisecond)}
			check(t, client.ProduceSync(ctx, record).FirstErr())
		}
	}
	produce(plain, earlier)
	canBegin(ctx, plain)
	for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		check(t, writer.BeginTransaction())
		produce(writer, time.Now())
		check(t, writer.EndTransaction(ctx, end))
	}
	eventually(ctx, func() bool {
		request := kmsg.NewPtrOffsetCommitRequest()
		request.Group = "readers"
		request.Topics = []kmsg.OffsetCommitRequestTopic{{
			Topic: "orders", TopicID: id,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: committed, LeaderEpoch: -1}},
		}}
		_, err := request.RequestWith(ctx, plain)
		return err == nil && groupOffset(ctx, plain) == committed
	})
}

func createTopic(ctx context.Context, t *testing.T, client *kgo.Client, name, policy string, partitions int32) (id [16]byte) {
	t.Helper()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: name, NumPartitions: partitions, ReplicationFactor: 1,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: &policy}},
	}}
	response, err := request.RequestWith(ctx, client)
	check(t, err)
	check(t, kerr.ErrorForCode(response.Topics[0].ErrorCode))
	return response.Topics[0].TopicID
}
