package batchtest

import "bytes"

// ClaimLogs holds, by name, functions that build logs of about size bytes that are made to be slow to read. Nearly
// every header in them declares a batch of about claim bytes that isn't there. Below, such a false length is called a
// claim.
var ClaimLogs = map[string]func(size, claim int) []byte{
	// Only false headers, and a batch at the end.
	"alone": func(size, claim int) []byte {
		log := bytes.Repeat(falseHeader(0, claim), size/PosRecords)
		return tiny(int64(size)).Append(log)
	},
	// Each is followed by a batch, so that each is separate damage.
	"between batches": func(size, claim int) []byte {
		return claimLog(size, func(i int64, _ int) []byte { return falseHeader(i, claim) })
	},
	// Each claim ends exactly at a later false header, so that the headers form chains (ladders) through the log.
	"in ladders": func(size, claim int) []byte {
		return claimLog(size, func(i int64, _ int) []byte { return falseHeader(i, claim-claim%claimStride) })
	},
	// The same, but about every 50th link points past the end of the log. A scanner only trusts the lengths in a
	// chain of 64 headers, so no chain is long enough.
	"in short ladders": func(size, claim int) []byte {
		return claimLog(size, func(i int64, at int) []byte {
			if at%(50*claim) < claim {
				return falseHeader(i, 2*size)
			}
			return falseHeader(i, claim-claim%claimStride)
		})
	},
	// Each claim ends exactly where an intact batch begins.
	"to batches": func(size, claim int) []byte {
		return claimLog(size, func(i int64, _ int) []byte { return falseHeader(i-1, claim-claim%claimStride+PosRecords) })
	},
	// Smaller and smaller claims that all end at the same position.
	"to one end": func(size, claim int) []byte {
		return claimLog(size, func(i int64, at int) []byte { return falseHeader(i, claim-at%claim+PosRecords) })
	},
	// Claims of each format in turn, and of one that doesn't exist.
	"of all magics": func(size, claim int) []byte {
		return claimLog(size, func(i int64, _ int) []byte {
			b := falseHeader(i, claim)
			switch b[PosMagic] = byte(i % 4); i % 4 {
			case 0:
				copy(b[17:], "\x00\xff\xff\xff\xff") // the bytes after the magic: no attributes, no key
			case 1:
				copy(b[17:], "\x00\x00\x00\x00\x00\x00\x00\x00\x00\xff\xff\xff\xff") // timestamp 0, no key
			}
			return b
		})
	},
	"between zeros": func(size, claim int) []byte {
		return claimLog(size, func(i int64, _ int) []byte { return append(make([]byte, 40), falseHeader(i, claim)...) })
	},
	// Claims that end past the end of the log.
	"past the end": func(size, _ int) []byte {
		return claimLog(size, func(i int64, _ int) []byte { return falseHeader(i, size+1<<20) })
	},
	// Runs of headers of empty batches, claim bytes long, each followed by a
	// batch.
	"of nothing": func(size, claim int) []byte {
		var log []byte
		for i := int64(0); len(log) < size; i++ {
			for end := len(log) + claim; len(log) < end; i++ {
				log = append(log, falseHeader(i, PosRecords)...)
			}
			log = tiny(i).Append(log)
		}
		return log
	},
	// Runs of the bytes 2, 1 and 0. Since 1 and 0 are the magics of legacy messages, two of every three positions
	// could begin such a message.
	"everywhere": func(size, _ int) []byte {
		period := bytes.Repeat([]byte{2}, 18)
		period = append(append(period, bytes.Repeat([]byte{1}, 18)...), make([]byte, 18)...)
		log := bytes.Repeat(period, size/len(period))
		return tiny(int64(size)).Append(log)
	},
}

// claimStride is the distance between false headers that alternate with tiny batches; PosRecords is the size of a
// header. A claim that is a multiple of it ends exactly at another false header.
var claimStride = PosRecords + len(tiny(0).Encode())

// claimLog returns a log of about size bytes. Before every batch but the first
// is the result of head for its number and position.
func claimLog(size int, head func(i int64, at int) []byte) []byte {
	log := make([]byte, 0, size+4096)
	log = tiny(0).Append(log)
	for i := int64(1); len(log) < size; i++ {
		log = append(log, head(i, len(log))...)
		log = tiny(i).Append(log)
	}
	return log
}

// tiny returns an intact batch with one empty record.
func tiny(offset int64) Batch { return NewBatch(offset, 1000, Record{}) }

// falseHeader returns the header of a batch of size bytes with a wrong
// checksum.
func falseHeader(offset int64, size int) []byte {
	b := tiny(offset)
	b.Payload, b.Length, b.CRC = []byte{}, new(int32(size-logOverhead)), new(uint32(0x600df00d))
	return b.Encode()
}
