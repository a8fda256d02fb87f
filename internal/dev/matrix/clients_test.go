//go:build kafka && linux

package matrix

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// committed is the offset of the group "readers" in orders-0.
const committed = 7

func connect(t *testing.T, address string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(address), kgo.DefaultProduceTopic("orders"),
		kgo.MetadataMinAge(200*time.Millisecond), kgo.FetchMaxWait(200*time.Millisecond), kgo.DisableClientMetrics(),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1),
		kgo.RetryBackoffFn(func(int) time.Duration { return 200 * time.Millisecond }))...)
	check(t, err)
	return client
}

// eventually reports whether try succeeds before the context ends.
func eventually(ctx context.Context, try func() bool) bool {
	for !try() {
		if !pause(ctx, 200*time.Millisecond) {
			return false
		}
	}
	return true
}

// ask starts a broker in home and returns what its clients meet.
func (j *jvm) ask(t *testing.T, home string) outcome {
	t.Helper()
	var o outcome
	start := j.run(t, home, func(ctx context.Context, address string) {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		client := connect(t, address, kgo.DisableIdempotentWrite(), kgo.ConsumeTopics("orders"))
		context.AfterFunc(ctx, client.Close)
		var clients sync.WaitGroup
		clients.Go(func() { o.records, o.appends = appendAndRead(ctx, client) })
		clients.Go(func() { o.group = groupOffset(ctx, client) == committed })
		clients.Go(func() { o.transactions = canBegin(ctx, client) })
		clients.Wait()
	}, "controlled.shutdown.enable=false")
	if o.start = start; start != "runs" {
		return outcome{start: start}
	}
	return o
}

// appendAndRead produces a record, and counts the old ones that a consumer gets before it.
func appendAndRead(ctx context.Context, client *kgo.Client) (old int, arrived bool) {
	client.Produce(ctx, kgo.StringRecord("new"), nil)
	seen := map[string]bool{}
	arrived = eventually(ctx, func() bool {
		for r := range client.PollFetches(ctx).RecordsAll() {
			value := string(r.Value)
			if !seen[value] && strings.HasPrefix(value, "order ") {
				old++
			}
			seen[value] = true
		}
		return seen["new"]
	})
	return old, arrived
}

func groupOffset(ctx context.Context, client *kgo.Client) (offset int64) {
	eventually(ctx, func() bool {
		request := kmsg.NewPtrOffsetFetchRequest()
		request.Group = "readers"
		response, err := request.RequestWith(ctx, client)
		if err != nil || response.ErrorCode != 0 {
			return false
		}
		for _, topic := range response.Topics {
			offset = topic.Partitions[0].Offset
		}
		return true
	})
	return offset
}

func canBegin(ctx context.Context, client *kgo.Client) bool {
	return eventually(ctx, func() bool {
		request := kmsg.NewPtrInitProducerIDRequest()
		request.TransactionalID, request.TransactionTimeoutMillis = new("writer"), 60_000
		response, err := request.RequestWith(ctx, client)
		return err == nil && response.ErrorCode == 0
	})
}
