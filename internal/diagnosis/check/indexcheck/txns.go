package indexcheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/finding"
)

// A broker uses the .txnindex to tell read_committed consumers which records were aborted. This file
// compares it with the abort markers in the log. An entry has the producer id, the first offset of the transaction,
// the offset of its abort marker (LastOffset), and the last stable offset after that marker.

// Txns checks a .txnindex: each entry must have its abort marker, and each
// marker of a transaction whose records still exist must have its entry
// (TransactionIndex, ProducerStateManager). Call Batch for each intact batch of the segment, and then End.
type Txns struct {
	// slots keeps a result for each entry in x.states, indexed by the entry's number in the file (its slot). The result
	// is right, a fault such as mismatch, or unchecked if the log can't show which. Only faults are reported.
	slots
	// Release is the version of the broker that is going to read the index;
	// zero means the newest.
	Release kafkaversion.Version

	// OpenAt returns the transaction that a producer has open at an offset just before the current batch, if the log
	// still has records of it. Otherwise only After is set. OpenAt may be nil.
	OpenAt func(producer, offset int64) (Transaction, bool)
	// Barrier is an entry of an earlier segment, or nil. End updates it, and the caller passes it on to the next segment.
	Barrier *Barrier

	exists  bool  // the segment has a .txnindex
	base    int64 // the segment's base offset
	entries []txnEntry
	ahead   aheadEntries
	// unended has, by producer, the slot of the latest entry whose marker is missing.
	unended map[int64]int
	missing *finding.Finding // markers without an entry
	late    *finding.Finding // markers without an entry that come after the last entry
	// unindexed has, by the offset of such a marker, the first offset of its transaction if that is in an earlier segment.
	unindexed map[int64]int64
}

// txnEntry is an entry, with the batch that has its last offset, and what the
// log shows about the transaction.
type txnEntry struct {
	indexfile.TxnEntry
	first, last int64 // of that batch; 0, −1 if there is none
	marker      *Abort
	openSince   int64 // if its state is markerLost, the first offset of the transaction that the log doesn't end
	// beginsTooLate means that an earlier segment still has the records at the marker's BeganAt.
	beginsTooLate bool
}

// NewTxns reads the entries. r is nil if there is no file, which is right if no
// transaction was aborted.
func NewTxns(file string, r *indexfile.TxnReader) (*Txns, error) {
	x := &Txns{exists: r != nil}
	x.File, x.Kind = file, indexfile.Txn
	if r == nil {
		return x, nil
	}
	x.base = r.BaseOffset()
	// The callback stores each entry, and returns the key in whose order x.nextSlot visits the entries.
	err := load(&x.slots, &r.Reader, func(slot int, e indexfile.TxnEntry) int64 {
		if x.entries == nil {
			x.entries = make([]txnEntry, len(x.states))
		}
		x.entries[slot] = txnEntry{TxnEntry: e, last: -1}
		return e.LastOffset
	})
	x.File = file // load has replaced it with r.File
	return x, err
}

// Batch checks the remaining entries whose markers should be in or before b, the next intact batch.
func (x *Txns) Batch(b *Batch) {
	if x.ahead.waiting() {
		x.followAhead(b)
	}
	found := false // whether b is an abort marker with an entry; several entries may name it
	for slot, ok := x.nextSlot(); ok && x.entries[slot].LastOffset <= b.LastOffset; slot, ok = x.nextSlot() {
		x.next++
		e := &x.entries[slot]
		e.first, e.last = b.FirstOffset, b.LastOffset
		switch {
		case b.Abort != nil && e.LastOffset == b.FirstOffset: // b is the abort marker that the entry names
			found = true
			e.marker = b.Abort
			x.states[slot] = e.checkMarker(b)
			if x.states[slot] == right {
				x.checkAhead(slot, b)
			}
		case b.Suspect && e.LastOffset >= x.base: // b may be the marker, at another offset
			found = true
			x.states[slot] = unchecked
		case e.LastOffset < x.base || !b.mayLackMarker(e.LastOffset):
			x.states[slot] = mismatch
		case b.Incomplete:
			x.states[slot] = unchecked
		default:
			x.withoutMarker(slot)
		}
	}
	if b.Abort != nil && !found {
		x.noEntry(b)
	}
}

