package indexcheck

import (
	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
)

// Kafka writes no .index entry for the first batch of a segment, but other programs do. Such an entry leads a lookup to
// position 0, where it would begin without any entry. With the batch's first offset, the entry is (0, 0), so this file has
// to tell it from zeros that have replaced an entry.

// checkEntryOfFirstBatch decides about a first entry with position 0, once the other entries have been checked.
func (x *Offsets) checkEntryOfFirstBatch(end *End) {
	x.acceptOnlyEntry(end)
	if len(x.states) == 0 || x.entries[0].position != 0 {
		return
	}
	if nextIsZeroToo := len(x.states) > 1 && x.entries[1].position == 0; nextIsZeroToo {
		return
	}
	e := &x.entries[0]
	// A program that writes last offsets in the other entries wouldn't write a first offset in this one.
	mayHaveFirstOffsets := !x.Convention.sawLast
	batchIsUnknown := !e.atBatch() && end.Size != 0 // the log is missing, or begins with damage
	switch {
	case batchIsUnknown && e.offset == 0 && mayHaveFirstOffsets:
		x.states[0] = unchecked
	case !e.atBatch():
	case e.offset == e.last, e.offset == e.first && mayHaveFirstOffsets:
		x.states[0] = right
	}
}

// acceptOnlyEntry treats a file of eight zeros as an entry if the log has just one batch. Kafka's index of such a log is
// empty, so the zeros have replaced nothing.
func (x *Offsets) acceptOnlyEntry(end *End) {
	l := &x.Layout
	hasOnlyOneBatch := x.Batches == 1 && x.damages == 0 && x.firstBatch.first == 0
	mayBePreallocated := end.Newest && end.Growing && !end.Copied
	if l.Slots != 1 || l.Entries != 0 || !hasOnlyOneBatch || mayBePreallocated {
		return
	}
	l.Entries = 1
	l.Used = 1
	l.Tail = indexfile.Run{First: 1}
	x.states = []state{zero}
	x.entries = []offsetEntry{x.firstBatch}
}

// noteEntryOfFirstBatch returns the note about a right entry with position 0, if there is one.
func (x *Offsets) noteEntryOfFirstBatch() []finding.Finding {
	if len(x.states) == 0 || x.states[0] != right || x.entries[0].position != 0 {
		return nil
	}
	f := x.at(codes[x.Kind].faults[x.entries[0].intrinsicFault()], 0, 0)
	x.describe(&f, 0)
	f.Severity = finding.Info
	f.Message = "the entry is true, but it points at the first batch, for which Kafka writes no entry"
	f.Broker = "the entry misleads no lookup"
	return []finding.Finding{f}
}
