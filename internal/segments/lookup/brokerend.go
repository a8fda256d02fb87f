package lookup

import (
	"errors"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// After a clean shutdown, a broker finds the log end with the last entry of the newest .index. If that entry is wrong,
// the broker may take the segment for empty, which affects even the offsets whose own entries are right.

// enter opens a segment for the search. If it is the newest one, enter also finds out where startup puts the log end.
func (b *brokerSearch) enter(s *logdir.Segment) error {
	if _, err := b.openSegment(s); err != nil || b.partition.listing.NextBaseOffset(s.BaseOffset) >= 0 {
		return err
	}
	x := b.offsetIndex()
	use := b.useOf(s)
	wasClosed := use == indexcheck.Trusted || use == indexcheck.Copied && x.zeros == 0
	if !wasClosed || x.state != IndexUsed {
		return nil
	}
	last, err := x.reader.Entry(x.slotsFor(use) - 1)
	if err != nil {
		x.reportUnreadable(b.lookup, err)
		return errUnpredictable
	}
	search := b.offsetEntryFor(last.Offset)
	// From the last entry, or from the start of the log, the broker reads on to the last batch.
	beginsAtLastEntryOrStart := search.Entry == last || last.Offset <= s.BaseOffset
	findsLastBatch := search.State == IndexUsed && beginsAtLastEntryOrStart
	if allEntriesFit := b.open.checked == nil; findsLastBatch && allEntriesFit {
		return nil
	}
	b.reportIndexFaults()
	if use == indexcheck.Copied && b.logDamaged() { // it may have been cut short when it was copied
		return errUnpredictable
	}
	end, err := b.readNextOffset(search, last.Offset)
	if _, thrown := errors.AsType[*indexfile.KafkaError](err); thrown || errors.Is(err, errInvalidBatch) {
		return errors.Join(errDoesNotLoad, err)
	} else if err != nil {
		return err
	}
	actual, err := b.endOfOpenLog()
	if end != actual {
		b.answer.WrongLogEnd = &end
	}
	return err
}

// readNextOffset follows LogSegment.readNextOffset, which fetches the last indexed offset and reads on to the end.
func (b *brokerSearch) readNextOffset(search Search[indexfile.OffsetEntry], lastIndexed int64) (int64, error) {
	next := b.open.segment.BaseOffset
	w := Walk{Segment: b.open.segment, Offset: search, StartPosition: int64(search.Entry.Position), FetchPosition: -1}
	if err := b.translateOffset(&w, lastIndexed); err != nil || w.FetchPosition < 0 {
		return next, err
	}
	w.StartPosition = w.FetchPosition
	err := b.readHeaders(&w, func(_ *logsegment.Headers, batch *recordbatch.Batch) (bool, error) {
		next = batch.LastOffset() + 1
		return true, nil
	})
	return next, err
}
