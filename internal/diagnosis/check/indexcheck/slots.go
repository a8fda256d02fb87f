package indexcheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file has the bookkeeping that the checks of .index, .timeindex and .txnindex share. Each check loads the
// entries, gives each slot a state while the log is read once, and finally reports neighbouring slots with the same
// fault as one finding.

// EntryStatus is what the log shows about an entry.
type EntryStatus uint8

// The verdicts.
const (
	Unchecked EntryStatus = iota // there is no log, or it doesn't show whether the entry is right
	Right
	Wrong
	Stale // left over from before a truncation, in a file that was never trimmed
)

// state is the verdict on a slot, with the fault of a wrong one.
type state uint8

const (
	unchecked state = iota
	right
	// rightLater is an .index entry with the offset of a later batch than the one at its position. That is valid,
	// because Kafka 2.0 to 4.0.0 index an append of several batches by its first position and its last offset.
	rightLater
	stale
	// The faults.
	zero        // all bytes are zero, and used slots follow
	offsetRange // the offset is outside the segment
	outsideLog  // the position is outside the .log
	insideBatch // a position where no batch begins
	mismatch    // differs from the log
	notRising   // not above the previous entry
	pastLog     // offset and position are past the end of the log
	markerLost  // the log has the transaction, but not the marker that ended it
	badVersion  // has an unknown version
)

// wrong reports whether s is one of the faults, which all follow stale.
func (s state) wrong() bool { return s > stale }

func (s state) status() EntryStatus {
	switch {
	case s == markerLost: // it gets a finding, but the entry may well be right
		return Unchecked
	case s.wrong():
		return Wrong
	case s == stale:
		return Stale
	case s == unchecked:
		return Unchecked
	}
	return Right
}

// kindCodes are the codes for the faults of one kind of index.
type kindCodes struct {
	size, preallocated, staleTail finding.Code
	faults                        [badVersion + 1]finding.Code
}

var codes = [...]kindCodes{
	indexfile.Offset: {finding.IndexSize, finding.IndexPreallocated, finding.IndexStaleTail, [badVersion + 1]finding.Code{
		zero: finding.IndexZeroHole, offsetRange: finding.IndexOffsetOutOfRange, outsideLog: finding.IndexPositionOutOfRange,
		insideBatch: finding.IndexPositionNotABatch, mismatch: finding.IndexOffsetMismatch, notRising: finding.IndexNotIncreasing, pastLog: finding.IndexBeyondLog,
	}},
	indexfile.Time: {finding.TimeIndexSize, finding.TimeIndexPreallocated, finding.TimeIndexStaleTail, [badVersion + 1]finding.Code{
		zero: finding.TimeIndexZeroHole, offsetRange: finding.TimeIndexOffsetOutOfRange, mismatch: finding.TimeIndexMismatch, notRising: finding.TimeIndexNotIncreasing,
	}},
	indexfile.Txn: {size: finding.TxnIndexSize, faults: [badVersion + 1]finding.Code{
		mismatch: finding.TxnIndexMismatch, notRising: finding.TxnIndexNotIncreasing, badVersion: finding.TxnIndexVersion,
		markerLost: finding.TxnMarkerMissing,
	}},
}

// MostEntries is how many entries of an index are compared with the log. The rest are reported as unchecked.
// A broker's index of the default size, 10 MiB, has 1.3 million.
const MostEntries = 1 << 21

// slots holds the state of each entry of one index, and turns the states into findings. The
// checks of the three kinds of index embed it.
type slots struct {
	File string
	Kind indexfile.Kind
	// Listing has the file, and gives the findings their partition. It may be nil.
	Listing *logdir.Partition
	// Layout describes the file.
	Layout indexfile.Layout

	states  []state
	order   []int32 // slots by key, if they are out of order; else nil
	next    int     // how many slots, in key order, the log has reached
	readErr error   // the error that ended the reading of the index
	logEnd  End     // what is known once the whole log was read
	// withheld means that no finding may have a number from an entry. See End.ForSharing.
	withheld bool
}

