package cluster_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// These tests are about the records at which Kafka's replay fails. refusals_kafka_test.go asks Kafka about the same cases.

// fields are the values of some fields of a record. An id is given as a byte, and a list of ids as bytes.
type fields map[string]any

func record(name string, version int16, values fields) cluster.Record {
	r := message.Named(message.Metadata(), name).New(version)
	values.setIn(&r.Value)
	return r
}

func (values fields) setIn(object *message.Value) {
	for name, value := range values {
		v := object.Get(name)
		switch value := value.(type) {
		case int:
			v.Int = int64(value)
		case string:
			v.SetText(value)
		case byte:
			v.Bytes = new(idOf(value))[:]
		case []int32:
			v.SetInts(value)
		case []byte:
			var ids []cluster.UUID
			for _, b := range value {
				ids = append(ids, idOf(b))
			}
			message.SetUUIDs(v, ids)
		case []string:
			for _, text := range value {
				v.Items = append(v.Items, message.Value{Kind: message.String, Bytes: []byte(text)})
			}
		case fields: // the only element of a list
			element := (&message.Schema{Fields: v.Fields}).New(0).Value
			value.setIn(&element)
			v.Items = []message.Value{element}
		default:
			panic("no way to set the field " + name)
		}
	}
}

// idOf returns an id that Kafka hasn't reserved, or for 0 the id of an unknown directory.
func idOf(b byte) cluster.UUID { return cluster.UUID{b} }

func metadataVersion(level int16) cluster.Record {
	return cluster.FeatureRecord(kafkaversion.MetadataVersion, level)
}

func register(broker, epoch int, dirs ...byte) cluster.Record {
	return record("RegisterBrokerRecord", 3, fields{"brokerId": broker, "brokerEpoch": epoch, "logDirs": dirs})
}

func unregister(broker, epoch int) cluster.Record {
	return record("UnregisterBrokerRecord", 0, fields{"brokerId": broker, "brokerEpoch": epoch})
}

func changeBroker(broker, epoch int, values fields) cluster.Record {
	r := record("BrokerRegistrationChangeRecord", 2, fields{"brokerId": broker, "brokerEpoch": epoch})
	values.setIn(&r.Value)
	return r
}

func listener(name string, protocol int) fields {
	return fields{"endPoints": fields{"name": name, "securityProtocol": protocol}}
}

// partition and changePartition are about partition 0 of the topic with the id 1.
func partition(values fields) cluster.Record {
	r := record("PartitionRecord", 2, fields{"topicId": byte(1), "partitionId": 0})
	values.setIn(&r.Value)
	return r
}

func changePartition(values fields) cluster.Record {
	r := record("PartitionChangeRecord", 2, fields{"topicId": byte(1), "partitionId": 0})
	values.setIn(&r.Value)
	return r
}

func addACL(id byte, principal string) cluster.Record {
	const topicResource, literal, read, allow = 2, 3, 3, 3
	return record("AccessControlEntryRecord", 0, fields{
		"id": id, "principal": principal, "resourceType": topicResource, "patternType": literal, "operation": read, "permissionType": allow,
	})
}

func removeACL(id byte) cluster.Record {
	return record("RemoveAccessControlEntryRecord", 0, fields{"id": id})
}

func addScram(user string, mechanism int) cluster.Record {
	return record("UserScramCredentialRecord", 0, fields{"name": user, "mechanism": mechanism})
}

func removeScram(user string, mechanism int) cluster.Record {
	return record("RemoveUserScramCredentialRecord", 0, fields{"name": user, "mechanism": mechanism})
}

func token(owner, requester string, renewers ...string) cluster.Record {
	return record("DelegationTokenRecord", 0, fields{"owner": owner, "requester": requester, "renewers": renewers})
}

func brokerConfig(broker string) cluster.Record {
	const brokerResource = 4
	return record("ConfigRecord", 0, fields{"resourceType": brokerResource, "resourceName": broker, "name": "log.retention.ms", "value": "1"})
}

func migrationState(state int) cluster.Record {
	return record("ZkMigrationStateRecord", 0, fields{"zkMigrationState": state})
}

