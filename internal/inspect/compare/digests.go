package compare

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/replicas/digest"
)

// This file decides whether the copies of a partition agree, using only their digests. A digest has a
// replica's leader epochs, and one checksum (sum) for each fixed range of offsets (cell). Copies are
// identified by their index in the list, and "there" lists those that exist.

// Agreement is the result of comparing all copies of a partition.
type Agreement string

// The verdicts. The last three are alarms.
const (
	// Equal: wherever two copies both have records, the records are the same. One
	// may begin later or end earlier.
	Equal Agreement = "equal"
	// Single: there is one copy, and no other is known.
	Single Agreement = "single"
	// Compacted: the copies were compacted at different times, but don't contradict each other.
	Compacted Agreement = "compacted"
	// Differs: different records under the same leader epochs.
	Differs Agreement = "differs"
	// Lacks: a copy lacks offsets between its start and its end, or doesn't exist.
	Lacks Agreement = "missing"
	// Diverged: the leader epochs diverge.
	Diverged Agreement = "diverged"
)

// Alarm reports whether a verdict needs attention.
func (v Agreement) Alarm() bool { return v == Differs || v == Lacks || v == Diverged }

// digestResult is the result of comparing the digests of a partition.
type digestResult struct {
	verdict Agreement
	odd     []int // copies that differ from most others; empty if unknown
	// first and last are the affected offsets, −1 for none.
	first, last int64
	// exact means that these offsets belong to a single batch.
	exact bool
	// byKeys means that only the keys show the difference.
	byKeys bool
}

// difference is one place where copies differ.
type difference struct {
	first, last int64
	exact       bool
	odd         []int
	lacks       bool // the odd copies have fewer batches there than the others
	proves      bool // only missing batches can explain it
}

// compareDigests compares the digests of all copies; nil means that a copy doesn't exist. known
// are differences that were found otherwise.
func compareDigests(copies []*digest.Partition, known []difference) digestResult {
	var there, gone []int
	for i, c := range copies {
		if c == nil {
			gone = append(gone, i)
		} else {
			there = append(there, i)
		}
	}
	if j, diverged := divergences(copies, there); diverged {
		return j
	}
	list, cleaned := differences(copies, there)
	inSums := len(list) > 0
	list = append(list, known...)
	for _, i := range there {
		for _, r := range copies[i].Damaged {
			if r.Last >= copies[i].LogStart {
				list = append(list, difference{first: r.First, last: r.Last, exact: true, odd: []int{i}, lacks: true, proves: true})
			}
		}
	}
	switch {
	case len(list) > 0:
		j := summed(list)
		j.byKeys = !inSums && len(known) > 0
		return j
	case len(gone) > 0:
		return digestResult{verdict: Lacks, odd: gone, first: -1, last: -1}
	case cleaned:
		return digestResult{verdict: Compacted, first: -1, last: -1}
	case len(there) > 1:
		return digestResult{verdict: Equal, first: -1, last: -1}
	}
	return digestResult{verdict: Single, first: -1, last: -1}
}

// divergences compares the leader epochs of each pair.
func divergences(copies []*digest.Partition, there []int) (j digestResult, diverged bool) {
	j = digestResult{verdict: Diverged, first: math.MaxInt64, last: -1}
	parts := make([]int, len(copies)) // number of others from which each copy diverges
	for x, a := range there {
		for _, b := range there[x+1:] {
			d := divergence(copies[a].Epochs, copies[a].End, copies[b].Epochs, copies[b].End)
			if d == nil || d.Offset < max(copies[a].Start, copies[b].Start) {
				continue
			}
			diverged = true
			parts[a]++
			parts[b]++
			j.first = min(j.first, d.Offset)
			j.last = max(j.last, min(copies[a].End, copies[b].End)-1)
		}
	}
	j.odd = minority(parts, len(there))
	return j, diverged
}

// minority returns the copies that differ from more than half of the others, unless
// they aren't fewer than the rest. differs has the number of others from which each
// copy differs.
func minority(differs []int, copies int) (odd []int) {
	for i, n := range differs {
		if 2*n > copies-1 {
			odd = append(odd, i)
		}
	}
	if 2*len(odd) >= copies {
		return nil
	}
	return odd
}

// differences compares the cells of all copies. Each copy covers its own range of offsets. cleaned
// reports whether they differ in compacted parts of the log, where the sums prove nothing.
func differences(copies []*digest.Partition, there []int) (list []difference, cleaned bool) {
	shift, cleanedTo := uint8(0), int64(0)
	for _, i := range there {
		shift, cleanedTo = max(shift, copies[i].Cells.Shift), max(cleanedTo, copies[i].CleanedTo)
	}
	cells := make([]digest.Cells, len(copies))
	for _, i := range there {
		cells[i] = copies[i].Cells
		cells[i].Sums = slices.Clone(cells[i].Sums)
		cells[i].Widen(shift)
	}
	for _, n := range numbers(cells, there) {
		c := cell{first: n << shift, width: 1 << shift}
		for _, i := range there {
			begin, end := max(c.first, copies[i].Start), min(c.first+c.width, copies[i].End)
			if begin < end && !slices.ContainsFunc(copies[i].Unread, func(r digest.Range) bool { return r.First < end && r.Last >= begin }) {
				c.copies = append(c.copies, member{i, begin, end, cells[i].At(n)})
			}
		}
		d, differ := c.compare()
		switch {
		case differ && c.first < cleanedTo:
			cleaned = true
		case differ:
			list = append(list, d)
		}
	}
	return list, cleaned
}

// numbers returns the numbers of the cells that any copy has, in order.
func numbers(cells []digest.Cells, there []int) (list []int64) {
	for _, i := range there {
		for n := range cells[i].Sums {
			list = append(list, cells[i].First+int64(n))
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// summed combines the differences of a partition.
func summed(list []difference) digestResult {
	j := digestResult{verdict: Differs, first: math.MaxInt64, last: -1, exact: len(list) == 1 && list[0].exact}
	lacks, proved := true, false
	for _, d := range list {
		j.first, j.last = min(j.first, d.first), max(j.last, d.last)
		lacks, proved = lacks && d.lacks, proved || d.proves
		j.odd = append(j.odd, d.odd...)
	}
	if lacks && proved {
		j.verdict = Lacks
	}
	slices.Sort(j.odd)
	j.odd = slices.Compact(j.odd)
	return j
}
