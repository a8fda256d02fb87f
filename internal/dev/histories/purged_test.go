//go:build kafka

package histories

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file has the law that records which DeleteRecords has deleted are neither lost nor brought back.

// purge is where DeleteRecords moves the log start.
type purge int

const (
	intoBatch purge = iota
	toSegmentStart
	toLogEnd
)

var purges = []purge{intoBatch, toSegmentStart, toLogEnd}

// deleteRecords changes the checkpoints and the leader epochs as DeleteRecords does, and returns a clause that says so.
func (b loneBroker) deleteRecords(dice *rand.Rand, to purge) string {
	logs := filledLogs(b.T, b.partition)
	log := pick(dice, logs[1:])
	start := raw.BaseOf(log)
	switch to {
	case intoBatch:
		batch := pick(dice, b.headersIn(log))
		start = batch.LastOffset()
	case toLogEnd:
		start = raw.Noted(b.partition, raw.RecoveryPoints) // the broker was shut down cleanly
	}
	start = max(start, raw.Noted(b.partition, raw.LogStarts))
	topic := strings.TrimSuffix(filepath.Base(b.partition), "-0")
	for _, name := range []string{raw.LogStarts, raw.HighWatermarks} {
		entry := batchtest.TopicPartitionOffset{Topic: topic, Offset: max(start, raw.Noted(b.partition, name))}
		must(b.T, os.WriteFile(filepath.Join(b.logDir, name), batchtest.OffsetCheckpoint(entry), 0o644))
	}
	file := filepath.Join(b.partition, raw.Epochs)
	rows, _ := raw.Rows(file)
	var epochs []batchtest.EpochStart
	for _, row := range rows {
		epoch := batchtest.EpochStart{Epoch: int32(raw.Number(row[0])), Offset: raw.Number(row[1])}
		if epoch.Offset <= start { // only the latest of these stays
			epochs = nil
			epoch.Offset = start
		}
		epochs = append(epochs, epoch)
	}
	must(b.T, os.WriteFile(file, batchtest.EpochCheckpoint(epochs...), 0o644))
	return fmt.Sprintf(", with the log start %d", start)
}

// deletedRecordsIn returns the ways in which a plan counts deleted records, or its result has them.
func deletedRecordsIn(plan string, repaired, undamaged *oracle.Restarted) (faults []string) {
	isDeleted := func(offset int64) bool { return offset < undamaged.Start }
	if repaired.Failure == "" && isDeleted(repaired.Start) || slices.ContainsFunc(repaired.Read, isDeleted) {
		faults = append(faults, fmt.Sprintf("the log starts at %d instead of %d", repaired.Start, undamaged.Start))
	}
	for _, m := range announcedOffsets.FindAllStringSubmatch(strings.Join(strings.Fields(plan), " "), -1) {
		if isDeleted(raw.Number(m[1])) {
			faults = append(faults, fmt.Sprintf("the plan has the deleted offset %s:\n%s", m[1], plan))
		}
	}
	return faults
}