func begin() cluster.Record  { return record("BeginTransactionRecord", 0, nil) }
func commit() cluster.Record { return record("EndTransactionRecord", 0, nil) }
func abort() cluster.Record  { return cluster.AbortTransactionRecord("") }

// The highest levels of metadata.version that two releases support.
const (
	levelOf39 = 21
	levelOf40 = 25
)

// smallCluster returns the records of broker 1 with epoch 10 and log dir 1, and of one partition there.
func smallCluster() []cluster.Record {
	return []cluster.Record{
		metadataVersion(levelOf39), register(1, 10, 1), cluster.ProducerIDsRecord(1000), cluster.TopicRecord("t", idOf(1)),
		partition(fields{"replicas": []int32{1}, "directories": []byte{1}}),
	}
}

// replayCase has records that follow smallCluster.
type replayCase struct {
	name    string
	refusal string // a part of the message about the last record; "" if every record replays
	records []cluster.Record
}

func accepted(name string, records ...cluster.Record) replayCase {
	return replayCase{name, "", records}
}

func refused(name, refusal string, records ...cluster.Record) replayCase {
	return replayCase{name, refusal, records}
}

func replayCases() []replayCase {
	two := []int32{1, 2}
	return []replayCase{
		accepted("a change with the registration's epoch", changeBroker(1, 10, fields{"fenced": -1, "inControlledShutdown": 1})),
		refused("a change for a later registration", "with epoch 11", changeBroker(1, 11, nil)),
		refused("a change for an earlier registration", "with epoch 10", register(1, 20, 1), changeBroker(1, 10, nil)),
		refused("fencing with another epoch", "with epoch 9", record("FenceBrokerRecord", 0, fields{"id": 1, "epoch": 9})),
		refused("unfencing with another epoch", "with epoch 9", record("UnfenceBrokerRecord", 0, fields{"id": 1, "epoch": 9})),
		refused("unregistering with another epoch", "with epoch 9", unregister(1, 9)),
		refused("a change of an unregistered broker", "not registered", unregister(1, 10), changeBroker(1, 10, nil)),
		accepted("a registration with a lower epoch", register(1, 5, 1), changeBroker(1, 5, nil)),
		refused("an unknown value for fenced", "2 for fenced", changeBroker(1, 10, fields{"fenced": 2})),
		refused("a shutdown that is taken back", "-1 for inControlledShutdown", changeBroker(1, 10, fields{"inControlledShutdown": -1})),

		refused("a broker with another's log dir", "belongs to broker 1", register(2, 20, 1)),
		refused("a change to another's log dir", "belongs to broker 1", register(2, 20, 2), changeBroker(2, 20, fields{"logDirs": []byte{1}})),
		accepted("the log dir of an unregistered broker", unregister(1, 10), register(2, 20, 1)),
		accepted("a log dir that its broker has given up", register(1, 15, 3), register(2, 20, 1)),
		refused("a change of a broker that has a log dir twice", "twice", register(2, 20, 2, 2), changeBroker(2, 20, nil)),
		accepted("a listener", record("RegisterBrokerRecord", 3, listener("A", 3))),
		refused("a broker's unknown protocol", "protocol 4", record("RegisterBrokerRecord", 3, listener("A", 4))),
		refused("a controller's unknown protocol", "protocol 4", record("RegisterControllerRecord", 0, listener("A", 4))),

		accepted("the next producer ids, for any broker", cluster.ProducerIDsRecord(1001)),
		refused("the same producer ids", "already allocated", cluster.ProducerIDsRecord(1000)),
		refused("lower producer ids", "already allocated", cluster.ProducerIDsRecord(3000), cluster.ProducerIDsRecord(2000)),

		accepted("a partition without directories", partition(fields{"replicas": two}), changePartition(fields{"replicas": []int32{1}})),
		refused("too few directories", "replicas (2) and directories (1)", partition(fields{"replicas": two, "directories": []byte{0}})),
		refused("a new replica without a directory", "replicas (2) and directories (1)", changePartition(fields{"replicas": two})),
		refused("a directory without a replica", "replicas (1) and directories (2)", changePartition(fields{"directories": []byte{1, 2}})),
		accepted("too many unknown directories", changePartition(fields{"directories": []byte{0, 0}}), changePartition(fields{"replicas": []int32{1, 2, 3}})),
		accepted("a new replica with its directory", changePartition(fields{"replicas": two, "directories": []byte{1, 2}})),
		refused("a partition in an unknown state", "recovery state -1", partition(fields{"leaderRecoveryState": -1})),
		refused("a change to an unknown state", "recovery state 2", changePartition(fields{"leaderRecoveryState": 2})),

		accepted("an ACL that returns", addACL(1, "User:a"), removeACL(1), addACL(2, "User:a"), removeACL(2)),
		refused("removing two equal ACLs", "duplicate", addACL(1, "User:a"), addACL(2, "User:a"), removeACL(1), removeACL(2)),
		accepted("a credential that is removed", addScram("a", 1), removeScram("a", 1)),
		refused("removing another credential", "SCRAM-SHA-512", addScram("a", 1), removeScram("a", 2)),
		accepted("a token", token("User:a", "User:b", "User:c")),
		accepted("removing an unknown token", record("RemoveDelegationTokenRecord", 0, fields{"tokenId": "x"})),
		refused("a renewer without a type", `"c"`, token("User:a", "User:b", "c")),
		refused("a token without a requester", `principal ""`, token("User:a", "")),
		refused("a negative feature level", "level -1", cluster.FeatureRecord("group.version", -1)),
		refused("no metadata.version", "level 0", metadataVersion(0)),
		accepted("configs of brokers", brokerConfig(""), brokerConfig("7")),

		refused("a wrong record in an open transaction", "already allocated", begin(), cluster.ProducerIDsRecord(1000)),
		accepted("an aborted transaction leaves nothing", begin(), register(1, 20, 2), cluster.ProducerIDsRecord(2000), abort(),
			changeBroker(1, 10, nil), register(2, 30, 2), cluster.ProducerIDsRecord(2000)),
		refused("a committed transaction counts", "with epoch 10", begin(), register(1, 20, 1), commit(), changeBroker(1, 10, nil)),
		refused("a transaction in a transaction", "inside another", begin(), begin()),
	}
}

