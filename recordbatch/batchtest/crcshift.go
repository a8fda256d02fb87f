package batchtest

import "hash/crc32"

// crcShift updates a CRC-32C for a change that is followed by a fixed number of
// unchanged bytes. A CRC is linear: if two messages differ only before n equal
// bytes, their CRCs differ by the difference at that point, shifted by n zero
// bytes. Entry i is the shifted value of bit i.
//
// Repeat, which generates huge test logs from one template, uses it to change the
// timestamps in a batch header without checksumming the records again.
type crcShift [32]uint32

func newCRCShift(n int) crcShift {
	var s crcShift
	zeros := make([]byte, min(max(n, 0), 64<<10))
	for i := range s {
		crc := uint32(1) << i
		for rest := n; rest > 0; rest -= len(zeros) {
			// crc32.Update inverts before and after.
			crc = ^crc32.Update(^crc, castagnoli, zeros[:min(rest, len(zeros))])
		}
		s[i] = crc
	}
	return s
}

func (s *crcShift) apply(difference uint32) uint32 {
	out := uint32(0)
	for i, v := range s {
		if difference>>i&1 != 0 {
			out ^= v
		}
	}
	return out
}
