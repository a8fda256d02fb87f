//go:build unix

package singlenode

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// This file reads the logs with its own code, so that a fault in kafsck's rules can't hide in the reference too.

// batch is the header of an intact batch.
type batch struct {
	position, size        int
	offset, last          int64
	producer              int64
	epoch                 int16
	records               int32
	isTransactional       bool
	isMarker, marksCommit bool
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// batchesOf returns the batches of a log up to its first damage.
func batchesOf(log []byte) (batches []batch) {
	const headerSize, transactional, control = 61, 1 << 4, 1 << 5
	be := binary.BigEndian
	for position := 0; len(log)-position >= headerSize; {
		data := log[position:]
		size := 12 + int(be.Uint32(data[8:]))
		if size < headerSize || size > len(data) || crc32.Checksum(data[21:size], castagnoli) != be.Uint32(data[17:]) {
			break
		}
		b := batch{position: position, size: size, offset: int64(be.Uint64(data))}
		b.last = b.offset + int64(be.Uint32(data[23:]))
		b.producer, b.epoch = int64(be.Uint64(data[43:])), int16(be.Uint16(data[51:]))
		b.records = int32(be.Uint32(data[57:]))
		b.isTransactional, b.isMarker = data[22]&transactional != 0, data[22]&control != 0
		if b.isTransactional && b.isMarker && b.records > 0 {
			b.marksCommit = data[size-9] == 1 // the key ends with the type, and is followed by the value and no headers
		}
		batches = append(batches, b)
		position += size
	}
	return batches
}

// batches returns what startup keeps of a partition that has no damage, except at its end.
func (n *node) batches(partition string) (all []batch) {
	for _, path := range n.logs(partition) {
		all = append(all, batchesOf(n.read(path))...)
	}
	return all
}

type outcome string

const (
	open      outcome = "open"
	committed outcome = "committed"
	aborted   outcome = "aborted"
)

// outcomes returns how the transaction of each batch with records ends, by the batch.
func (n *node) outcomes(partition string) map[batchID]outcome {
	outcomes := map[batchID]outcome{}
	unfinished := map[int64][]batchID{} // by producer
	for _, b := range n.batches(partition) {
		switch id := (batchID{b.offset, b.producer, b.epoch}); {
		case !b.isTransactional || b.records == 0:
		case !b.isMarker:
			outcomes[id] = open
			unfinished[b.producer] = append(unfinished[b.producer], id)
		default:
			for _, ended := range unfinished[b.producer] {
				outcomes[ended] = aborted
				if b.marksCommit {
					outcomes[ended] = committed
				}
			}
			delete(unfinished, b.producer)
		}
	}
	return outcomes
}

// batchID identifies a transactional batch. In these logs, each transaction has its own epoch.
type batchID struct {
	offset, producer int64
	epoch            int16
}

// cleanerOffset returns the line of a partition in cleaner-offset-checkpoint, or 0.
func (n *node) cleanerOffset(partition string) int64 {
	checkpoint, err := os.ReadFile(filepath.Join(n.dir, "cleaner-offset-checkpoint"))
	n.must(err)
	for line := range strings.Lines(string(checkpoint)) {
		if fields := strings.Fields(line); len(fields) == 3 && fields[0]+"-"+fields[1] == partition {
			offset, err := strconv.ParseInt(fields[2], 10, 64)
			n.must(err)
			return offset
		}
	}
	return 0
}