func (s *slots) subject() finding.Subject { return s.Listing.Subject(s.File) }

// load reads the entries to compare, and sorts them by key if they are out of order in the file. The key says where
// in the log an entry is compared: it is the position for an .index, the offset for a .timeindex, and the offset of
// the abort marker for a .txnindex.
//
// keep stores an entry in the caller's own list, and returns its key. It may be called twice for a slot.
func load[E any](s *slots, r *indexfile.Reader[E], keep func(slot int, e E) (key int64)) error {
	s.File, s.Kind = r.File, r.Kind()
	var err error
	if s.Layout, err = r.Layout(); err != nil {
		return err
	}
	n := min(s.Layout.Entries, MostEntries)
	s.states = make([]state, n)
	var keys []int64 // only where they are out of order
	slot, last := 0, int64(0)
	for e, err := range r.EntriesBetween(0, n) {
		if err != nil {
			s.states, s.readErr = s.states[:slot], err
			break
		}
		key := keep(slot, e)
		// This is the first entry that is out of order. The keys weren't kept so far, so read the earlier ones
		// again.
		if slot > 0 && key < last && keys == nil {
			keys = make([]int64, 0, n)
			for i := range slot {
				e, err := r.Entry(i)
				if err != nil {
					return err
				}
				keys = append(keys, keep(i, e))
			}
		}
		if keys != nil {
			keys = append(keys, key)
		}
		slot, last = slot+1, key
	}
	if keys == nil {
		return nil
	}
	s.order = make([]int32, len(keys))
	for i := range s.order {
		s.order[i] = int32(i)
	}
	slices.SortStableFunc(s.order, func(a, b int32) int { return cmp.Compare(keys[a], keys[b]) })
	return nil
}

// nextSlot returns the next slot that the log has not reached; false at the end.
func (s *slots) nextSlot() (int, bool) {
	if s.next >= len(s.states) {
		return 0, false
	}
	if s.order != nil {
		return int(s.order[s.next]), true
	}
	return s.next, true
}

// compareNeighbours looks for entries that match the log, but don't rise above the previous entry. conflict
// reports whether slot b can't follow slot a. If there is no log, unchecked entries are compared too.
//
// Of two conflicting entries, the later one is marked notRising, unless there is more evidence against the earlier one.
func (s *slots) compareNeighbours(withoutLog bool, conflict func(a, b int) bool) {
	isCompared := func(i int) bool {
		if s.states[i] == unchecked {
			return withoutLog
		}
		return s.states[i] == right || s.states[i] == rightLater
	}
	before := -1
	for i := range s.states {
		if !isCompared(i) {
			continue
		}
		if before >= 0 && conflict(before, i) {
			culprit := i
			const lookahead = 64 // slots
			next, limit := i+1, min(len(s.states), i+lookahead)
			for next < limit && !isCompared(next) {
				next++
			}
			// The later entry matches its batch exactly. The earlier one implies a single append that includes that
			// batch, which is impossible because a broker writes at most one entry per append.
			earlierIsWeaker := s.states[before] == rightLater && s.states[i] == right
			// For example, of the offsets 10, 90, 30, 40, the wrong one is 90.
			nextSidesWithLater := next < limit && conflict(before, next) && !conflict(i, next)
			if earlierIsWeaker || nextSidesWithLater {
				culprit = before
			}
			s.states[culprit] = notRising
			if culprit == i {
				continue
			}
		}
		before = i
	}
}

// lastRight returns the last right slot, −1 if there is none.
func (s *slots) lastRight() int {
	for i, state := range slices.Backward(s.states) {
		if state == right || state == rightLater {
			return i
		}
	}
	return -1
}

// lastValidBefore returns the last slot before i that is not wrong, −1 if there is none.
func (s *slots) lastValidBefore(i int) int {
	for i--; i >= 0 && s.states[i].wrong(); i-- {
	}
	return i
}

