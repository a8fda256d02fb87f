package digest

import (
	"math/bits"

	"github.com/kafsck/kafsck/recordbatch"
)

// prime is 2^61 − 1, the modulus of all sums.
const prime = 1<<61 - 1

// spanBits is how many bits of v hold the span of a batch, which is its last offset minus its base offset: v =
// base offset · 2^16 + span. A batch with the offsets 100 to 104 has v = 100 · 65536 + 4.
const spanBits = 16

// Sum identifies a set of batches.
type Sum struct {
	N      int64
	S1, S2 uint64
}

// batchSum returns the sum of one batch.
func batchSum(b *recordbatch.Batch) Sum {
	h := mix(uint64(b.Offset))
	h = mix(h ^ uint64(b.Size)<<32 ^ uint64(uint32(b.PartitionLeaderEpoch)))
	h = mix(h ^ uint64(b.CRC)<<8 ^ uint64(uint8(b.Magic)))
	h %= prime
	if h == 0 {
		h = 1 // 0 would leave no trace
	}
	span := int64(0)
	if !b.IsLegacy() {
		span = min(max(int64(b.LastOffsetDelta), 0), 1<<spanBits-1)
	}
	return Sum{1, h, multiply(h, add(scaled(b.Offset), uint64(span)))}
}

// scaled returns the offset, which isn't negative, shifted to make room for the
// span of the batch.
func scaled(offset int64) uint64 { return multiply(uint64(offset)%prime, 1<<spanBits) }

// Add adds another set.
func (s *Sum) Add(o Sum) { s.N, s.S1, s.S2 = s.N+o.N, add(s.S1, o.S1), add(s.S2, o.S2) }

// Minus returns the sum without another set.
func (s Sum) Minus(o Sum) Sum {
	return Sum{s.N - o.N, add(s.S1, prime-o.S1), add(s.S2, prime-o.S2)}
}

// Locate returns the offsets of the one batch by which two sums of a cell differ. s is their difference (see
// Minus), from is the first offset of the cell, and width its number of offsets. ok is false if they don't
// differ by exactly one batch. A span of 65535 may really be a larger one, because batchSum limits it.
func (s Sum) Locate(from, width int64) (first, last int64, ok bool) {
	if s.S1 == 0 {
		return 0, 0, false
	}
	v := multiply(s.S2, inverse(s.S1))
	// Make v relative to the cell. If several batches differ, v is as good as random, and almost certainly falls
	// outside the cell.
	v = add(v, prime-scaled(from))
	if v>>spanBits >= uint64(width) {
		return 0, 0, false
	}
	first = from + int64(v>>spanBits)
	return first, first + int64(v&(1<<spanBits-1)), true
}

// mix is the finalizer of splitmix64: every bit of the result depends on every bit
// of x.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func add(a, b uint64) uint64 {
	s := a + b
	if s >= prime {
		s -= prime
	}
	return s
}

func multiply(a, b uint64) uint64 {
	high, low := bits.Mul64(a, b)
	// 2^61 is 1 modulo prime, so the bits of the product from 61 up are simply added to the lower 61 bits.
	return add(low&prime, (high<<3|low>>61)%prime)
}

// inverse returns 1/a modulo prime, which is a^(prime−2) by Fermat's little theorem.
func inverse(a uint64) uint64 {
	result := uint64(1)
	for e := uint64(prime - 2); e > 0; e >>= 1 {
		if e&1 == 1 {
			result = multiply(result, a)
		}
		a = multiply(a, a)
	}
	return result
}
