package lookup

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// lookupIn writes a partition into a log dir with a log start offset, and looks up a target.
func lookupIn(t *testing.T, p *batchtest.Partition, logStart int64, target Target) *Result {
	t.Helper()
	root := t.TempDir()
	starts := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: p.Topic, Offset: logStart})
	dir := batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Clean: true, Files: map[string][]byte{"log-start-offset-checkpoint": starts}}
	if err := dir.Write(root); err != nil {
		t.Fatal(err)
	}
	s := storetest.Open(t, filepath.Join(root, p.Dir()))
	_, r, err := At(t.Context(), s, Sources(s)[0], target, Options{Verify: true})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// timed returns a partition with one record for each timestamp. Each list is a segment, and
// −1 stands for a message of v0.
func timed(segments ...[]int64) *batchtest.Partition {
	p, offset := &batchtest.Partition{Topic: "t"}, int64(0)
	for _, times := range segments {
		s := batchtest.NewSegment(offset)
		for _, time := range times {
			if time < 0 {
				s.Add(batchtest.V0(offset, nil, nil))
			} else {
				s.Add(batchtest.NewBatch(offset, time, batchtest.KV("k", "v")))
			}
			offset++
		}
		p.Segments = append(p.Segments, s)
	}
	return p
}

func TestSpecialTimestamps(t *testing.T) {
	const none = -1
	for name, c := range map[string]struct {
		partition                 *batchtest.Partition
		logStart                  int64
		earliest, latest, largest int64
	}{
		"rising":                           {timed([]int64{10, 20}, []int64{30}), 0, 0, 3, 2},
		"largest in the middle":            {timed([]int64{10, 50, 20}, []int64{30}), 0, 0, 4, 1},
		"largest several times":            {timed([]int64{10}, []int64{50, 50}, []int64{50}), 0, 0, 4, 1},
		"largest is deleted":               {timed([]int64{50, 10}, []int64{20}), 1, 1, 3, 0},
		"empty active segment":             {timed([]int64{10, 20}, nil), 0, 0, 2, 1},
		"empty":                            {timed(nil), 0, 0, 0, none},
		"unconfirmed start beyond the end": {timed([]int64{10}), 5, 0, 1, 0},
		"no timestamps":                    {timed([]int64{-1, -1}), 0, 0, 2, none},
		"first has no timestamp":           {timed([]int64{-1}, []int64{10}), 0, 0, 2, 1},
	} {
		for special, want := range map[Special]int64{Earliest: c.earliest, EarliestLocal: c.earliest, Latest: c.latest, MaxTimestamp: c.largest} {
			got, ok := lookupIn(t, c.partition, c.logStart, Target{Special: special}).Answer()
			if ok != (want != none) || ok && got != want {
				t.Errorf("%s: %s is %d, %t; want %d", name, special, got, ok, want)
			}
		}
	}
}

func TestSpecialTimestampsOfGeneratedPartitions(t *testing.T) {
	for seed := range fixture.Seeds(t, 15) {
		profile := batchtest.Transactional()
		profile.Odd, profile.Codecs, profile.BaseOffset = true, batchtest.Codecs, -1
		p := batchtest.GeneratePartition(seed, profile, 3)
		largest := batchtest.ContentRecord{Timestamp: -1}
		for _, s := range p.Segments {
			for b := range s.Layout.All() {
				for _, r := range b.Records {
					if r.Timestamp > largest.Timestamp {
						largest = r
					}
				}
			}
		}
		for special, want := range map[Special]int64{Earliest: p.Segments[0].Layout.BaseOffset, Latest: p.NextOffset(), MaxTimestamp: largest.Offset} {
			if got, ok := lookupIn(t, p, 0, Target{Special: special}).Answer(); !ok || got != want {
				t.Errorf("seed %d: %s is %d, %t; want %d", seed, special, got, ok, want)
			}
		}
	}
}

func TestRecordThatABrokerMissesIsNamed(t *testing.T) {
	const none = -1
	for name, c := range map[string]struct {
		partition *batchtest.Partition
		logStart  int64
		missed    int64
	}{
		"late record is deleted":  {timed([]int64{50, 10}, []int64{20}, []int64{30, 40}, []int64{70}), 1, 4},
		"two segments of deleted": {timed([]int64{50}, []int64{50, 10}, []int64{40}), 2, 3},
		"chosen by the file time": {timed([]int64{-1}, []int64{-1}, []int64{60}), 0, 2},
		"no such record":          {timed([]int64{50, 10}, []int64{39}), 1, none},
	} {
		r := lookupIn(t, c.partition, c.logStart, Target{ByTime: true, Timestamp: 40})
		if r.Found != nil || r.Why != NoTimeInside || len(r.Walks) != 1 {
			t.Errorf("%s: the result is not the broker's: %+v", name, r)
		}
		if (r.Missed == nil) != (c.missed == none) || r.Missed != nil && r.Missed.Offset != c.missed {
			t.Errorf("%s: missed %+v, want offset %d", name, r.Missed, c.missed)
		}
	}
}

func TestOtherSegmentsMayChangeTheAnswerOfANamedOne(t *testing.T) {
	two, one := timed([]int64{10, 20}, []int64{30}), timed([]int64{10, 20})
	log := batchtest.FileName(0, ".log")
	for name, c := range map[string]struct {
		partition *batchtest.Partition
		file      string
		target    Target
		want      bool
	}{
		"offset in it":       {two, log, Target{Offset: 1}, false},
		"offset in the next": {two, log, Target{Offset: 2}, true},
		"time":               {two, log, Target{ByTime: true, Timestamp: 10}, true},
		"earliest":           {two, log, Target{Special: Earliest}, true},
		"latest":             {two, log, Target{Special: Latest}, true},
		"the only segment":   {one, log, Target{Special: Latest}, false},
		"the directory":      {two, "", Target{Special: Latest}, false},
	} {
		root := t.TempDir()
		dir := batchtest.LogDir{Partitions: []*batchtest.Partition{c.partition}, Clean: true}
		if err := dir.Write(root); err != nil {
			t.Fatal(err)
		}
		s := storetest.Open(t, filepath.Join(root, c.partition.Dir(), c.file))
		p, r, err := At(t.Context(), s, Sources(s)[0], c.target, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := p.MayDifferInWhole(r); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestSpecialTimestampsHaveKafkasNamesAndNumbers(t *testing.T) {
	for name, want := range map[string]Special{"latest": -1, "earliest": -2, "max-timestamp": -3, "earliest-local": -4, "oldest": NotSpecial} {
		if got := SpecialByName(name); got != want {
			t.Errorf("%s: got %d", name, got)
		}
	}
}
