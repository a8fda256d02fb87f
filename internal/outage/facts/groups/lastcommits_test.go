package groups_test

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func withLength(text string) string {
	return string(binary.BigEndian.AppendUint16(nil, uint16(len(text)))) + text
}

func commitOf(group, topic string, partition uint32) batchtest.Record {
	key := binary.BigEndian.AppendUint32([]byte("\x00\x01"+withLength(group)+withLength(topic)), partition)
	return batchtest.Record{Key: key, Value: commit(1).Value}
}

// classicGroup returns the metadata of the group g, with one member for each topic that it reads.
func classicGroup(topics ...string) batchtest.Record {
	const null, generation, timeout, noUserData = "\xff\xff", "\x00\x00\x00\x01", "\x00\x00\x00\x01", "\xff\xff\xff\xff"
	value := binary.BigEndian.AppendUint32([]byte("\x00\x00"+withLength("consumer")+generation+null+null), uint32(len(topics)))
	for _, topic := range topics {
		subscription := "\x00\x00\x00\x00\x00\x01" + withLength(topic) + noUserData
		value = append(value, withLength("member-"+topic)+withLength("client")+withLength("host")+timeout...)
		value = append(binary.BigEndian.AppendUint32(value, uint32(len(subscription))), subscription...)
		value = binary.BigEndian.AppendUint32(value, 0) // no assignment
	}
	return batchtest.Record{Key: []byte("\x00\x02" + withLength("g")), Value: value}
}

// consumerRecord returns a record about the member m of the group g, which uses the newer protocol.
func consumerRecord(recordType byte, value string) batchtest.Record {
	record := batchtest.Record{Key: append([]byte{0, recordType}, withLength("g")+withLength("m")...)}
	if value != "" {
		record.Value = []byte(value)
	}
	return record
}

// topicB is the id of the topic b.
var topicB = [16]byte{'b'}

// groupsAtRisk returns the groups that a log names if it may have lost records up to an offset. The topic a has one partition,
// and b has two.
func groupsAtRisk(t *testing.T, log []byte, lastMissing int64) []string {
	t.Helper()
	empty := func() []*batchtest.Segment { return []*batchtest.Segment{batchtest.NewSegment(0)} }
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", Clean: true, Partitions: []*batchtest.Partition{
		{Topic: "__consumer_offsets", Segments: empty()},
		{Topic: "a", TopicID: [16]byte{'a'}, Segments: empty()},
		{Topic: "b", TopicID: topicB, Segments: empty()},
		{Topic: "b", TopicID: topicB, Number: 1, Segments: empty()},
	}}
	root := t.TempDir()
	if err := dir.Write(root); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "__consumer_offsets-0", batchtest.FileName(0, ".log")), log, 0o600); err != nil {
		t.Fatal(err)
	}
	s := storetest.Open(t, root)
	replica, err := s.Dirs()[0].Partitions[0].Open()
	if err != nil {
		t.Fatal(err)
	}
	commits := groups.NewLastCommits(s)
	if err := commits.Add(t.Context(), replica, topiclog.All); err != nil {
		t.Fatal(err)
	}
	return commits.NoneAfter(lastMissing)
}

