package dump

import (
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
