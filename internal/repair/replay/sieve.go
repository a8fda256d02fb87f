package replay

// sieve is a Bloom filter of hashes, so it has false positives but no false negatives. The four
// bits of a hash are in one word, so that a lookup needs only one memory access.
//
// The check of a repaired, compacted log adds the hash of each key that has a value, so that it can skip the
// tombstones that delete nothing. A false positive only makes it examine one more key.
type sieve []uint64

// newSieve returns a sieve with 16 bits per hash, which gives about 0.5 % false positives. Its size
// is capped at 64 MiB, and the rate is higher beyond that.
func newSieve(hashes int64) sieve {
	const perWord, mostWords = 4, 8 << 20
	return make(sieve, min(max(hashes/perWord, 1), mostWords))
}

func (s sieve) add(hash uint64) {
	word, bits := s.locate(hash)
	s[word] |= bits
}

func (s sieve) mayHave(hash uint64) bool {
	word, bits := s.locate(hash)
	return s[word]&bits == bits
}

// locate takes the word from the upper half of a hash, and the bits from the lower one.
func (s sieve) locate(hash uint64) (word, bits uint64) {
	// Multiplying and shifting scales the 32 bits to the range of the words, without a division.
	word = (hash >> 32) * uint64(len(s)) >> 32
	for shift := 0; shift < 24; shift += 6 {
		bits |= 1 << (hash >> shift & 63)
	}
	return word, bits
}

// growingSieve begins with a sieve that fits the processor's cache, and makes the large one only when that is
// full. This keeps lookups fast if few hashes are added but millions are looked up, as for a log that consists
// mostly of tombstones.
type growingSieve struct {
	small, large sieve
	added        int64 // how many hashes have been added
	most         int64 // how many can be added in all
}

const smallSieve = 1 << 18 // hashes

func newGrowingSieve(mostHashes int64) *growingSieve {
	return &growingSieve{small: newSieve(min(mostHashes, smallSieve)), most: mostHashes}
}

func (s *growingSieve) add(hash uint64) {
	s.added++
	if s.added <= smallSieve {
		s.small.add(hash)
		return
	}
	if s.large == nil {
		s.large = newSieve(s.most)
	}
	s.large.add(hash)
}

func (s *growingSieve) mayHave(hash uint64) bool {
	return s.small.mayHave(hash) || s.large != nil && s.large.mayHave(hash)
}
