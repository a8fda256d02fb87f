package sanity

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/message/messagetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// asFixture takes away the log dir around the partition.
var asFixture = lacking("meta.properties")

// randomRecord returns a valid record of a topic, of any type and version. In __consumer_offsets, it is a commit or a
// classic group, because random records of other groups would contradict each other.
func randomRecord(random *rand.Rand, topic topics.Topic) batchtest.Record {
	g := messagetest.Generator{Rand: random}
	anyVersion := func(s *message.Schema) int16 { return int16(s.Valid.Begin + random.Int32N(s.Valid.End-s.Valid.Begin)) }
	if topic == topics.ClusterMetadata {
		s := message.Named(message.Metadata(), "NoOpRecord")
		return batchtest.Record{Value: g.Message([]byte{1, byte(s.APIKey), 0}, s, 0)}
	}
	table, name := message.Transactions(), "TransactionLog"
	if topic == topics.ConsumerOffsets {
		table, name = message.Offsets(), []string{"LegacyOffsetCommit", "OffsetCommit", "GroupMetadata"}[random.IntN(3)]
	}
	key, value := message.Named(table, name+"Key"), message.Named(table, name+"Value")
	version := anyVersion(value)
	r := batchtest.Record{
		Key:   g.Message(binary.BigEndian.AppendUint16(nil, uint16(key.APIKey)), key, 0),
		Value: g.Message(binary.BigEndian.AppendUint16(nil, uint16(version)), value, version),
	}
	if topic == topics.TransactionState {
		r.Value[statePosition] %= byte(len(topics.TransactionStates))
	}
	return r
}

// statePosition is where a value of __transaction_state has the transaction's state.
const statePosition = 16

var waysToCheck = map[string][]step{
	"a log dir": nil, "fixtures": {asFixture}, "the logs": {naming("0.log", "6.log")}, "a full survey": {fully}, "a quick survey": {quickly},
}

func TestEveryCheckFollowsTheCoordinatorAtAnOddValue(t *testing.T) {
	const none = "!record-undecodable|!record-malformed"
	random := rand.New(rand.NewPCG(1, 7))
	unknownVersion := func(value []byte) { value[1] = 99 }
	for name, c := range map[string]struct {
		topic   topics.Topic
		change  func(value []byte)
		release string
		want    string
	}{
		"an unknown version of a group":       {topics.ConsumerOffsets, unknownVersion, "4.4.1", "warning record-undecodable 6.log [6-6]|its groups don't work"},
		"a release that may know the version": {topics.ConsumerOffsets, unknownVersion, "9.0", "!warning record-undecodable"},
		"an unknown version of a transaction": {topics.TransactionState, unknownVersion, "4.4", none},
		"the last state":                      {topics.TransactionState, func(v []byte) { v[statePosition] = 7 }, "4.4", none},
		"a state after the last":              {topics.TransactionState, func(v []byte) { v[statePosition] = 8 }, "4.4", "error record-undecodable 6.log [6-6]|no state 8|the earlier ones"},
		"a negative state":                    {topics.TransactionState, func(v []byte) { v[statePosition] = 255 }, "4.4", "error record-undecodable 6.log [6-6]|no state -1"},
	} {
		log := []step{inDir(c.topic.String() + "-0"), readBy(c.release)}
		for offset := range int64(7) {
			r := randomRecord(random, c.topic)
			if offset == 6 {
				c.change(r.Value)
			}
			log = append(log, exchanged(offset, batchtest.Raw(batchtest.NewBatch(offset, zoo.At, r).Encode())))
		}
		for way, steps := range waysToCheck {
			expect(t, name+" in "+way, "pppppp|p", c.want, slices.Concat(log, steps)...)
		}
	}
}

// However a partition is checked, a value that ends too early is reported at its offset, and valid records are not.
func TestEveryCheckFindsTheSameUndecodableRecord(t *testing.T) {
	const drawing, batches = "p..p..|p..p..", 4
	for seed := range fixture.Seeds(t, 12) {
		random := rand.New(rand.NewPCG(seed, 7))
		topic := []topics.Topic{topics.ConsumerOffsets, topics.TransactionState, topics.ClusterMetadata}[seed%3]
		cutAt := random.Int64N(3 * batches)
		intact, cut := []step{inDir(topic.String() + "-0")}, []step{inDir(topic.String() + "-0")}
		for base := int64(0); base < 3*batches; base += 3 {
			records := []batchtest.Record{randomRecord(random, topic), randomRecord(random, topic), randomRecord(random, topic)}
			intact = append(intact, exchanged(base, batchtest.Raw(batchtest.NewBatch(base, zoo.At, records...).Encode())))
			if i := cutAt - base; 0 <= i && i < 3 {
				records[i].Value = records[i].Value[:random.IntN(len(records[i].Value))]
			}
			cut = append(cut, exchanged(base, batchtest.Raw(batchtest.NewBatch(base, zoo.At, records...).Encode())))
		}
		for name, way := range waysToCheck {
			t.Run(fmt.Sprintf("%s/%d/%s", topic, seed, name), func(t *testing.T) {
				check := func(log []step) string {
					s := newScene(t, drawing, log...)
					for _, change := range way {
						change(s)
					}
					return s.check()
				}
				requireParts(t, check(intact), "!record-undecodable|!record-malformed|!coordinator-fails")
				got := check(cut)
				requireParts(t, got, fmt.Sprintf("error record-undecodable %d.log [%d-%[2]d] ×1|%s", cutAt/6*6, cutAt, topic.EffectOfDamage()))
				if n := strings.Count(got, "record-undecodable"); n != 1 {
					t.Errorf("%d findings in\n%s", n, got)
				}
			})
		}
	}
}

