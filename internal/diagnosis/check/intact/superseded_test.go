package intact

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// After a failed append, a broker writes another batch with the same base offset. The last attempt is kept, unless the log continues
// from the first one, or a damaged base offset explains the second one as well.
func TestTheBatchThatTheLogContinuesFromIsKept(t *testing.T) {
	// Each batch is its base offset and its number of records. kept are indexes of batches.
	type batches = [][2]int64
	for name, c := range map[string]struct {
		stored    batches
		next      int64 // the base offset of another segment, or 0
		compacted bool
		kept      []int64
	}{
		// A later batch or segment shows how the log continues.
		"the log continues from a longer one":   {stored: batches{{0, 2}, {0, 3}, {3, 1}}, kept: []int64{1, 2}},
		"the log continues from a shorter one":  {stored: batches{{0, 4}, {0, 1}, {1, 1}}, kept: []int64{1, 2}},
		"both attempts have the same offsets":   {stored: batches{{0, 2}, {0, 2}, {2, 1}}, kept: []int64{1, 2}},
		"the log continues from the first one":  {stored: batches{{0, 3}, {0, 2}, {3, 1}}, kept: []int64{0, 2}},
		"the log continues from the middle one": {stored: batches{{0, 1}, {0, 3}, {0, 2}, {3, 1}}, kept: []int64{1, 3}},
		"in the middle of the log":              {stored: batches{{0, 1}, {1, 2}, {1, 3}, {4, 1}}, kept: []int64{0, 2, 3}},
		"a gap mid-log fits the second batch":   {stored: batches{{0, 1}, {1, 2}, {1, 3}, {6, 1}}, kept: []int64{0, 1, 3}},
		"before the next segment":               {stored: batches{{0, 2}, {0, 3}}, next: 3, kept: []int64{1}},
		"the next segment rules out a flip":     {stored: batches{{0, 4}, {0, 2}}, next: 2, kept: []int64{1}},
		"the next segment leaves room for all":  {stored: batches{{0, 3}, {0, 2}, {2, 1}}, next: 6, kept: []int64{0}},
		"a gap fits the second batch":           {stored: batches{{0, 3}, {0, 2}, {5, 1}}, kept: []int64{0, 2}},

		// Nothing continues any attempt.
		"two attempts end the log":            {stored: batches{{0, 3}, {0, 2}}, kept: []int64{1}},
		"one flipped bit may have made 4 a 0": {stored: batches{{0, 4}, {0, 2}}, kept: []int64{0}},
		"compaction allows any true offset":   {stored: batches{{0, 3}, {0, 2}}, compacted: true, kept: []int64{0}},
		"three attempts end the log":          {stored: batches{{0, 4}, {0, 4}, {0, 2}}, kept: []int64{2}},
		"three attempts precede a gap":        {stored: batches{{0, 1}, {0, 3}, {0, 2}, {5, 1}}, compacted: true, kept: []int64{2, 3}},
		"more than the window holds":          {stored: slices.Repeat(batches{{0, 2}}, 200), kept: []int64{199}},
	} {
		s := batchtest.NewSegment(0)
		for i, b := range c.stored {
			s.Add(batchtest.NewBatch(b[0], int64(i), slices.Repeat([]batchtest.Record{batchtest.KV("k", "v")}, int(b[1]))...))
		}
		path := filepath.Join(t.TempDir(), batchtest.FileName(0, ".log"))
		if err := os.WriteFile(path, s.Data, 0o600); err != nil {
			t.Fatal(err)
		}
		logs := Logs(storetest.Open(t, filepath.Dir(path)).Targets()[0].Partition.Logs(), nil)
		logs[0].NextBaseOffset = cmp.Or(c.next, -1)
		var kept []int64
		misfits := 0
		for e, err := range Read(t.Context(), logs, Options{MayBeCompacted: c.compacted, OnMisfit: func(*Entry) { misfits++ }}) {
			if err != nil {
				t.Fatal(err)
			}
			kept = append(kept, e.Batch.BaseTimestamp)
		}
		if !slices.Equal(kept, c.kept) || len(kept)+misfits != len(c.stored) {
			t.Errorf("%s: kept %v and reported %d, want %v", name, kept, misfits, c.kept)
		}
	}
}

