// Package crcback computes checksums backwards: from the checksum at the end of a
// range of bytes to the one before it. That shows in one pass whether two pieces
// belong to one batch, or which bit of a batch is wrong.
package crcback

import "hash/crc32"

// Table reverses a CRC-32 of hash/crc32.
type Table struct {
	forward *crc32.Table
	// entry has, for each highest byte, the index of the entry of forward that has
	// it; no two entries share one.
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
	for i := len(p) - 1; i >= 0; i-- {
		state = t.Step(state) ^ uint32(p[i])
	}
	return ^state
}

// Step removes one zero byte from a state, which is a checksum without its final
// inversion, or the difference of two.
func (t *Table) Step(state uint32) uint32 {
	i := t.entry[state>>24]
	return (state^t.forward[i])<<8 | uint32(i)
}
