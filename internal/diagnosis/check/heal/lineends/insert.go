package lineends

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/heal/crcback"
	"github.com/kafsck/kafsck/recordbatch"
)

// A conversion from CR LF to LF removes carriage returns (CRs) from a batch. This file finds where
// they were, by looking for the line feeds ("ends") at which inserting a CR makes the checksum
// match.
//
// It relies on the fact that a CRC can also be computed backwards: back.Before(crc, p) returns the checksum that
// becomes crc when p is appended. One pass forwards and one backwards are therefore enough to test every line
// feed.

// These constants limit how many line feeds are tried, to keep accidental matches rare. Among n line feeds, a
// wrong one fits the checksum with a chance of n/2^32, and two wrong ones with a chance of n²/2^33.
const (
	mostEnds        = 1 << 18 // later line feeds are ignored; a wrong match of one CR has a chance of 1 in 16,000
	mostEndsToProve = 724     // search.endsForTwo when restoring a batch; also 1 in 16,000
	mostEndsToName  = 1 << 13 // search.endsForTwo when only naming the cause of damage; 1 in 128
)

// search looks for the CRs that a batch has lost.
type search struct {
	credit     *int64 // bytes that may still be read
	endsForTwo int    // in a batch with more line feeds than this, it looks for only one CR
}

// spend charges work to the budget, and reports whether the budget was enough. Once it is used up, nothing more is
// found.
func (s search) spend(bytes int) bool {
	*s.credit -= int64(bytes)
	return *s.credit >= 0
}

func (s search) intact(batch []byte) bool { return s.spend(len(batch)) && recordbatch.Intact(batch) }

// insert inserts a CR before one or two of the line feeds at ends, so that data begins
// with an intact batch, which it returns.
func (s search) insert(data []byte, ends []int) (batch []byte, inserted int) {
	for n := 1; n <= 2; n++ {
		if batch := s.insertExactly(n, data, ends); batch != nil {
			return batch, n
		}
	}
	return nil, 0
}

// checksum describes the checksum of a message format. It is stored just before the bytes that it covers.
type checksum struct {
	coversFrom int
	table      *crc32.Table
	back       *crcback.Table
}

var (
	castagnoli  = crc32.MakeTable(crc32.Castagnoli)
	ofBatches   = checksum{recordbatch.MagicPosition + 1 + crc32.Size, castagnoli, crcback.New(castagnoli)}
	ofOldFormat = checksum{recordbatch.MagicPosition, crc32.IEEETable, crcback.New(crc32.IEEETable)}
)

// insertExactly returns the intact batch that data begins with once exactly n CRs are inserted, or nil. ends are
// the rising positions of the line feeds in data.
func (s search) insertExactly(n int, data []byte, ends []int) []byte {
	// The search below needs the length and the stored checksum, but a CR that is missing before the end of the
	// checksum has shifted them. So each line feed there is tried directly: insert a CR before it, and search for
	// the remaining n−1. That moves the later line feeds by one byte.
	for ; n > 0 && len(ends) > 0 && ends[0] < ofBatches.coversFrom && s.spend(len(data)); ends = ends[1:] {
		later := slices.Clone(ends[1:])
		for i := range later {
			later[i]++
		}
		if batch := s.insertExactly(n-1, withCR(data, ends[0]), later); batch != nil {
			return batch
		}
	}
	// sizeOf reads the size from the header. That is the original size, so the converted batch is n bytes shorter.
	size := sizeOf(data) - int64(n)
	if size < int64(ofBatches.coversFrom) || size > int64(len(data)) || !s.spend(int(size)) {
		return nil
	}
	data = data[:size]
	c := ofBatches
	if data[recordbatch.MagicPosition] < 2 {
		c = ofOldFormat
	}
	within, _ := slices.BinarySearch(ends, len(data)+1) // how many of the line feeds belong to this batch
	// Computing a checksum backwards is slow, so the searches cost a multiple of the size. With n = 0, nothing is
	// inserted, and the batch is only verified.
	var at []int
	switch {
	case n == 1 && within > 0 && s.spend(16*len(data)):
		at = c.findOneCR(data, ends[:within])
	case n == 2 && within > 1 && within <= s.endsForTwo && s.spend(32*len(data)):
		at = c.findTwoCRs(data, ends[:within])
	}
	if batch := withCR(data, at...); len(at) == n && s.intact(batch) {
		return batch
	}
	return nil
}

func withCR(data []byte, at ...int) []byte {
	for _, position := range slices.Backward(at) {
		data = slices.Concat(data[:position], cr, data[position:])
	}
	return data
}

var cr = []byte("\r")

// around returns two checksums for each of the ends. has[i] is the checksum of the bytes before it. needs[i] is the
// value that this checksum must have, so that appending the remaining bytes gives the stored checksum.
func (c checksum) around(data []byte, ends []int) (has, needs []uint32) {
	has, needs = make([]uint32, len(ends)), make([]uint32, len(ends))
	crc, at := uint32(0), c.coversFrom
	for i, end := range ends {
		crc, at = crc32.Update(crc, c.table, data[at:end]), end
		has[i] = crc
	}
	crc, at = binary.BigEndian.Uint32(data[c.coversFrom-crc32.Size:]), len(data)
	for i, end := range slices.Backward(ends) {
		crc, at = c.back.Before(crc, data[end:at]), end
		needs[i] = crc
	}
	return has, needs
}

// findOneCR returns the end at which a CR makes the checksum right.
func (c checksum) findOneCR(data []byte, ends []int) []int {
	has, needs := c.around(data, ends)
	for i, end := range ends {
		if crc32.Update(has[i], c.table, cr) == needs[i] {
			return []int{end}
		}
	}
	return nil
}

// findTwoCRs returns the pair of ends at which two CRs make the checksum right, without trying each pair.
//
// A difference is the XOR of two checksums at the same position. Inserting the first CR causes a difference from has.
// At each later end, there is one difference from has with which a second CR there would lead to the stored checksum.
// The pair fits if the first difference turns into that one over the bytes between them. A CRC is linear, so each
// difference can be "carried" forwards to the last end by itself, and compared there.
func (c checksum) findTwoCRs(data []byte, ends []int) []int {
	has, needs := c.around(data, ends)
	var carried [32]uint32 // what each bit of a difference at the current end becomes at the last end
	for bit := range carried {
		carried[bit] = 1 << bit
	}
	carry := func(difference uint32) (sum uint32) {
		for bit, v := range carried {
			sum ^= v * (difference >> bit & 1)
		}
		return sum
	}
	seconds := map[uint32]int{} // the possible positions of the second CR, by the difference that each needs
	zeros := make([]byte, len(data))
	at := ends[len(ends)-1]
	for i, end := range slices.Backward(ends) {
		for bit, v := range carried {
			// A difference between two checksums changes over the following bytes in a way that depends only on
			// their number, so zeros can stand in for them.
			carried[bit] = ^crc32.Update(^v, c.table, zeros[:at-end])
		}
		// Try this end as the first CR, against all later ends. Then record it as a candidate for the second CR.
		if second, ok := seconds[carry(crc32.Update(has[i], c.table, cr)^has[i])]; ok {
			return []int{end, second}
		}
		seconds[carry(c.back.Before(needs[i], cr)^has[i])] = end
		at = end
	}
	return nil
}
