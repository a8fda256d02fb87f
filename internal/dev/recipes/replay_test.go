//go:build recipes

package recipes

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/manual"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// replayedRecord is what a replay must keep. cmp.Diff tells a null from an empty slice.
type replayedRecord struct {
	Timestamp  int64
	Key, Value []byte
	Headers    []batchtest.Header
}

// noTimestamp is that of a message in the format v0.
const noTimestamp = -1

// awkwardBytes are the kinds of key, value and header value that a text format could confuse.
var awkwardBytes = [][]byte{nil, {}, []byte("null"), []byte("/w=="), []byte("a\x00b\n\"é😀\u2028"), {0xff, 0, 0xfe}, []byte(`{"a": 1.0}`)}

// awkwardRecords returns all combinations of awkwardBytes, with timestamps that aren't in order.
func awkwardRecords(firstTimestamp int64) []replayedRecord {
	records := []replayedRecord{{Timestamp: noTimestamp, Value: []byte("v0")}, {Timestamp: firstTimestamp, Value: []byte("without headers")}}
	for _, key := range awkwardBytes {
		for _, value := range awkwardBytes {
			for _, header := range awkwardBytes {
				headers := []batchtest.Header{{Key: "twice", Value: header}, {Key: "é", Value: value}, {Key: "twice", Value: key}, {Key: "", Value: header}}
				records = append(records, replayedRecord{firstTimestamp + int64(len(records)*7919%1000), key, value, headers})
			}
		}
	}
	return records
}

func writePartition(t *testing.T, logDir string, number int32, records []replayedRecord) {
	var batches []batchtest.Entry
	for offset, r := range records {
		if r.Timestamp == noTimestamp {
			batches = append(batches, batchtest.V0(int64(offset), r.Key, r.Value))
		} else {
			batches = append(batches, batchtest.NewBatch(int64(offset), r.Timestamp, batchtest.Record{Key: r.Key, Value: r.Value, Headers: r.Headers}))
		}
	}
	partition := batchtest.Partition{Topic: "orders", Number: int(number), Segments: []*batchtest.Segment{batchtest.NewSegment(0, batches...)}}
	_, err := partition.Write(logDir)
	must(t, err)
}

// consumeAll returns the records of each partition, as another client than the script's reads them.
func consumeAll(t *testing.T, address, topic string, count int) map[int32][]replayedRecord {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics(topic))
	must(t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), oracle.Patience)
	defer cancel()
	consumed := map[int32][]replayedRecord{}
	for count > 0 {
		fetches := client.PollFetches(ctx)
		must(t, fetches.Err())
		for _, r := range fetches.Records() {
			record := replayedRecord{Timestamp: r.Timestamp.UnixMilli(), Key: r.Key, Value: r.Value}
			for _, h := range r.Headers {
				record.Headers = append(record.Headers, batchtest.Header(h))
			}
			consumed[r.Partition] = append(consumed[r.Partition], record)
			count--
		}
	}
	return consumed
}

func TestReplay(t *testing.T) {
	const topic = "orders-restored"
	dir := t.TempDir()
	original := map[int32][]replayedRecord{0: awkwardRecords(1_700_000_000_000), 1: awkwardRecords(1_600_000_000_000)}
	for number, records := range original {
		writePartition(t, filepath.Join(dir, "data"), number, records)
	}
	cluster := oracle.Open(t).ClusterUp(oracle.BrokerOpts{Format: true, Create: []oracle.Topic{
		{Name: topic, Partitions: len(original), Config: map[string]string{"retention.ms": "-1"}},
		{Name: "tiny", Partitions: len(original), Config: map[string]string{"max.message.bytes": "70"}},
		{Name: "narrow", Partitions: 1},
	}}, t.TempDir())

	requireFailure := func(t *testing.T, export, topic, want string) {
		t.Helper()
		printed := run(t, dir, "sh", "-c", `! python3 "$@" 2>&1`, "sh", recipe("replay.py"), export, topic,
			"bootstrap.servers="+cluster.Address(), "topic.metadata.propagation.max.ms=100")
		if !strings.Contains(printed, want) || strings.Contains(printed, "Traceback") {
			t.Errorf("the output lacks %q, or has a traceback:\n%s", want, printed)
		}
	}

	// These come first, because the comparison below also proves that their first lines weren't written.
	const good = `{"topic":"orders","partition":0,"offset":0,"ts":1,"key":"k","payload":"v"}`
	for _, fields := range []string{
		`"checked":false`, `"deleted":true`, `"aborted":null`, `"aborted":true`, `"payload":{"id":1}`, `"value_schema_id":7`,
		`"payloadEncoding":"hex"`, `"ts":0`, `"topic":"payments"`, `"headers":["name"]`, `"headers":["a\u0000b","v"]`, `"cut`,
	} {
		t.Run("a line with "+fields, func(t *testing.T) {
			bad := strings.TrimSuffix(good, "}") + "," + fields + "}" // Python takes the last of two equal names
			write(t, filepath.Join(dir, "bad.ndjson"), fmt.Appendf(nil, "%s\n%s\n", good, bad))
			requireFailure(t, "bad.ndjson", topic, "line 2")
		})
	}

	for _, block := range manual.Blocks(t, "docs/recipes.md") {
		if block.Section() == "Replay an export into a topic" {
			run(t, dir, "env", "BROKER="+cluster.Address(), "sh", "-ec", strings.ReplaceAll(block.Text, "docs/recipes/replay.py", recipe("replay.py")))
		}
	}
	if diff := cmp.Diff(original, consumeAll(t, cluster.Address(), topic, len(original[0])+len(original[1]))); diff != "" {
		t.Errorf("-original +replayed:\n%s", diff)
	}

	for topic, want := range map[string]string{"tiny": "too large", "narrow": "Unknown partition", "absent": "Unknown topic"} {
		t.Run("a failed delivery to "+topic, func(t *testing.T) { requireFailure(t, "export/orders.ndjson", topic, want) })
	}
}