// mayLackMarker reports whether a marker may once have been at an offset, given that this is the first batch that
// doesn't end before it.
func (b *Batch) mayLackMarker(offset int64) bool {
	inGap := offset < b.FirstOffset
	// A batch with one offset that a cleaner has rewritten may be a marker without its record.
	emptiedMarker := b.AllowsAnyOffset && b.FirstOffset == b.LastOffset
	mayBeMisread := b.Incomplete && b.Unreliable
	return inGap || emptiedMarker || mayBeMisread
}

// withoutMarker classifies an entry whose last offset is in a gap of an undamaged log. If the transaction's records are
// still there, the entry is the only trace of their abort, and the fault is in the log.
func (x *Txns) withoutMarker(slot int) {
	x.states[slot] = mismatch
	if x.OpenAt == nil {
		return
	}
	e := &x.entries[slot]
	open, isOpen := x.OpenAt(e.ProducerID, e.LastOffset)
	if !isOpen || !e.beginsAfter(open.After) {
		return
	}
	x.states[slot] = markerLost
	e.openSince = open.FirstOffset
	if x.unended == nil {
		x.unended = map[int64]int{}
	}
	x.unended[e.ProducerID] = slot
}

// spansMarker reports whether the log has a marker of an entry's producer between the entry's first offset and its last one.
func (x *Txns) spansMarker(slot int) bool {
	if x.OpenAt == nil {
		return false
	}
	e := &x.entries[slot]
	latest, _ := x.OpenAt(e.ProducerID, e.LastOffset)
	return 0 <= e.FirstOffset && e.FirstOffset <= latest.After && latest.After < e.LastOffset
}

// afterLastBatch classifies an entry whose marker is in the gap before the next segment. If the log has lost its end, the
// entry is right, and may be all that hides the transaction's records.
func (x *Txns) afterLastBatch(slot int, end *End) {
	e := &x.entries[slot]
	latest := Transaction{After: end.LastOffset}
	isOpen := false
	if x.OpenAt != nil {
		latest, isOpen = x.OpenAt(e.ProducerID, e.LastOffset)
	}
	// Compaction may explain the gap, and after the last remote segment of a folder, no base offset shows it.
	gapMayGoUnreported := end.Compacted || end.PolicyUnknown || end.Newest
	switch {
	case !e.beginsAfter(latest.After):
		x.states[slot] = mismatch
	case isOpen && gapMayGoUnreported: // otherwise the gap is reported as missing records
		x.withoutMarker(slot)
	}
}

// beginsAfter reports whether the entry's transaction begins between the producer's previous marker and its own.
func (e *txnEntry) beginsAfter(previousMarker int64) bool {
	return previousMarker < e.FirstOffset && e.FirstOffset < e.LastOffset
}

// skipsOpenTransaction reports whether the entry's last stable offset is past a transaction that is open at its marker.
// Compaction and deletion can hide an older open transaction, but can't make one up, so neither explains this.
func (e *txnEntry) skipsOpenTransaction(m *Abort) bool {
	return m.StableBelow > 0 && e.LastStableOffset >= m.StableBelow
}

// skipsOwnRecords reports whether the entry begins after records that certainly belong to its transaction.
func (e *txnEntry) skipsOwnRecords(m *Abort) bool {
	return m.BeginsBelow > 0 && e.FirstOffset >= m.BeginsBelow
}

// skipsEarlierRecords reports whether the entry begins after records of its transaction that are still in an earlier
// segment, which wasn't read. After a gap, the marker may end a later transaction instead.
func (e *txnEntry) skipsEarlierRecords(b *Batch) bool {
	m := b.Abort
	mayEndAnother := b.Incomplete || m.OfLater || m.Resumed > 0
	if m.LookBack == nil || mayEndAnother {
		return false
	}
	return e.FirstOffset > m.BeganAt && m.LookBack() >= 0
}

