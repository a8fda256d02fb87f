package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestCountRecords(t *testing.T) {
	record := batchtest.KV("k", "v")
	message := batchtest.V1(0, 1000, nil, []byte("v"))
	negative := batchtest.NewBatch(0, 1000, record)
	negative.Count = new(int32(-1))
	for name, c := range map[string]struct {
		entry   batchtest.Entry
		records int64
		exact   bool
	}{
		"a batch":                             {batchtest.NewBatch(0, 1000, record, record), 2, true},
		"a batch that compaction has emptied": {batchtest.EmptyBatch(0, 4, 1000), 0, true},
		"a batch with a negative count":       {negative, 1, false},
		"an old message":                      {message, 1, true},
		"an old compressed message":           {batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{}, message), 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			files := batchtest.Partition{Topic: "orders", Segments: []*batchtest.Segment{batchtest.NewSegment(0, c.entry)}}
			path, err := files.Write(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			r := Replica{Partition: storetest.Open(t, path).Targets()[0].Partition}
			records, exact, err := r.countRecordsFrom(t.Context(), 0)
			if records != c.records || exact != c.exact || err != nil {
				t.Errorf("got %d, %t, %v, want %d, %t", records, exact, err, c.records, c.exact)
			}
		})
	}
}
