package repair

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// fetchedSeries returns consecutive batches of one leader, each with some number of records.
func fetchedSeries(epoch int32, offset int64, records ...int) string {
	var log strings.Builder
	for _, count := range records {
		batch := batchtest.NewBatch(offset, 1<<42+int64(epoch), slices.Repeat([]batchtest.Record{batchtest.KV("k", "v")}, count)...)
		log.Write(batch.WithEpoch(epoch).Encode())
		offset += int64(count)
	}
	return log.String()
}

// UnifiedLog.appendAsFollower of Kafka 4.4.0 leaves such logs if an index entry fails.
func TestAFollowerKeepsTheSeriesThatItFetchedAgain(t *testing.T) {
	for name, c := range map[string]struct {
		again, epochs string
		removed       int64
	}{
		"the new leader has batches of the same sizes": {again: fetchedSeries(1, 2, 2, 2, 2), epochs: "0 0\n1 2\n", removed: 4},
		"the new leader has batches of other sizes":    {again: fetchedSeries(1, 2, 1, 4, 1), epochs: "0 0\n1 2\n", removed: 4},
		"the new leader has the first batch too":       {again: fetchedSeries(0, 2, 2) + fetchedSeries(1, 4, 3, 1), epochs: "0 0\n1 4\n", removed: 2},
	} {
		t.Run(name, func(t *testing.T) {
			log := segmentFile(0, 0, ".log")
			beginning := fetchedSeries(0, 0, 1, 1)
			refused := fetchedSeries(0, 2, 2, 2)
			s := zooKeeper(t, "abcdefgh").cleanShutdown(0).write(log, beginning+refused+c.again)
			s.write("0/t-0/leader-epoch-checkpoint", "0\n2\n"+c.epochs)

			repairtest.Equal(t, "at stake", s.plans(asksAboutSurplus).decision().RecordsAtStake, c.removed)
			s.acceptLoss().repair()
			repairtest.Equal(t, "the log", s.content(log), beginning+c.again)
		})
	}
}