// checkMarker compares an entry with the abort marker at its last offset.
func (e *txnEntry) checkMarker(b *Batch) state {
	m := b.Abort
	if e.ProducerID != m.ProducerID || !e.beginsAfter(m.After) || e.skipsOpenTransaction(m) || e.skipsOwnRecords(m) {
		return mismatch
	}
	if e.skipsEarlierRecords(b) {
		e.beginsTooLate = true
		return mismatch
	}
	if hasRecords := m.FirstOffset >= 0; !hasRecords {
		return right // the log has nothing left to compare the entry with
	}
	beginsInReadPart := !b.Incomplete && e.FirstOffset >= m.Since
	startIsKnown := m.Known || beginsInReadPart
	// If the entry is right, the records before the gap have lost their marker. The cleaner never causes that.
	if startIsKnown && m.Compacted && !m.Emptied && m.mayEndInGap(e.FirstOffset, m.FirstOffset) {
		e.openSince = m.FirstOffset
		return markerLost
	}
	if startIsKnown && m.refutes(e.FirstOffset, m.FirstOffset) {
		// For example, the log has batches at 10 and 14, a gap at 13, and the entry begins at 14. Then the gap may have
		// had the commit marker for the batch at 10, whose records a rebuilt entry would hide.
		if m.Resumed > 0 && e.FirstOffset >= m.Resumed {
			e.openSince = m.FirstOffset
			return markerLost
		}
		return mismatch
	}
	if m.refutesStable(e.leaderStableOffset()) {
		return mismatch
	}
	return right
}

// refutesStable reports whether an entry's last stable offset is wrong. If it differs from the log's, the lower of the two begins
// a transaction that only one of them takes for open. Both are right if that is a ghost, which a broker only has between a
// replay over compacted segments and a repair.
func (m *Abort) refutesStable(inEntry int64) bool {
	if !m.Known || m.Stable < 0 || !m.refutes(inEntry, m.Stable) {
		return false
	}
	return m.MayBeGhost == nil || !m.MayBeGhost(min(inEntry, m.Stable))
}

// refutes reports whether the log, which shows that a transaction begins at inLog, proves an entry's offset wrong.
// Suppose that the segment with the offsets 10-19 is gone:
//   - If the log shows 25, the entry may rightly say 12, because the first batches were in the gap.
//   - If the log shows 5, the entry may rightly say 12 or 25, because an earlier transaction ended in the gap.
func (m *Abort) refutes(inEntry, inLog int64) bool {
	mayBeginInGap := inEntry < inLog && m.Gaps.Touches(offsets.Span{First: inEntry, Last: inEntry})
	return inEntry != inLog && !mayBeginInGap && !m.mayEndInGap(inEntry, inLog)
}

// mayEndInGap reports whether a gap between two segments begins after inLog, and not after inEntry.
func (m *Abort) mayEndInGap(inEntry, inLog int64) bool {
	nextGap, _ := slices.BinarySearch(m.GapsBetweenSegments, inLog)
	return nextGap < len(m.GapsBetweenSegments) && m.GapsBetweenSegments[nextGap] <= inEntry
}

// firstRecord returns the offset from which an entry must hide the transaction, or −1 if consumers can get no record of it.
func (m *Abort) firstRecord() int64 {
	switch {
	case m.Emptied:
		return -1
	case m.OfLater: // only the records after the last gap are this marker's
		return m.BeginsBelow - 1
	case m.FirstOffset < 0 && m.LookBack != nil: // it began in a segment that wasn't read
		return m.LookBack()
	}
	return m.FirstOffset
}

// noEntry reports an abort marker without an entry. A transaction without records needs no entry. A
// transaction whose own marker was lost needs none either: it may have been committed, and an entry would
// hide its records.
func (x *Txns) noEntry(b *Batch) {
	// If an entry has named a missing marker within this transaction, it is this marker's entry, with a wrong offset.
	if slot, ok := x.unended[b.Abort.ProducerID]; ok && x.entries[slot].LastOffset > b.Abort.After {
		x.states[slot] = mismatch
	}
	first := b.Abort.firstRecord()
	if first < 0 {
		return
	}
	x.noteUnindexed(b.FirstOffset, b.Abort.earliestRecord())
	// All such markers share two findings, one for those after the last entry and one for the others.
	shared := &x.late
	if _, more := x.nextSlot(); more {
		shared = &x.missing
	}
	if *shared != nil {
		const markers, noSlot, noEndPosition = 1, -1, -1
		(*shared).Fold(markers, noSlot, noEndPosition, b.FirstOffset)
		return
	}
	f := finding.About(finding.TxnIndexEntryMissing, x.subject())
	f.Offset, f.LastOffset = first, b.FirstOffset
	f.Message = fmt.Sprintf("the aborted transaction of producer %d has no entry: it begins at offset %d, its marker is at %d", b.Abort.ProducerID, first, b.FirstOffset)
	switch {
	case !x.exists:
		f.Message = "the file is missing: " + f.Message
	case x.Layout.FileBytes == 0:
		f.Message = "the file is empty: " + f.Message
	}
	*shared = &f
}

