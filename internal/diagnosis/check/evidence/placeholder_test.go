package evidence

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func parsed(data []byte) *recordbatch.Batch {
	b := new(recordbatch.Batch)
	recordbatch.ParseHeader(b, data, 0)
	return b
}

func TestOnlyTheTransactionLogHasARecordInItsPlaceholder(t *testing.T) {
	for directory, records := range map[string]int32{
		"orders-0":                0,
		"__consumer_offsets-3":    0,
		"__transaction_state-x-0": 0,
		"__transaction_state-49":  1,
		"__transaction_state-1.0123456789abcdef0123456789abcdef-future": 1,
	} {
		for _, timestamp := range []int64{logcheck.NoTimestamp, 1, 1 << 42} {
			b := parsed(Placeholder(directory, 7, 3, timestamp))
			if b.Count != records || b.BaseOffset() != 7 || b.LastOffset() != 7 || b.PartitionLeaderEpoch != 3 || b.MaxTimestamp != timestamp {
				t.Errorf("%s: the placeholder is %+v", directory, b)
			}
			if !logcheck.IsPlaceholder(b) || IsUnsafePlaceholder(directory, b) {
				t.Errorf("%s: the placeholder isn't recognized as a safe one", directory)
			}
		}
		if unsafe := IsUnsafePlaceholder(directory, parsed(Placeholder("t-0", 7, 3, -1))); unsafe != (records > 0) {
			t.Errorf("%s: an empty placeholder is unsafe: %v", directory, unsafe)
		}
	}
}

func TestPlaceholderOfTheTransactionLogIsATombstoneForTheEmptyID(t *testing.T) {
	key := []byte{0, 0, 0, 0}
	want := batchtest.NewBatch(7, -1, batchtest.Record{Key: key}).WithEpoch(3).Encode()
	if got := Placeholder("__transaction_state-0", 7, 3, -1); string(got) != string(want) {
		t.Errorf("got %x, want %x", got, want)
	}
	if d := topics.TransactionState.Decode(7, key, nil); d.Err != nil {
		t.Errorf("the key can't be decoded: %v", d.Err)
	}
}

func TestBatchesOfBrokersAreNoPlaceholders(t *testing.T) {
	for name, b := range map[string]batchtest.Batch{
		"emptied by the cleaner":        batchtest.EmptyBatch(7, 0, 1000),
		"emptied, with several offsets": batchtest.EmptyBatch(7, 1, -1),
		"emptied, with a producer":      batchtest.EmptyBatch(7, 0, -1).WithProducer(5, 0, 0),
		"emptied, with attributes":      batchtest.EmptyBatch(7, 0, -1).WithAttributes(batchtest.AttrTransactional),
		"a tombstone for another key":   batchtest.NewBatch(7, -1, batchtest.Record{Key: []byte("abcd")}),
		"a tombstone with a timestamp":  batchtest.NewBatch(7, 1000, batchtest.Record{Key: []byte{0, 0, 0, 0}}),
	} {
		if logcheck.IsPlaceholder(parsed(b.Encode())) {
			t.Errorf("%s: is taken for a placeholder", name)
		}
	}
}

func TestWhichBrokersMayHangOnAnEmptyBatch(t *testing.T) {
	for _, c := range []struct {
		name          string
		named         kafkaversion.Version
		metadataLevel int16
		want          bool
	}{
		{"nothing is known", kafkaversion.Version{}, 0, true},
		{"the metadata.version of 3.9", kafkaversion.Version{}, 21, true},
		{"the first metadata.version of 4.0", kafkaversion.Version{}, 22, false},
		{"3.9.1 is named", kafkaversion.Version{3, 9, 1}, 0, true},
		{"4.0 is named before the upgrade is finalized", kafkaversion.Version{4}, 21, false},
	} {
		if got := mayHangOnEmptyBatch(c.named, c.metadataLevel); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
