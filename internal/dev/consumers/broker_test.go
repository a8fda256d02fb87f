package consumers

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// broker generates the log dir of a broker with one compacted, transactional partition.
type broker struct {
	*testing.T
	dice *rand.Rand
	dir  string

	batches []written
	bases   []int64 // of the segments
	// open has the first offsets of the transactions that are really open, by producer.
	open      map[int64]int64
	cleanedTo int64
}

// written is a batch with one offset. marker is the offset at which its transaction has ended, or −1.
type written struct {
	batchtest.Batch
	marker int64
}

const (
	partitionName = "t-0"
	logEnd        = 48
)

func newBroker(t *testing.T, seed uint64) *broker {
	b := &broker{T: t, dice: rand.New(rand.NewPCG(seed, 0)), dir: filepath.Join(t.TempDir(), "data"), open: map[int64]int64{}}
	now, sequences := time.Now().UnixMilli(), map[int64]int32{}
	for offset := range int64(logEnd) {
		if offset%6 == 0 {
			b.bases = append(b.bases, offset)
		}
		producer := offset/8 + b.dice.Int64N(2) // each producer leaves after a while
		if _, open := b.open[offset/8-1]; open && b.dice.IntN(2) == 0 {
			producer = offset/8 - 1
		}
		first, open := b.open[producer]
		if leaves := producer < offset/8; open && (leaves || b.dice.IntN(3) == 0) {
			b.batches = append(b.batches, written{batchtest.Marker(offset, now, producer, 0, b.dice.IntN(3) > 0, 0), -1})
			for i := first; i <= offset; i++ {
				if b.batches[i].ProducerID == producer {
					b.batches[i].marker = offset
				}
			}
			delete(b.open, producer)
			continue
		}
		if !open {
			b.open[producer] = offset
		}
		data := batchtest.NewBatch(offset, now, batchtest.KV("k", "v")).WithAttributes(batchtest.AttrTransactional)
		b.batches = append(b.batches, written{data.WithProducer(producer, 0, sequences[producer]), -1})
		sequences[producer]++
	}
	return b
}

// lastStable returns where read_committed consumers should stop.
func (b *broker) lastStable() int64 {
	return slices.Min(append(slices.Collect(maps.Values(b.open)), logEnd))
}

func (b *broker) partition(batches []written) *batchtest.Partition {
	p := &batchtest.Partition{Topic: "t"}
	for _, base := range b.bases {
		p.Segments = append(p.Segments, batchtest.NewSegment(base))
	}
	for _, w := range batches {
		p.Segments[w.BaseOffset/6].Add(w.Batch)
	}
	return p
}

// compact removes the transactions that have ended in closed segments below the last stable offset.
// As Kafka's cleaner does, it leaves some markers and some first batches behind without records.
func (b *broker) compact() (left []written) {
	b.cleanedTo = min(b.lastStable()/6*6, b.bases[len(b.bases)-1])
	for _, w := range b.batches {
		switch {
		case w.marker < 0 || w.marker >= b.cleanedTo:
			left = append(left, w)
		case w.BaseOffset == w.marker && b.dice.IntN(2) == 0, b.dice.IntN(40) == 0:
			w.Records = nil
			left = append(left, w)
		}
	}
	return left
}

// fault is what has happened to the broker's files.
type fault struct {
	name           string
	compacted      bool
	crashed        bool
	changeSnapshot func(b *broker, snapshots map[string][]byte)
	tornTail       bool
	purged         bool
}

// write writes the log dir. The cleaner leaves the producer snapshots as they are.
func (b *broker) write(f fault) {
	p := b.partition(b.batches)
	snapshots := p.Build()
	maps.DeleteFunc(snapshots, func(name string, _ []byte) bool { return !strings.HasSuffix(name, ".snapshot") })
	if f.compacted {
		p = b.partition(b.compact())
	}
	if f.changeSnapshot != nil {
		f.changeSnapshot(b, snapshots)
	}
	p.Files = snapshots
	at := func(offset int64) []byte {
		return batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: offset})
	}
	files := map[string][]byte{"meta.properties": []byte("version=0\nbroker.id=1\n")}
	if b.cleanedTo > 0 {
		files["cleaner-offset-checkpoint"] = at(b.cleanedTo)
	}
	if f.crashed {
		files["recovery-point-offset-checkpoint"] = at(b.bases[b.dice.IntN(1+int(cmp.Or(b.cleanedTo, logEnd-1)/6))])
		p.Files[batchtest.FileName(logEnd, ".snapshot")] = nil
	}
	if f.tornTail {
		active := p.Segments[len(p.Segments)-1]
		p.Files[batchtest.FileName(active.Layout.BaseOffset, ".log")] = slices.Concat(active.Data, batchtest.OneRecord(logEnd)[:65])
	}
	if f.purged {
		files["log-start-offset-checkpoint"] = at(logEnd)
	}
	logDir := batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Clean: !f.crashed, Files: files}
	if err := logDir.Write(b.dir); err != nil {
		b.Fatal(err)
	}
}