// Damage ignores a damaged part of the log, because the batches after it are marked as Incomplete.
func (x *Txns) Damage(int64, int64) {}

// End checks the remaining entries, and compares the entries with each other. end describes the segment's log, which
// has now been read. It returns all findings except the one that Late returns.
func (x *Txns) End(end *End) []finding.Finding {
	// These entries point past the last batch. If a gap follows it, the log may have lost its end.
	for slot, ok := x.nextSlot(); ok; slot, ok = x.nextSlot() {
		x.next++
		marker := x.entries[slot].LastOffset
		isBeforeNextSegment := end.Newest || marker < end.Next
		inGap := !end.isActive() && x.base <= marker && isBeforeNextSegment
		switch {
		case end.Damaged:
			if x.spansMarker(slot) {
				x.states[slot] = mismatch
			}
		case inGap && marker > end.LastOffset:
			x.afterLastBatch(slot, end)
		default:
			x.states[slot] = mismatch
		}
	}
	x.endAhead(end)
	for slot, e := range x.entries {
		if !x.states[slot].wrong() {
			continue
		}
		// The entry may have been compared with a misplaced batch.
		if end.Holes.Dispute(e.FirstOffset) || end.Holes.Dispute(e.LastOffset) {
			x.states[slot] = unchecked
		}
	}
	// Last offsets must rise, and last stable offsets must not fall. Of two entries that break this rule, one is marked
	// as notRising. Without a log, unchecked entries are compared too.
	hasNoLog := end.Size < 0
	x.compareNeighbours(hasNoLog, func(a, b int) bool {
		earlier, later := &x.entries[a], &x.entries[b]
		stableFalls := later.leaderStableOffset() < earlier.leaderStableOffset() && !x.mayWaitForGhost(later, end)
		return later.LastOffset <= earlier.LastOffset || stableFalls
	})
	for i, state := range x.states {
		// A version that the broker ignores is only a warning, so it must not hide another fault of the entry.
		onlyVersionWrong := x.entries[i].Version != indexfile.TxnVersion && !state.wrong()
		if onlyVersionWrong || x.refuses(x.entries[i]) {
			x.states[i] = badVersion
		}
	}
	x.withheld = mustWithhold(end, x.base, x.entries, func(extent *foreign.Extent, e txnEntry) bool { return extent.ExcludesTxnEntry(e.TxnEntry) })
	all := x.report(end, func(f *finding.Finding, slot int) { x.describe(f, slot) })
	all = append(all, x.hiddenAborts(end)...)
	if x.missing != nil {
		all = append(all, *x.missing)
	}
	return all
}

// mayWaitForGhost reports whether an entry's last stable offset may be the start of a ghost transaction. A broker gets one if it
// replays compacted segments from an old snapshot, and so takes a transaction for open that earlier entries have passed. The
// index is right, and the ghost has a finding of its own. A last stable offset that is too low only makes a broker search further.
func (x *Txns) mayWaitForGhost(e *txnEntry, end *End) bool {
	if !end.Compacted || e.marker == nil {
		return false
	}
	stable := e.LastStableOffset
	return 0 <= stable && stable < x.base || e.marker.Gaps.Touches(offsets.Span{First: stable, Last: stable})
}

// Late returns a finding about the markers after the last entry that have no entry, or nil. It is separate because it
// may be harmless: a broker appends the entry a moment after the marker (UnifiedLog.append), so it may be about to do
// so, or may have crashed in between.
func (x *Txns) Late() *finding.Finding { return x.late }

// batchOf returns the offsets of the batch that the log has at or after an entry's last offset, if any.
func (x *Txns) batchOf(slot int) (first, last int64, ok bool) {
	if x.entries[slot].last < 0 {
		return 0, 0, false
	}
	return x.entries[slot].first, x.entries[slot].last, true
}