func TestASurveyOfWindowsLoadsTheWholeLog(t *testing.T) {
	noKey := exchanged(0, batchtest.NewBatch(0, zoo.At, batchtest.Record{Value: []byte{0}}))
	onlyTheEnd := surveyed(checks.Survey{Within: func(*logdir.Partition) offsets.Spans { return nil }})
	expect(t, "the first segment", "p|p|p|p|p", "record-undecodable 0.log [0-0] ×1|record-undecodable 4.log [4-4] ×1",
		inDir("__transaction_state-0"), noKey, cleanShutdown, onlyTheEnd)
}

func TestUnknownRecordsAreNoDamage(t *testing.T) {
	at := func(offset int64, key, value []byte) step {
		return exchanged(offset, batchtest.NewBatch(offset, zoo.At, batchtest.Record{Key: key, Value: value}))
	}
	groups := inDir("__consumer_offsets-0")
	expect(t, "a type of a coordinator", "p", noAlarm, groups, at(0, []byte("\x00\x63key"), []byte{0}))
	expect(t, "a version of a coordinator", "p", "warning record-undecodable|!error", groups, at(0, []byte("\x00\x02\x00\x01g"), []byte{0, 99}))

	feature := func(name string, level int16) step {
		data, _ := cluster.AppendRecords(nil, 0, 0, zoo.At, []cluster.Record{cluster.FeatureRecord(name, level)})
		return exchanged(0, batchtest.Raw(data))
	}
	const warning = "warning record-undecodable"
	unknown, apache := at(1, nil, []byte{1, 99, 0, 0}), feature("metadata.version", 21)
	expect(t, "a type of Apache Kafka's metadata", "pp", warning+"|!error record-", metadataLog, apache, unknown)
	expect(t, "in fixtures", "pp", warning, metadataLog, apache, unknown, asFixture)
	expect(t, "a survey has it among its doubts", "pp", "!record-undecodable", metadataLog, apache, unknown, fully)
	expect(t, "of a vendor", "pp", "!record-undecodable", metadataLog, feature("confluent.metadata.version", 21), unknown)
	expect(t, "of a newer release", "pp", "!record-undecodable", metadataLog, feature("metadata.version", 999), unknown)
}

// Real brokers of 4.0.1 and 4.1.1 failed at such a takeover, whereas 4.0.2 and 4.4.0 loaded it.
func TestOnlySomeReleasesFailIfALaterEpochTakesAPartition(t *testing.T) {
	owns := func(offset int64, member string, epoch byte) step {
		key := "\x00\x08\x00\x01g\x00\x01" + member
		onePartition := "\x02" + "topic id 16 long" + "\x02\x00\x00\x00\x07\x00"
		value := "\x00\x00" + "\x00\x00\x00" + string(epoch) + "\x00\x00\x00\x00\x00" + onePartition + "\x01\x00"
		return exchanged(offset, batchtest.NewBatch(offset, zoo.At, batchtest.KV(key, value)))
	}
	for release, fixedIn := range map[string]string{
		"3.9": "", "4.0": "4.0.2", "4.0.1": "4.0.2", "4.0.2": "", "4.1": "4.1.2", "4.1.1": "4.1.2", "4.1.2": "", "4.2": "", "4.4": "",
	} {
		want := "!coordinator-fails"
		if fixedIn != "" {
			want = "coordinator-fails 0.log [1-1]|" + fixedIn + " fixes (KAFKA-19862)"
		}
		for name, depth := range map[string]step{"full": fully, "quick": quickly} {
			expect(t, release+" "+name, "ppp", want, inDir("__consumer_offsets-0"), owns(0, "a", 1), owns(1, "b", 2), owns(2, "c", 3), readBy(release), depth)
		}
	}
	takeover := []step{inDir("__consumer_offsets-0"), owns(0, "a", 1), owns(1, "b", 2), fully}
	expect(t, "no release is named", "ppp", "!coordinator-fails", append(takeover, owns(2, "c", 3))...)
	expect(t, "every release fails later", "ppp", "coordinator-fails 0.log [2-2]|!KAFKA-19862", append(takeover, owns(2, "c", 2), readBy("4.1.1"))...)
}

func TestANodeDecodesOnlyWhatItsSnapshotLacks(t *testing.T) {
	incomplete := exchanged(0, batchtest.NewBatch(0, zoo.At, batchtest.Record{Value: []byte{1, 2, 0, 9}}))
	snapshot := withFile("00000000000000000001-0000000000.checkpoint", cluster.AppendCheckpoint(nil, 0, zoo.At, nil))
	expect(t, "before the snapshot", "p", "!record-undecodable", metadataLog, incomplete, snapshot, naming("0.log"))
}

func TestANamedSnapshotIsDecoded(t *testing.T) {
	header := batchtest.ControlBatch(0, zoo.At, batchtest.ControlRecord(batchtest.ControlSnapshotHeader, batchtest.SnapshotHeader(zoo.At)))
	incomplete := batchtest.NewBatch(1, zoo.At, batchtest.Record{Value: []byte{1, 2, 0, 9}})
	expect(t, "an incomplete record", "", "error record-undecodable", metadataLog,
		withFile(firstCheckpoint, incomplete.Append(header.Encode())), naming(firstCheckpoint))
}
