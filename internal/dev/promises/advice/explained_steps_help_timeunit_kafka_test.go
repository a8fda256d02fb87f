//go:build kafka && unix

package advice

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/finding"
)

// timeUnitTopic is a topic whose producer sends its timestamps in some unit.
type timeUnitTopic struct {
	name      string
	timestamp int64
	config    map[string]string
	deleted   bool // whether the broker must delete its first segment
	noted     bool // whether sanity-check must still have the finding
}

// Each step for timestamps in a wrong unit has a topic. Two more topics show what happens without any step.
func timeUnitTrial(t *testing.T, k *oracle.Client, _ string) {
	now := time.Now()
	topics := []timeUnitTopic{
		{name: "milliseconds", timestamp: now.UnixMilli()},
		{name: "append-time", timestamp: now.Unix(), config: map[string]string{"message.timestamp.type": "LogAppendTime"}},
		{name: "seconds-kept", timestamp: now.Unix(), config: map[string]string{"retention.ms": "-1"}, noted: true},
		{name: "micros", timestamp: now.UnixMicro(), config: map[string]string{"retention.ms": "1"}, noted: true},
		{name: "micros-by-size", timestamp: now.UnixMicro(), config: map[string]string{"retention.bytes": "1"}, deleted: true, noted: true},
		{name: "micros-by-hand", timestamp: now.UnixMicro(), deleted: true, noted: true}, // the active segment stays
		{name: "seconds", timestamp: now.Unix(), deleted: true},
	}
	logDir := filepath.Join(t.TempDir(), "data")
	up := k.BrokerUp(logDir, timeUnitBroker(topics))
	producer, err := kgo.NewClient(kgo.SeedBrokers(up.Address), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for _, topic := range topics {
		for range 2 { // one record in each of two segments
			record := &kgo.Record{Topic: topic.name, Timestamp: time.UnixMilli(topic.timestamp), Value: make([]byte, 600_000)}
			if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
	request := filepath.Join(t.TempDir(), "offsets.json")
	filetest.Put(t, request, []byte(`{"partitions":[{"topic":"micros-by-hand","partition":0,"offset":2}],"version":1}`))
	carryOut(t, fmt.Appendf(nil, "kafka-delete-records.sh --bootstrap-server %s --offset-json-file '%s'", up.Address, request), k.Tools())

	isDeleted := func(topic timeUnitTopic) bool {
		_, err := os.Stat(filepath.Join(logDir, topic.name+"-0", "00000000000000000000.log"))
		return err != nil
	}
	for _, topic := range topics {
		if topic.deleted {
			oracle.Wait(t, topic.name+" is deleted", func() bool { return isDeleted(topic) })
		}
	}
	up.Stop()
	for _, topic := range topics {
		same(t, topic.name+" is deleted", topic.deleted, isDeleted(topic))
		stdout, _, _ := cmdtest.Run(t, "sanity-check", "--format", "json", filepath.Join(logDir, topic.name+"-0"))
		same(t, topic.name+" has the finding", topic.noted, bytes.Contains(stdout, []byte(`"code":"`+finding.TimestampUnit)))
	}
}

// timeUnitBroker returns a broker that checks the retention all the time.
func timeUnitBroker(topics []timeUnitTopic) oracle.BrokerOpts {
	opts := oracle.BrokerOpts{Format: true, Properties: map[string]string{
		"log.retention.ms": "604800000", "log.retention.check.interval.ms": "200", "log.initial.task.delay.ms": "0",
	}}
	for _, topic := range topics {
		// Since Kafka 4.0, a broker refuses timestamps in the future by default.
		config := map[string]string{"segment.bytes": "1048576", "message.timestamp.after.max.ms": "9223372036854775807"}
		maps.Copy(config, topic.config)
		opts.Create = append(opts.Create, oracle.Topic{Name: topic.name, Partitions: 1, Config: config})
	}
	return opts
}