// describe fills in the finding for a wrong entry: its offsets and its message.
func (x *Txns) describe(f *finding.Finding, slot int) {
	e := &x.entries[slot]
	switch {
	case x.withheld:
		describeWithheld(f)
	case slices.ContainsFunc([]int64{e.ProducerID, e.FirstOffset, e.LastOffset, e.LastStableOffset}, spelled.Int64):
		describeText(f, e.FirstOffset)
	default:
		const noOffset = -1
		f.Offset, f.LastOffset = max(noOffset, e.FirstOffset), max(noOffset, e.LastOffset)
		f.Message = x.why(slot)
		f.Detail.ProducerID = new(e.ProducerID)
	}
	switch {
	case x.states[slot] == badVersion && !slices.ContainsFunc(x.entries, x.refuses):
		f.Severity = finding.Warning
		f.Broker = "Kafka " + x.Release.Name() + " treats the entry as version 0, because it reads only the first byte"
	case x.states[slot] == markerLost:
		f.Offset = min(f.Offset, e.openSince)
		f.Broker = "read_committed consumers may miss committed records, and a recovery or a rebuild of this index can make that worse"
	}
}

// refuses reports whether the broker can't read an entry.
func (x *Txns) refuses(e txnEntry) bool {
	return !cmp.Or(x.Release, kafkaversion.Latest).ReadsTxnEntry(e.Version)
}

// why returns the message for a wrong entry.
func (x *Txns) why(slot int) string {
	e := &x.entries[slot]
	switch x.states[slot] {
	case badVersion:
		return fmt.Sprintf("version %d doesn't exist; the only version is %d", e.Version, indexfile.TxnVersion)
	case notRising:
		last, stable := int64(math.MinInt64), int64(math.MinInt64)
		if before := x.slots.lastValidBefore(slot); before >= 0 {
			last, stable = x.entries[before].LastOffset, x.entries[before].LastStableOffset
		}
		return fmt.Sprintf("the entry has last offset %d and last stable offset %d, but the previous entry has %d and %d", e.LastOffset, e.LastStableOffset, last, stable)
	}
	m := e.marker
	switch lost := x.states[slot] == markerLost; {
	case lost && m == nil:
		return fmt.Sprintf("the log has records of the transaction that producer %d aborted at offset %d, but not its marker", e.ProducerID, e.LastOffset)
	case lost:
		return fmt.Sprintf("the entry has first offset %d, but no marker ends the records of producer %d from offset %d; "+
			"either a gap between these offsets had that marker, or the entry is wrong", e.FirstOffset, e.ProducerID, e.openSince)
	case m == nil:
		return fmt.Sprintf("there is no abort marker at offset %d", e.LastOffset)
	}
	// If the last stable offset is past the marker, that may be the fault, unless the log proves the first offset wrong.
	startIsProven := m.Known && m.FirstOffset >= 0
	stableIsSuspect := isAhead(e.TxnEntry) || e.skipsOpenTransaction(m)
	logShowsOtherStart := m.FirstOffset >= 0 && m.refutes(e.FirstOffset, m.FirstOffset)
	wrongStart := logShowsOtherStart && (startIsProven || !stableIsSuspect)
	start := m.FirstOffset
	if e.beginsTooLate {
		wrongStart = true
		start = m.BeganAt
	}
	switch {
	case e.ProducerID != m.ProducerID:
		return fmt.Sprintf("the entry is for producer %d, but the abort marker at offset %d is from producer %d", e.ProducerID, e.LastOffset, m.ProducerID)
	case e.FirstOffset <= m.After:
		return fmt.Sprintf("the entry has first offset %d, but the producer's previous transaction ends at %d", e.FirstOffset, m.After)
	case wrongStart:
		return fmt.Sprintf("the entry has first offset %d, but the transaction that ends at %d begins at %d", e.FirstOffset, e.LastOffset, start)
	case e.skipsOwnRecords(m):
		return fmt.Sprintf("the entry has first offset %d, but the transaction that ends at %d has records at %d", e.FirstOffset, e.LastOffset, m.BeginsBelow-1)
	case e.skipsOpenTransaction(m) && m.Stable != m.StableBelow-1:
		return fmt.Sprintf("the entry has last stable offset %d, but the transaction with offset %d is still open at the marker at %d", e.LastStableOffset, m.StableBelow-1, e.LastOffset)
	}
	return fmt.Sprintf("the entry has last stable offset %d, but after the marker at %[3]d it is %[2]d", e.LastStableOffset, e.marker.Stable, e.LastOffset)
}
