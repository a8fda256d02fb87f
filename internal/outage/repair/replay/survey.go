package replay

import (
	"context"
	"errors"
	"maps"
	"math"
	"math/bits"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Before a repaired log is compared with other copies of the partition, this file finds the offsets at
// which each copy can't be trusted. A hole is a gap in the offsets at a damaged place, so it may not
// be due to compaction. A batch is misplaced if its base offset isn't trusted, and the comparison then skips it.
// For example:
//
//	0  1  5  6            no hole: there is no damage, so compaction may have removed 2-4
//	0  1  damage  5  6    2-4 is a hole
//	0  1  75  3  4        75 is misplaced, and 2 is a hole

// survey reads a copy once, and returns a description of it: the offsets at which damage may hide a batch, the leader
// epochs, and the aborted transactions in the .txnindex files. If the last batch follows a gap, nothing in the log
// confirms its offset, so it is only trusted if mayEndAt finds that log end plausible, for example because the repaired
// log ends there too. The copy counts as not diverged until the leader epochs are compared later. index is the number
// of the copy among those that are compared. The refused batches are skipped.
func survey(ctx context.Context, c Copy, index int, mayEndAt func(end int64) bool, refused []series) (*log, error) {
	l := newLog(c, index)
	files := logdir.Logs(c.Segments)
	s := surveyor{log: l, files: files, nextBase: map[int64]int64{}}
	for i := 1; i < len(files); i++ {
		s.nextBase[files[i-1].ParsedName.BaseOffset] = files[i].ParsedName.BaseOffset
	}
	var finder seriesFinder
	for b, err := range l.scan(ctx) {
		if err != nil {
			return nil, err
		}
		if !b.isDamage() && slices.ContainsFunc(refused, func(r series) bool { return r.has(b.extent) }) {
			l.misplaced[b.place] = true
			continue
		}
		finder.add(b)
		s.add(b)
	}
	l.replaced = finder.replaced
	s.finish(mayEndAt)
	return l, l.readAborts()
}

// newLog returns a log that hasn't been read yet.
func newLog(c Copy, index int) *log {
	l := &log{
		Copy: c, index: index, divergedFrom: math.MaxInt64,
		misplaced: map[place]bool{}, abortsByMarkerOffset: map[int64]indexfile.TxnEntry{},
		damagedDataByBase: map[int64]offsets.Spans{},
	}
	if segments := c.segments(); len(segments) > 0 {
		l.start = segments[0].BaseOffset
	}
	if c.Planned != nil { // the copy isn't written yet, so it has no segments
		l.start = max(c.Planned.Start, c.readsFrom())
	}
	l.end = l.start // during the survey, the offset after the last accepted batch
	return l
}

// surveyor finds the damage of a log. No checksum covers a base offset, so it holds each
// batch back until it has seen the next one.
type surveyor struct {
	*log
	files    []logdir.Entry  // the .log files
	nextBase map[int64]int64 // for each segment's base offset, the next segment's base offset
	holes    []offsets.Span
	// damagedFiles are the offsets of the segments with damage. No hole reaches beyond them.
	damagedFiles offsets.Spans

	held *candidate // the batch that waits for the next one, or nil
	// damage means that the last item read was damaged or misplaced. inHole means that a held batch
	// has been rejected since the last accepted one.
	damage, inHole bool
}

// candidate is a batch whose base offset isn't confirmed yet.
type candidate struct {
	extent           // its first and last offset, its position, and the base offset of its segment (base)
	placeholder bool // a repair wrote it at the end of a lost range
	afterDamage bool
	crc         uint32
	// contested means that another batch with the same base offset precedes it, as after a failed append. It is then only
	// trusted if the log continues directly from it.
	contested bool
}

// isContestedBy reports whether the next batch has the same base offset, and isn't just a duplicate. c may be nil.
func (c *candidate) isContestedBy(next *batch) bool {
	return c != nil && next.first == c.first && (next.CRC != c.crc || c.contested)
}

// mayBeZeroed reports whether the high bytes of the batch's base offset may have been overwritten with zeros.
// That is plausible if the batch would still fit before the offset next with one more byte in use. For example, a
// batch at 0x34 may really be at 0x134 if next is 0x135, but not if next is 0x40.
func (c *candidate) mayBeZeroed(next int64) bool {
	bytesInUse := (bits.Len64(uint64(c.first)) + 7) / 8
	return bytesInUse < 8 && next-c.last > 1<<(8*bytesInUse)
}

// add takes the next batch or damage.
func (s *surveyor) add(b *batch) {
	if b.isDamage() {
		s.damage = true
		s.markFileDamaged(b.base)
		return
	}
	if b.resumes {
		s.end = b.first
	}
	s.addToBatchHash(b) // the hash identifies logs with the same batches
	s.hasMarkers = s.hasMarkers || b.IsControl()
	contested := !s.damage && s.held.isContestedBy(b)
	if contested {
		s.release(false)
		s.held = nil
	}
	if !s.fits(b.extent) {
		s.misplaced[b.place] = true
		s.damage = true
		s.markFileDamaged(b.base)
		return
	}
	if s.held != nil {
		// The new batch confirms the held one if it comes after it. But a held batch that follows both damage
		// and a gap is rejected if the damage may have zeroed the beginning of its base offset.
		mayBeTooLow := s.held.afterDamage && !s.heldFollows() && s.held.mayBeZeroed(b.first)
		inOrder := b.first > s.held.last
		if s.held.contested {
			inOrder = b.first == s.held.last+1
		}
		s.release(inOrder && !mayBeTooLow)
	}
	s.held = &candidate{extent: b.extent, placeholder: isPlaceholder(b), afterDamage: s.damage, crc: b.CRC, contested: contested}
	s.damage = false
}

// markFileDamaged notes that the segment with a base offset has damage.
func (s *surveyor) markFileDamaged(base int64) {
	if touches(s.damagedFiles, base, base) {
		return
	}
	end := int64(math.MaxInt64)
	next := sort.Search(len(s.files), func(i int) bool { return s.files[i].ParsedName.BaseOffset > base })
	if next < len(s.files) {
		end = s.files[next].ParsedName.BaseOffset
	}
	s.damagedFiles.Add(offsets.Span{First: base, Last: end - 1})
}

// heldFollows reports whether the held batch begins right after another one, or where the name of
// its file says, and is the only batch to do so.
func (s *surveyor) heldFollows() bool {
	if s.held.contested {
		return false
	}
	if s.held.position == 0 && s.held.first == s.held.base {
		return true
	}
	return s.held.first == s.end && s.end > s.start
}

// fits reports whether a batch's offsets are within its segment, and after all batches with
// confirmed offsets.
func (s *surveyor) fits(e extent) bool {
	from := max(e.base, s.end)
	to := int64(math.MaxInt64)
	if s.held != nil && s.heldFollows() {
		from = max(from, s.held.last+1)
	}
	if next, closed := s.nextBase[e.base]; closed {
		to = next
	}
	return from <= e.first && e.first <= e.last && e.last < to
}

// release accepts the held batch, or marks it as misplaced.
func (s *surveyor) release(offsetTrusted bool) {
	b := s.held
	if !offsetTrusted {
		s.misplaced[b.place] = true
		s.inHole = true
		s.markFileDamaged(b.base)
		return
	}
	if afterDamage := s.inHole || b.afterDamage; afterDamage {
		s.holes = append(s.holes, s.damagedFiles.Intersect(offsets.Between(s.end, b.first))...)
	}
	if !b.placeholder { // a placeholder's leader epoch may be a guess
		s.addToRuns(b.extent) // records its leader epoch
	}
	s.end = b.last + 1
	s.inHole = false
}

// finish decides about the last batch, and turns the holes into the log's mayHideBatches. At those offsets,
// a record that this copy lacks isn't taken as evidence that compaction removed it.
func (s *surveyor) finish(mayEndAt func(end int64) bool) {
	if s.held != nil {
		s.release(s.heldFollows() || mayEndAt(s.held.last+1))
	}
	s.endsDamaged = s.damage || s.inHole
	// Healed are the damaged batches that can be corrected, and Missing the offsets that the copy is known to have
	// lost. If a hole has the former and none of the latter, those batches account for all its damaged bytes. Only
	// their offsets are then unverified, and the rest of the hole is due to compaction.
	var unverified []offsets.Span
	for _, hole := range s.holes {
		if healed := s.Healed.Within(hole); healed != nil && !touches(s.Missing, hole.First, hole.Last) {
			unverified = append(unverified, healed...)
		} else {
			unverified = append(unverified, hole)
		}
	}
	s.markMayHideBatches(offsets.Union(unverified...).Plus(s.Missing))
	// No checksum covers leader epochs either, so discard those that the rest of the copy contradicts.
	s.dropStrayEpochs()
}

// readAborts adds the valid entries of the .txnindex files to the log.
func (l *log) readAborts() error {
	for _, segment := range l.segments() {
		if l.part.endsBefore(segment.BaseOffset) {
			break
		}
		if err := l.readAbortsOf(segment); err != nil {
			return err
		}
	}
	l.groupAborts()
	return nil
}

func (l *log) readAbortsOf(s logdir.Segment) error {
	if s.TxnIndex == nil {
		return nil
	}
	f, size, err := s.TxnIndex.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	for e, err := range indexfile.NewTxnReader(f, size, s.BaseOffset).Entries() {
		if _, unread := errors.AsType[*indexfile.ReadError](err); unread {
			return err
		}
		if err == nil && e.FirstOffset < e.LastOffset {
			l.abortsByMarkerOffset[e.LastOffset] = e
		}
	}
	return nil
}

// groupAborts lists the aborted transactions of each producer in offset order.
func (l *log) groupAborts() {
	l.abortsByProducer = make(map[int64][]indexfile.TxnEntry)
	for _, marker := range slices.Sorted(maps.Keys(l.abortsByMarkerOffset)) {
		e := l.abortsByMarkerOffset[marker]
		l.abortsByProducer[e.ProducerID] = append(l.abortsByProducer[e.ProducerID], e)
	}
}
