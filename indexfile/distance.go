package indexfile

import (
	"iter"
	"math"
	"math/bits"
)

// maxDistances is the largest number of steps kept to compute the median, 16
// MiB of memory. An .index of Kafka's default size has 1.3 million entries, so
// its median is exact.
const maxDistances = 1 << 21

// Distances describes the steps from each entry to the next: bytes of .log in
// an .index, milliseconds in a .timeindex. Steps backwards are negative.
type Distances struct {
	Count  int // number of steps, one less than entries; if 0, the other fields mean nothing
	Min    int64
	Median int64 // of an even number: the lower of the two middle ones
	Max    int64

	// Sampled means that there were too many steps to keep: the median is that
	// of every second, fourth, … step. The other fields are always exact.
	Sampled bool
}

// Distances returns how many bytes of .log are between neighbors among the
// first entries slots. It skips zero slots, which aren't entries. With an
// error, the result covers what was read before.
func (r *OffsetReader) Distances(entries int) (Distances, error) {
	return distances(r.EntriesBetween(0, entries), min(entries, r.slots), maxDistances, func(e OffsetEntry) (int64, bool) {
		return int64(e.Position), e.RelativeOffset != 0 || e.Position != 0
	})
}

// Distances returns how many milliseconds are between neighbors among the first
// entries slots; see [OffsetReader.Distances].
func (r *TimeReader) Distances(entries int) (Distances, error) {
	return distances(r.EntriesBetween(0, entries), min(entries, r.slots), maxDistances, func(e TimeEntry) (int64, bool) {
		return e.Timestamp, e.RelativeOffset != 0 || e.Timestamp != 0
	})
}

// distances keeps at most limit steps. When it has that many, it drops every
// second one and from then on keeps only every second, then every fourth, and
// so on.
func distances[E any](entries iter.Seq2[E, error], expect, limit int, value func(E) (int64, bool)) (d Distances, err error) {
	steps := make([]int64, 0, max(0, min(expect-1, limit)))
	var last int64
	first, stride := true, 1
	for e, readErr := range entries {
		if readErr != nil {
			err = readErr
			break
		}
		v, used := value(e)
		if !used {
			continue
		}
		if first {
			last, first = v, false
			continue
		}
		step := difference(v, last)
		last = v
		if d.Count == 0 {
			d.Min, d.Max = step, step
		}
		d.Min, d.Max = min(d.Min, step), max(d.Max, step)
		if d.Count%stride == 0 {
			if len(steps) == limit {
				for i := range limit / 2 {
					steps[i] = steps[2*i]
				}
				steps = steps[:limit/2]
				stride *= 2
				d.Sampled = true
			}
			if d.Count%stride == 0 {
				steps = append(steps, step)
			}
		}
		d.Count++
	}
	if len(steps) > 0 {
		d.Median = kthSmallest(steps, (len(steps)-1)/2, d.Min, d.Max)
	}
	return d, err
}

// difference returns a - b, or the nearest int64 if that is out of range.
func difference(a, b int64) int64 {
	d := a - b
	switch {
	case b < 0 && d < a:
		return math.MaxInt64
	case b > 0 && d > a:
		return math.MinInt64
	}
	return d
}

// kthSmallest returns the value that would be at index k if values were sorted.
// All of them are from lo to hi. It is a radix select, which finds 12 bits of the
// answer in each pass over values. No input needs more than six passes, and usual distances need two.
func kthSmallest(values []int64, k int, lo, hi int64) int64 {
	const digit = 12 // bits
	span := uint64(hi) - uint64(lo)
	known := uint64(0) // the digits of the answer found so far, relative to lo
	for shift := max(0, bits.Len64(span)-1) / digit * digit; shift >= 0; shift -= digit {
		var counts [1 << digit]int
		for _, v := range values {
			if u := uint64(v) - uint64(lo); u>>(shift+digit) == known {
				counts[u>>shift%(1<<digit)]++
			}
		}
		d := 0
		for ; k >= counts[d]; d++ {
			k -= counts[d]
		}
		known = known<<digit | uint64(d)
	}
	return int64(known + uint64(lo))
}
