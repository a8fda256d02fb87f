package index

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// timestamps says how the timestamps of a log's batches develop.
type timestamps string

const (
	equal        timestamps = "equal"
	rising       timestamps = "rising"
	slowlyRising timestamps = "slowly rising"
	undated      timestamps = "undated"
)

func (kind timestamps) at(offset int64) int64 {
	const first = 1_700_000_000_000
	switch kind {
	case rising:
		return first + offset
	case slowlyRising:
		return first + offset/5
	case undated:
		return -1
	}
	return first
}

// rollCase is a log of rolledBatches batches with one record each, in a topic whose segment.bytes is far larger.
type rollCase struct {
	maxIndexSize, interval int64
	timestamps             timestamps
	rolls                  int64
	firstRoll              int64 // the base offset of the second segment, or 0
}

const rolledBatches = 600

// rollCases has what UnifiedLog of Kafka 4.4.0 does, which TestRollsAgreeWithKafka confirms.
var rollCases = []rollCase{
	{24, 0, equal, 299, 2},
	{24, 0, rising, 299, 2},
	{24, 0, slowlyRising, 299, 2},
	{24, 0, undated, 149, 4},
	{100, 0, equal, 46, 13},
	{100, 0, rising, 74, 8},
	{100, 0, slowlyRising, 46, 13},
	{100, 0, undated, 46, 13},
	{100, 200, equal, 16, 37},
	{100, 200, rising, 27, 22},
	{100, 200, slowlyRising, 18, 31},
	{100, 200, undated, 16, 37},
	{256, 100, equal, 9, 65},
	{256, 100, rising, 14, 41},
	{256, 100, slowlyRising, 9, 65},
	{256, 100, undated, 9, 65},
	{1024, 0, equal, 4, 129},
	{1024, 0, rising, 7, 85},
	{1024, 0, slowlyRising, 4, 129},
	{1024, 0, undated, 4, 129},
	{1024, 256, equal, 1, 513},
	{1024, 256, rising, 1, 337},
	{1024, 256, slowlyRising, 1, 417},
	{1024, 256, undated, 1, 513},
	{2048, 0, equal, 2, 257},
	{2048, 0, rising, 3, 170},
	{2048, 0, slowlyRising, 2, 257},
	{2048, 0, undated, 2, 257},
}

func (c rollCase) String() string {
	return fmt.Sprintf("size %d, interval %d, %s", c.maxIndexSize, c.interval, c.timestamps)
}

// write writes a partition with the first batches, and begins a new segment at each of the offsets in rolls.
func (c rollCase) write(t *testing.T, batches int64, rolls ...int64) string {
	p := &batchtest.Partition{Topic: "t", IndexInterval: max(c.interval, 1)}
	bounds := slices.Concat([]int64{0}, rolls, []int64{batches})
	for i, base := range bounds[:len(bounds)-1] {
		var content []batchtest.Entry
		for offset := base; offset < bounds[i+1]; offset++ {
			content = append(content, batchtest.NewBatch(offset, c.timestamps.at(offset), batchtest.KV("k", "v")))
		}
		p.Segments = append(p.Segments, batchtest.NewSegment(base, content...))
	}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func (c rollCase) open(t *testing.T, dir string) *store.Store {
	return storetest.With(t, store.Options{TopicFlags: store.TopicFlags{MaxIndexSize: &c.maxIndexSize}}, dir)
}

// earlyRolls simulates a partition with the case's settings.
func (c rollCase) earlyRolls(t *testing.T, dir string) (rolls, entries int64) {
	for s, err := range Simulate(t.Context(), c.open(t, dir), []int64{c.interval}, store.DefaultSegmentBytes, ignoreFindings) {
		if err != nil {
			t.Fatal(err)
		}
		rolls += s.Results[0].EarlyRolls
		entries += s.Results[0].Entries
	}
	return rolls, entries
}

// fullSegments returns the base offsets of the segments that have a Full index.
func (c rollCase) fullSegments(t *testing.T, dir string) (bases []int64) {
	for r, err := range Reports(t.Context(), c.open(t, dir)) {
		if err != nil {
			t.Fatal(err)
		}
		if r.Full {
			bases = append(bases, r.File.ParsedName.BaseOffset)
		}
	}
	return slices.Compact(bases)
}

func TestSimulationRollsAsKafkaDid(t *testing.T) {
	for _, c := range rollCases {
		if rolls, _ := c.earlyRolls(t, c.write(t, rolledBatches)); rolls != c.rolls {
			t.Errorf("%v: %d early rolls, want %d", c, rolls, c.rolls)
		}
	}
}

// A segment that was rolled a little earlier, for example by segment.ms, can have just as many entries in its .timeindex.
func TestOnlyTheIndexThatCausedARollIsFull(t *testing.T) {
	for _, c := range rollCases {
		if c.rolls == 0 || c.interval == 0 {
			continue
		}
		for roll := c.firstRoll - 4; roll <= c.firstRoll; roll++ {
			full := c.fullSegments(t, c.write(t, roll+1, roll))
			if isFull := len(full) > 0; isFull != (roll == c.firstRoll) {
				t.Errorf("%v, rolled at %d: the segments %v have a full index", c, roll, full)
			}
		}
		if full := c.fullSegments(t, c.write(t, c.firstRoll)); len(full) > 0 {
			t.Errorf("%v: the active segment counts as rolled", c)
		}
	}
}
