//go:build unix

package singlenode

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// note adds an accident to the history.
func (n *node) note(accident, path string, position int) {
	n.history = append(n.history, fmt.Sprintf("%s: %s at %d", accident, path, position))
}

// edit changes a file, and keeps its time.
func (n *node) edit(path string, change func([]byte) []byte) {
	info, err := os.Stat(path)
	n.must(err)
	n.must(os.WriteFile(path, change(n.read(path)), 0o644))
	n.must(os.Chtimes(path, info.ModTime(), info.ModTime()))
}

func (n *node) cut(path string, position int) {
	n.note("cut", path, position)
	n.edit(path, func(data []byte) []byte { return data[:position] })
}

func (n *node) zeroFrom(path string, position int) {
	n.note("zeros", path, position)
	n.edit(path, func(data []byte) []byte { return append(data[:position], make([]byte, len(data)-position)...) })
}

// staleFrom imitates a file system that shows the earlier content of the disk in place of unwritten data.
func (n *node) staleFrom(path string, position int) {
	n.note("stale bytes", path, position)
	n.edit(path, func(data []byte) []byte {
		return append(data[:position], bytes.Repeat([]byte{0xa5}, len(data)-position)...)
	})
}

func (n *node) zeroSector(path string, position int) {
	n.note("a zeroed sector", path, position)
	n.edit(path, func(data []byte) []byte {
		from := position / 512 * 512
		clear(data[from:min(from+512, len(data))])
		return data
	})
}

func (n *node) flip(path string, position int) {
	n.note("a flipped bit", path, position)
	n.edit(path, func(data []byte) []byte {
		data[position] ^= 0x10
		return data
	})
}

func (n *node) remove(path string) {
	n.note("deleted", path, 0)
	n.must(os.RemoveAll(path))
}

// removeSegment deletes a log with its indexes and its producer snapshot.
func (n *node) removeSegment(log string) {
	paths, err := filepath.Glob(strings.TrimSuffix(log, "log") + "*")
	n.must(err)
	for _, path := range paths {
		n.remove(path)
	}
}

// loseEndWithoutTrace cuts the newest log of a killed broker before one of its batches, and makes the other files agree. A power
// cut can leave that, and so can a copy of a running broker.
func (n *node) loseEndWithoutTrace(partition string, first batch) {
	log := n.newest(partition)
	n.cut(log, first.position)
	base := strings.TrimSuffix(log, "log")
	for _, index := range []string{"index", "timeindex"} {
		n.edit(base+index, func(data []byte) []byte { return make([]byte, len(data)) })
	}
	if _, err := os.Stat(base + "txnindex"); err == nil {
		n.edit(base+"txnindex", func(data []byte) []byte { return abortsBefore(data, first.offset) })
	}
	for _, checkpoint := range []string{"recovery-point-offset-checkpoint", "replication-offset-checkpoint"} {
		n.edit(filepath.Join(n.dir, checkpoint), func(data []byte) []byte { return n.lowerCheckpoint(data, partition, first.offset) })
	}
}

func abortsBefore(txnIndex []byte, end int64) (kept []byte) {
	const entrySize, markerOffsetAt = 34, 18
	for entry := range slices.Chunk(txnIndex, entrySize) {
		if int64(binary.BigEndian.Uint64(entry[markerOffsetAt:])) < end {
			kept = append(kept, entry...)
		}
	}
	return kept
}

func (n *node) lowerCheckpoint(checkpoint []byte, partition string, end int64) (lowered []byte) {
	for line := range strings.Lines(string(checkpoint)) {
		if fields := strings.Fields(line); len(fields) == 3 && fields[0]+"-"+fields[1] == partition {
			offset, err := strconv.ParseInt(fields[2], 10, 64)
			n.must(err)
			line = fmt.Sprintln(fields[0], fields[1], min(offset, end))
		}
		lowered = append(lowered, line...)
	}
	return lowered
}
