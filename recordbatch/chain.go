package recordbatch

import "github.com/kafsck/kafsck/internal/stream/blocks"

// No checksum covers the length of a batch. To test the length of a damaged batch, this file follows
// the chain of headers after it, in which each length gives the position of the next header.

// manyHeaders is how many plausible headers in a row are accepted as proof that
// the framing is right.
const manyHeaders = 64

// brokenChains is how many positions of broken chains are remembered. If many
// damaged places lead to the same headers, these headers are read only once.
const brokenChains = 1 << 16

// brokenChain records that a chain of plausible headers, fewer than
// manyHeaders, begins at position and then breaks.
type brokenChain struct {
	position int64
	headers  int
}

// leadsOn follows headers from position on. It reports whether their lengths
// can be trusted: they lead to an intact batch, the end of the file or zeros,
// or there are manyHeaders plausible ones in a row.
func (j *inspector) leadsOn(position int64) (bool, error) {
	if position <= j.chained {
		return true, nil
	}
	var way [manyHeaders]int64
	at := position
	for n := range manyHeaders {
		if known := j.broken(at); known != nil && known.position == at && n+known.headers < manyHeaders {
			j.breaks(way[:n], known.headers+1)
			return false, nil
		}
		way[n] = at
		next, end, err := j.leads(at)
		if err != nil {
			return false, err
		}
		if end {
			break
		}
		if next < 0 {
			j.breaks(way[:n+1], 0)
			return false, nil
		}
		at = next
	}
	j.chained = at
	return true, nil
}

// leads returns the position that follows the entry at position. end is true if
// the chain is complete there: an intact batch, zeros or the end of the file.
// next is −1 if the header is not plausible.
func (j *inspector) leads(position int64) (next int64, end bool, err error) {
	if position == j.end {
		return 0, true, nil
	}
	if intact, err := j.intactAtPosition(position); err != nil || intact {
		return 0, intact, err
	}
	var header [maxHeader]byte
	head := header[:min(j.end-position, maxHeader)]
	if err := blocks.ReadFull(j.r, head, position); err != nil {
		return 0, false, err
	}
	if zeros(head) == len(head) {
		return 0, true, nil
	}
	if len(head) < minHeader {
		return -1, false, nil
	}
	var b Batch
	parseHeader(&b, head, position)
	if !plausible(&b, head) || b.Size > j.end-position {
		return -1, false, nil
	}
	return b.EndPosition(), false, nil
}

// broken returns the slot in which a broken chain from position is remembered,
// or nil if none was remembered yet. The slot may hold another position.
func (j *inspector) broken(position int64) *brokenChain {
	if j.chains == nil {
		return nil
	}
	return &j.chains[uint64(position)*0x9e3779b97f4a7c15>>48]
}

// breaks remembers that the chain through the positions in way, and through
// more headers after them, is broken. Short chains are cheap to follow again
// and are not remembered.
func (j *inspector) breaks(way []int64, more int) {
	if len(way)+more < 4 {
		return
	}
	if j.chains == nil {
		j.chains = make([]brokenChain, brokenChains)
	}
	for i, position := range way {
		*j.broken(position) = brokenChain{position, len(way) - i - 1 + more}
	}
}
