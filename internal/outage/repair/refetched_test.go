package repair

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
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

// As in KAFKA-3919, a large batch begins below the end of the log, and no leader epoch shows which side is right.
func TestARepairKeepsTheBatchThatTheLogContinuesFrom(t *testing.T) {
	const keepsLater, keepsEarlier = "keep the later batches", "keep the earlier batches"
	beginning := fetchedSeries(0, 0, 2, 2)
	small := func(batches int) string { return fetchedSeries(0, 4, slices.Repeat([]int{2}, batches)...) }
	for name, c := range map[string]struct {
		earlier, later, choice string
		atStake                int64
		losesOffsets           bool
	}{
		"a short overlap":             {earlier: small(3), later: fetchedSeries(0, 4, 20, 5), choice: keepsLater, atStake: 6},
		"longer than the window":      {earlier: small(700), later: fetchedSeries(0, 4, 1500, 5), choice: keepsLater, atStake: 1400},
		"it begins inside a batch":    {earlier: small(3), later: fetchedSeries(0, 5, 20, 5), choice: keepsLater, atStake: 6, losesOffsets: true},
		"that batch has more records": {earlier: fetchedSeries(0, 4, 30), later: fetchedSeries(0, 32, 4, 5), choice: keepsEarlier, atStake: 4, losesOffsets: true},
	} {
		t.Run(name, func(t *testing.T) {
			log := segmentFile(0, 0, ".log")
			s := kraft(t, "abcd").write(log, beginning+c.earlier+c.later)
			d := s.write("0"+recoveryPoints, entry(0)).cleanShutdown(0).plans(asksAboutSurplus).decision()
			repairtest.Equal(t, "at stake", d.RecordsAtStake, c.atStake)
			repairtest.Mentions(t, d.Recommended.Instruction, c.choice, true)
			repairtest.Equal(t, "offsets are lost", d.Missing != nil, c.losesOffsets)

			s.acceptLoss().repair()
			repairtest.Equal(t, "the later series is kept", strings.Contains(s.content(log), c.later), c.choice == keepsLater)
			repairtest.Equal(t, "the earlier series is kept", strings.Contains(s.content(log), c.earlier), c.choice == keepsEarlier)
			s.plans()
		})
	}
}
