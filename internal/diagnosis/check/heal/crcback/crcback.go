// Package crcback runs a CRC-32 backwards: from the checksum after some bytes, it computes the checksum before
// them. A search can then work from both ends of a record batch, and needs only one pass to find out whether two
// fragments belong to one batch, or which bit of a batch is wrong.
package crcback

import (
	"hash/crc32"
	"slices"
)

// Table reverses a CRC-32 of hash/crc32.
type Table struct {
	forward *crc32.Table
	// entry maps the highest byte of a value in forward to the index of that value. The 256 values all have
	// different highest bytes.
	entry [256]byte
}

// New returns the table that reverses t.
func New(t *crc32.Table) *Table {
	b := &Table{forward: t}
	for i, v := range t {
		b.entry[v>>24] = byte(i)
	}
	return b
}

// Before returns the checksum that became crc when p was appended:
//
//	crc32.Update(t.Before(crc, p), table, p) == crc
func (t *Table) Before(crc uint32, p []byte) uint32 {
	state := ^crc
	for _, b := range slices.Backward(p) {
		state = t.Step(state) ^ uint32(b)
	}
	return ^state
}

// Step undoes the processing of one zero byte. A state is a checksum without its final inversion, or the XOR of
// two checksums.
//
// A forward step for the byte b computes forward[i] ^ state>>8, where i is the lowest byte of state, XOR b. The
// highest byte of the result comes from forward[i] alone, so it reveals i.
func (t *Table) Step(state uint32) uint32 {
	i := t.entry[state>>24]
	return (state^t.forward[i])<<8 | uint32(i)
}
