package indexcheck

import (
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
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
// Txns checks one .txnindex while the log is read. A slot is the number of an entry, and x.states has the result
// for each: right, mismatch (it differs from the log) or unchecked (the log can't show which, so it is no fault).
// x.ahead has the slots of the entries that are ahead and wait for confirmation, by producer.

func isAhead(e indexfile.TxnEntry) bool { return e.LastStableOffset > e.LastOffset+1 }

// leaderStableOffset returns the last stable offset that a leader would have written.
func (e *txnEntry) leaderStableOffset() int64 { return min(e.LastStableOffset, e.LastOffset+1) }

// awaitAhead leaves an entry unchecked until another producer begins a transaction.
func (x *Txns) awaitAhead(slot int) {
	if x.ahead == nil {
		x.ahead = map[int64][]int{}
	}
	producer := x.entries[slot].ProducerID
	x.states[slot] = unchecked
	x.ahead[producer] = append(x.ahead[producer], slot)
}

// confirmAhead is called for a batch b that begins a transaction. The waiting entries of all other producers are
// right if their last stable offset is b's first offset.
func (x *Txns) confirmAhead(b *Batch) {
	for producer, slots := range x.ahead {
		if producer == b.ProducerID {
			continue
		}
		for _, slot := range slots {
			switch stable := x.entries[slot].LastStableOffset; {
			case stable == b.FirstOffset:
				x.states[slot] = right
			// If batches may be missing before b (Incomplete), one of them may have begun a transaction at a
			// lower offset. Such an entry stays unchecked.
			case !b.Incomplete || stable > b.FirstOffset:
				x.states[slot] = mismatch
			}
		}
		delete(x.ahead, producer)
	}
}

// endAhead checks the entries that still wait at the end of the segment. A fetch goes into one
// segment, so they are wrong, unless compaction or damage may have removed the awaited transaction.
func (x *Txns) endAhead(end *End) {
	for _, slots := range x.ahead {
		for _, slot := range slots {
			stable := x.entries[slot].LastStableOffset
			// end.LastOffset is the last offset that was read, and end.Next the base offset of the next segment.
			// The cleaner can only have removed a batch within this segment's range.
			beforeNextSegment := !end.Newest && stable < end.Next
			cleaned := end.Compacted && (stable <= end.LastOffset || beforeNextSegment)
			if !cleaned && !end.Damaged {
				x.states[slot] = mismatch
			}
		}
	}
}

// hiddenAborts reports the first entry that is ahead and hides a later entry, whose aborted transaction begins
// below its last stable offset. TransactionIndex.collectAbortedTxns stops at the first entry whose last stable
// offset reaches the end of the fetch. So for a fetch that ends between the two offsets, it never sees the later
// entry, and the consumer gets the aborted records.
func (x *Txns) hiddenAborts() (all []finding.Finding) {
	earliest := int64(math.MaxInt64) // the lowest first offset of the entries after slot
	for slot, s := range slices.Backward(x.states) {
		e := &x.entries[slot]
		if s.wrong() {
			continue
		}
		// e.marker is set if the log has an abort marker at the entry's last offset.
		if e.marker != nil && isAhead(e.TxnEntry) && earliest < e.LastStableOffset {
			f := x.at(finding.TxnIndexMismatch, slot, slot)
			f.Severity, f.Offset, f.LastOffset = finding.Warning, earliest, e.LastStableOffset-1
			f.Message = fmt.Sprintf("the entry has last stable offset %d, as a follower writes it, but an aborted transaction already begins at %d", e.LastStableOffset, earliest)
			f.Broker = "if this replica serves a fetch that ends between these offsets, read_committed consumers get aborted records"
			all = []finding.Finding{f}
		}
		earliest = min(earliest, e.FirstOffset)
	}
	return all
}
