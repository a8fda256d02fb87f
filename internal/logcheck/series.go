package logcheck

// WindowBatches is how many of the following batches decide whether a batch is in place. A damaged base offset differs
// from all of its neighbours, so with this many of them the majority is clear.
const WindowBatches = 64

// score rates a series of batches whose offsets rise.
type score struct {
	batches int
	joints  int // how many of them begin directly after the previous one
}

func (s score) exceeds(other score) bool {
	if s.batches != other.batches {
		return s.batches > other.batches
	}
	return s.joints > other.joints
}

// series has the best series that begins with each batch of a window. For example, in 10, 75, 12, 13 the best series
// from 10 is 10, 12, 13.
type series struct {
	batches []Batch
	scores  [WindowBatches]score
}

// rate finds the series among the batches that don't begin below floor.
func (s *series) rate(batches []Batch, floor int64) {
	s.batches = batches[:min(len(batches), WindowBatches)]
	// The best series from a batch is that batch and the best series that can follow it, so work backwards.
	for i := len(s.batches) - 1; i >= 0; i-- {
		if b := &s.batches[i]; b.First >= floor {
			_, s.scores[i] = s.after(i+1, b.Last)
			s.scores[i].batches++
		}
	}
}

// after returns the best series of the batches from index from on that can follow the offset previous, and the index
// of its first batch. That index is −1 if no batch can follow.
func (s *series) after(from int, previous int64) (start int, best score) {
	start = -1
	for i := from; i < len(s.batches); i++ {
		candidate := s.scores[i]
		if s.batches[i].First <= previous || candidate.batches == 0 {
			continue
		}
		if s.batches[i].First == previous+1 {
			candidate.joints++
		}
		if candidate.exceeds(best) {
			start = i
			best = candidate
		}
	}
	return start, best
}

// rises reports whether each batch begins after the one before it, and the first one after the offset previous.
func rises(previous int64, batches []Batch) bool {
	for i := range batches {
		if batches[i].First <= previous {
			return false
		}
		previous = batches[i].Last
	}
	return true
}

// firstInPlace returns the index of the batch with which the log goes on after the offset previous, or −1.
func firstInPlace(previous int64, batches []Batch) int {
	if len(batches) > 0 && rises(previous, batches) {
		return 0
	}
	var s series
	s.rate(batches, previous+1)
	start, _ := s.after(0, previous)
	return start
}
