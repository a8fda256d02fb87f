package carve

import (
	"crypto/sha256"
	"encoding/binary"
)

// mostSeen is how many batches are remembered while a disk is searched. If it has more, only those whose hash ends
// in a zero bit are remembered, then in two zero bits, and so on. Every copy of a batch has the same hash, so all
// runs are sampled alike. A sample is enough, because two copies of a file share many batches.
const mostSeen = 1 << 20

// copies finds runs that have the same batches: older copies of a file that defragmentation, log cleaning or a move
// left on the disk. A batch doesn't name its partition, so kafsck salvage --carve takes shared batches as evidence that
// two runs belong to the same one.
type copies struct {
	seen  map[uint64]int32 // a batch → the first run that has it
	shift uint             // batches whose hash ends in this many zero bits are remembered
	noted int              // remembered batches of the current run
	hits  map[int32]*hits  // other runs that have batches of the current one
}

// hits counts the batches that the current run has in common with another run. first and last are the
// numbers of the first and the last common batch, among the remembered batches of the current run.
type hits struct{ count, first, last int }

// identity identifies a batch. Its zero value means that the batch can't be
// identified.
type identity struct {
	offset, size int64
	crc          uint32
}

// note remembers a batch of run number n, the current one.
func (c *copies) note(n int32, b *batch) {
	if b.identity == (identity{}) {
		return
	}
	id := b.identity.hash()
	if id&(1<<c.shift-1) != 0 {
		return
	}
	c.noted++
	other, known := c.seen[id]
	if !known {
		c.seen[id] = n
		c.forget()
		return
	}
	h := c.hits[other]
	if h == nil {
		h = &hits{first: c.noted}
		c.hits[other] = h
	}
	h.count++
	h.last = c.noted
}

// forget halves the number of remembered batches if there are too many.
func (c *copies) forget() {
	if len(c.seen) <= mostSeen {
		return
	}
	c.shift++
	for id := range c.seen {
		if id&(1<<c.shift-1) != 0 {
			delete(c.seen, id)
		}
	}
}

// end finishes the current run and calls same for each run that it is a copy
// of, completely or in part. One common batch proves nothing if a run has more:
// a producer may write identical batches to several partitions.
func (c *copies) end(same func(other int32)) {
	for other, h := range c.hits {
		// Two common batches are required, or one if the current run has only one remembered batch.
		enough := h.count >= min(2, c.noted)
		dense := 2*h.count > h.last-h.first // at least half of the batches between the first and the last hit
		if enough && dense {
			same(other)
		}
	}
	c.noted = 0
	clear(c.hits)
}

// hash is the same in every process, so that a resumed search gets the same result. It is cryptographic, so
// that nobody can craft batches that all end up in the sample and exhaust the memory.
func (i *identity) hash() uint64 {
	var data [20]byte
	binary.BigEndian.PutUint64(data[:], uint64(i.offset))
	binary.BigEndian.PutUint64(data[8:], uint64(i.size))
	binary.BigEndian.PutUint32(data[16:], i.crc)
	sum := sha256.Sum256(data[:])
	return binary.BigEndian.Uint64(sum[:])
}

func newCopies() copies {
	return copies{seen: make(map[uint64]int32), hits: make(map[int32]*hits)}
}