// markStaleTail marks the wrong entries at the end of the newest segment's preallocated index as stale, because a
// truncation leaves such entries, and the broker will overwrite them. In a closed index they stay wrong, because the
// broker reads them.
//
// due means that the log continues for so long after the last right entry that the broker should have overwritten them
// by now. That proves nothing after a change of leader, because each truncation restarts the count of bytes, and a whole
// fetch may get only one entry.
func (s *slots) markStaleTail(end *End, due bool) {
	from := s.lastRight() + 1
	mustBeOverwritten := due && !end.NewLeader
	isOpen := end.Newest && end.Growing && s.Layout.Preallocated()
	if mustBeOverwritten || !isOpen || !slices.ContainsFunc(s.states[from:], state.wrong) {
		return
	}
	for i := from; i < len(s.states); i++ {
		s.states[i] = stale
	}
}

// Count is how many entries have each verdict.
type Count struct{ Entries, Right, Wrong, Stale, Unchecked int }

// Count counts the verdicts.
func (s *slots) Count() Count {
	c := Count{Entries: s.Layout.Entries}
	for _, x := range s.states {
		switch x.status() {
		case Right:
			c.Right++
		case Wrong:
			c.Wrong++
		case Stale:
			c.Stale++
		}
	}
	c.Unchecked = c.Entries - c.Right - c.Wrong - c.Stale
	return c
}

// at returns a finding about the slots from first to last.
func (s *slots) at(code finding.Code, first, last int) finding.Finding {
	f := finding.About(code, s.subject())
	width := int64(s.Kind.EntrySize())
	f.Slot, f.Position, f.EndPosition = int64(first), int64(first)*width, int64(last+1)*width
	if last > first {
		f.Detail.Count, f.Detail.LastSlot = int64(last-first+1), int64(last)
	}
	return f
}

// report turns the verdicts into findings, in the order of the slots. describe adds the details of a fault; for a
// series of faults it is called only for the first. end describes the segment, whose log has now been read.
func (s *slots) report(end *End, describe func(f *finding.Finding, slot int)) []finding.Finding {
	all := s.sizeFindings(end)
	// Faults with one code form a series, and share a finding, if only wrong slots are between them. Once a code has
	// the maximum number of findings (MostOfCode), its further faults extend the last one.
	type series struct {
		finding  int // the index in all of the finding for the latest series
		lastSlot int // of that series
		count    int // how many series the code has had
	}
	byCode := map[finding.Code]*series{}
	staleFrom := -1
	for i, x := range s.states {
		if x == stale && staleFrom < 0 {
			staleFrom = i
		}
		if !x.wrong() {
			continue
		}
		code := codes[s.Kind].faults[x]
		r := byCode[code]
		if r == nil {
			r = &series{}
			byCode[code] = r
		}
		continuesSeries := r.count > 0 && s.allWrongBetween(r.lastSlot, i)
		if continuesSeries || r.count == finding.MostOfCode {
			const addedFaults, noOffset = 1, -1
			slotEnd := int64(i+1) * int64(s.Kind.EntrySize())
			all[r.finding].Fold(addedFaults, int64(i), slotEnd, noOffset)
			r.lastSlot = i
			continue
		}
		f := s.at(code, i, i)
		describe(&f, i)
		*r = series{finding: len(all), lastSlot: i, count: r.count + 1}
		all = append(all, f)
	}
	if staleFrom >= 0 {
		last := len(s.states) - 1
		f := s.at(codes[s.Kind].staleTail, staleFrom, last)
		f.Message = fmt.Sprintf("entries %d to %d are left over from before the log was truncated", staleFrom, last)
		f.Broker = "the broker overwrites them; after an unclean shutdown, recovery rebuilds the index"
		all = append(all, f)
	}
	if s.readErr != nil {
		f := finding.About(finding.IOError, s.subject())
		f.Message = s.readErr.Error()
		all = append(all, f)
	} else if n := len(s.states); n < s.Layout.Entries {
		f := s.at(finding.Unsupported, n, s.Layout.Entries-1)
		f.Message = fmt.Sprintf("kafsck compared only the first %d of %d entries with the log", n, s.Layout.Entries)
		all = append(all, f)
	}
	return all
}