func TestAFailedAppendBeforeARoll(t *testing.T) {
	p := batchtest.Partition{Segments: []*batchtest.Segment{batchesAt(0, 0), batchesAt(3, 3, 6)}}
	failed := batchesAt(0, 0)
	failed.Add(batchtest.NewBatch(3, 1, slices.Repeat([]batchtest.Record{batchtest.KV("k", "refused")}, 5)...))
	if got := firstOffsets(t, p, 0, failed.Data, Options{}); !slices.Equal(got, []int64{0, 3, 6}) {
		t.Error(got)
	}
}

// attempt returns a batch with so many records.
func attempt(offset int64, records int) batchtest.Batch {
	return batchtest.NewBatch(offset, 1, slices.Repeat([]batchtest.Record{batchtest.KV("k", "v")}, records)...)
}

func TestWhichBatchesAreAttemptsAtOneOffset(t *testing.T) {
	type files = map[string][]byte
	log := func(base int64) string { return batchtest.FileName(base, ".log") }
	four := attempt(0, 4).Encode()
	two := attempt(0, 2).Encode()
	afterTwo := attempt(2, 1).Encode()
	emptied := batchtest.EmptyBatch(0, 3, 1).Encode()
	for name, c := range map[string]struct {
		files      files
		superseded bool // the first batch
	}{
		"the log continues from the second": {files: files{log(0): slices.Concat(four, two, afterTwo)}, superseded: true},
		"a snapshot confirms the second": {
			files:      files{log(0): slices.Concat(four, two), batchtest.FileName(2, ".snapshot"): batchtest.Snapshot()},
			superseded: true,
		},
		"the second is a duplicate":                  {files: files{log(0): slices.Concat(two, two, afterTwo)}},
		"the second may be a damaged record's value": {files: files{log(0): slices.Concat(four, batchtest.Noise(1, 70), two, afterTwo)}},
		"the cleaner has written the first":          {files: files{log(0): slices.Concat(emptied, two, afterTwo)}},
		"the second is below its segment's name":     {files: files{log(0): four, log(4): slices.Concat(attempt(0, 5).Encode(), attempt(5, 1).Encode())}},
	} {
		p := batchtest.Partition{Topic: "t", Files: c.files}
		path, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		listing := storetest.Open(t, path).Targets()[0].Partition
		if kept := keepsFirstBatch(t, Logs(listing.Logs(), listing)); kept == c.superseded {
			t.Errorf("%s: the first batch is kept: %t", name, kept)
		}
	}
}

func TestAFileWithoutASegmentsNameSupersedesNothing(t *testing.T) {
	segments := []*batchtest.Segment{batchtest.NewSegment(0, attempt(0, 3)), batchtest.NewSegment(0, attempt(0, 5), attempt(5, 1))}
	var logs []*Log
	for _, segment := range segments {
		path := filepath.Join(t.TempDir(), batchtest.FileName(0, ".log"))
		if err := os.WriteFile(path, segment.Data, 0o600); err != nil {
			t.Fatal(err)
		}
		log := Logs(storetest.Open(t, filepath.Dir(path)).Targets()[0].Partition.Logs(), nil)[0]
		log.Named = false
		logs = append(logs, log)
	}
	if !keepsFirstBatch(t, logs) {
		t.Error("the first batch is left out")
	}
}

func keepsFirstBatch(t *testing.T, logs []*Log) bool {
	t.Helper()
	for e, err := range Read(t.Context(), logs, Options{}) {
		if err != nil {
			t.Fatal(err)
		}
		if e.Log == logs[0] && e.FromPosition == 0 {
			return true
		}
	}
	return false
}
