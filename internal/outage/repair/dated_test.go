package repair

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// headersOf returns the headers of a log that has no damage.
func (c *testCluster) headersOf(log string) (headers []recordbatch.Batch) {
	data := c.Read(log)
	for b, err := range recordbatch.Headers(bytes.NewReader(data), int64(len(data)), 0) {
		c.Must(err)
		headers = append(headers, *b)
	}
	return headers
}

// layout is like Picture, but also draws the segments, and the offsets before the first one.
func (c *testCluster) layout(node int) string {
	logs := c.Files(node, "*.log")
	picture := c.Picture(node)
	picture += strings.Repeat(".", max(0, int(raw.BaseOf(logs[len(logs)-1]))-len(picture)))
	for _, log := range slices.Backward(logs[1:]) {
		picture = picture[:raw.BaseOf(log)] + "|" + picture[raw.BaseOf(log):]
	}
	start := raw.BaseOf(logs[0])
	return strings.Repeat("~", int(start)) + picture[start:]
}

func TestWhereHolesGo(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(*scene)
		want   string
	}{
		"the first segment is gone":    {func(s *scene) { s.remove(segmentFile(0, 0, ".*")) }, "~~cd|ef"},
		"only its indexes are left":    {func(s *scene) { s.remove(segmentFile(0, 0, ".log")) }, "~~cd|ef"},
		"it is emptied":                {func(s *scene) { s.write(segmentFile(0, 0, ".log"), "") }, "._cd|ef"},
		"it has the log start inside":  {func(s *scene) { s.write(segmentFile(0, 0, ".log"), "").write("0"+logStarts, entry(1)) }, "._cd|ef"},
		"the next one is zeroed":       {func(s *scene) { s.zero(0, 2, 3).remove(segmentFile(0, 0, ".*")) }, "~~._ef"},
		"a middle segment is gone":     {func(s *scene) { s.remove(segmentFile(0, 2, ".*")) }, "ab|._ef"},
		"all logs are gone":            {func(s *scene) { s.remove("0/t-0/*.log") }, "~~~~~~"},
		"a tiered log is zeroed":       {func(s *scene) { s.tiered().zero(0, 0, 1) }, "._cd|ef"},
		"only the first batch is lost": {func(s *scene) { s.zero(0, 0) }, "_b|cd|ef"},
	} {
		t.Run(name, func(t *testing.T) {
			s := kraft(t, "ab|cd|ef").setting("retention.ms", "-1")
			c.damage(s)
			s.acceptLoss().repair()
			repairtest.Equal(t, "the log", s.layout(0), c.want)
			s.plans()
		})
	}
}

// A follower deletes the records before the first offset of its leader.
func TestALogKeepsItsStartWhileAReplicaIsUnseen(t *testing.T) {
	s := kraft(t, "ab|cd|ef", "ab|cd|ef").setting("retention.ms", "-1").remove(segmentFile(0, 0, ".*")).only("0")
	s.acceptLoss().repair()
	repairtest.Equal(t, "the log", s.layout(0), "._cd|ef")
}

func TestUndatedSegmentsOfEarlierVersionsAreCorrectedUnasked(t *testing.T) {
	for before, after := range map[string]string{
		"._|cd|ef":    "~~cd|ef",
		"._|._|ef":    "~~~~ef",
		"ab|._|ef":    "ab|._ef",
		"ab|._|._|gh": "ab|._._gh",
		"ab|._|":      "ab|._",
	} {
		t.Run(before, func(t *testing.T) {
			c := newCluster(t)
			c.Add(withUndatedPlaceholders(before))
			if applied := c.apply(unasked); len(applied.Steps) != 1 || applied.LeavesDamage() {
				t.Fatalf("the plan has %s, and the losses %v", describe(applied.Plan), applied.Losses)
			}
			repairtest.Equal(t, "the log", c.layout(0), after)
			c.requireDatedSegments()
			c.needsNothing()
		})
	}
}

