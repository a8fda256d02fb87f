package dump

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestASearchOrAnExportWithoutSchemasIsIncomplete(t *testing.T) {
	const framed, long = "\x00\x00\x00\x00\x01\x06abc", "\x00\x00\x01\x9b\x00\x00\x00\x00"
	framedValue, framedKey := batchtest.KV("k", framed), batchtest.KV(framed, "v")
	frameInHeader := batchtest.Record{Value: []byte("\x06abc"), Headers: []batchtest.Header{{Key: "__value_schema_id", Value: []byte(framed[:5])}}}
	// The sample comes after more than one unit of work.
	tombstone := batchtest.NewBatch(0, 0, batchtest.Record{Key: []byte(strings.Repeat("k", unitSize))})
	for _, c := range []struct {
		record   batchtest.Record
		settings string
		want     bool
	}{
		{framedValue, "use-schemas grep=absent", true},
		{framedValue, "use-schemas grep=abc", true}, // other records may match once they are decoded
		{framedValue, "use-schemas kcat", true},
		{framedValue, "use-schemas json tail=1", true},
		{framedValue, "use-schemas %s", true},
		{framedKey, "use-schemas kcat", true},
		{framedKey, "use-schemas key=absent from=1", true},
		{frameInHeader, "use-schemas kcat", true},
		{framedValue, "kcat", false},
		{framedValue, "grep=absent", false},
		{framedValue, "use-schemas", false},
		{framedValue, "use-schemas %o%k", false},
		{framedValue, "use-schemas kcat as-hex", false},
		{framedValue, "use-schemas kcat to=0", false},
		{framedKey, "use-schemas value=absent", false},
		{batchtest.KV(long, long), "use-schemas kcat", false},
	} {
		got := dumpLog(t, logOf(tombstone, batchtest.NewBatch(1, 0, c.record)), c.settings).summaries[0].Decoding
		if got.LacksSchemas != c.want || got.IsIncomplete != c.want {
			t.Errorf("%q with %q: %+v", c.settings, c.record.Value, got)
		}
	}
}

func TestOnlyTheSelectedRecordsOfABatchAreSampled(t *testing.T) {
	framed, plain := batchtest.KV("k", "\x00\x00\x00\x00\x01\x06abc"), batchtest.KV("k", "v")
	log := logOf(batchtest.NewBatch(0, 0, framed, plain))
	for settings, want := range map[string]bool{"kcat": true, "kcat from=1": false, "grep=absent": true, "grep=absent from=1": false} {
		if got := dumpLog(t, log, "use-schemas "+settings).summaries[0].Decoding; got.LacksSchemas != want {
			t.Errorf("%s: %+v", settings, got)
		}
	}
}

func TestFramedRecordsAreNoticedAnywhereInALog(t *testing.T) {
	const plain, framed, otherFrame = `{"a":1}`, "\x00\x00\x00\x00\x07\x06abc", "\x00\x00\x00\x00\x08\x06abc"
	large := framed + strings.Repeat("v", unitSize)
	random := rand.New(rand.NewPCG(1, 2))
	var counters, noise []string
	for i := range uint32(2000) {
		counters = append(counters, string(binary.BigEndian.AppendUint32(nil, i))+"\x00event")
		noise = append(noise, string(binary.BigEndian.AppendUint64([]byte{byte(i % 2), 0}, random.Uint64())))
	}
	for name, c := range map[string]struct {
		values []string
		want   bool
	}{
		"after a test message":  {[]string{plain, framed, framed, framed}, true},
		"in the middle":         {slices.Concat(slices.Repeat([]string{plain}, 500), []string{framed, framed, framed, plain}), true},
		"across units of work":  {[]string{plain, large, large, large}, true},
		"scattered look-alikes": {[]string{plain, framed, framed, plain, framed, otherFrame, framed}, false},
		"binary counters":       {counters, false},
		"binary noise":          {append([]string{plain}, noise...), false},
	} {
		for _, perBatch := range []int{1, len(c.values)} {
			var batches []batchtest.Entry
			for values := range slices.Chunk(c.values, perBatch) {
				var records []batchtest.Record
				for _, value := range values {
					records = append(records, batchtest.KV("k", value))
				}
				batches = append(batches, batchtest.NewBatch(int64(len(batches)*perBatch), 0, records...))
			}
			for _, settings := range []string{"grep=absent", "kcat", "%s"} {
				got := dumpLog(t, logOf(batches...), "use-schemas "+settings).summaries[0].Decoding
				if got.LacksSchemas != c.want || got.IsIncomplete != c.want {
					t.Errorf("%s, %d in a batch, %s: %+v", name, perBatch, settings, got)
				}
			}
		}
	}
}
