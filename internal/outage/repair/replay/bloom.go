package replay

// bloomFilter is a set of hashes that has false positives but no false negatives. The four
// bits of a hash are in one word, so that a lookup needs only one memory access.
//
// The check of a repaired, compacted log adds the hash of each key that has a value, so that it can skip the
// tombstones that delete nothing. A false positive only makes it examine one more key.
type bloomFilter []uint64

// newBloomFilter returns a filter with 16 bits per hash, which gives about 0.5 % false positives. Its size
// is capped at 64 MiB, and the rate is higher beyond that.
func newBloomFilter(hashes int64) bloomFilter {
	const perWord, mostWords = 4, 8 << 20
	return make(bloomFilter, min(max(hashes/perWord, 1), mostWords))
}

func (s bloomFilter) add(hash uint64) {
	word, bits := s.locate(hash)
	s[word] |= bits
}

func (s bloomFilter) mayHave(hash uint64) bool {
	word, bits := s.locate(hash)
	return s[word]&bits == bits
}

// locate takes the word from the upper half of a hash, and the bits from the lower one.
func (s bloomFilter) locate(hash uint64) (word, bits uint64) {
	// Multiplying and shifting scales the 32 bits to the range of the words, without a division.
	word = (hash >> 32) * uint64(len(s)) >> 32
	for shift := 0; shift < 24; shift += 6 {
		bits |= 1 << (hash >> shift & 63)
	}
	return word, bits
}

// growingBloomFilter begins with a filter that fits the processor's cache, and makes the large one only when that is
// full. This keeps lookups fast if few hashes are added but millions are looked up, as for a log that consists
// mostly of tombstones.
type growingBloomFilter struct {
	small, large bloomFilter
	added        int64 // how many hashes have been added
	most         int64 // how many can be added in all
}

const smallFilterHashes = 1 << 18 // hashes

func newGrowingBloomFilter(mostHashes int64) *growingBloomFilter {
	return &growingBloomFilter{small: newBloomFilter(min(mostHashes, smallFilterHashes)), most: mostHashes}
}

func (s *growingBloomFilter) add(hash uint64) {
	s.added++
	if s.added <= smallFilterHashes {
		s.small.add(hash)
		return
	}
	if s.large == nil {
		s.large = newBloomFilter(s.most)
	}
	s.large.add(hash)
}

func (s *growingBloomFilter) mayHave(hash uint64) bool {
	return s.small.mayHave(hash) || s.large != nil && s.large.mayHave(hash)
}
