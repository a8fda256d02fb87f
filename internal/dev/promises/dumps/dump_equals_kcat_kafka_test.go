//go:build kafka

package dumps

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const kcatEpoch = 1_700_000_000_000

// kcatFormats use every token and every kind of escape.
var kcatFormats = []string{
	`%s`,
	`%t [%p] at %o, %T: %k (%K) = %s (%S)\n`,
	`%R%s`,
	`%o\t%h\r\n`,
	`100%% \x41\x1f \65 \011 \\ \q %o\`,
}

// timeQuestion is a ListOffsets request for partition 0 of a topic.
type timeQuestion struct {
	topic     string
	timestamp int64
}

// The real kcat reads partitions from a real broker, and the broker answers ListOffsets.
// Then dump and lookup read the files of that broker, and must give the same bytes, JSON and offsets.
func TestFormatStringsAndSpecialTimestampsMatchABroker(t *testing.T) {
	if _, err := exec.LookPath("kcat"); err != nil {
		t.Fatal("this test needs kcat: ", err)
	}
	root := filepath.Join(t.TempDir(), "data")
	// A segment rolls when a timestamp is a second later than its first one.
	config := map[string]string{"segment.ms": "1000", "retention.ms": "-1"}
	topics := []string{"mixed", "trimmed", "empty"}
	options := oracle.BrokerOpts{Format: true}
	for _, name := range topics {
		options.Create = append(options.Create, oracle.Topic{Name: name, Partitions: 1, Config: config})
	}
	options.Create = append(options.Create, oracle.Topic{Name: "appended", Partitions: 1, Config: map[string]string{"message.timestamp.type": "LogAppendTime"}})
	options.Create = append(options.Create, oracle.Topic{Name: "transactions", Partitions: 1})
	broker := oracle.Open(t).BrokerUp(root, options)
	produceTransactions(t, broker.Address)
	produceMixed(t, broker.Address)
	// The largest timestamp of the first segment is deleted, and so is that of the partition.
	client := kcatClient(t, broker.Address)
	for _, ms := range []int64{100, 900, 200} {
		produceAt(t, client, &kgo.Record{Topic: "trimmed"}, ms)
	}
	deleteRecords(t, client, "trimmed", 2)
	produceAt(t, client, &kgo.Record{Topic: "appended"}, 0)

	consumed := map[[2]string][]byte{}
	for _, format := range kcatFormats {
		consumed[[2]string{"mixed", format}] = kcat(t, broker.Address, "-t", "mixed", "-f", format)
	}
	consumed[[2]string{"trimmed", `%o\n`}] = kcat(t, broker.Address, "-t", "trimmed", "-f", `%o\n`)
	const whole = `%o %k %s\n`
	uncommitted := kcat(t, broker.Address, "-t", "mixed", "-f", whole, "-X", "isolation.level=read_uncommitted")
	lastFive := kcat(t, broker.Address, "-t", "mixed", "-f", whole, "-o", "-5")
	transactional := kcat(t, broker.Address, "-t", "transactions", "-f", whole)
	transactionalValues := kcat(t, broker.Address, "-t", "transactions", "-f", `%s\n`)
	envelopes := map[string][]byte{}
	for _, topic := range []string{"mixed", "trimmed", "appended", "transactions"} {
		envelopes[topic] = kcat(t, broker.Address, "-t", topic, "-J")
	}
	uncommittedEnvelopes := kcat(t, broker.Address, "-t", "transactions", "-J", "-X", "isolation.level=read_uncommitted")
	laterEnvelopes := kcat(t, broker.Address, "-t", "transactions", "-J", "-o", "40")
	answers := map[timeQuestion]int64{}
	for _, topic := range topics {
		for _, timestamp := range []int64{-1, -2, -3, -4, kcatEpoch + 500} {
			q := timeQuestion{topic, timestamp}
			answers[q] = listOffsets(t, client, q)
		}
	}
	broker.Stop()

	same := func(want []byte, args ...string) {
		t.Helper()
		got, stderr, code := cmdtest.Run(t, append([]string{"dump"}, args...)...)
		if !bytes.Equal(got, want) || len(want) == 0 || code != cmdtest.ExitOK {
			g, w := firstDifference(got, want)
			t.Errorf("%q: exit %d, %s\n got %q\nkcat %q", args, code, stderr, g, w)
		}
	}
	for c, want := range consumed {
		same(want, "--committed", "-f", c[1], filepath.Join(root, c[0]+"-0"))
	}
	same(transactional, "-f", whole, filepath.Join(root, "transactions-0"))
	same(transactionalValues, "-f", `%s\n`, filepath.Join(root, "transactions-0")) // takes a short cut
	same(uncommitted, "--committed=false", "-f", whole, filepath.Join(root, "mixed-0"))
	same(lastFive, "--tail", "5", "-f", whole, filepath.Join(root, "mixed-0"))
	sameEnvelopes := func(want []byte, topic string, flags ...string) {
		t.Helper()
		got, stderr, code := cmdtest.Run(t, slices.Concat([]string{"dump", "-J", filepath.Join(root, topic+"-0")}, flags)...)
		if code != cmdtest.ExitOK {
			t.Errorf("-J %q of %s: exit %d, %s", flags, topic, code, stderr)
		}
		expectSameEnvelopes(t, got, want)
	}
	for topic, want := range envelopes {
		sameEnvelopes(want, topic, "--committed")
	}
	sameEnvelopes(envelopes["mixed"], "mixed")
	sameEnvelopes(envelopes["transactions"], "transactions")
	sameEnvelopes(laterEnvelopes, "transactions", "--from-offset", "40")
	sameEnvelopes(uncommittedEnvelopes, "transactions", "--committed=false")
	if len(uncommittedEnvelopes) <= len(envelopes["transactions"]) {
		t.Error("kcat has left out no aborted record")
	}
	for q, want := range answers {
		if got := lookedUp(t, root, q); got != want {
			t.Errorf("%+v: lookup gives %d, the broker %d", q, got, want)
		}
	}
}

// expectSameEnvelopes compares the lines of dump -J with those of kcat -J. They may escape characters differently. kcat
// prints bytes that aren't UTF-8 as they are, so base64 is decoded first, and then both get the same replacements.
func expectSameEnvelopes(t *testing.T, ofKafsck, ofKcat []byte) {
	t.Helper()
	got, want := parseEnvelopes(t, ofKafsck), parseEnvelopes(t, ofKcat)
	if len(got) != len(want) || len(want) == 0 {
		t.Fatalf("dump -J prints %d records, and kcat %d", len(got), len(want))
	}
	decoded := func(text any) string {
		b, err := base64.StdEncoding.DecodeString(text.(string))
		if err != nil || utf8.Valid(b) {
			t.Errorf("%q isn't the base64 of binary data: %v", text, err)
		}
		return string([]rune(string(b)))
	}
	for i, e := range got {
		for _, field := range []string{"key", "payload"} {
			if e[field+"Encoding"] == "base64" {
				e[field] = decoded(e[field])
				delete(e, field+"Encoding")
			}
		}
		headers, _ := e["headers"].([]any)
		encodings, _ := e["headersEncoding"].([]any)
		for k, encoding := range encodings {
			if encoding == "base64" {
				headers[k] = decoded(headers[k])
			}
		}
		delete(e, "headersEncoding")
		if e["aborted"] == true { // kcat has no such mark. Without --committed=false, the record would be one too many
			delete(e, "aborted")
		}
		if !reflect.DeepEqual(e, want[i]) {
			t.Errorf("dump -J prints\n%#v\nand kcat\n%#v", e, want[i])
		}
	}
}

func parseEnvelopes(t *testing.T, output []byte) (all []map[string]any) {
	t.Helper()
	for line := range bytes.Lines(output) {
		var e map[string]any
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatalf("%v in %q", err, line)
		}
		all = append(all, e)
	}
	return all
}

// lookedUp returns the offset that lookup gives, or −1 as a broker does.
func lookedUp(t *testing.T, root string, q timeQuestion) int64 {
	t.Helper()
	stdout, stderr, _ := cmdtest.Run(t, "lookup", "-f", "json", "--timestamp", strconv.FormatInt(q.timestamp, 10), filepath.Join(root, q.topic+"-0"))
	var result struct{ Special, Found struct{ Offset *int64 } }
	if err := json.Unmarshal(stdout, &result); err != nil {
		t.Fatalf("%+v: %v\n%s%s", q, err, stdout, stderr)
	}
	offset := result.Found.Offset
	if q.timestamp < 0 {
		offset = result.Special.Offset
	}
	if offset == nil {
		return -1
	}
	return *offset
}

func kcat(t *testing.T, address string, args ...string) []byte {
	t.Helper()
	command := exec.CommandContext(t.Context(), "kcat", slices.Concat([]string{"-b", address, "-C", "-p", "0", "-e", "-q", "-o", "beginning"}, args)...)
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		t.Fatalf("kcat %q: %v\n%s", args, err, &stderr)
	}
	return out
}

func kcatClient(t *testing.T, address string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(address))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func produceAt(t *testing.T, client *kgo.Client, r *kgo.Record, ms int64) {
	t.Helper()
	r.Timestamp = time.UnixMilli(kcatEpoch + ms)
	if err := client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// produceMixed writes a committed and an aborted transaction, and then batches of each codec
// with null, empty and binary contents. The largest timestamp is in several records.
func produceMixed(t *testing.T, address string) {
	transactional := kcatClient(t, address, kgo.TransactionalID("kcat"))
	for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		if err := transactional.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		produceAt(t, transactional, &kgo.Record{Topic: "mixed", Value: fmt.Append(nil, "committed: ", end)}, 0)
		if err := transactional.EndTransaction(t.Context(), end); err != nil {
			t.Fatal(err)
		}
	}
	// The markers have the broker's time, so the other records must be later to hold the largest.
	oracle.Wait(t, "the markers", func() bool { return listOffsets(t, transactional, timeQuestion{"mixed", -1}) == 4 })
	later := time.Now().UnixMilli()
	random := rand.New(rand.NewPCG(1, 2))
	content := func() []byte {
		return [][]byte{nil, {}, []byte("größe %s,=\n"), []byte("a\x00b"), batchtest.Noise(random.Uint64(), 300), bytes.Repeat([]byte("xy"), 200)}[random.IntN(6)]
	}
	for i, codec := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		var records []*kgo.Record
		for range 20 {
			r := &kgo.Record{Topic: "mixed", Key: content(), Value: content()}
			r.Timestamp = time.UnixMilli(later + 2000*min(int64(i), 3) + random.Int64N(5))
			for h := range random.IntN(4) {
				r.Headers = append(r.Headers, kgo.RecordHeader{Key: fmt.Sprint("h", h), Value: content()})
			}
			records = append(records, r)
		}
		client := kcatClient(t, address, kgo.ProducerBatchCompression(codec))
		if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

// produceTransactions writes the overlapping transactions of three producers, of which some abort, and plain records between them.
func produceTransactions(t *testing.T, address string) {
	const topic, rounds = "transactions", 4
	plain := kcatClient(t, address)
	var producers []*kgo.Client
	for i := range 3 {
		producers = append(producers, kcatClient(t, address, kgo.TransactionalID(fmt.Sprint("producer-", i))))
	}
	written := int64(0)
	produce := func(client *kgo.Client) {
		produceAt(t, client, &kgo.Record{Topic: topic, Value: fmt.Append(nil, "record ", written)}, written)
		written++
	}
	for round := range rounds {
		for _, client := range producers {
			if err := client.BeginTransaction(); err != nil {
				t.Fatal(err)
			}
		}
		for range 3 {
			for _, client := range producers {
				produce(client)
			}
		}
		for i, client := range producers {
			produce(plain)
			commits := (round+i)%3 != 0
			if err := client.EndTransaction(t.Context(), kgo.TransactionEndTry(commits)); err != nil {
				t.Fatal(err)
			}
		}
	}
	end := written + rounds*int64(len(producers))
	oracle.Wait(t, "the markers", func() bool { return listOffsets(t, plain, timeQuestion{topic, -1}) == end })
}

func deleteRecords(t *testing.T, client *kgo.Client, topic string, before int64) {
	t.Helper()
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: before}}}}
	response, err := request.RequestWith(t.Context(), client)
	if err != nil || response.Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatalf("DeleteRecords: %+v, %v", response, err)
	}
}

func listOffsets(t *testing.T, client *kgo.Client, q timeQuestion) int64 {
	t.Helper()
	partition := kmsg.NewListOffsetsRequestTopicPartition()
	partition.Timestamp = q.timestamp
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: q.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}}}
	response, err := request.RequestWith(t.Context(), client)
	if err != nil || response.Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatalf("ListOffsets %+v: %+v, %v", q, response, err)
	}
	return response.Topics[0].Partitions[0].Offset
}
