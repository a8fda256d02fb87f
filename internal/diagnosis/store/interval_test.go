package store_test

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestIntervalComesFromTheTopicsOtherPartitions(t *testing.T) {
	segment := batchtest.NewSegment(0)
	for offset := range int64(400) {
		segment.Add(batchtest.NewBatch(offset, offset, batchtest.KV("k", "v")))
	}
	const destroyed = -1
	partition := func(topic string, number int, interval int64) *batchtest.Partition {
		p := &batchtest.Partition{Topic: topic, Number: number, Segments: []*batchtest.Segment{segment}, IndexInterval: interval}
		if interval == destroyed {
			p.Files = map[string][]byte{batchtest.FileName(0, ".index"): []byte("\x7f\x11\x22\x33\x7f\x11\x22\x33")}
		}
		return p
	}
	type partitions = []*batchtest.Partition
	for name, c := range map[string]struct {
		own    int64
		others partitions
		want   int64 // 0 for no suggestion
	}{
		"another partition shows it":         {destroyed, partitions{partition("t", 1, destroyed), partition("t", 2, 1024)}, 1024},
		"the other partition has the guess":  {destroyed, partitions{partition("t", 1, 4096)}, 0},
		"only another topic shows it":        {destroyed, partitions{partition("u", 0, 1024)}, 0},
		"its own indexes confirm the guess":  {4096, partitions{partition("t", 1, 1024)}, 0},
		"its own indexes show another value": {512, partitions{partition("t", 1, 1024)}, 512},
	} {
		root := t.TempDir()
		content := batchtest.LogDir{Clean: true, Partitions: append(c.others, partition("t", 0, c.own))}
		if err := content.Write(root); err != nil {
			t.Fatal(err)
		}
		s := storetest.Open(t, filepath.Join(root, "t-0"))
		p := s.Targets()[0].Partition
		if got, ok := s.SuggestedInterval(p); ok != (c.want > 0) || ok && got != c.want {
			t.Errorf("%s: %d, %v", name, got, ok)
		}
		if got := s.LikelyInterval(p); c.own == destroyed && got != store.DefaultIndexInterval {
			t.Errorf("%s: the checks use the interval %d of another partition", name, got)
		}
	}
}
