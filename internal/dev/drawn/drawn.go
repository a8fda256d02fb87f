package drawn

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Cluster is ZooKeeper brokers that have crashed, each with a replica of t-0.
type Cluster struct {
	*testing.T
	Root string
	Dirs []string
	// Options and Now configure the run that Open begins. Without a time, it uses the real clock.
	Options store.Options
	Now     time.Time

	current     logDir           // the one to which a Change applies
	metadataEnd map[string]int64 // by the name of a log dir
}

// New makes one broker for each picture.
func New(t *testing.T, pictures ...string) *Cluster {
	c := &Cluster{T: t, Root: t.TempDir()}
	for _, picture := range pictures {
		log := notation.Parse(picture)
		p := partitionOf(log)
		// The cleaner has come to the last batch of the last segment with a gap.
		var cleaned []batchtest.TopicPartitionOffset
		for i, s := range log.Segments {
			if s.HasGap() {
				cleaned = []batchtest.TopicPartitionOffset{{Topic: "t", Offset: p.Segments[i].Layout.NextOffset()}}
			}
		}
		c.Add(p, cleaned...)
	}
	return c
}

// TimeOf returns the time of the batch at an offset.
func TimeOf(offset int64) time.Time { return time.UnixMilli(1<<42 + 1000*offset) }

// Partition makes t-0 from a picture. Each value has 500 bytes, and the first producer has the id 5.
func Partition(picture string) *batchtest.Partition { return partitionOf(notation.Parse(picture)) }

func partitionOf(log notation.Log) *batchtest.Partition {
	segments := log.Encode(func(b notation.Batch) batchtest.Batch {
		b.Value = strings.Repeat(b.Value, 500)
		if b.Producer != 0 {
			b.Producer += 4
		}
		return b.Build(TimeOf(b.Offset).UnixMilli(), b.Record())
	})
	return &batchtest.Partition{Topic: "t", TopicID: [16]byte{7}, Segments: segments}
}

// Add adds a broker with this replica, and with the offsets that its cleaner has reached.
func (c *Cluster) Add(p *batchtest.Partition, cleaned ...batchtest.TopicPartitionOffset) {
	node := len(c.Dirs)
	d := batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Files: map[string][]byte{
		"meta.properties":           fmt.Appendf(nil, "version=0\nbroker.id=%d\n", node),
		"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(cleaned...),
	}}
	c.Dirs = append(c.Dirs, filepath.Join(c.Root, strconv.Itoa(node)))
	c.Must(d.Write(c.Dirs[node]))
}

// Must ends the test if there is an error.
func (c *Cluster) Must(err error) {
	if c.Helper(); err != nil {
		c.Fatal(err)
	}
}

// Replica returns the path of a broker's t-0.
func (c *Cluster) Replica(node int) string { return filepath.Join(c.Dirs[node], "t-0") }

// Files returns the paths in a replica that match a pattern.
func (c *Cluster) Files(node int, pattern string) []string {
	names, err := filepath.Glob(filepath.Join(c.Replica(node), pattern))
	c.Must(err)
	return names
}

// Read returns the content of a file.
func (c *Cluster) Read(path string) []byte {
	data, err := os.ReadFile(path)
	c.Must(err)
	return data
}

// Remove deletes the files of a replica that match a pattern.
func (c *Cluster) Remove(node int, pattern string) {
	for _, name := range c.Files(node, pattern) {
		c.Must(os.Remove(name))
	}
}

// AddNeighbor gives a broker an empty second partition. Without one, the checkpoint lines of a missing t-0 could be
// those that Kafka before 2.7 leaves on an emptied disk.
func (c *Cluster) AddNeighbor(node int) {
	neighbor := &batchtest.Partition{Topic: "neighbor", TopicID: [16]byte{8}, Segments: []*batchtest.Segment{batchtest.NewSegment(0)}}
	_, err := neighbor.Write(c.Dirs[node])
	c.Must(err)
}

// Edit changes the bytes of the batch at an offset.
func (c *Cluster) Edit(node int, offset int64, change func([]byte)) {
	for _, name := range c.Files(node, "*.log") {
		data := c.Read(name)
		for b, err := range recordbatch.NewScanner(bytes.NewReader(bytes.Clone(data)), int64(len(data)), recordbatch.Options{}).Batches() {
			if err == nil && b.BaseOffset() == offset {
				change(data[b.Position:b.EndPosition()])
				c.Must(os.WriteFile(name, data, 0o600))
			}
		}
	}
}

// Zero overwrites the batch at an offset with zeros.
func (c *Cluster) Zero(node int, offset int64) { c.Edit(node, offset, func(b []byte) { clear(b) }) }

// Log returns the bytes of all segments.
func (c *Cluster) Log(node int) string {
	var all []byte
	for _, name := range c.Files(node, "*.log") {
		all = append(all, c.Read(name)...)
	}
	return string(all)
}

// Picture draws a replica without its segments and epochs.
func (c *Cluster) Picture(node int) string {
	var drawn []byte
	for _, name := range c.Files(node, "*.log") {
		data := c.Read(name)
		for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
			if err != nil {
				drawn = append(drawn, '?')
				continue
			}
			drawn = append(append(drawn, strings.Repeat(".", max(0, int(b.BaseOffset())-len(drawn)))...), c.Symbol(b))
		}
	}
	return string(drawn)
}

// Symbol draws one batch. A tombstone is =.
func (c *Cluster) Symbol(b *recordbatch.Batch) byte {
	symbol := byte('_')
	for r, err := range new(recordbatch.Decoder).Records(b) {
		c.Must(err)
		switch {
		case b.IsControl():
			symbol = "-+"[r.Key[3]]
		case !r.HasValue:
			symbol = '='
		default:
			symbol = r.Value[0]
		}
	}
	return symbol
}

// Open returns a store of all log dirs.
func (c *Cluster) Open() *store.Store {
	ctx := c.Context()
	if !c.Now.IsZero() {
		ctx = clock.At(ctx, c.Now)
	}
	s, err := store.Open(ctx, c.Dirs, c.Options)
	c.Must(err)
	c.Cleanup(func() { c.Must(s.Close()) })
	return s
}

// Hashes returns the hash of each file.
func (c *Cluster) Hashes() map[string]string {
	tree, err := fixture.HashTree(c.Root)
	c.Must(err)
	return tree
}
