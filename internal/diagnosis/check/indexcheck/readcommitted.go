package indexcheck

import (
	"context"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/finding"
)

// This file works out what damaged indexes do to read_committed consumers. With each fetch, the broker sends the entries
// of the .txnindex that end at or after the fetch offset, and begin below an upper bound (LocalLog.addAbortedTransactions).
// It takes that bound from the .index, and stops at the first entry whose last stable offset reaches it. The consumer
// then drops the batches of an entry's producer from the entry's first offset up to that producer's next abort marker.

// showsAndHides returns both kinds of harm, with one text.
func showsAndHides(text string) []finding.Effect {
	return []finding.Effect{{Harm: finding.AbortedVisible, Text: text}, {Harm: finding.CommittedHidden}}
}

// effectsIf returns the effects for read_committed consumers that get aborted records, or miss committed ones.
func effectsIf(shows, hides bool) []finding.Effect {
	switch {
	case shows && hides:
		return showsAndHides("read_committed consumers can get aborted records, and miss committed ones")
	case shows:
		return []finding.Effect{{Harm: finding.AbortedVisible, Text: "read_committed consumers can get aborted records, as if they were committed"}}
	case hides:
		return []finding.Effect{{Harm: finding.CommittedHidden, Text: "read_committed consumers can miss committed records"}}
	}
	return nil
}

// mostWrongEntries is how many wrong entries are each compared with every transaction. Among more, one is all but
// certain to do harm.
const mostWrongEntries = 64

// abortEffectsOfOffsets returns what the wrong entries of the .index do to read_committed consumers.
func (s *Loaded) abortEffectsOfOffsets(ctx context.Context) []finding.Effect {
	if !s.mayHaveAborts() {
		return nil
	}
	return effectsIf(s.boundsTooLow(ctx), s.skipsAnAbortMarker(ctx))
}

// skipsAnAbortMarker reports whether a fetch starts too late, and so gets the entry of an aborted transaction without its
// marker. The consumer then drops the producer's next transaction too, which is the harm if that one is committed.
func (s *Loaded) skipsAnAbortMarker(ctx context.Context) bool {
	x := s.Offsets
	compared := 0
	for slot := range x.states {
		low, high := x.misdirected(slot)
		if low > high || high < s.LogStart || !x.entries[slot].atBatch() {
			continue
		}
		lastSkipped := x.base + int64(x.entries[slot].before)
		isDropped := func(t transaction) bool {
			return !t.aborted && t.hasRecords() && low <= t.previousAbort && t.previousAbort <= lastSkipped && lastSkipped < t.last
		}
		compared++
		if compared > mostWrongEntries || slices.ContainsFunc(s.listTransactions(ctx).all, isDropped) {
			return true
		}
	}
	return false
}

// boundsTooLow reports whether a wrong entry of the .index bounds a fetch at or below the first offset of an aborted
// transaction whose records are in that fetch.
func (s *Loaded) boundsTooLow(ctx context.Context) bool {
	x := s.Offsets
	aborted := s.abortedAsIndexed(ctx, x.firstFetchedOffset(s.LogStart))
	for slot := range x.states {
		if !x.states[slot].wrong() {
			continue
		}
		low, high := x.fetchEndsBoundedBy(slot)
		end := min(high, s.End.Size)
		// The later a fetch ends, the more transactions it has.
		inFetch := sort.Search(len(aborted), func(i int) bool { return aborted[i].firstEnd > end })
		if low <= end && inFetch > 0 && aborted[inFetch-1].latestBegin >= x.key(slot) {
			return true
		}
	}
	return false
}

// abortedSoFar describes the aborted transactions that have a batch in the log up to the position firstEnd.
type abortedSoFar struct {
	firstEnd    int64
	latestBegin int64 // the highest of their first offsets
}

// abortedAsIndexed returns an element for each aborted transaction that has a record at or after an offset.
func (s *Loaded) abortedAsIndexed(ctx context.Context, from int64) (all []abortedSoFar) {
	begins := map[int64]int64{} // by marker, of the transactions that began in an earlier segment
	for _, e := range readAborts(&s.Files) {
		if e.FirstOffset < s.Files.BaseOffset {
			begins[e.LastOffset] = e.FirstOffset
		}
	}
	latest := int64(math.MinInt64)
	for _, t := range s.listTransactions(ctx).all {
		if !t.aborted || !t.hasRecords() || t.last < from {
			continue
		}
		begin, beganEarlier := begins[t.marker]
		if !beganEarlier {
			begin = t.first
		}
		latest = max(latest, begin)
		all = append(all, abortedSoFar{firstEnd: t.firstEnd, latestBegin: latest})
	}
	return all
}

// firstFetchedOffset returns the lowest offset that any fetch from the segment returns, in spite of the wrong entries.
func (x *Offsets) firstFetchedOffset(logStart int64) int64 {
	slotOf := x.offsetSearch()
	first := int64(math.MaxInt64)
	for offset := max(x.base, logStart); offset <= x.logEnd.LastOffset; {
		slot := slotOf(offset)
		if slot < 0 || x.entries[slot].position <= 0 || !x.states[slot].wrong() {
			return min(first, offset)
		}
		if e := &x.entries[slot]; e.atBatch() {
			first = min(first, max(offset, x.base+int64(e.first)))
		}
		_, high := x.keysEndingAt(slot, x.key)
		offset = min(high, x.logEnd.LastOffset) + 1
	}
	return first
}

