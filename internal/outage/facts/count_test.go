package facts

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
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

func TestWhenTheRecordsOfADroppedDirectoryAreCounted(t *testing.T) {
	const counted, byOffsets = 2, 10
	stray := all(checkedInFull, has(finding.PartitionStray))
	newestLog := "t-0/" + batchtest.FileName(1, ".log")
	batch := string(segmentAt(1, sceneTime).Data)
	compressed := batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{}, batchtest.V1(0, 1, nil, nil))
	inexact := withSegments(batchtest.NewSegment(0, compressed), batchtest.NewSegment(1, batchtest.V1(1, 1, nil, nil)))
	expect := rule(t, func(s *scene) int64 {
		atOffsets(0, byOffsets-1)(s)
		s.report.countDropped(t.Context(), s.Replica)
		return s.fault.Records()
	})
	expect("it becomes stray", counted, stray)
	expect("it is stray", counted, checkedInFull, has(finding.StrayRecords))
	expect("it is deleted", counted, checkedInFull, has(finding.PartitionDelete))
	expect("another finding", byOffsets, checkedInFull, has(finding.RecordsMissing))
	expect("a note", byOffsets, stray, asNote)
	expect("they were counted before", 5, stray, func(s *scene) { s.fault.Internal.StoredRecords = new(int64(5)) })
	expect("a quick check", byOffsets, has(finding.PartitionStray))
	expect("a quick check of a compacted log", counted, withFile("cleaner-offset-checkpoint", "0\n1\nt 0 1\n"), withConfig("log.cleanup.policy=compact"), has(finding.PartitionStray))
	expect("a torn end", counted, withFile(newestLog, batch+batch[:30]), stray)
	expect("other damage", byOffsets, withFile(newestLog, strings.Repeat("\xff", 100)+batch), stray)
	expect("an old compressed message", byOffsets, inexact, stray)
	expect("that and a torn end", byOffsets, inexact, withFile(newestLog, batch[:30]), stray)
}

func TestWhichDeletedDirectoryIsDamaged(t *testing.T) {
	expect := rule(t, func(s *scene) int { return s.report.DamagedSetAside() }, beingDeleted)
	expect("its index", 1, has(finding.IndexOffsetMismatch))
	expect("a warning", 0, has(finding.IndexOffsetMismatch), asWarning)
	expect("another file", 0, has(finding.TopicIDMismatch))
}