// writeRecords writes a metadata log whose first record has an offset.
func writeRecords(t *testing.T, first int64, records []cluster.Record) string {
	t.Helper()
	log, _ := cluster.AppendRecords(nil, first, 1, 1600000000000, records)
	return writeFile(t, log0, log)
}

func writeFile(t *testing.T, name string, content []byte) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "__cluster_metadata-0")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

func replayed(t *testing.T, dir string) (result *cluster.Result, found []finding.Finding) {
	t.Helper()
	result, err := cluster.Read(t.Context(), target(t, dir), topiclog.All, func(f finding.Finding) { found = append(found, f) })
	if err != nil {
		t.Fatal(err)
	}
	return result, found
}

// requireRefusal requires that the only finding is about the record at an offset.
func requireRefusal(t *testing.T, found []finding.Finding, offset int, message string) {
	t.Helper()
	if len(found) != 1 {
		t.Fatalf("want one finding, got %+v", found)
	}
	if f := found[0]; f.Code != finding.MetadataReference || f.Offset != int64(offset) || !strings.Contains(f.Message, message) {
		t.Errorf("want %q at offset %d, got %+v", message, offset, f)
	}
}

func TestRefusedRecords(t *testing.T) {
	for _, c := range replayCases() {
		t.Run(c.name, func(t *testing.T) {
			records := append(smallCluster(), c.records...)
			result, found := replayed(t, writeRecords(t, 0, records))
			if len(result.RefusedBySome) > 0 {
				t.Errorf("the result depends on the release: %+v", result.RefusedBySome)
			}
			if c.refusal != "" {
				requireRefusal(t, found, len(records)-1, c.refusal)
			} else if len(found) > 0 {
				t.Errorf("a false alarm: %+v", found)
			}
		})
	}
}