func TestAGroupIsAtRiskUnlessItHasCommittedAllThatItReads(t *testing.T) {
	const memberMetadata, currentAssignment, topology = 5, 8, 23
	a0, b0, b1 := commitOf("g", "a", 0), commitOf("g", "b", 0), commitOf("g", "b", 1)
	subscribes := consumerRecord(memberMetadata, "\x00\x00"+"\x00\x00\x01\x01"+"\x02\x02b"+"\x00\x00\x00\x00\x01\x00\x00")
	epochsAndState := "\x00\x00\x00\x01\x00\x00\x00\x00\x00"
	isAssigned := consumerRecord(currentAssignment, "\x00\x00"+epochsAndState+"\x02"+string(topicB[:])+"\x02\x00\x00\x00\x00\x00"+"\x01\x00")
	leaves := []batchtest.Record{consumerRecord(currentAssignment, ""), consumerRecord(memberMetadata, "")}
	streams := batchtest.KV(string([]byte{0, topology})+withLength("g"), "\x00\x00\x00\x00\x00\x01"+"\x02\x020\x02\x02b\x01\x01\x01\x01\x01\x00"+"\x00")
	deleted := batchtest.Record{Key: classicGroup().Key}

	type records = []batchtest.Record
	for name, c := range map[string]struct {
		before, after records // the loss
		want          bool
	}{
		"it has no commit afterwards":         {before: records{a0}, want: true},
		"it has committed again":              {before: records{a0}, after: records{a0}},
		"only one of its topics":              {before: records{b0, b1}, after: records{a0}, want: true},
		"only one of a topic's partitions":    {after: records{b0}, want: true},
		"all partitions of its topics":        {before: records{classicGroup("a", "b")}, after: records{a0, b0, b1}},
		"a member reads another topic":        {after: records{classicGroup("a", "b"), a0}, want: true},
		"that member has left":                {after: records{classicGroup("a", "b"), a0, classicGroup()}, want: true},
		"it has left with the newer protocol": {before: records{subscribes}, after: append(records{a0}, leaves...), want: true},
		"it had subscribed to a pattern":      {before: records{isAssigned}, after: append(records{a0}, leaves...), want: true},
		"a topology has another topic":        {before: records{streams}, after: records{a0}, want: true},
		"the other topic has been deleted":    {before: records{classicGroup("a", "c")}, after: records{a0, classicGroup()}},
		"the group has been deleted":          {before: records{classicGroup("a", "b")}, after: records{deleted}},
	} {
		const lostOffset = 10
		var log []byte
		for i, r := range c.before {
			log = batchtest.NewBatch(int64(i), 1, r).Append(log)
		}
		for i, r := range c.after {
			log = batchtest.NewBatch(lostOffset+1+int64(i), 1, r).Append(log)
		}
		if got := groupsAtRisk(t, log, lostOffset); slices.Contains(got, "g") != c.want {
			t.Errorf("%s: at risk are %q", name, got)
		}
	}
}

// The group idle has a single commit. Whatever destroys its batch, it is named as long as the key of that commit is intact.
func TestAGroupIsNamedIfOnlyTheKeyOfItsCommitIsLeft(t *testing.T) {
	first := batchtest.NewBatch(0, 1, commitOf("busy", "a", 0)).Encode()
	last := batchtest.NewBatch(2, 1, commitOf("busy", "a", 0)).Encode()
	idle := commitOf("idle", "a", 0)
	for seed := range fixture.Seeds(t, 60) {
		random := rand.New(rand.NewPCG(seed, 1))
		batch := batchtest.NewBatch(1, 1, idle).Encode()
		keyEnd := len(batch) - len(idle.Value) - 2 // the value's length and the count of the headers take one byte each
		keyStart := keyEnd - len(idle.Key) - 1
		before, after := batch[random.IntN(keyStart):keyStart], batch[keyEnd+random.IntN(len(batch)-keyEnd):]
		var log []byte
		switch random.IntN(4) {
		case 0:
			log = slices.Concat(first, batch[:len(batch)-len(after)])
		case 1:
			copy(after, batchtest.Noise(seed, len(after)))
			clear(batch[:keyStart])
			log = slices.Concat(first, batch)
		default:
			copy(before, batchtest.Noise(seed, len(before)))
			copy(after, batchtest.Noise(seed+1, len(after)))
			log = slices.Concat(first, batch, last)
		}
		got := slices.DeleteFunc(groupsAtRisk(t, log, 1), func(group string) bool { return group == "busy" })
		if !slices.Equal(got, []string{"idle"}) {
			t.Errorf("seed %d: at risk are %q", seed, got)
		}
	}
}

func TestADamagedNameIsNoOtherGroup(t *testing.T) {
	zeroed := batchtest.NewBatch(0, 1, commitOf("idle", "a", 0)).Encode()
	clear(zeroed[slices.Index(zeroed, 'l'):][:2])
	if got := groupsAtRisk(t, zeroed, 0); len(got) > 0 {
		t.Errorf("at risk are %q", got)
	}
	log := batchtest.NewBatch(0, 1, commitOf("idle", "a", 0)).Encode()
	log[slices.Index(log, 'l')] ^= 1
	if got := groupsAtRisk(t, log, 0); !slices.Equal(got, []string{"idle"}) {
		t.Errorf("at risk are %q", got)
	}
}
