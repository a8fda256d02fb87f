package repair

import (
	"math/rand/v2"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// segmentLength is the number of offsets in each segment of a history.
const segmentLength = 3

// history is the picture of a log before compaction. It has only records with keys of their own.
type history string

// cleanedTo returns the partition after a cleaner has come to an offset. One idempotent producer
// has written it.
func (h history) cleanedTo(reach int) *batchtest.Partition {
	p := &batchtest.Partition{Topic: "t", TopicID: [16]byte{7}, Files: map[string][]byte{}}
	var producers batchtest.Producers
	for i, key := range h {
		offset := int64(i)
		if i%segmentLength == 0 {
			p.Segments = append(p.Segments, batchtest.NewSegment(offset))
			p.Files[batchtest.FileName(offset, ".snapshot")] = batchtest.Snapshot(producers.Entries()...)
		}
		b := batchtest.NewBatch(offset, 1<<42+1000*offset, batchtest.KV(string(key), string(key))).WithProducer(5, 0, int32(i))
		producers.Append(&batchtest.NewSegment(offset, b).Layout.Batches[0])
		if replaced := i < reach && strings.ContainsRune(string(h[i+1:reach]), key); !replaced {
			p.Segments[len(p.Segments)-1].Add(b)
		}
	}
	return p
}

func (c *testCluster) addCleaned(h history, reach int) {
	c.Add(h.cleanedTo(reach), batchtest.TopicPartitionOffset{Topic: "t", Offset: int64(reach)})
}

// hurt zeroes one batch in the closed segments, and returns the offsets between its neighbours.
func (c *testCluster) hurt(node int, dice *rand.Rand) offsets.Spans {
	picture := c.Picture(node)
	offset := dice.IntN(len(picture) - segmentLength)
	for picture[offset] == '.' {
		offset++
	}
	c.Zero(node, int64(offset))
	first := len(strings.TrimRight(picture[:offset], "."))
	end := len(picture) - len(strings.TrimLeft(picture[offset+1:], "."))
	return offsets.Between(int64(first), int64(end))
}
