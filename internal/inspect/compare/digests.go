package compare

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
)

// This file decides whether the copies of a partition agree, using only their digests. Copies are identified by their
// index in the list, and "present" lists those that exist.

// Agreement is the result of comparing all copies of a partition.
type Agreement string

// These are the verdicts. The last three are alarms.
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
	// exact means that there is only one difference, and that its offsets are exact.
	exact bool
	// isOneFault means that the odd copies are wrong at all offsets from first to last, and not just somewhere between them.
	isOneFault bool
	// byKeys means that the checksums show no difference, but comparing a compacted topic key by key does.
	byKeys bool
	// located are the differences whose offsets are known without reading the logs again.
	located []difference
	// hasUnlocated means that there are other differences too.
	hasUnlocated bool
}

// difference is one place where copies differ.
type difference struct {
	first, last int64
	exact       bool  // first and last are the offsets of the affected batches, not just of their cell
	odd         []int // the copies that differ from the majority
	lacks       bool  // the odd copies have fewer batches there than the others
	provesLoss  bool  // only missing batches can explain the difference
}

// presence returns the copies that exist, and those that don't, which are nil.
func presence(copies []*digest.Partition) (present, gone []int) {
	for i, c := range copies {
		if c == nil {
			gone = append(gone, i)
		} else {
			present = append(present, i)
		}
	}
	return present, gone
}

// compareDigests compares the digests of all copies, whose checksums are in cells. byKeys are the differences that a
// comparison by record keys has found.
func compareDigests(copies []*digest.Partition, cells []cell, byKeys []difference) digestResult {
	present, gone := presence(copies)
	if result, diverged := divergences(copies, present); diverged {
		return result
	}
	list, differInCompacted := differences(copies, present, cells)
	checksumsDiffer := len(list) > 0
	list = slices.Concat(list, byKeys, damage(copies, present))
	switch {
	case len(list) > 0:
		result := combineDifferences(list)
		result.byKeys = !checksumsDiffer && len(byKeys) > 0
		if result.verdict == Lacks { // a copy that doesn't exist lacks those offsets too
			result.odd = append(result.odd, gone...)
			slices.Sort(result.odd)
		}
		return result
	case len(gone) > 0:
		return digestResult{verdict: Lacks, odd: gone, first: -1, last: -1}
	case differInCompacted:
		return digestResult{verdict: Compacted, first: -1, last: -1}
	case len(present) > 1:
		return digestResult{verdict: Equal, first: -1, last: -1}
	}
	return digestResult{verdict: Single, first: -1, last: -1}
}

// damage lists the damaged offsets of all copies.
func damage(copies []*digest.Partition, present []int) (list []difference) {
	for _, i := range present {
		for _, r := range copies[i].Damaged {
			// Damage below the log start doesn't count, because those records are deleted anyway.
			if r.Last >= copies[i].LogStart {
				list = append(list, difference{first: r.First, last: r.Last, exact: true, odd: []int{i}, lacks: true, provesLoss: true})
			}
		}
	}
	return list
}

// divergences compares the leader epochs of each pair.
func divergences(copies []*digest.Partition, present []int) (result digestResult, diverged bool) {
	result = digestResult{verdict: Diverged, first: math.MaxInt64, last: -1}
	divergesFrom := make([]int, len(copies)) // number of others from which each copy diverges
	for x, a := range present {
		for _, b := range present[x+1:] {
			first, found := firstDivergedOffset(copies[a], copies[b])
			if !found {
				continue
			}
			diverged = true
			divergesFrom[a]++
			divergesFrom[b]++
			result.first = min(result.first, first)
			result.last = max(result.last, min(copies[a].End, copies[b].End)-1)
		}
	}
	result.odd = minority(divergesFrom, len(present))
	return result, diverged
}

// firstDivergedOffset returns the first offset that both copies have, but from different leaders.
func firstDivergedOffset(a, b *digest.Partition) (offset int64, found bool) {
	d := divergence(a.Epochs, a.End, b.Epochs, b.End)
	if d == nil {
		return 0, false
	}
	sharedStart := max(a.Start, b.Start)
	if d.Offset >= sharedStart {
		return d.Offset, true
	}
	// The epochs part where one copy has no segment any more, so it only counts if they still differ where both have one.
	epochA, knownA := a.Epochs.At(sharedStart)
	epochB, knownB := b.Epochs.At(sharedStart)
	overlap := sharedStart < min(a.End, b.End)
	return sharedStart, overlap && knownA && knownB && epochA != epochB
}

