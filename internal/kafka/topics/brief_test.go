package topics_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics"
)

func TestBriefText(t *testing.T) {
	const (
		commit    = "\x00\x01\x00\x01g\x00\x01t\x00\x00\x00\x03"
		offset    = "\x00\x00" + "\x00\x00\x00\x00\x00\x00\x00\x2a" // after the version 0
		timestamp = "\x00\x00\x00\x00\x00\x00\x00\x07"
		id        = "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01"
	)
	for _, c := range []struct {
		name               string
		topic              topics.Topic
		key, value         string
		wantKey, wantValue string
	}{
		{"a commit", topics.ConsumerOffsets, commit, offset + "\x00\x00" + timestamp, "g t 3", `offset=42 metadata="" commitTimestamp=7`},
		{"a string needs no name", topics.ConsumerOffsets, commit, offset + "\x00\x01x" + timestamp, "g t 3", `offset=42 x commitTimestamp=7`},
		{"several words keep their quotes", topics.ConsumerOffsets, commit, offset + "\x00\x03x y" + timestamp, "g t 3", `offset=42 "x y" commitTimestamp=7`},
		{"a legacy commit of an empty group", topics.ConsumerOffsets, "\x00\x00\x00\x00\x00\x01t\x00\x00\x00\x03", "", `"" t 3`, ""},
		{"a classic group", topics.ConsumerOffsets, "\x00\x02\x00\x01g", "", "g GROUP_METADATA", ""},
		{"a member", topics.ConsumerOffsets, "\x00\x05\x00\x01g\x00\x01m", "", "g m MEMBER_METADATA", ""},
		{"a share partition", topics.ShareGroupState, "\x00\x01\x00\x01g" + id + "\x00\x00\x00\x03", "", "g AAAAAAAAAAAAAAAAAAAAAQ 3 SHARE_UPDATE", ""},
		{
			"a transaction", topics.TransactionState, "\x00\x00\x00\x02tx",
			"\x00\x00" + "\x00\x00\x00\x00\x00\x00\x00\x09" + "\x00\x01" + "\x00\x00\x00\x05" + "\x02" + "\xff\xff\xff\xff" + timestamp + timestamp,
			"tx", "PrepareCommit producerId=9 producerEpoch=1 transactionTimeoutMs=5 transactionPartitions=null " +
				"transactionLastUpdateTimestampMs=7 transactionStartTimestampMs=7",
		},
		{"a topic", topics.ClusterMetadata, "", "\x01\x02\x00\x02t" + id + "\x00", "", "TOPIC_RECORD t topicId=AAAAAAAAAAAAAAAAAAAAAQ"},
		{"a tagged field is absent", topics.ClusterMetadata, "", "\x01\x17\x00\x00", "", "BEGIN_TRANSACTION_RECORD"},
	} {
		var value []byte
		if c.value != "" {
			value = []byte(c.value)
		}
		d := c.topic.Decode(5, []byte(c.key), value)
		if d.Err != nil {
			t.Fatalf("%s: %v", c.name, d.Err)
		}
		if got := string(d.AppendBriefKey([]byte(">"))); got != ">"+c.wantKey {
			t.Errorf("%s: the key is %s, want >%s", c.name, got, c.wantKey)
		}
		if value == nil {
			continue
		}
		if got := string(d.AppendBriefValue([]byte(">"))); got != ">"+c.wantValue {
			t.Errorf("%s: the value is %s, want >%s", c.name, got, c.wantValue)
		}
	}
}
