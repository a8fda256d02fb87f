//go:build recipes

package recipes

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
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
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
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

// followReplayRecipe runs the commands of the recipe as they are printed, apart from the names that a test replaces.
func followReplayRecipe(t *testing.T, dir, address, logDirs string, names *strings.Replacer) {
	for _, block := range manual.Blocks(t, "docs/recipes.md") {
		if block.Section() == "Replay an export into a topic" {
			commands := strings.ReplaceAll(names.Replace(block.Text), "docs/recipes/replay.py", recipe("replay.py"))
			printed := run(t, dir, "env", "BROKER="+address, "LOGDIRS="+logDirs, "sh", "-ec", commands)
			if strings.Contains(printed, "next: kafsck status") {
				confirmDeletion(t, dir)
			}
		}
	}
}

// confirmDeletion answers the question of status about the result of salvage: the records were deleted on purpose.
func confirmDeletion(t *testing.T, dir string) {
	question := run(t, dir, "sh", "-c", "! kafsck status data")
	answer := regexp.MustCompile(`kafsck repair .*--accept-log-start.*`).FindString(question)
	if answer == "" {
		t.Fatalf("status doesn't ask about deleted records:\n%s", question)
	}
	run(t, dir, "sh", "-c", strings.Replace(answer, "OUT", "kept", 1))
}

func TestReplay(t *testing.T) {
	const topic = "orders-restored"
	dir := t.TempDir()
	original := map[int32][]replayedRecord{0: awkwardRecords(1_700_000_000_000), 1: awkwardRecords(1_600_000_000_000)}
	for number, records := range original {
		writePartition(t, filepath.Join(dir, "broker"), number, records)
	}
	cluster := oracle.Open(t).ClusterUp(oracle.BrokerOpts{Format: true, Create: []oracle.Topic{
		{Name: topic, Partitions: len(original), Config: map[string]string{"retention.ms": "-1"}},
		{Name: "tiny", Partitions: len(original), Config: map[string]string{"max.message.bytes": "70"}},
		{Name: "narrow", Partitions: 1},
		{Name: "wide", Partitions: len(original) + 1, Config: map[string]string{"retention.ms": "-1"}},
	}}, t.TempDir())

	// requireFailure runs the script with a shell's words before it and after it.
	requireFailure := func(t *testing.T, before, after, want string) {
		t.Helper()
		printed := run(t, dir, "sh", "-c", "! "+before+` python3 "$0" `+after+` "$1" 2>&1`, recipe("replay.py"), "bootstrap.servers="+cluster.Address())
		if !strings.Contains(printed, want) || strings.Contains(printed, "Traceback") {
			t.Errorf("the output lacks %q, or has a traceback:\n%s", want, printed)
		}
	}

	// These come first, because the comparison below also proves that their first lines weren't written.
	const good = `{"topic":"orders","partition":0,"offset":0,"ts":1,"key":"k","payload":"v"}`
	for fields, wayOn := range map[string]string{
		`"checked":false`: "--skip-damaged", `"deleted":true`: "--committed", `"deleted":null`: "kafsck status",
		`"aborted":null`: "--committed", `"aborted":true`: "--committed", `"newMark":false`: "remove either the line or its mark",
		`"payload":{"id":1}`: "without a schema", `"value_schema_id":7`: "without a schema", `"formatted":true`: "or a value format",
		`"offset":0`: "kafsck salvage", `"ts":0`: "change it to 1", `"topic":"payments"`: "--topic", `"cut`: "kafsck dump -J",
		`"headers":["name"]`: "line 2", `"headers":["a\u0000b","v"]`: "rename", `"headers":["/w==","v"],"headersEncoding":["base64",null]`: "rename",
	} {
		t.Run("a line with "+fields, func(t *testing.T) {
			bad := strings.TrimSuffix(good, "}") + `,"offset":1,` + fields + "}" // Python takes the last of two equal names
			write(t, filepath.Join(dir, "bad.ndjson"), fmt.Appendf(nil, "%s\n%s\n", good, bad))
			requireFailure(t, "", "bad.ndjson "+topic, wayOn)
		})
	}
	write(t, filepath.Join(dir, "empty.ndjson"), nil)
	requireFailure(t, "", "empty.ndjson "+topic, "has no records")
	requireFailure(t, "", "absent.ndjson "+topic, "No such file")
	requireFailure(t, "echo '"+good+"' |", "- "+topic, "save it in a file")

	followReplayRecipe(t, dir, cluster.Address(), "broker", strings.NewReplacer())
	requireReplayed := func(topic string) {
		t.Helper()
		if diff := cmp.Diff(original, consumeAll(t, cluster.Address(), topic, len(original[0])+len(original[1]))); diff != "" {
			t.Errorf("-original +%s:\n%s", topic, diff)
		}
	}
	requireReplayed(topic)

	const export = "export/orders.ndjson"
	for topic, want := range map[string]string{"tiny": "too large", "narrow": "as many partitions", "wide": "--allow-empty-partitions", "absent": "Create the topic"} {
		t.Run("the target "+topic, func(t *testing.T) { requireFailure(t, "", export+" "+topic, want) })
	}
	for partition, served := range cluster.Read("narrow", "wide") {
		if served.Records > 0 {
			t.Errorf("a refused replay has written %d records to %s", served.Records, partition)
		}
	}
	run(t, dir, "python3", recipe("replay.py"), export, "wide", "--allow-empty-partitions", "bootstrap.servers="+cluster.Address())
	requireReplayed("wide")
}