// A snapshot gives the log after it the same state as the records that it replaces.
func TestRefusedRecordsAfterASnapshot(t *testing.T) {
	const end = 100
	for _, c := range replayCases() {
		t.Run(c.name, func(t *testing.T) {
			dir := writeRecords(t, end, c.records)
			snapshot := cluster.AppendCheckpoint(nil, 1, 0, smallCluster())
			if err := os.WriteFile(filepath.Join(dir, "00000000000000000100-0000000001.checkpoint"), snapshot, 0o644); err != nil {
				t.Fatal(err)
			}
			_, found := replayed(t, dir)
			if c.refusal != "" {
				requireRefusal(t, found, end+len(c.records)-1, c.refusal)
			} else if len(found) > 0 {
				t.Errorf("a false alarm: %+v", found)
			}
		})
	}
}

// Without the beginning of the log, nothing shows that a later record is wrong.
func TestNoRefusalAfterAGap(t *testing.T) {
	for _, c := range replayCases() {
		_, found := replayed(t, writeRecords(t, 100, c.records))
		if len(found) != 1 || found[0].Code != finding.MetadataGap {
			t.Errorf("%s: want only the gap, got %+v", c.name, found)
		}
	}
}

func TestNoRefusalAfterANewerRecord(t *testing.T) {
	newer := register(1, 20, 1)
	newer.Version = 99
	if _, found := replayed(t, writeRecords(t, 0, append(smallCluster(), newer, changeBroker(1, 20, nil)))); len(found) > 0 {
		t.Errorf("a false alarm: %+v", found)
	}
}

func TestRefusalAfterAVendorsRecord(t *testing.T) {
	vendors := (&message.Schema{APIKey: 1000}).New(0)
	records := append(smallCluster(), vendors, changeBroker(1, 20, nil))
	_, found := replayed(t, writeRecords(t, 0, records))
	requireRefusal(t, found, len(records)-1, "with epoch 20")
}

func TestRefusalInAClosedTransactionHasItsOwnOffset(t *testing.T) {
	for _, end := range []cluster.Record{commit(), abort()} {
		records := append(smallCluster(), begin(), unregister(1, 9), end)
		_, found := replayed(t, writeRecords(t, 0, records))
		requireRefusal(t, found, len(records)-2, "with epoch 9")
	}
}

func TestTransactionInASnapshot(t *testing.T) {
	records := append(smallCluster(), begin(), commit())
	result, found := replayed(t, writeFile(t, "00000000000000000100-0000000001.checkpoint", cluster.AppendCheckpoint(nil, 1, 0, records)))
	requireRefusal(t, found, len(records)-1, "a snapshot can't contain") // the header has offset 0
	if result.Checkpoint != nil {
		t.Error("the snapshot was used")
	}
}

// releaseCase has records that follow smallCluster, and that only some releases refuse.
type releaseCase struct {
	releases kafkaversion.Range
	records  []cluster.Record
}

func releaseCases() map[string]releaseCase {
	return map[string]releaseCase{
		"a broker's name that is no number": {kafkaversion.Since(4), []cluster.Record{brokerConfig("<default>"), brokerConfig("b")}},
		"a listener without a name":         {kafkaversion.Since(4, 1), []cluster.Record{record("RegisterBrokerRecord", 3, listener("", 0))}},
		"an old metadata.version":           {kafkaversion.Since(4), []cluster.Record{metadataVersion(4), metadataVersion(levelOf39)}},
		"an unknown state of the migration": {kafkaversion.Until(4), []cluster.Record{migrationState(4), migrationState(5)}},
	}
}

func TestRecordsThatOnlySomeReleasesRefuse(t *testing.T) {
	for name, c := range releaseCases() {
		result, found := replayed(t, writeRecords(t, 0, slices.Concat(smallCluster(), c.records)))
		if len(found) > 0 || len(result.RefusedBySome) != 1 || result.RefusedBySome[0].Releases != c.releases {
			t.Errorf("%s: findings %+v, refused by some releases %+v", name, found, result.RefusedBySome)
		}
	}
}

func TestMetadataVersionDecidesTheRelease(t *testing.T) {
	records := append(smallCluster(), metadataVersion(levelOf40), migrationState(5), brokerConfig("<default>"))
	_, found := replayed(t, writeRecords(t, 0, records))
	requireRefusal(t, found, len(records)-1, "isn't a number")
}
