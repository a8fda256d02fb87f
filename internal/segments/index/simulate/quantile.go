package simulate

import (
	"math"
	"math/bits"
)

// quantiles is a histogram that gives percentiles of many values without storing them all. Values below 2^17 are
// counted exactly. Each further range between two powers of two (an octave) has 65536 buckets, and a bucket represents
// its largest value. For example, 131072 and 131073 share a bucket, and both are reported as 131073.
type quantiles struct {
	small  []int64     // the count of each value below 2^17; negative values count as 0
	octave [64][]int64 // the buckets for larger values, by the bit length of the value
}

// quantileBits is how many bits after a value's highest 1 bit select its bucket within the octave.
const quantileBits = 16

// add counts the value v, n times.
func (q *quantiles) add(v, n int64) {
	if v < 1<<(quantileBits+1) {
		if more := int(max(v, 0)) + 1 - len(q.small); more > 0 {
			q.small = append(q.small, make([]int64, more)...)
		}
		q.small[max(v, 0)] += n
		return
	}
	length := bits.Len64(uint64(v))
	if q.octave[length] == nil {
		q.octave[length] = make([]int64, 1<<quantileBits)
	}
	q.octave[length][v>>(length-1-quantileBits)&(1<<quantileBits-1)] += n
}

// at returns the quantile p, such as 0.99. total is the number of values that were added.
func (q *quantiles) at(p float64, total int64) int64 {
	rank := max(int64(math.Ceil(p*float64(total))), 1)
	for v, n := range q.small {
		if rank -= n; rank <= 0 {
			return int64(v)
		}
	}
	for length, buckets := range q.octave {
		for i, n := range buckets {
			if rank -= n; rank <= 0 {
				shift := length - 1 - quantileBits
				// The bucket's largest value has the leading 1 bit, then the bits of i, and then only 1 bits.
				return (1<<quantileBits|int64(i))<<shift | (1<<shift - 1)
			}
		}
	}
	return 0
}
