package chaos

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Judge checks the records of a log. This file checks the other files that startup keeps, on which lookups by time,
// read_committed fetches and appends depend.

// JudgeClients returns an error if the indexes or the producer state that a broker has after startup would mislead a
// client, or make an append fail. fetchesRest means that the replica is a follower, which gets what it lacks at its end.
// The log must reach its start offset, because startup deletes it otherwise.
func (p *Partition) JudgeClients(path string, fetchesRest bool) error {
	l := p.Load(path)
	l.faults = nil // Judge reports those
	start, end := l.Bounds()
	for _, log := range l.unrecovered {
		batches, _ := split(raw.Read(log))
		l.checkTimeIndex(log, batches)
		l.checkTxnIndex(log)
		if log == l.active {
			l.checkAppends(log, end)
		}
	}
	// A follower must know the transactions whose markers it will fetch, or it can't index their aborts.
	var wantOpen []int64
	if fetchesRest {
		wantOpen = p.openAt(start, end)
	}
	open := l.openAfterStartup(start, end)
	for _, producer := range wantOpen {
		if !open[producer] {
			l.fault("the open transaction of producer %d is forgotten", producer)
		}
	}
	for producer := range open {
		if !fetchesRest || !slices.Contains(p.openAt(0, end), producer) {
			l.fault("the transaction of producer %d hangs", producer)
		}
	}
	return errors.Join(l.faults...)
}

// openAt returns the producers that were in a transaction at the offset end, and have a record of it from start on.
func (h *history) openAt(start, end int64) []int64 {
	open := map[int64]bool{}
	for _, b := range h.batches {
		switch {
		case b.BaseOffset >= end, b.ProducerID < 0:
		case h.records[b.BaseOffset].marker:
			delete(open, b.ProducerID)
		case b.LastOffset() >= start:
			open[b.ProducerID] = true
		}
	}
	return slices.Sorted(maps.Keys(open))
}

// openAfterStartup returns the producers that a broker takes to be in a transaction (UnifiedLog.rebuildProducerState).
func (l *Log) openAfterStartup(start, end int64) map[int64]bool {
	open, from := map[int64]bool{}, int64(0)
	snapshots := raw.Files(l.path, ".snapshot")
	if snapshots == nil && !l.crashed {
		return open // the broker assumes that the log has no producers
	}
	usableTo := end
	if l.crashed && l.active != "" { // recovery writes the later snapshots again
		usableTo = min(end, raw.BaseOf(l.active))
	}
	for _, file := range snapshots {
		offset := raw.BaseOf(file)
		if listed, valid := openInSnapshot(raw.Read(file)); valid && l.start < offset && offset <= usableTo {
			open, from = listed, offset
		}
	}
	for _, b := range l.batches {
		switch {
		case b.last < max(from, start), b.producer < 0:
		case b.control:
			delete(open, b.producer)
		default:
			open[b.producer] = true
		}
	}
	return open
}

func openInSnapshot(data []byte) (open map[int64]bool, valid bool) {
	const crcAt, countAt, entriesAt, entrySize, firstOffsetAt = 2, 6, 10, 46, 38
	be := binary.BigEndian
	if len(data) < entriesAt || be.Uint16(data) != 1 || be.Uint32(data[crcAt:]) != crc32.Checksum(data[countAt:], crc32.MakeTable(crc32.Castagnoli)) {
		return nil, false
	}
	open = map[int64]bool{}
	for entry := range slices.Chunk(data[entriesAt:], entrySize) {
		if int64(be.Uint64(entry[firstOffsetAt:])) >= 0 {
			open[int64(be.Uint64(entry))] = true
		}
	}
	return open, true
}

// checkTimeIndex requires that each entry is true, and that the last one has the largest timestamp of the segment.
func (l *Log) checkTimeIndex(log string, batches []stored) {
	largestBefore := func(offset int64) (largest int64) {
		for _, b := range batches {
			if b.first <= offset {
				largest = max(largest, int64(binary.BigEndian.Uint64(b.data[batchtest.PosMaxTimestamp:])))
			}
		}
		return largest
	}
	if batches == nil || batches[len(batches)-1].last < l.start {
		return
	}
	var last int64
	for entry := range slices.Chunk(raw.Read(raw.Beside(log, ".timeindex")), batchtest.TimeIndexEntrySize) {
		last = int64(binary.BigEndian.Uint64(entry))
		if offset := raw.BaseOf(log) + int64(binary.BigEndian.Uint32(entry[8:])); last != 0 && last != largestBefore(offset) {
			l.fault("the time index of %s misleads at offset %d", filepath.Base(log), offset)
		}
	}
	if last != largestBefore(batches[len(batches)-1].last) {
		l.fault("the time index of %s lacks the largest timestamp", filepath.Base(log))
	}
}

// checkTxnIndex requires that each entry is about an abort marker of the log.
func (l *Log) checkTxnIndex(log string) {
	for entry := range slices.Chunk(raw.Read(raw.Beside(log, ".txnindex")), batchtest.TxnIndexEntrySize) {
		producer, marker := int64(binary.BigEndian.Uint64(entry[2:])), int64(binary.BigEndian.Uint64(entry[18:]))
		isMarker := func(b stored) bool { return b.first == marker && b.producer == producer && b.aborts() }
		if marker > l.start && !slices.ContainsFunc(l.batches, isMarker) {
			l.fault("the transaction index of %s has an abort at offset %d that the log lacks", filepath.Base(log), marker)
		}
	}
}

// checkAppends requires that the indexes of the active segment can be continued at the log end offset.
func (l *Log) checkAppends(log string, end int64) {
	for _, index := range []struct {
		extension           string
		entrySize, offsetAt int
	}{{".index", batchtest.IndexEntrySize, 0}, {".timeindex", batchtest.TimeIndexEntrySize, 8}} {
		for entry := range slices.Chunk(raw.Read(raw.Beside(log, index.extension)), index.entrySize) {
			if relative := int64(binary.BigEndian.Uint32(entry[index.offsetAt:])); relative > 0 && raw.BaseOf(log)+relative >= end {
				l.fault("appends fail, because the %s of %s goes past offset %d", index.extension, filepath.Base(log), end)
				break
			}
		}
	}
}
