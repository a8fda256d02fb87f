package survey

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// spoilNewestLog changes the newest log as a power cut does, or flips a bit in it.
func spoilNewestLog(random *rand.Rand) step {
	return func(s *site) {
		logs, _ := filepath.Glob(s.at("0/t-0/*.log"))
		newest := logs[len(logs)-1]
		data, err := os.ReadFile(newest)
		s.Must(err)
		position := random.IntN(len(data))
		switch random.IntN(3) {
		case 0:
			data = data[:position]
		case 1:
			clear(data[position:])
		default:
			data[position] ^= 1 << random.IntN(8)
		}
		s.Must(os.WriteFile(newest, data, 0o644))
	}
}

func TestOutlinesGiveTheSameInventoryAsTheBatches(t *testing.T) {
	used := 0
	for seed := range fixture.Seeds(t, 150) {
		random := rand.New(rand.NewPCG(seed, 5))
		parts := []string{"a", "a", "*", "A+", "A'", "/a", "|a", ".a", "_", "(A)+"}
		drawing := "a"
		for range 4 {
			drawing += parts[random.IntN(len(parts))]
		}
		r := drawnPartition(newSite(t, drawing, remove("0"+epochsFile), spoilNewestLog(random)).survey()).Replicas[0]
		newest := r.Listing.NewestBase()
		if r.outline.describes(t.Context(), r.Logs[newest], new(r.State.SegmentEnds[newest])) {
			used++
		}
		build := func() Replica {
			if err := r.buildInventory(t.Context(), reading{depth: allLogs}); err != nil {
				t.Fatal(err)
			}
			return *r
		}
		outlined := *build().Replica
		r.outline = nil
		if scanned := *build().Replica; !reflect.DeepEqual(outlined, scanned) {
			t.Errorf("seed %d, %s:\n%+v from the outline\n%+v from the batches", seed, drawing, outlined, scanned)
		}
	}
	if used == 0 {
		t.Error("no outline was used")
	}
}

func TestWhichBatchesShowTheOpenTransactions(t *testing.T) {
	within := func(first, last int64, openBefore ...statefile.ProducerEntry) func(*Cluster) string {
		return func(c *Cluster) (read string) {
			batches := drawnPartition(c).Replicas[0].OpenAtEnd(t.Context(), offsets.Span{First: first, Last: last}, openBefore)
			if batches == nil {
				return "all"
			}
			for e, err := range batches {
				if err != nil {
					return "error"
				}
				read += fmt.Sprint(e.First)
			}
			return read
		}
	}
	checkExamples(t, within(0, 4), []example{
		{"none is open", "aA+bc", nil, "4"},
		{"a producer's first transaction", "abAAc", nil, "234"},
		{"its last marker has the coordinator's epoch", "aA+bA", nil, "234"},
		{"the oldest of two, in an earlier segment", "aA'|bAc", nil, "1234"},
		{"a torn end", "abcAd", after(appendTo(logAt(0, 0), "torn")), "34"},
		{"earlier damage may hide a batch", "abcAd", after(damage(0, 1)), "all"},
		{"the caller drops a marker", "abcAd+", nil, "all"},
	})
	checkExamples(t, within(2, 4), []example{{"the caller drops the first batch", "aAAbc", nil, "all"}})
	checkExamples(t, within(0, 4, statefile.ProducerEntry{ProducerID: 5}), []example{{"the caller needs an earlier marker", "aA+bc", nil, "234"}})
}
