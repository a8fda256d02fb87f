//go:build kafka

package cluster_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

func values(records []cluster.Record) (list [][]byte) {
	for i := range records {
		list = append(list, topics.AppendFramed(nil, &records[i]))
	}
	return list
}

func TestControllersRefuseTheSameRecords(t *testing.T) {
	for version, replay := range map[string]func([][]byte) oracle.Replayed{
		oracle.KafkaVersion(): oracle.Open(t).Replay,
		"3.9.1":               oracle.Earlier(t, "3.9.1").Replay,
	} {
		release, err := kafkaversion.Parse(version)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range replayCases() {
			records := append(smallCluster(), c.records...)
			want := len(records)
			if c.refusal != "" {
				want--
			}
			if got := replay(values(records)); got.Records != want {
				t.Errorf("%s: Kafka %s replays %d records instead of %d: %s", c.name, version, got.Records, want, got.Failure)
			}
		}
		for name, c := range releaseCases() {
			if got := replay(values(append(smallCluster(), c.records...))); (got.Failure != "") != c.releases.Has(release) {
				t.Errorf("%s: Kafka %s: %+v", name, version, got)
			}
		}
	}
}

// In random logs, the first finding is at the record at which the controller fails.
func TestRandomLogsFailAtTheSameRecord(t *testing.T) {
	kafka := oracle.Open(t)
	g := randomRecords{rand.New(rand.NewPCG(115, 5))}
	tried := map[string]bool{}
	refusals := 0
	for range 80 {
		// A refused record is taken out again, so that the logs get long.
		records := append(smallCluster(), metadataVersion(kafkaversion.Latest.MetadataLevel()))
		for range 12 {
			more := make([]cluster.Record, 8)
			for i := range more {
				more[i] = g.record()
				tried[more[i].Schema.Name] = true
			}
			records = slices.Concat(records, more)
			good, reason := len(records), ""
			if _, found := replayed(t, writeRecords(t, 0, records)); len(found) > 0 {
				good, reason = int(found[0].Offset), found[0].Message
				refusals++
			}
			if got := kafka.Replay(values(records)); got.Records != good {
				t.Fatalf("kafsck accepts %d records (%s), and Kafka %d (%s):\n%s", good, reason, got.Records, got.Failure, describe(records))
			}
			records = records[:good]
		}
	}
	for _, schema := range message.Metadata() {
		if !tried[schema.Name] {
			t.Errorf("no log had a %s", schema.Name)
		}
	}
	t.Logf("%d logs were refused", refusals)
}

func describe(records []cluster.Record) (text string) {
	for i, r := range records {
		text += fmt.Sprintf("%d %s %x\n", i, r.Schema.Name, r.Append(nil))
	}
	return text
}

// randomRecords makes records with few different values, so that they often refer to each other.
type randomRecords struct{ *rand.Rand }

func oneOf[T any](g randomRecords, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g randomRecords) dirs() []byte {
	return oneOf(g, nil, []byte{1}, []byte{2}, []byte{3}, []byte{0}, []byte{0, 0}, []byte{1, 2}, []byte{3, 4}, []byte{5, 5})
}

func (g randomRecords) brokers() []int32 {
	return oneOf(g, []int32{1}, []int32{2}, []int32{1, 2}, []int32{2, 1}, nil)
}

// some returns a random half of the fields.
func (g randomRecords) some(all fields) fields {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if g.IntN(2) == 0 {
			delete(all, name)
		}
	}
	return all
}

func (g randomRecords) partitionFields() fields {
	return g.some(fields{
		"topicId": oneOf[byte](g, 1, 1, 2), "partitionId": oneOf(g, 0, 0, 1), "replicas": g.brokers(), "directories": g.dirs(),
		"isr": g.brokers(), "leader": oneOf(g, -1, 1, 2), "addingReplicas": g.brokers(), "leaderRecoveryState": oneOf(g, 0, 0, 1, 1, -1, 2),
	})
}

func (g randomRecords) record() cluster.Record {
	broker := oneOf(g, 1, 1, 2)
	epoch := oneOf(g, 10, 10, 10, 20)
	id := oneOf[byte](g, 1, 2)
	name := oneOf(g, "t", "u")
	topicID := map[string]byte{"t": 1, "u": 2}[name]
	principal := oneOf(g, "User:a", "User:a", "User:b", "a")
	endpoint := listener(oneOf(g, "A", "A", "A", ""), oneOf(g, 0, 1, 3, 4))
	return oneOf(g,
		register(broker, epoch, g.dirs()...), unregister(broker, epoch),
		changeBroker(broker, epoch, g.some(fields{"fenced": oneOf(g, -1, 1, 1, 2), "inControlledShutdown": oneOf(g, 1, 1, -1), "logDirs": g.dirs()})),
		record("BrokerRegistrationChangeRecord", 3, fields{"brokerId": broker, "brokerEpoch": epoch, "cordonedLogDirs": g.dirs()}),
		record("FenceBrokerRecord", 0, fields{"id": broker, "epoch": epoch}),
		record("UnfenceBrokerRecord", 0, fields{"id": broker, "epoch": epoch}),
		record("RegisterBrokerRecord", 3, endpoint), record("RegisterControllerRecord", 0, endpoint),
		record("UnregisterControllerRecord", 0, fields{"controllerId": oneOf(g, 0, 0, 1)}),
		cluster.ProducerIDsRecord(g.Int64N(10)*1000),
		cluster.TopicRecord(name, idOf(topicID)), cluster.RemoveTopicRecord(idOf(topicID)),
		partition(g.partitionFields()), changePartition(g.partitionFields()), changePartition(g.partitionFields()),
		record("ClearElrRecord", 0, fields{"topicName": oneOf(g, "", name)}),
		cluster.TopicConfigRecord(name, "retention.ms", "1"), brokerConfig(oneOf(g, "", "1", "-1", "+1", "b", "4294967296")),
		addACL(id, principal), addACL(id, principal), removeACL(id),
		addScram(name, int(id)), removeScram(name, int(id)),
		token("User:a", principal), record("RemoveDelegationTokenRecord", 0, nil),
		record("ClientQuotaRecord", 0, fields{"entity": fields{"entityType": "user", "entityName": name}, "remove": g.IntN(2)}),
		cluster.FeatureRecord("group.version", oneOf[int16](g, 0, 1, 1, -1)),
		record("NoOpRecord", 0, nil), migrationState(g.IntN(6)),
		begin(), commit(), abort(),
	)
}
