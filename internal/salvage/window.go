package salvage

import "slices"

// windowBatches is how many of the next batches are used to decide their order.
// A damaged base offset differs from all of its neighbors; with this many of
// them the majority is always clear.
const windowBatches = 64

// span is the first and the last offset of a batch.
type span struct{ first, last int64 }

func (s span) has(offset int64) bool { return s.first <= offset && offset <= s.last }

// verdict is the decision about a batch in the window.
type verdict uint8

const (
	inOrder    verdict = iota
	moved              // it is after later batches; its offsets exactly fill the gap before them
	tooLow             // begins below the offset that is due
	outOfPlace         // a longer series of batches contradicts it
)

// choose decides about one of the next batches. It gets their offsets in the
// order of the files, the offset that is due, and how many times the offsets
// are out of order. It returns the index of the batch and the decision.
func choose(w []span, due int64, breaks int) (int, verdict) {
	head := w[0]
	switch {
	case head.first < due || head.last < head.first:
		return 0, tooLow
	case breaks == 0:
		return 0, inOrder
	}
	if i := filler(w, due); i > 0 {
		return i, moved
	}
	if contradicted(w, due) {
		return 0, outOfPlace
	}
	return 0, inOrder
}

// broken reports whether b can't follow a.
func broken(a, b span) bool { return b.first <= a.last }

// filler finds a batch that is after the first one in the file, but begins the
// series that exactly fills the gap before it, for example because two batches
// were swapped.
func filler(w []span, due int64) int {
	found := -1
	for at := due; at < w[0].first; {
		next := slices.IndexFunc(w, func(s span) bool { return s.first == at && s.last >= at && s.last < w[0].first })
		if next < 0 {
			return -1
		}
		if found < 0 {
			found = next
		}
		at = w[next].last + 1
	}
	return found
}

// contradicted reports whether the best series of rising offsets leaves out the
// first batch. The best series is the one with the most batches; among several,
// the one with the most batches that follow each other without a gap.
func contradicted(w []span, due int64) bool {
	const perBatch = 2 * windowBatches // more than any number of links
	var best [windowBatches]int        // the value of the best series that begins with the batch
	without := 0
	for i := len(w) - 1; i >= 0; i-- {
		if w[i].last < w[i].first {
			continue
		}
		follow := 0
		for j := i + 1; j < len(w); j++ {
			if best[j] == 0 || broken(w[i], w[j]) {
				continue
			}
			value := best[j]
			if w[j].first == w[i].last+1 {
				value++
			}
			follow = max(follow, value)
		}
		best[i] = perBatch + follow
		if w[i].first < due {
			continue
		}
		value := best[i]
		// The offset that is due, or the one that would be due after the first
		// batch: a batch that was moved leaves a gap of its own size.
		if w[i].first == due || i > 0 && w[i].first-due == w[0].last-w[0].first+1 {
			value++
		}
		if i == 0 {
			return without > value
		}
		without = max(without, value)
	}
	return false
}
