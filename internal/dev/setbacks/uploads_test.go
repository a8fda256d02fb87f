package setbacks

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file says what a single node needs to keep reading and uploading remote segments. It uses no code of kafsck.

const (
	epochsFile   = "leader-epoch-checkpoint"
	uploadsTopic = "__remote_log_metadata"
)

// tieredReplica is a replica with the files that uploads need.
type tieredReplica struct {
	replica
	bases []int64
	// uploadsEnd is the offset after the newest remote segment. All offsets before it are uploaded.
	uploadsEnd int64
	// abortedFrom has the first offset of each transaction in the .txnindex files, by the offset of its marker.
	abortedFrom map[int64]int64
}

func (n *singleNode) readTiered(partition string) tieredReplica {
	const entrySize, firstOffset, markerOffset = 34, 10, 18
	r := tieredReplica{replica: readReplica(n.T, n.disks(), partition), abortedFrom: map[int64]int64{}}
	for _, log := range n.files(partition, "*.log") {
		r.bases = append(r.bases, number(n.T, filepath.Base(log)[:20]))
	}
	remote := readRecords(n.T, glob(n.T, n.root, remoteStore, partition, "*.log"))
	r.uploadsEnd = slices.Max(slices.Collect(maps.Keys(remote))) + 1
	for _, index := range n.files(partition, "*.txnindex") {
		for entry := range slices.Chunk(read(n.T, index), entrySize) {
			r.abortedFrom[int64(binary.BigEndian.Uint64(entry[markerOffset:]))] = int64(binary.BigEndian.Uint64(entry[firstOffset:]))
		}
	}
	return r
}

// epochAt returns the leader epoch that the checkpoint has for an offset, or −1.
func (r replica) epochAt(offset int64) int64 {
	for _, e := range slices.Backward(r.epochs) {
		if e.start <= offset {
			return e.number
		}
	}
	return -1
}

// epochsOfNewestUpload returns the checkpoint that a leader uploads with a segment.
func (r tieredReplica) epochsOfNewestUpload() []byte {
	var lines []string
	for _, e := range r.epochs {
		if e.start < r.uploadsEnd {
			lines = append(lines, fmt.Sprintln(e.number, e.start))
		}
	}
	return fmt.Appendf(nil, "0\n%d\n%s", len(lines), strings.Join(lines, ""))
}

// recovers reports whether startup recovers the segment with this index, which writes its epochs and its snapshot again.
func (n *singleNode) recovers(partition string, r tieredReplica, segment int) bool {
	if !n.crashed || segment == len(r.bases)-1 {
		return n.crashed
	}
	for _, checkpoint := range glob(n.T, n.root, "d[12]", "recovery-point-offset-checkpoint") {
		for _, fields := range checkpointEntries(n.T, checkpoint) {
			if fields[0]+"-"+fields[1] == partition {
				return r.bases[segment+1] > number(n.T, fields[2])
			}
		}
	}
	return true
}

// checkUploads checks that the broker finds each remote segment by its epoch, and can upload the others.
func (n *singleNode) checkUploads(partition string) {
	was, is := n.original[partition], n.readTiered(partition)
	for offset := range was.uploadsEnd {
		if want, got := was.epochAt(offset), is.epochAt(offset); got != want {
			n.Errorf("%s: offset %d was uploaded under the epoch %d, but the checkpoint has %d", partition, offset, want, got)
			break
		}
	}
	for i, base := range is.bases {
		isNeeded := i > 0 && base > was.uploadsEnd && base < is.end && !n.recovers(partition, is, i)
		if isNeeded && n.files(partition, fmt.Sprintf("%020d.snapshot", base)) == nil {
			n.Errorf("%s: the uploads stop for want of the snapshot at %d", partition, base)
		}
	}
}

// checkRecords checks that status has named a partition that lacks records, and that a repair which loses none has kept the
// beginning of each aborted transaction.
func (n *singleNode) checkRecords(partition string) {
	was, is := n.original[partition], n.readTiered(partition)
	for _, offset := range slices.Sorted(maps.Keys(was.records)) {
		_, isLocal := is.records[offset]
		isRemote := offset < is.start && offset < was.uploadsEnd
		mayBeUnacknowledged := n.crashed && offset >= is.end // no file needs to show that such an end existed
		if isLocal || isRemote {
			continue
		}
		if !n.named[partition] && !mayBeUnacknowledged {
			n.Errorf("%s: offset %d is gone without a word", partition, offset)
		}
		return
	}
	for marker, first := range is.abortedFrom {
		if first != was.abortedFrom[marker] {
			n.Errorf("%s: the transaction that is aborted at %d begins at %d instead of %d", partition, marker, first, was.abortedFrom[marker])
		}
	}
}

// checkListOfUploads checks that the broker finishes reading a partition of __remote_log_metadata: the log is empty, or has
// a record at its last offset (ConsumerTask.maybeMarkUserPartitionsAsReady).
func (n *singleNode) checkListOfUploads(partition string) {
	const length, afterLength, lastOffsetDelta, recordCount = 8, 12, 23, 57
	r := readReplica(n.T, n.disks(), partition)
	afterLastRecord := r.start
	for _, log := range n.files(partition, "*.log") {
		for batch := read(n.T, log); len(batch) > 0; batch = batch[afterLength+binary.BigEndian.Uint32(batch[length:]):] {
			if binary.BigEndian.Uint32(batch[recordCount:]) > 0 {
				afterLastRecord = int64(binary.BigEndian.Uint64(batch)) + int64(binary.BigEndian.Uint32(batch[lastOffsetDelta:])) + 1
			}
		}
	}
	if afterLastRecord != r.end {
		n.Errorf("%s ends at offset %d, but its records end at %d", partition, r.end, afterLastRecord)
	}
}

// cutTornEnd does to the newest log what the recovery after a crash does. It may be left to that, whereas any other damage
// fails the test when the log is read.
func (n *singleNode) cutTornEnd(partition string) {
	const length, afterLength, checksum, checksummed = 8, 12, 17, 21
	logs := n.files(partition, "*.log")
	if !n.crashed || logs == nil {
		return
	}
	newest := logs[len(logs)-1]
	log, end := read(n.T, newest), 0
	for end+checksummed <= len(log) {
		batch := log[end:]
		size := afterLength + int(binary.BigEndian.Uint32(batch[length:]))
		isComplete := checksummed <= size && size <= len(batch)
		if !isComplete || crc32.Checksum(batch[checksummed:size], crc32.MakeTable(crc32.Castagnoli)) != binary.BigEndian.Uint32(batch[checksum:]) {
			break
		}
		end += size
	}
	must(n.T, os.Truncate(newest, int64(end)))
}
