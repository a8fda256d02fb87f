package indexcheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
)

// In a .txnindex that a leader wrote, an entry's last stable offset is at most the offset after its
// abort marker. A follower can write a higher one, and this file tells that apart from damage.

// A follower appends all batches of a fetch before it indexes their aborts
// (UnifiedLog.append). If no transaction is open at a marker, its last stable
// offset is then where another producer begins one later in that fetch
// (ProducerStateManager.lastStableOffset). This file calls such an entry "ahead".
//
// For example, one fetch has the abort marker of producer 1 at offset 10, and the first batch of a transaction
// of producer 2 at offset 15. The leader's entry has the last stable offset 11, and the follower's has 15.
//
// The follower may then truncate its log anywhere from 11 to 15, and its entry keeps the 15. So the log only disproves
// such an entry if it passes that offset, or has another transaction first, without a change of leader in between.

func isAhead(e indexfile.TxnEntry) bool { return e.LastStableOffset > e.LastOffset+1 }

// leaderStableOffset returns the last stable offset that a leader would have written.
func (e *txnEntry) leaderStableOffset() int64 { return min(e.LastStableOffset, e.LastOffset+1) }

// aheadEntries are the entries that are ahead, and stay unchecked until the log confirms or disproves them. They are
// all of one producer, because another producer's transaction decides them.
type aheadEntries struct {
	slots    []int
	producer int64
	next     int64         // the offset after the batches that have been read
	gaps     offsets.Spans // one span from the first gap after their markers to the latest one, or nil
}

func (a *aheadEntries) waiting() bool { return len(a.slots) > 0 }

// checkAhead is called for an entry that matches its marker b in all other respects.
func (x *Txns) checkAhead(slot int, b *Batch) {
	e := &x.entries[slot]
	// A fetch that reaches the awaited transaction includes this marker too, and gives its entry the same value.
	if x.ahead.waiting() && !isAhead(e.TxnEntry) && !b.Incomplete {
		x.decideAhead(func(stable int64) bool { return stable == e.LastStableOffset })
	}
	if !isAhead(e.TxnEntry) {
		return
	}
	x.states[slot] = unchecked
	x.ahead.slots = append(x.ahead.slots, slot)
	x.ahead.producer = e.ProducerID
	x.ahead.next = b.LastOffset + 1
}

// followAhead decides the waiting entries if b is from a new leader, or begins a transaction of another producer.
func (x *Txns) followAhead(b *Batch) {
	a := &x.ahead
	reached := a.next
	if b.FirstOffset > reached {
		a.gaps.Widen(offsets.Span{First: reached, Last: b.FirstOffset - 1})
	}
	a.next = b.LastOffset + 1
	begins := b.Transactional && b.ProducerID != a.producer
	if !begins && !b.NewLeader {
		return
	}
	for _, slot := range a.slots {
		if begins && x.entries[slot].LastStableOffset == b.FirstOffset {
			x.states[slot] = right
		}
	}
	x.decideAhead(func(stable int64) bool {
		confirmed := begins && stable == b.FirstOffset
		truncated := b.NewLeader && stable >= reached
		hiddenByDamage := b.Incomplete && stable < b.FirstOffset
		return confirmed || truncated || hiddenByDamage
	})
}

// endAhead decides the entries that still wait at the end of the segment.
func (x *Txns) endAhead(end *End) {
	if !x.ahead.waiting() || end.Damaged {
		return
	}
	reached := x.ahead.next
	mayBeTruncated := end.Newest || end.NewLeaderFollows != nil && end.NewLeaderFollows()
	x.decideAhead(func(stable int64) bool {
		inGap := !end.Newest && stable < end.Next
		return stable >= reached && (inGap || mayBeTruncated)
	})
}

// decideAhead ends the wait. An entry is wrong unless its last stable offset is explained, or is in a gap, from which
// compaction may have removed the awaited transaction.
func (x *Txns) decideAhead(explained func(stable int64) bool) {
	for _, slot := range x.ahead.slots {
		stable := x.entries[slot].LastStableOffset
		fitsSegment := stable-x.base <= math.MaxInt32 // a fetch goes into one segment
		inGap := x.ahead.gaps.Touches(offsets.Span{First: stable, Last: stable})
		if !fitsSegment || !inGap && !explained(stable) {
			x.states[slot] = mismatch
		}
	}
	x.ahead = aheadEntries{}
}

// Barrier is an entry that is ahead. TransactionIndex.collectAbortedTxns stops at the first entry whose last stable
// offset reaches the end of the fetch. So if a later entry's transaction begins below that offset, a fetch that ends
// between the two offsets never sees the later entry, and the consumer gets the aborted records.
type Barrier struct {
	place  finding.Finding
	stable int64
	// reach is the offset below which it hides transactions. A fetch never leaves the segment in which it begins.
	reach int64
}

// hiding returns the finding for a barrier before an entry whose transaction begins at the offset first.
func (b *Barrier) hiding(first int64) finding.Finding {
	f := b.place
	f.Severity = finding.Warning
	f.Offset = first
	f.LastOffset = b.reach - 1
	f.Message = fmt.Sprintf("the entry has last stable offset %d, as a follower writes it, but an aborted transaction already begins at %d", b.stable, first)
	f.SetEffects(finding.Effect{
		Harm: finding.AbortedVisible,
		Text: "if this replica serves a fetch that ends between these offsets, read_committed consumers get aborted records",
	})
	return f
}

// firstRecord returns the lowest offset at which the log may still have a record of the entry's transaction.
func (e *txnEntry) firstRecord() int64 {
	switch m := e.marker; {
	case m == nil:
		return e.FirstOffset
	case m.Emptied && m.Known:
		return math.MaxInt64
	case m.Known:
		return max(e.FirstOffset, m.FirstOffset)
	}
	return e.FirstOffset
}

// hiddenAborts reports the first entry of the file that hides a later one, and x.Barrier if it hides any. It then
// leaves in x.Barrier the entry that may still hide one of a later segment.
func (x *Txns) hiddenAborts(end *End) (all []finding.Finding) {
	var farthest *Barrier
	earliest := int64(math.MaxInt64) // the lowest first offset of the entries after slot
	for slot, s := range slices.Backward(x.states) {
		e := &x.entries[slot]
		if s.wrong() {
			continue
		}
		if e.marker != nil && isAhead(e.TxnEntry) {
			b := &Barrier{place: x.at(finding.TxnIndexMismatch, slot, slot), stable: e.LastStableOffset, reach: e.LastStableOffset}
			if !end.Newest {
				b.reach = min(b.reach, end.Next)
			}
			if earliest < b.reach {
				all = []finding.Finding{b.hiding(earliest)}
			}
			if farthest == nil || b.reach > farthest.reach {
				farthest = b
			}
		}
		earliest = min(earliest, e.firstRecord())
	}
	if all != nil {
		farthest = nil // one finding is enough for this file
	}
	if x.Barrier != nil && earliest < x.Barrier.reach {
		all = append(all, x.Barrier.hiding(earliest))
		x.Barrier = nil
	}
	x.Barrier = cmp.Or(farthest, x.Barrier)
	return all
}
