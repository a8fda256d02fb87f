package facts_test

import (
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestTheEstimateCountsTheLogsThatAreRead(t *testing.T) {
	const logSize = 1 << 20
	partition := &batchtest.Partition{Topic: "t", TopicID: [16]byte{1}}
	for offset := range int64(3) {
		value := make([]byte, logSize)
		_, _ = rand.NewChaCha8([32]byte{}).Read(value) // so that no file system compresses it
		partition.Segments = append(partition.Segments, batchtest.NewSegment(offset, batchtest.NewBatch(offset, writtenAt, batchtest.Record{Value: value})))
	}
	dirs := map[bool]string{}
	for _, clean := range []bool{false, true} {
		dirs[clean] = writeCluster(t, 1, clean, partition)[0]
		writeFile(t, filepath.Join(dirs[clean], "recovery-point-offset-checkpoint"), "0\n1\nt 0 1\n")
	}
	for name, c := range map[string]struct {
		path    string
		options facts.Options
		logs    int64
	}{
		"small logs are read in full": {dirs[true], facts.Options{}, 3},
		"a clean shutdown":            {dirs[true], facts.Options{Depth: facts.Quick, Forecast: true}, 0},
		"a crash":                     {dirs[false], facts.Options{Depth: facts.Quick}, 2},
		"an assumed crash":            {dirs[true], facts.Options{Depth: facts.Quick, Unclean: true}, 2},
		"no recovery point":           {dirs[false], facts.Options{Depth: facts.Quick, NoRecoveryPoint: true}, 3},
		"one partition":               {filepath.Join(dirs[true], "t-0"), facts.Options{Depth: facts.Quick}, 0},
		"its forecast":                {filepath.Join(dirs[true], "t-0"), facts.Options{Depth: facts.Quick, Forecast: true}, 3},
	} {
		if got := c.options.Estimate(storetest.Open(t, c.path)); got/logSize != c.logs {
			t.Errorf("%s: got %d bytes, want about %d logs", name, got, c.logs)
		}
	}
}
