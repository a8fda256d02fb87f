package repair

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/repair/journal"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// testCluster is ZooKeeper brokers that have crashed, each with a replica of t-0.
type testCluster struct {
	*testing.T
	root string
	dirs []string
}

// newCluster makes one broker for each picture.
func newCluster(t *testing.T, pictures ...string) *testCluster {
	c := &testCluster{T: t, root: t.TempDir()}
	for _, picture := range pictures {
		// The cleaner has come to the end of the last segment with a gap.
		var cleaned []batchtest.TopicPartitionOffset
		if gap := strings.LastIndex(picture, "."); gap >= 0 {
			offset := newPartition(picture[:gap+strings.Index(picture[gap:], "|")]).NextOffset()
			cleaned = append(cleaned, batchtest.TopicPartitionOffset{Topic: "t", Offset: offset})
		}
		c.add(newPartition(picture), cleaned...)
	}
	return c
}

// newPartition makes t-0 from a picture. A character is a batch of one offset: a
// small letter is a record with that value, a capital one is in a transaction, + commits
// and - aborts, and a dot is a record that compaction removed. A bar begins a segment, and
// a slash a leader epoch. All letters have one key; a digit is its own key.
func newPartition(picture string) *batchtest.Partition {
	p := &batchtest.Partition{Topic: "t", TopicID: [16]byte{7}, Segments: []*batchtest.Segment{batchtest.NewSegment(0)}}
	var offset int64
	var epoch, sequence int32
	for _, char := range picture {
		key := "key"
		if unicode.IsDigit(char) {
			key = string(char)
		}
		b := batchtest.NewBatch(offset, 1<<42+1000*offset, batchtest.KV(key, strings.Repeat(string(char), 500)))
		switch {
		case char == '|':
			p.Segments = append(p.Segments, batchtest.NewSegment(offset))
			continue
		case char == '/':
			epoch++
			continue
		case char == '.':
			offset++
			continue
		case char == '+' || char == '-':
			b = batchtest.Marker(offset, 1<<42+1000*offset, 5, 0, char == '+', 0)
		case unicode.IsUpper(char):
			b = b.WithProducer(5, 0, sequence).WithAttributes(batchtest.AttrTransactional)
			sequence++
		}
		p.Segments[len(p.Segments)-1].Add(b.WithEpoch(epoch))
		offset++
	}
	return p
}

func (c *testCluster) add(p *batchtest.Partition, cleaned ...batchtest.TopicPartitionOffset) {
	node := len(c.dirs)
	d := batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Files: map[string][]byte{
		"meta.properties":           fmt.Appendf(nil, "version=0\nbroker.id=%d\n", node),
		"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(cleaned...),
	}}
	c.dirs = append(c.dirs, filepath.Join(c.root, strconv.Itoa(node)))
	c.ok(d.Write(c.dirs[node]))
}

func (c *testCluster) ok(err error) {
	if c.Helper(); err != nil {
		c.Fatal(err)
	}
}

func (c *testCluster) replica(node int) string { return filepath.Join(c.dirs[node], "t-0") }

func (c *testCluster) files(node int, pattern string) []string {
	names, err := filepath.Glob(filepath.Join(c.replica(node), pattern))
	c.ok(err)
	return names
}

func (c *testCluster) read(path string) []byte {
	data, err := os.ReadFile(path)
	c.ok(err)
	return data
}

func (c *testCluster) remove(node int, pattern string) {
	for _, name := range c.files(node, pattern) {
		c.ok(os.Remove(name))
	}
}

// edit changes the bytes of the batch at an offset.
func (c *testCluster) edit(node int, offset int64, change func([]byte)) {
	for _, name := range c.files(node, "*.log") {
		data := c.read(name)
		for b, err := range recordbatch.NewScanner(bytes.NewReader(bytes.Clone(data)), int64(len(data)), recordbatch.Options{}).Batches() {
			if err == nil && b.BaseOffset() == offset {
				change(data[b.Position:b.EndPosition()])
				c.ok(os.WriteFile(name, data, 0o600))
			}
		}
	}
}

func (c *testCluster) zero(node int, offset int64) { c.edit(node, offset, func(b []byte) { clear(b) }) }

// log returns the bytes of all segments.
func (c *testCluster) log(node int) string {
	var all []byte
	for _, name := range c.files(node, "*.log") {
		all = append(all, c.read(name)...)
	}
	return string(all)
}

// picture draws a replica without its segments and epochs. _ is an empty batch, ! damage.
func (c *testCluster) picture(node int) string {
	var drawn []byte
	for _, name := range c.files(node, "*.log") {
		data := c.read(name)
		for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
			if err != nil {
				drawn = append(drawn, '!')
				continue
			}
			char := byte('_')
			for r := range new(recordbatch.Decoder).Records(b) {
				if char = r.Value[0]; b.IsControl() {
					char = "-+"[r.Key[3]]
				}
			}
			drawn = append(append(drawn, strings.Repeat(".", max(0, int(b.BaseOffset())-len(drawn)))...), char)
		}
	}
	return string(drawn)
}

func (c *testCluster) open() *store.Store {
	s, err := store.Open(c.Context(), c.dirs, store.Options{})
	c.ok(err)
	c.Cleanup(func() { c.ok(s.Close()) })
	return s
}

func (c *testCluster) hashes() map[string]string {
	tree, err := fixture.HashTree(c.root)
	c.ok(err)
	return tree
}

func (c *testCluster) apply(o Options) *Applied {
	c.Helper()
	applied, err := Apply(c.Context(), c.open(), o, c.TempDir(), journal.Options{})
	c.ok(err)
	c.ok(errors.Join(applied.Unread...))
	return applied
}

// asks checks that a repair changes nothing, and has exactly this decision.
func (c *testCluster) asks(o Options, kind DecisionKind) {
	c.Helper()
	before := c.hashes()
	got := c.apply(o)
	if len(got.Decisions) != 1 || got.Decisions[0].Kind != kind || len(got.Decisions[0].Choices) == 0 || !got.LeavesDamage() {
		c.Fatalf("want the decision %s, got %s", kind, describe(got.Plan))
	}
	if changed := fixture.DiffTrees(before, c.hashes()); len(changed) > 0 {
		c.Fatalf("changed: %v", changed)
	}
}

// gives checks the replicas after a repair, and that nothing is left to do.
func (c *testCluster) gives(o Options, pictures ...string) {
	c.Helper()
	applied := c.apply(o)
	for node, want := range pictures {
		if got := c.picture(node); got != want {
			c.Fatalf("broker %d has %s, want %s, after %s", node, got, want, describe(applied.Plan))
		}
	}
	again, err := Read(c.Context(), c.open(), Options{})
	if c.ok(err); len(again.Steps)+len(again.Decisions)+len(applied.Decisions) > 0 {
		c.Fatalf("after %s\nthe next plan has %s", describe(applied.Plan), describe(again))
	}
}

func describe(plan *Plan) string {
	var lines []string
	for _, s := range plan.Steps {
		lines = append(lines, s.Path+": "+s.Text)
	}
	for _, d := range plan.Decisions {
		lines = append(lines, fmt.Sprintf("%s %s: %s", d.Kind, d.Code, d.Stake))
	}
	return fmt.Sprintf("%q", lines)
}
