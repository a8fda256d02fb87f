package indexcheck

import (
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file gives the result of an index check for a single entry.

// Entry is the verdict on one entry, with the batch that decided it. The zero value means that the entry wasn't
// checked. BatchBase and BatchLast are only set if HasBatch is.
type Entry struct {
	Status    EntryStatus  // Right, Wrong, Unchecked, or Stale (left over from before a truncation)
	Code      finding.Code // the finding code of a Wrong entry, or of one that reveals a lost marker
	Why       string       // what is wrong with it
	HasBatch  bool
	BatchBase int64 // the first offset of the batch
	BatchLast int64 // its last offset
}

// Checker is the common interface of the checks of the three kinds.
type Checker interface {
	// Entry returns the verdict on a slot, once the check has seen the whole log. Slots that were not compared are
	// unchecked.
	Entry(slot int) Entry
	// Count returns the totals for the whole index.
	Count() Count
}

// entry builds the verdict on a slot. The two functions depend on the kind of index: batch returns the offsets of
// the batch that the entry was compared with, and why explains a fault.
func (s *slots) entry(slot int, batch func(slot int) (first, last int64, ok bool), why func(slot int) string) Entry {
	if slot >= len(s.states) {
		return Entry{}
	}
	e := Entry{Status: s.states[slot].status()}
	if s.states[slot].wrong() {
		// The slot's state says what is wrong. Each kind of index reports that fault under its own code.
		e.Code, e.Why = codes[s.Kind].faults[s.states[slot]], why(slot)
	}
	e.BatchBase, e.BatchLast, e.HasBatch = batch(slot)
	return e
}

// Entry returns the verdict on a slot.
func (x *Offsets) Entry(slot int) Entry { return x.entry(slot, x.batchOf, x.why) }

// Entry returns the verdict on a slot.
func (x *Times) Entry(slot int) Entry { return x.entry(slot, x.batchOf, x.why) }

// Entry returns the verdict on a slot.
func (x *Txns) Entry(slot int) Entry { return x.entry(slot, x.batchOf, x.why) }

// KindOf converts the kind of a file, as parsed from its name, into the kind of index. It returns false for a file
// that isn't an index.
func KindOf(kind logdir.Kind) (indexfile.Kind, bool) {
	switch kind {
	case logdir.KindOffsetIndex:
		return indexfile.Offset, true
	case logdir.KindTimeIndex:
		return indexfile.Time, true
	case logdir.KindTxnIndex:
		return indexfile.Txn, true
	}
	return 0, false
}

// describeText fills in the finding for a wrong entry that text may have overwritten, without the entry's numbers.
// offset is what the finding would have for any other entry.
func describeText(f *finding.Finding, offset int64) {
	f.Internal.ImpossibleOffset = new(max(-1, offset))
	f.Message = "the entry is wrong; its bytes aren't shown, because they may be text"
	f.Internal.EntryIsLeftOut = true
}

// mustWithhold reports whether the findings are for sharing, and one of the entries can't belong to the segment.
func mustWithhold[E any](end *End, base int64, entries []E, excludes func(*foreign.Extent, E) bool) bool {
	if !end.ForSharing {
		return false
	}
	next := end.Next
	if end.Newest {
		next = -1
	}
	extent := foreign.NewExtent(base, next, end.Size)
	return slices.ContainsFunc(entries, func(e E) bool { return excludes(extent, e) })
}

// describeWithheld fills in the finding for a wrong entry of a file whose numbers are withheld.
func describeWithheld(f *finding.Finding) {
	f.Message = "the entry is wrong, and its numbers are left out because they may come from another file"
	f.Internal.EntryIsLeftOut = true
}

// shownTime formats a timestamp from an entry.
func (x *Times) shownTime(timestamp int64) string {
	if x.withheld {
		return spelled.LeftOut
	}
	return spelled.Number(timestamp)
}

// isAboutEntry reports whether a finding is about an entry of an .index or a .timeindex.
func isAboutEntry(f *finding.Finding) bool {
	return f.Detail.EntryOffset != nil || f.Internal.EntryIsLeftOut
}
