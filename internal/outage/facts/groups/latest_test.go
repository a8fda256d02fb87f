package groups

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// randomGroupBatch returns a batch with a commit or the metadata of one of the groups, or a transaction's marker.
// The name of a group is one letter.
func randomGroupBatch(random *rand.Rand, offset int64, groups []string) batchtest.Batch {
	const producer = 7
	group := "\x00\x01" + groups[random.IntN(len(groups))]
	r := batchtest.Record{Key: append([]byte("\x00\x01"+group+"\x00\x01t\x00\x00\x00"), byte(random.IntN(2))), Value: make([]byte, 20)}
	r.Value[9] = byte(offset) // the committed offset
	isCommit := random.IntN(4) > 0
	if !isCommit {
		r = batchtest.Record{Key: []byte("\x00\x02" + group), Value: make([]byte, 16)}
		r.Value[7] = byte(offset) // the generation
	}
	switch kind := random.IntN(20); {
	case kind == 0:
		r.Value = nil
	case kind == 1:
		r.Value = r.Value[:5]
	case kind == 2:
		r.Key = r.Key[:4]
	case kind < 5 && isCommit:
		return batchtest.NewBatch(offset, offset, r).WithAttributes(batchtest.AttrTransactional).WithProducer(producer, 0, 0)
	case kind == 5:
		return batchtest.Marker(offset, offset, producer, 0, random.IntN(2) == 0, 0)
	}
	return batchtest.NewBatch(offset, offset, r)
}

// A replay up to a time decodes every record, so it shows what skipping the replaced ones must result in.
func TestSkippingReplacedRecordsChangesNothing(t *testing.T) {
	for seed := range fixture.Seeds(t, 100) {
		random := rand.New(rand.NewPCG(seed, 1))
		var log []byte
		for offset := range 1 + random.Int64N(40) {
			log = randomGroupBatch(random, offset, []string{"a", "b"}).Append(log)
		}
		dir := filepath.Join(t.TempDir(), "__consumer_offsets-0")
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".log")), log, 0o600); err != nil {
			t.Fatal(err)
		}
		load := func(o Options) *Result {
			result, err := Load(t.Context(), storetest.Open(t, dir), o, topiclog.Findings{})
			if err != nil {
				t.Fatal(err)
			}
			return result
		}
		everyRecord := All
		everyRecord.At.Time = 1000
		allFields := cmp.Exporter(func(reflect.Type) bool { return true })
		if diff := cmp.Diff(load(everyRecord), load(All), allFields); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
	}
}
