package serverlog

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
)

// Every line of a log is searched for many patterns. This index finds those whose first part occurs in a line.

const (
	// keyLength is how many bytes of a pattern choose its bucket. No first part is shorter.
	keyLength  = 4
	bucketBits = 14
)

// patternIndex finds patterns by their first bytes, so that more patterns don't make a search slower.
type patternIndex struct {
	used    [1 << bucketBits]bool // small enough to stay in the processor's cache
	buckets map[uint32][]*pattern
}

func bucketOf(text []byte) uint32 {
	const goldenRatio = 0x9e3779b1
	return binary.LittleEndian.Uint32(text) * goldenRatio >> (32 - bucketBits)
}

func indexPatterns(all []pattern) *patternIndex {
	index := &patternIndex{buckets: map[uint32][]*pattern{}}
	for i := range all {
		bucket := bucketOf(all[i].parts[0])
		index.used[bucket] = true
		index.buckets[bucket] = append(index.buckets[bucket], &all[i])
	}
	return index
}

// startingIn yields each pattern whose first part is in the line, once.
func (x *patternIndex) startingIn(line []byte) iter.Seq[*pattern] {
	return func(yield func(*pattern) bool) {
		var seen []*pattern
		for rest := line; len(rest) >= keyLength; rest = rest[1:] {
			bucket := bucketOf(rest)
			if !x.used[bucket] {
				continue
			}
			for _, p := range x.buckets[bucket] {
				if !bytes.HasPrefix(rest, p.parts[0]) || slices.Contains(seen, p) {
					continue
				}
				seen = append(seen, p)
				if !yield(p) {
					return
				}
			}
		}
	}
}
