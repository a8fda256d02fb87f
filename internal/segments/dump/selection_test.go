package dump

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A producer may send timestamps in any order, also within a batch.
func TestEverySelectionPrintsItsRecordsAndOnlyTheirBatches(t *testing.T) {
	const batches, perBatch, latest = 12, 3, 100
	random := rand.New(rand.NewPCG(1, 2))
	for range 30 {
		var log []byte
		var times []int64 // by offset
		for range batches {
			base, first := int64(len(times)), random.Int64N(latest)
			records := make([]batchtest.Record, perBatch)
			for i := range records {
				time := first
				if i > 0 {
					time = random.Int64N(latest)
				}
				records[i] = batchtest.Record{TimestampDelta: time - first}
				times = append(times, time)
			}
			log = append(log, batchtest.NewBatch(base, first, records...).Encode()...)
		}
		dir := sample(t, changes{"0.log": log})
		low := 1 + random.Int64N(batches*perBatch)
		high := low + random.Int64N(20)
		for settings, selects := range map[string]func(offset, time int64) bool{
			fmt.Sprintf("from=%d", low):                 func(offset, _ int64) bool { return offset >= low },
			fmt.Sprintf("to=%d", low):                   func(offset, _ int64) bool { return offset <= low },
			fmt.Sprintf("since=%d", high):               func(_, time int64) bool { return time >= high },
			fmt.Sprintf("since=%d until=%d", low, high): func(_, time int64) bool { return low <= time && time <= high },
		} {
			var records, bases []int64
			for offset, time := range times {
				if selects(int64(offset), time) {
					records = append(records, int64(offset))
					bases = append(bases, int64(offset-offset%perBatch))
				}
			}
			gotRecords, gotBases := offsetsIn(t, dumpIn(t, dir, "0.log", "json "+settings).String())
			if !slices.Equal(gotRecords, records) || !slices.Equal(gotBases, slices.Compact(bases)) {
				t.Fatalf("%s: got the records %v in the batches %v, want %v", settings, gotRecords, gotBases, records)
			}
		}
	}
}

// offsetsIn returns the offsets of the records in a JSON dump, and the base offsets of its batches.
func offsetsIn(t *testing.T, dump string) (records, batches []int64) {
	for line := range strings.Lines(dump) {
		var object struct {
			Type               string
			Offset, BaseOffset int64
		}
		if !strings.HasPrefix(line, "{") { // a note
			continue
		}
		must(t, json.Unmarshal([]byte(line), &object))
		switch object.Type {
		case "record":
			records = append(records, object.Offset)
		case "batch":
			batches = append(batches, object.BaseOffset)
		}
	}
	return records, batches
}
