package intact

import "slices"

// A follower appends all batches of a fetch at once, so a failed append (see superseded.go) leaves a whole series of them.
// It fetches those offsets again after the next election, and the new leader may have other records there:
//
//	offsets       2-3  4-5  6-7  4-6  7-9
//	leader epoch   0    0    0    1    1
//	                   refused

// wasFetchedAgain reports whether the first batch in the window is part of a series whose offsets follow again with the
// records of a later leader.
func (r *Reader) wasFetchedAgain() bool {
	first := r.window[0]
	isOfLaterLeader := func(e *Entry) bool { return e.Batch.PartitionLeaderEpoch > first.Batch.PartitionLeaderEpoch }
	if !isOfLaterLeader(r.window[len(r.window)-1]) { // true of nearly all batches
		return false
	}
	refused := leadingSeries(r.window)
	again := leadingSeries(r.window[len(refused):])
	// A single batch may have a damaged base offset instead.
	if len(again) < 2 || again[len(again)-1].Last < refused[len(refused)-1].Last {
		return false
	}
	continuesLog := func(e *Entry) bool { return e.First == r.expectedIn(first.Log) && isOfLaterLeader(e) }
	return again[0].Log == first.Log && slices.ContainsFunc(again, continuesLog)
}

// leadingSeries returns the first batches, as far as neither a gap nor damage interrupts them.
func leadingSeries(batches []*Entry) []*Entry {
	for i, e := range batches {
		follows := i == 0 || e.First == batches[i-1].Last+1
		if !follows || e.AfterLoss {
			return batches[:i]
		}
	}
	return batches
}
