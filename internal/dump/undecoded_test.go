package dump

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestUndecodedRecordsAreCountedIfTheOutputMayHideThem(t *testing.T) {
	const known, unknown = "\x00\x00\x00\x00\x01\x04hi", "\x00\x00\x00\x00\x02\x04hi"
	log := logOf(
		batchtest.NewBatch(0, 0, batchtest.KV("a", known), batchtest.KV("b", unknown)),
		batchtest.NewBatch(2, 0, batchtest.KV("c", known[:6]), batchtest.Record{Key: []byte("d")}),
	)
	dir := sample(t, changes{schemasLog: registryLog(), "0.log": log, offsetsLog: offsetCommit(3)})
	for _, c := range []struct {
		path, settings string
		count, offset  int64
		reason         string
	}{
		{"0.log", "value=absent", 2, 1, "schema 2 is not among the schemas"},
		{"0.log", "value=absent json", 2, 1, "schema 2"},
		{"0.log", "value=absent tail=1", 2, 1, "schema 2"},
		{"0.log", "value=absent redacted", 2, 1, ""},
		{"0.log", "value=absent from=2", 1, 2, "value, byte"},
		{"0.log", "value=absent key=c", 1, 2, "value, byte"},
		{"0.log", "%s", 2, 1, "schema 2"},
		{"0.log", "%s limit=1", 0, 0, ""},
		{"0.log", "%s key=a", 0, 0, ""}, // the other values aren't decoded
		{"0.log", "%s header=absent", 0, 0, ""},
		{"0.log", "%s undecodable", 0, 0, ""},
		{"0.log", "data", 0, 0, ""},
		{"0.log", "json", 0, 0, ""},
		{offsetsLog, "auto value=absent", 1, 0, "value: "},
		{offsetsLog, "auto data", 0, 0, ""},
	} {
		got := dumpIn(t, dir, c.path, "use-schemas "+c.settings).summaries[0].Decoding
		hasReason := strings.Contains(got.FirstReason, c.reason) && (got.FirstReason == "") == (c.reason == "")
		if got.Undecoded != c.count || got.FirstOffset != c.offset || !hasReason {
			t.Errorf("%s: %+v", c.settings, got)
		}
	}
}