// requireDatedSegments fails if a broker would date a closed segment by its file, or later than its records.
func (c *testCluster) requireDatedSegments() {
	c.Helper()
	logs := c.Files(0, "*.log")
	newestRecord := int64(-1)
	for _, log := range logs[:len(logs)-1] {
		largest := int64(-1)
		for _, b := range c.headersOf(log) {
			largest = max(largest, b.MaxTimestamp)
			if b.IsLegacy() || b.Count > 0 {
				newestRecord = max(newestRecord, b.MaxTimestamp)
			}
		}
		if largest < 0 || largest > newestRecord {
			c.Fatalf("%s has the timestamp %d, after records up to %d", log, largest, newestRecord)
		}
	}
}

// endOf returns the log end offset of some logs without damage.
func (c *testCluster) endOf(logs []string) int64 {
	newest := logs[len(logs)-1]
	end := raw.BaseOf(newest)
	for _, b := range c.headersOf(newest) {
		end = b.LastOffset() + 1
	}
	return end
}

// generatedBroker returns a broker with five generated segments of one message format.
func generatedBroker(t *testing.T, seed uint64, magic int8) *testCluster {
	profile := batchtest.Plain()
	if magic < 2 {
		profile = batchtest.Legacy()
		profile.Magics = []int8{magic}
	}
	profile.Batches = 4
	p := batchtest.GeneratePartition(seed, profile, 5)
	p.Topic = "t"
	c := newCluster(t)
	c.Add(p)
	return c
}

func TestAnAcceptedLossStaysAcceptedAndLeavesEverySegmentDated(t *testing.T) {
	for seed := range fixture.Seeds(t, 45) {
		magic := int8(seed % 3)
		t.Run(fmt.Sprintf("seed %d, v%d", seed, magic), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			c := generatedBroker(t, seed, magic)
			logs := c.Files(0, "*.log")
			written := time.Now().Add(-time.Hour)
			for _, log := range logs {
				data := c.Read(log)
				switch random.IntN(8) {
				case 0:
					c.Must(os.Remove(log))
					continue
				case 1:
					data = nil
				case 2:
					clear(data)
				case 3:
					data = data[:len(data)-1]
				}
				c.Must(os.WriteFile(log, data, 0o600))
				c.Must(os.Chtimes(log, written, written))
			}
			remaining := c.Files(0, "*.log")
			c.apply(accepting)
			if repaired := c.Files(0, "*.log"); len(remaining) > 0 && c.endOf(repaired) < raw.BaseOf(remaining[len(remaining)-1]) {
				t.Errorf("%v ends before the newest of %v, so offsets are reused", repaired, remaining)
			}
			options := unasked
			if magic == 0 { // the files may not prove the loss of a whole segment, so no repair has accepted it
				options.AssumeComplete = []string{"*"}
			}
			again, err := Read(t.Context(), c.Open(), options)
			c.Must(err)
			isAboutDamage := func(d *decision.Decision) bool { return d.Code != finding.RetentionDue } // the records are old
			if len(again.Steps) > 0 || slices.ContainsFunc(again.Decisions, isAboutDamage) {
				t.Fatalf("the next plan has %s", describe(again))
			}
			if magic > 0 {
				c.requireDatedSegments()
				return
			}
			logs = c.Files(0, "*.log")
			for _, log := range logs[:len(logs)-1] { // format v0 has no timestamps
				info, err := os.Stat(log)
				c.Must(err)
				if info.ModTime().Sub(written) > time.Minute {
					t.Errorf("%s looks newer than its records", log)
				}
			}
		})
	}
}

// withUndatedPlaceholders makes t-0 from a picture, with the placeholders of earlier versions.
func withUndatedPlaceholders(picture string) *batchtest.Partition {
	p := drawn.Partition(picture)
	p.Segments = notation.Parse(picture).Encode(func(b notation.Batch) batchtest.Batch {
		if b.Empty {
			return batchtest.EmptyBatch(b.Offset, 0, -1)
		}
		return b.Build(1<<42+b.Offset, b.Record())
	})
	return p
}
