package salvage

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Wherever zeros fall after the header of an uncompressed batch, --heal --records gives
// the records that they didn't touch, but for the one before them, and no other.
func TestZerosAtEveryPosition(t *testing.T) {
	for _, c := range []struct {
		records, zeros, step int
		last                 bool // of the log
	}{{24, 96, 1, false}, {24, 96, 1, true}, {500, 4096, 211, false}} {
		if fixture.SeedsAreSet() {
			c.step = 1
		}
		records := make([]batchtest.Record, c.records)
		for i := range records {
			records[i] = batchtest.KV(fmt.Sprint("k", i), fmt.Sprintf("%*d", 3+i*7%(c.records/8), i))
			records[i].TimestampDelta, records[i].OffsetDelta = int64(i), int32(i)
		}
		log := slices.Concat(batchtest.OneRecord(0), batchtest.NewBatch(1, 1000, records...).Encode())
		starts := []int{len(batchtest.OneRecord(0)) + batchtest.PosRecords}
		for i, r := range records {
			starts = append(starts, starts[i]+len(r.Append(nil)))
		}
		for i := 0; i < 80 && !c.last; i++ {
			log = append(log, batchtest.OneRecord(int64(c.records+1+i))...)
		}
		file := filepath.Join(t.TempDir(), batchtest.FileName(0, ".log"))
		for at := starts[0]; at < starts[c.records]; at += c.step {
			damaged := bytes.Clone(log)
			clear(damaged[at:min(at+c.zeros, len(log))])
			if err := os.WriteFile(file, damaged, 0o600); err != nil {
				t.Fatal(err)
			}
			got := map[int]bool{}
			visitRecords(t, call{Paths: []string{file}, Request: Request{Options: Options{Heal: true}}}, false, func(f *Found) error {
				i := int(f.Record.Offset - 1)
				if i < 0 || i >= c.records {
					return nil
				}
				got[i] = bytes.Equal(f.Record.Key, records[i].Key) && bytes.Equal(f.Record.Value, records[i].Value) && f.Record.Timestamp == int64(1000+i)
				// Zeros that stay within the last value leave every record readable.
				if !got[i] && (f.Checked || at < starts[c.records-1]) {
					t.Fatalf("%+v, zeros at %d: record %d is wrong", c, at, i)
				}
				return nil
			})
			for i := range records {
				if apart := starts[min(i+2, c.records)] <= at || starts[i] >= at+c.zeros; apart && !got[i] {
					t.Fatalf("%+v, zeros at %d of %d: record %d is missing; %d are there", c, at, starts[c.records], i, len(got))
				}
			}
		}
	}
}
