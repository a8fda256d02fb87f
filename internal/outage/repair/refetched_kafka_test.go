//go:build kafka

package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestKafkaLoadsALogWhoseOverlapWasRepaired(t *testing.T) {
	k := oracle.Open(t)
	earlier := fetchedSeries(0, 0, slices.Repeat([]int{2}, 200)...)
	for _, first := range []int64{4, 5} { // at the beginning of an earlier batch, and inside it
		log := segmentFile(0, 0, ".log")
		s := kraft(t, "abcd").write(log, earlier+fetchedSeries(0, first, 500, 5))
		s.write("0"+recoveryPoints, entry(0)).cleanShutdown(0).acceptLoss().repair().s.plans()
		for _, clean := range []bool{true, false} {
			loaded := k.Load(s.Replica(0), oracle.LoadOpts{Clean: clean})
			repairtest.Equal(t, "it loads", loaded.Loaded, true)
			repairtest.Equal(t, "the log end", loaded.LogEndOffset, first+505)
		}
	}
}