// allWrongBetween reports whether all slots between two are wrong.
func (s *slots) allWrongBetween(from, to int) bool {
	for i := from + 1; i < to; i++ {
		if !s.states[i].wrong() {
			return false
		}
	}
	return true
}

// sizeFindings reports faults in the size of the file. Zeros at the end are one fault, however many slots they fill, so
// their finding has no Count.
func (s *slots) sizeFindings(end *End) (all []finding.Finding) {
	l, width := &s.Layout, s.Kind.EntrySize()
	if l.Remainder != 0 {
		f := finding.About(codes[s.Kind].size, s.subject())
		f.Position, f.EndPosition = l.FileBytes-int64(l.Remainder), l.FileBytes
		f.Message = fmt.Sprintf("the file has %d bytes, which isn't a multiple of %d", l.FileBytes, width)
		all = append(all, f)
	}
	if l.FileBytes > math.MaxInt32 && s.Kind != indexfile.Txn {
		f := finding.About(codes[s.Kind].size, s.subject())
		f.Message = fmt.Sprintf("the file has %d bytes, more than a broker can map", l.FileBytes)
		all = append(all, f)
	}
	if l.Preallocated() && s.Kind == indexfile.Txn { // no broker preallocates it
		f := s.at(finding.TxnIndexMismatch, l.Tail.First, l.Tail.First+l.Tail.Slots-1)
		f.Detail.Count, f.Message = 0, text.Count(l.Entries, "entry")+", then zeros"
		all = append(all, f)
	} else if l.Preallocated() {
		f := s.zerosAtEnd()
		f.Broker = preallocated(s.Kind, end)
		all = append(all, f)
	}
	return all
}

// zerosAtEnd returns the finding about an .index or a .timeindex that ends in zeros, without its consequence.
func (s *slots) zerosAtEnd() finding.Finding {
	zeros := s.Layout.Tail
	f := s.at(codes[s.Kind].preallocated, zeros.First, zeros.First+zeros.Slots-1)
	f.Detail.Count = 0
	f.Message = fmt.Sprintf("the file has %s, followed by %s of zeros", text.Count(s.Layout.Entries, "entry"), text.Count(zeros.Slots*s.Kind.EntrySize(), "byte"))
	return f
}

// preallocated describes what happens to zeros at the end of an index. Only a roll, a clean shutdown or a recovery
// trims them; otherwise a broker reads them as entries (AbstractIndex, TimeIndex.lastEntry).
func preallocated(kind indexfile.Kind, end *End) string {
	if end.Newest && end.Growing {
		return "none: a broker preallocates the indexes of the newest segment, and trims them when it rolls that segment"
	}
	if kind == indexfile.Time {
		return zerosMisdate(end)
	}
	effect := "the broker reads the zeros as entries; lookups that hit them scan from the segment's start"
	if end.Newest {
		effect += ", and the segment rolls early because the index looks full"
	}
	return effect + whyZerosRemain(end)
}

// zerosMisdate is the effect of zeros in the last slot of a .timeindex. Only in the newest segment could they be taken for normal.
func zerosMisdate(end *End) string {
	const effect = "retention may delete the segment, because it seems to be from 1970"
	if end.Newest || end.Copied {
		return effect + whyZerosRemain(end)
	}
	return effect
}

// whyZerosRemain returns a remark on why the zeros at the end of an index aren't the usual preallocated space.
func whyZerosRemain(end *End) string {
	switch {
	case end.Copied:
		return " (the .index shows that these zeros are not preallocated space)"
	case end.Newest:
		return " (a broker doesn't trim preallocated space after a clean shutdown)"
	}
	return " (a broker doesn't trim preallocated space in a rolled segment)"
}