// minority returns the copies that differ from more than half of the others. It returns nil if those are
// half of all copies or more, because then there is no majority. differs[i] is the number of copies from
// which copy i differs.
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

// differences compares the cells of all copies. Differences in compacted parts of the log aren't listed,
// because each broker compacts on its own schedule. They only set differInCompacted.
func differences(copies []*digest.Partition, present []int, cells []cell) (list []difference, differInCompacted bool) {
	var cleanedTo int64 // some copy has been compacted up to this offset
	for _, i := range present {
		cleanedTo = max(cleanedTo, copies[i].CleanedTo)
	}
	for _, c := range cells {
		// Only copies that cover the same offsets of the cell are compared, so that lag isn't a difference.
		d, differ := c.compare()
		switch {
		case differ && c.first < cleanedTo:
			differInCompacted = true
		case differ:
			list = append(list, d)
		}
	}
	return list, differInCompacted
}

// cellsOf groups the checksums of all copies by cell.
func cellsOf(copies []*digest.Partition) (list []cell) {
	present, _ := presence(copies)
	var shift uint8 // cells are 1<<shift offsets wide, and all copies are converted to the widest cells
	for _, i := range present {
		shift = max(shift, copies[i].Cells.Shift)
	}
	cells := make([]digest.Cells, len(copies))
	for _, i := range present {
		cells[i] = copies[i].Cells
		cells[i].Sums = slices.Clone(cells[i].Sums)
		cells[i].Widen(shift)
	}
	for _, n := range cellNumbers(cells, present) {
		c := cell{first: n << shift, width: 1 << shift}
		for _, i := range present {
			begin := max(c.first, copies[i].Start)
			end := min(c.first+c.width, copies[i].End)
			overlaps := func(r digest.Range) bool { return r.First < end && r.Last >= begin }
			// If kafsck scrub hasn't read all of these offsets yet, the checksum is incomplete.
			if begin < end && !slices.ContainsFunc(copies[i].Unread, overlaps) {
				c.copies = append(c.copies, member{copy: i, begin: begin, end: end, sum: cells[i].At(n)})
			}
		}
		list = append(list, c)
	}
	return list
}

// cellNumbers returns the numbers of the cells that any copy has, in order.
func cellNumbers(cells []digest.Cells, present []int) (list []int64) {
	for _, i := range present {
		for n := range cells[i].Sums {
			list = append(list, cells[i].First+int64(n))
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// combineDifferences derives one verdict from all differences of a partition.
func combineDifferences(list []difference) digestResult {
	result := digestResult{verdict: Differs, first: math.MaxInt64, last: -1, exact: len(list) == 1 && list[0].exact}
	isElsewhere := func(d difference) bool { return !d.exact || d.first != list[0].first || d.last != list[0].last }
	result.isOneFault = !slices.ContainsFunc(list, isElsewhere)
	allLack := true
	lossProved := false
	for _, d := range list {
		result.first = min(result.first, d.first)
		result.last = max(result.last, d.last)
		allLack = allLack && d.lacks
		lossProved = lossProved || d.provesLoss
		result.odd = append(result.odd, d.odd...)
		if d.exact {
			result.located = append(result.located, d)
		} else {
			result.hasUnlocated = true
		}
	}
	// The verdict is only Lacks if the odd copies have fewer batches at every difference, and at least one
	// difference can't be anything but a loss. Otherwise it stays Differs.
	if allLack && lossProved {
		result.verdict = Lacks
	}
	slices.Sort(result.odd)
	result.odd = slices.Compact(result.odd)
	return result
}

// missingFrom returns the offsets that a copy is known to lack. It may lack others that the digests can't locate.
func (result *digestResult) missingFrom(copyIndex int) offsets.Spans {
	var missing []offsets.Span
	for _, d := range result.located {
		if d.lacks && slices.Contains(d.odd, copyIndex) {
			missing = append(missing, offsets.Span{First: d.first, Last: d.last})
		}
	}
	return offsets.Union(missing...)
}
