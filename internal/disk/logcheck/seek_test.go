package logcheck

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A scan that the index lets begin inside a file blames the same batch as one from the start, and ends at the same
// offset. The log has five batches of four records.
func TestAScanFromAnIndexEntryBlamesTheRightBatch(t *testing.T) {
	const batches, records, end = 5, 4, 20
	segment := batchtest.NewSegment(0)
	for i := range int64(batches) {
		segment.Add(batchtest.NewBatch(i*records, 1000+i, make([]batchtest.Record, records)...))
	}
	p := batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}, IndexInterval: -1}
	p.Files = map[string][]byte{batchtest.FileName(end, ".snapshot"): batchtest.Snapshot()}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, wrong := range segment.Layout.Batches {
		for _, shift := range []int64{-4, -3, -1, 1, 2, 3, 4, 1 << 20} {
			data := bytes.Clone(segment.Data)
			binary.BigEndian.PutUint64(data[wrong.Position:], uint64(wrong.BaseOffset+shift))
			if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".log")), data, 0o644); err != nil {
				t.Fatal(err)
			}
			view(t, dir, func(v *logdir.View) {
				if got, err := End(t.Context(), v); got != end || err != nil {
					t.Errorf("batch %d shifted by %d: the log ends at %d, %v", wrong.BaseOffset, shift, got, err)
				}
				for from := range int64(end) {
					blamed := blamedFrom(t, v, from)
					isRight := len(blamed) == 1 && blamed[0] == wrong.Position
					maySkip := from > wrong.LastOffset
					if !isRight && (!maySkip || blamed != nil) {
						t.Errorf("batch %d shifted by %d, from offset %d: the faults are at %v", wrong.BaseOffset, shift, from, blamed)
					}
				}
			})
		}
	}
}

func view(t *testing.T, dir string, use func(*logdir.View)) {
	t.Helper()
	p, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Partition(dir)
	if err == nil {
		err = p.View(t.Context(), func(v *logdir.View) error { use(v); return nil })
	}
	if err != nil {
		t.Fatal(err)
	}
}

// blamedFrom returns the positions of the faults that a scan from an offset reports.
func blamedFrom(t *testing.T, v *logdir.View, from int64) (positions []int64) {
	for step, err := range Scan(t.Context(), v, logdir.ScanOptions{From: from}, never) {
		if err != nil {
			t.Fatal(err)
		}
		if step.Finding != nil {
			positions = append(positions, step.Finding.Position)
		}
	}
	return positions
}
