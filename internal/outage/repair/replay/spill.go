package replay

import (
	"encoding/binary"
	"fmt"
	"io"
)

// Before a repaired log of a compacted topic is accepted, its records are compared key by key with the records of the
// other copies. This file stores the records in a temporary file if there are too many keys to do that in memory.

// Scratch is an empty file that goes away when it is closed.
type Scratch interface {
	io.WriteCloser
	io.ReaderAt
}

const (
	// spilledSize is the size of a record in the file: its offset, key, value and holders in 8 bytes each, and one
	// byte of flags.
	spilledSize = 4*8 + 1
	// blockSize is how much of a pile is written at a time.
	blockSize = 256 * spilledSize
	// mostPiles bounds the blocks in memory to 33 MiB. With more records, the piles grow.
	mostPiles = 4096
)

// The flags of a record in the file.
const (
	isTombstone = 1 << iota
	isTransactional
)

// spill is for logs with too many keys for the memory. It distributes records into piles by the
// hash of their keys, so that each pile can be checked separately, and keeps the order within a
// pile. The blocks of all piles share one file.
type spill struct {
	file  Scratch
	size  int64
	piles []pile
}

// pile has all records whose key hashes have the same remainder, so all records of one key are in one pile.
type pile struct {
	positions []int64 // where its full blocks are in the file
	rest      []byte  // the records that don't fill a block yet
}

func newSpill(file Scratch, piles int64) *spill {
	return &spill{file: file, piles: make([]pile, min(max(piles, 1), mostPiles))}
}

func (s *spill) add(r record) error {
	p := &s.piles[r.key%uint64(len(s.piles))]
	p.rest = appendRecord(p.rest, r)
	if len(p.rest) < blockSize {
		return nil
	}
	if _, err := s.file.Write(p.rest); err != nil {
		return fmt.Errorf("the check of the keys needs %d bytes for each record: %w", spilledSize, err)
	}
	p.positions = append(p.positions, s.size)
	p.rest = p.rest[:0]
	s.size += blockSize
	return nil
}

// read yields the records of a pile, in the order in which they were added.
func (s *spill) read(index int, yield func(record)) error {
	p := &s.piles[index]
	block := make([]byte, blockSize)
	for _, position := range p.positions {
		if _, err := s.file.ReadAt(block, position); err != nil {
			return err
		}
		parseRecords(block, yield)
	}
	parseRecords(p.rest, yield)
	return nil
}

// appendRecord encodes a record. Its key and value are hashes, and holders is a bit set of the logs that have it.
func appendRecord(data []byte, r record) []byte {
	var flags byte
	if r.tombstone {
		flags |= isTombstone
	}
	if r.transactional {
		flags |= isTransactional
	}
	data = binary.LittleEndian.AppendUint64(data, uint64(r.offset))
	data = binary.LittleEndian.AppendUint64(data, r.key)
	data = binary.LittleEndian.AppendUint64(data, r.value)
	data = binary.LittleEndian.AppendUint64(data, uint64(r.holders))
	return append(data, flags)
}

func parseRecords(data []byte, yield func(record)) {
	for ; len(data) > 0; data = data[spilledSize:] {
		flags := data[32]
		yield(record{
			offset:        int64(binary.LittleEndian.Uint64(data)),
			key:           binary.LittleEndian.Uint64(data[8:]),
			value:         binary.LittleEndian.Uint64(data[16:]),
			holders:       logSet(binary.LittleEndian.Uint64(data[24:])),
			tombstone:     flags&isTombstone != 0,
			transactional: flags&isTransactional != 0,
		})
	}
}
