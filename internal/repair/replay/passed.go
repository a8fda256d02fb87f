package replay

import (
	"encoding/binary"
	"hash/fnv"
)

// Passed remembers a repaired log that has passed Check, which compares it with the copies that it was made from
// (the inputs). Each repaired log is checked twice: before it is written, and again from its files. If the
// batches are the same both times, the second check only has to verify the .txnindex files. Only share a Passed
// between checks with the same inputs and plan. A nil Passed remembers nothing.
type Passed struct{ result *outline }

// outline is a fingerprint of a log, which is equal for logs with the same batches.
type outline struct {
	// batches is the hash from addToSum. start and end are the log's first offset and its end offset, and
	// cleanerOffset is where the log cleaner would continue.
	batches                   uint64
	start, end, cleanerOffset int64
	intact                    bool
}

func (l *log) outline() outline {
	// The log has no damage after its last batch, no offsets at which damage may hide a batch (unverified), and
	// no batch with an implausible base offset (misplaced).
	intact := !l.endsDamaged && l.unverified == nil && len(l.misplaced) == 0
	return outline{batches: l.batchSum, start: l.start, end: l.end, cleanerOffset: l.cleanerOffset(), intact: intact}
}

// addToSum adds a batch to the hash of all batches. The batch's CRC covers its content, but not
// its base offset or its leader epoch, so those are hashed too.
func (l *log) addToSum(b *batch) {
	var fields [24]byte
	binary.LittleEndian.PutUint64(fields[0:], l.batchSum)
	binary.LittleEndian.PutUint64(fields[8:], uint64(b.first))
	binary.LittleEndian.PutUint32(fields[16:], uint32(b.epoch))
	binary.LittleEndian.PutUint32(fields[20:], b.CRC)
	sum := fnv.New64a()
	_, _ = sum.Write(fields[:]) // writing to a hash never fails
	l.batchSum = sum.Sum64()
}

func (p *Passed) has(result outline) bool { return p != nil && p.result != nil && *p.result == result }

func (p *Passed) note(result outline) {
	if p != nil {
		p.result = &result
	}
}
