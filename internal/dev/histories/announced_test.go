//go:build kafka

package histories

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file has the law that no intact record is lost or skipped unless a screen has said so first.

const laggingGroup = "laggards"

// intactBatch identifies an intact batch of records, wherever it is stored.
type intactBatch struct {
	first, last, records int64
	crc                  uint32
}

func (b loneBroker) headersIn(log string) (headers []recordbatch.Batch) {
	content := read(b.T, log)
	for batch, err := range recordbatch.NewScanner(bytes.NewReader(content), int64(len(content)), recordbatch.Options{}).Batches() {
		if err == nil {
			headers = append(headers, *batch)
		}
	}
	return headers
}

// intactBatches returns the batches of records from the log start on.
func (b loneBroker) intactBatches() (all []intactBatch) {
	logStart := raw.Noted(b.partition, raw.LogStarts)
	for _, log := range glob(b.T, b.partition, "*.log") {
		for _, h := range b.headersIn(log) {
			if !h.IsControl() && h.LastOffset() >= logStart {
				all = append(all, intactBatch{h.BaseOffset(), h.LastOffset(), int64(h.Count), h.CRC})
			}
		}
	}
	return all
}

// failAppends leaves refused batches before a batch of the newest log, as a broker does if it can't index them.
func (b loneBroker) failAppends(dice *rand.Rand) (story string) {
	logs := filledLogs(b.T, b.partition)
	log := logs[len(logs)-1]
	accepted := pick(dice, b.headersIn(log))
	var refused []byte
	for attempt := range 1 + dice.IntN(3) {
		records := slices.Repeat([]batchtest.Record{batchtest.KV("refused", fmt.Sprint(attempt))}, 1+dice.IntN(9))
		refused = batchtest.NewBatch(accepted.BaseOffset(), accepted.MaxTimestamp, records...).WithEpoch(accepted.PartitionLeaderEpoch).Append(refused)
	}
	must(b.T, os.WriteFile(log, slices.Insert(read(b.T, log), int(accepted.Position), refused...), 0o644))
	index := read(b.T, raw.Beside(log, ".index"))
	for entry := range slices.Chunk(index, 8) {
		if position := binary.BigEndian.Uint32(entry[4:]); int64(position) >= accepted.Position {
			binary.BigEndian.PutUint32(entry[4:], position+uint32(len(refused)))
		}
	}
	must(b.T, os.WriteFile(raw.Beside(log, ".index"), index, 0o644))
	return fmt.Sprintf("%s, failed appends at offset %d", filepath.Base(b.partition), accepted.BaseOffset())
}

// commit gives the broker a group that continues at an offset.
func (b loneBroker) commit(offset int64) {
	const version, committedAt = 1, 1 << 42
	appendString := func(to []byte, s string) []byte {
		return append(binary.BigEndian.AppendUint16(to, uint16(len(s))), s...)
	}
	key := appendString([]byte{0, version}, laggingGroup)
	key = appendString(key, strings.TrimSuffix(filepath.Base(b.partition), "-0"))
	key = binary.BigEndian.AppendUint32(key, 0)
	value := binary.BigEndian.AppendUint64([]byte{0, version}, uint64(offset))
	value = appendString(value, "no metadata")
	value = binary.BigEndian.AppendUint64(value, committedAt)
	value = binary.BigEndian.AppendUint64(value, 2*committedAt) // when it expires
	segment := batchtest.NewSegment(0, batchtest.NewBatch(0, committedAt, batchtest.Record{Key: key, Value: value}))
	commits := batchtest.Partition{Topic: "__consumer_offsets", Segments: []*batchtest.Segment{segment}}
	_, err := commits.Write(b.logDir)
	must(b.T, err)
}

var (
	announcedRecords = regexp.MustCompile(`removes? (\d+) intact record`)
	announcedOffsets = regexp.MustCompile(`(?:without|no intact records at|loss of) offsets? (\d+)(?:-(\d+))?`)
)

// unannouncedRecords counts the records of batches that are gone, and that a plan neither counts nor names by their offsets.
func unannouncedRecords(plan string, gone []intactBatch) (records int64) {
	plan = strings.Join(strings.Fields(plan), " ")
	for _, batch := range gone {
		namesIt := func(m []string) bool {
			return raw.Number(m[1]) <= batch.first && batch.last <= max(raw.Number(m[1]), raw.Number(m[2]))
		}
		if !slices.ContainsFunc(announcedOffsets.FindAllStringSubmatch(plan, -1), namesIt) {
			records += batch.records
		}
	}
	if m := announcedRecords.FindStringSubmatch(plan); m != nil {
		records -= raw.Number(m[1])
	}
	return max(0, records)
}

// skipsRecords reports whether a group is outside the log. By default, it then continues at the log end.
func skipsRecords(commit int64, log *oracle.Restarted) bool {
	return commit < log.Start && len(log.Read) > 0 || commit > log.End
}
