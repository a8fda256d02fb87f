package dump

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// startingAt changes the sample's checkpointed log start offset and the start of its leader epoch.
func startingAt(checkpoint, epoch int64) changes {
	return changes{
		logStarts:                 batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: checkpoint}),
		"leader-epoch-checkpoint": fmt.Appendf(nil, "0\n1\n0 %d\n", epoch),
	}
}

func TestDeletedRecordsCountOnlyIfTheyAreShown(t *testing.T) {
	const copiedValue = "long enough for the short cut that copies values"
	oneBatch := startingAt(6, 6)
	oneBatch["4.log"] = logOf(batchtest.NewBatch(4, 40, batchtest.KV("a", "v"), batchtest.KV("b", "v"), batchtest.KV("c", "v"), batchtest.KV("d", "v")))
	leftover := startingAt(5, 5)
	leftover["0.log.deleted"] = logOf(batchAt(0))
	damaged := startingAt(5, 5)
	damaged["4.log"] = logOf(withWrongChecksum(batchAt(4)), batchAt(5), batchAt(6), batchAt(7))
	compacted := startingAt(6, 6)
	compacted["4.log"] = logOf(batchtest.NewBatch(4, 40, batchtest.Record{OffsetDelta: 2, Value: []byte(copiedValue)}))
	copied := startingAt(5, 5)
	copied["4.log"] = logOf(batchtest.NewBatch(4, 40, batchtest.KV("k", copiedValue), batchtest.KV("k", copiedValue)))
	for _, c := range []struct {
		name            string
		changed         changes
		paths, settings string
		want            Deleted
	}{
		{"nothing is deleted", nil, ".", "", Deleted{}},
		{"batches", startingAt(5, 5), ".", "", Deleted{Below: 5}},
		{"an overview", startingAt(5, 5), ".", "table", Deleted{Below: 5}},
		{"only values", startingAt(5, 5), ".", `%s\n`, Deleted{Below: 5}},
		{"only values, after compaction", compacted, "4.log", `%s\n`, Deleted{}},
		{"only values, which could be copied", copied, "4.log", `%s\n`, Deleted{Below: 5}},
		{"a named log", startingAt(5, 5), "4.log", "json data", Deleted{Below: 5}},
		{"a later log", startingAt(4, 4), "4.log", "data", Deleted{}},
		{"a short tail", startingAt(5, 5), ".", "tail=3", Deleted{}},
		{"a long tail", startingAt(5, 5), ".", "tail=4", Deleted{Below: 5}},
		{"no match", startingAt(5, 5), ".", "key=none", Deleted{}},
		{"the rest of a batch", oneBatch, "4.log", "key=c", Deleted{}},
		{"the start of a batch", oneBatch, "4.log", "key=b", Deleted{Below: 6}},
		{"the header for a later offset", oneBatch, "4.log", "from=6", Deleted{}},
		{"a leftover", leftover, "0.log.deleted", "data", Deleted{}},
		{"a damaged batch", damaged, "4.log", "data", Deleted{}},
		{"committed records", startingAt(5, 5), ".", "committed", Deleted{}},
		{"an outdated checkpoint", startingAt(1, 5), ".", "data", Deleted{Below: 1, LikelyBelow: 5}},
		{"from the first epoch on", startingAt(1, 5), ".", "data from=5", Deleted{}},
		{"committed records with it", startingAt(1, 5), ".", "committed", Deleted{LikelyBelow: 5}},
		{"a restored backup", startingAt(90, 0), ".", "data", Deleted{}},
	} {
		var got Deleted
		partitions := DeletedPartitions(dumpIn(t, sample(t, c.changed), c.paths, c.settings).summaries)
		for _, p := range partitions {
			got.add(p.Deleted)
		}
		if got != c.want || (len(partitions) > 0) != c.want.Any() {
			t.Errorf("%s: got %+v, want %+v", c.name, partitions, c.want)
		}
	}
}

func TestJSONMarksDeletedRecords(t *testing.T) {
	const certain, likely = `"deleted":true`, `"deleted":null`
	for name, c := range map[string]struct {
		changed  changes
		settings string
		want     counts
	}{
		"nothing is deleted":     {nil, "json data", counts{`"deleted"`: 0}},
		"with values":            {startingAt(5, 5), "json data", counts{certain: 5, likely: 0}},
		"without values":         {startingAt(5, 5), "json deep", counts{certain: 5}},
		"from the log start":     {startingAt(5, 5), "json from=5", counts{`"deleted"`: 0}},
		"an outdated checkpoint": {startingAt(1, 5), "json data", counts{certain: 1, likely: 4}},
		"committed records":      {startingAt(1, 5), "json committed", counts{certain: 0, likely: 2}},
	} {
		dumpIn(t, sample(t, c.changed), ".", c.settings).expect(t, name, c.want)
	}
}

func TestOnlyTheSegmentsOfATopicHaveDeletedRecords(t *testing.T) {
	const metadata = "../__cluster_metadata-0/"
	isSegment := map[string]bool{
		"0.log.swap":              true,
		"copy.log":                false,
		"0-0000000000.checkpoint": false,
		metadata + "0.log":        false,
	}
	changed := startingAt(5, 5)
	changed[metadata+"leader-epoch-checkpoint"] = changed["leader-epoch-checkpoint"]
	for name := range isSegment {
		changed[name] = logOf(batchAt(0))
	}
	dir := sample(t, changed)
	for name, want := range isSegment {
		if got := dumpIn(t, dir, name, "").summaries[0].Deleted; got.Any() != want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestCommittedSaysWhyNothingIsLeft(t *testing.T) {
	sampleCases{
		{"a purged log", startingAt(8, 8), ".", "committed", counts{"no record matches; the records before offset 8 of": 1}},
		{"a deleted range", startingAt(5, 5), ".", "committed to=1", counts{"are deleted": 1}},
		{"a range past the end", startingAt(5, 5), ".", "committed from=50", counts{"no record matches": 1, "deleted": 0}},
		{"a range from the log start", startingAt(5, 5), ".", "committed from=5 key=none", counts{"no record matches": 1, "deleted": 0}},
		{"some are left", startingAt(5, 5), ".", "committed", counts{"deleted": 0}},
	}.run(t)
}
