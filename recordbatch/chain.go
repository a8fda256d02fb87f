package recordbatch

import "github.com/kafsck/kafsck/internal/base/stream/blocks"

// No checksum covers the length of a batch. To test the length of a damaged batch, this file follows the chain of
// headers after it, in which each length gives the position of the next header.

// manyHeaders is how many plausible headers in a row are accepted as proof that
// the framing is right.
const manyHeaders = 64

// chainCacheSize is how many positions of broken chains are remembered. If many
// damaged places lead to the same headers, these headers are read only once.
const chainCacheSize = 1 << 16

// brokenChain records that a chain of plausible headers, fewer than
// manyHeaders, begins at position and then breaks.
type brokenChain struct {
	position int64
	headers  int
}

// lengthsTrustedFrom follows headers from position on. It reports whether their lengths
// can be trusted: they lead to an intact batch, the end of the file or zeros,
// or there are manyHeaders plausible ones in a row.
func (insp *inspector) lengthsTrustedFrom(position int64) (bool, error) {
	if position <= insp.trustedUpTo { // an earlier call has followed a good chain this far
		return true, nil
	}
	var visited [manyHeaders]int64
	at := position
	for n := range manyHeaders {
		// An earlier call may have found that the chain from here breaks before it is long enough.
		if known := insp.chainCacheEntry(at); known != nil && known.position == at && n+known.headers < manyHeaders {
			insp.rememberBrokenChain(visited[:n], known.headers+1)
			return false, nil
		}
		visited[n] = at
		next, end, err := insp.followHeader(at)
		if err != nil {
			return false, err
		}
		if end {
			break
		}
		if next < 0 {
			insp.rememberBrokenChain(visited[:n+1], 0)
			return false, nil
		}
		at = next
	}
	insp.trustedUpTo = at
	return true, nil
}

// followHeader returns the position that follows the entry at position. end is true if
// the chain is complete there: an intact batch, zeros or the end of the file.
// next is −1 if the header is not plausible.
func (insp *inspector) followHeader(position int64) (next int64, end bool, err error) {
	if position == insp.end {
		return 0, true, nil
	}
	if intact, err := insp.intactAtPosition(position); err != nil || intact {
		return 0, intact, err
	}
	var header [maxHeader]byte
	head := header[:min(insp.end-position, maxHeader)]
	if err := blocks.ReadFull(insp.r, head, position); err != nil {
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
	if !plausible(&b, head) || b.Size > insp.end-position {
		return -1, false, nil
	}
	return b.EndPosition(), false, nil
}

// chainCacheEntry returns the entry of the hash table for position, or nil if the table doesn't exist yet. The entry
// may belong to another position with the same hash.
func (insp *inspector) chainCacheEntry(position int64) *brokenChain {
	if insp.chains == nil {
		return nil
	}
	// This is Fibonacci hashing. The top 16 bits of the product index the chainCacheSize entries.
	return &insp.chains[uint64(position)*0x9e3779b97f4a7c15>>48]
}

// rememberBrokenChain records that the chain through the visited positions breaks after a further number of headers
// (more). Short chains are cheap to follow again and are not remembered.
func (insp *inspector) rememberBrokenChain(visited []int64, more int) {
	if len(visited)+more < 4 {
		return
	}
	if insp.chains == nil {
		insp.chains = make([]brokenChain, chainCacheSize)
	}
	for i, position := range visited {
		*insp.chainCacheEntry(position) = brokenChain{position, len(visited) - i - 1 + more}
	}
}
