package replay

import (
	"encoding/binary"
	"hash/fnv"
)

// Passed remembers a repaired log that has passed Check, which compares it with the copies that it was made from
// (the inputs). Each repaired log is checked twice: before it is written, and again from its files. If the
// batches are the same both times, the second check only has to verify the .txnindex files. Only share a Passed
// between checks with the same inputs and plan. A nil Passed remembers nothing.
type Passed struct{ result *fingerprint }

// fingerprint is equal for logs with the same batches.
type fingerprint struct {
	// batches is the hash from addToBatchHash. start and end are the log's first offset and its end offset, and
	// cleanerOffset is where the log cleaner would continue.
	batches                   uint64
	start, end, cleanerOffset int64
	intact                    bool
}

func (l *log) fingerprint() fingerprint {
	// The log is intact if no damage follows its last batch, there are no offsets at which damage may hide a batch,
	// and no batch has an implausible base offset.
	intact := !l.endsDamaged && l.mayHideBatches == nil && len(l.misplaced) == 0
	return fingerprint{batches: l.batchHash, start: l.start, end: l.end, cleanerOffset: l.cleanerOffset(), intact: intact}
}

// addToBatchHash adds a batch to the hash of all batches. The batch's CRC covers its content, but not
// its base offset or its leader epoch, so those are hashed too.
func (l *log) addToBatchHash(b *batch) {
	var fields [24]byte
	binary.LittleEndian.PutUint64(fields[0:], l.batchHash)
	binary.LittleEndian.PutUint64(fields[8:], uint64(b.first))
	binary.LittleEndian.PutUint32(fields[16:], uint32(b.epoch))
	binary.LittleEndian.PutUint32(fields[20:], b.CRC)
	sum := fnv.New64a()
	_, _ = sum.Write(fields[:]) // writing to a hash never fails
	l.batchHash = sum.Sum64()
}

func (p *Passed) has(result fingerprint) bool {
	return p != nil && p.result != nil && *p.result == result
}

func (p *Passed) note(result fingerprint) {
	if p != nil {
		p.result = &result
	}
}