// abortEffects returns the harm that the .txnindex does.
func (s *Loaded) abortEffects(ctx context.Context) []finding.Effect {
	x := s.Txns
	var wrong []int
	for slot, state := range x.states {
		if state.wrong() {
			wrong = append(wrong, slot)
		}
	}
	lacksEntries := x.missing != nil || x.late != nil
	switch {
	case len(wrong) == 0:
		return effectsIf(lacksEntries, false)
	case len(wrong) > mostWrongEntries, slices.Contains(x.states, markerLost), !s.listTransactions(ctx).complete:
		return showsAndHides("read_committed consumers may get records of aborted transactions, or miss committed ones")
	}
	shows := s.missesAnAbort(ctx, wrong)
	hides := slices.ContainsFunc(wrong, func(slot int) bool { return s.coversACommit(ctx, &x.entries[slot]) })
	return effectsIf(shows, hides)
}

// missesAnAbort reports whether some fetch has records of an aborted transaction, but no entry that hides them. wrong are
// the slots of the wrong entries.
func (s *Loaded) missesAnAbort(ctx context.Context, wrong []int) bool {
	x := s.Txns
	byMarker := map[int64]int{}
	for slot, e := range slices.Backward(x.entries[:len(x.states)]) {
		if e.marker != nil {
			byMarker[e.LastOffset] = slot
		}
	}
	// isCutOff reports whether the broker stops at a wrong entry before a slot, in a fetch with this upper bound.
	isCutOff := func(slot int, bound int64) bool {
		return slices.ContainsFunc(wrong, func(w int) bool { return w < slot && x.entries[w].LastStableOffset >= bound })
	}
	// A fetch from an earlier segment reads this file on its way to the later ones.
	if from := s.listTransactions(ctx).spanningFrom; from >= 0 && isCutOff(len(x.states), from+1) {
		return true
	}
	for _, t := range s.listTransactions(ctx).all {
		if !t.aborted {
			continue
		}
		own, hasOwn := byMarker[t.marker]
		begin, beganEarlier := x.unindexed[t.marker]
		if hasOwn {
			begin = x.entries[own].marker.earliestRecord()
			beganEarlier = begin >= 0 && begin < x.base
		}
		if !t.hasRecords() && !beganEarlier {
			continue
		}
		// An entry must begin at mustBegin or before, and lowestBound is that of the shortest fetch with a record of t.
		mustBegin, lowestBound := begin, begin+1
		if !beganEarlier {
			mustBegin, lowestBound = t.firstLast, s.upperBound(ctx, &t)
		}
		hides := func(slot int) bool {
			e := &x.entries[slot]
			covers := e.ProducerID == t.producer && e.FirstOffset <= mustBegin && e.LastOffset >= t.last
			endsAtEarlierMarker := t.previousAbort >= 0 && e.FirstOffset <= t.previousAbort
			return covers && !endsAtEarlierMarker && !isCutOff(slot, lowestBound)
		}
		switch {
		case t.marker < 0: // its entry is in a later file
			if isCutOff(len(x.states), lowestBound) {
				return true
			}
		case hasOwn && !x.states[own].wrong():
			if isCutOff(own, lowestBound) {
				return true
			}
		case !slices.ContainsFunc(wrong, hides):
			return true
		}
	}
	return false
}

// upperBound returns the bound of a fetch that ends with the first batch of t. It assumes a right .index.
func (s *Loaded) upperBound(ctx context.Context, t *transaction) int64 {
	x := s.OffsetCheck(ctx)
	slot := sort.Search(len(x.states), func(slot int) bool { return x.position(slot) >= t.firstEnd })
	switch {
	case slot < len(x.states):
		return max(x.key(slot), t.firstLast+1)
	case s.End.Newest:
		return s.End.LastOffset + 1
	}
	return s.End.Next
}

// coversACommit reports whether a wrong entry makes some consumer drop committed records, now or after further writes.
func (s *Loaded) coversACommit(ctx context.Context, e *txnEntry) bool {
	// The broker is going to use these offsets for new records, and sends the entry with each fetch of them.
	if s.End.isActive() && e.LastOffset > s.End.LastOffset {
		return true
	}
	for _, t := range s.listTransactions(ctx).all {
		if t.producer != e.ProducerID {
			continue
		}
		// What the producer has committed in earlier segments is unknown, unless the entry begins with its transaction.
		if !s.IsFirst && e.FirstOffset < s.Files.BaseOffset && !s.Txns.beginsWithinAbort(e) {
			return true
		}
		// An abort marker ends the effect of the entry, unless the entry begins after it, or a fetch that begins
		// after it still gets the entry.
		isInEffect := t.previousAbort < max(e.FirstOffset, e.LastOffset)
		if !t.aborted && t.hasRecords() && t.last >= e.FirstOffset && isInEffect {
			return true
		}
	}
	return false
}

// noteUnindexed records an abort marker without an entry, whose transaction has records from an offset on.
func (x *Txns) noteUnindexed(marker, first int64) {
	if first >= x.base || len(x.unindexed) >= mostTransactions {
		return
	}
	if x.unindexed == nil {
		x.unindexed = map[int64]int64{}
	}
	x.unindexed[marker] = first
}

// beginsWithinAbort reports whether an entry is known not to begin before an aborted transaction.
func (x *Txns) beginsWithinAbort(e *txnEntry) bool {
	if e.marker != nil {
		begin := e.marker.earliestRecord()
		return 0 <= begin && begin <= e.FirstOffset
	}
	for _, begin := range x.unindexed {
		if begin == e.FirstOffset {
			return true
		}
	}
	return false
}

// earliestRecord is like firstRecord, but also looks into the segments that weren't read if this one has records.
func (m *Abort) earliestRecord() int64 {
	if m.LookBack != nil && !m.Emptied && !m.OfLater && m.LookBack() >= 0 {
		return m.LookBack()
	}
	return m.firstRecord()
}
