package tier

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
)

// The log of a remote segment isn't on the broker's disk, so its cached indexes can only be checked for their order,
// and against the size, the offsets and the largest timestamp in the catalog. A wrong entry within these limits passes.

// AnySegmentAt returns the widest limits that a segment with this base offset can have. They stand in for a segment
// that no available catalog lists.
func AnySegmentAt(base int64) remotelog.Segment {
	last := base + min(math.MaxInt32, math.MaxInt64-base)
	return remotelog.Segment{Offsets: offsets.Span{First: base, Last: last}, Size: math.MaxInt32, MaxTimestamp: math.MaxInt64}
}

// IndexFault returns what is wrong with an index of a remote segment, or "". The error means that it couldn't be read.
func IndexFault(kind indexfile.Kind, index io.ReaderAt, size int64, of remotelog.Segment) (string, error) {
	entry := make([]byte, kind.EntrySize())
	entrySize := int64(len(entry))
	if size%entrySize != 0 {
		return fmt.Sprintf("its size of %d bytes isn't a multiple of %d", size, entrySize), nil
	}
	if kind == indexfile.Txn && size == 0 && of.HasAborts {
		return "it is empty, but __remote_log_metadata says that the segment has aborted transactions", nil
	}
	order := entryOrder{segment: of, offset: -1, position: -1, timestamp: math.MinInt64}
	entries := bufio.NewReader(io.NewSectionReader(index, 0, size))
	for slot := range size / entrySize {
		if _, err := io.ReadFull(entries, entry); err != nil {
			return "", err
		}
		if fault := order.next(kind, entry); fault != "" {
			return fmt.Sprintf("entry %d %s", slot, fault), nil
		}
	}
	return "", nil
}

// KafkaRefuses reports whether an index fails the weaker check that a broker makes of its cached indexes.
func KafkaRefuses(kind indexfile.Kind, index io.ReaderAt, size, base int64) bool {
	var err error
	switch kind {
	case indexfile.Offset:
		err = indexfile.NewOffsetReader(index, size, base).KafkaSanity("")
	case indexfile.Time:
		err = indexfile.NewTimeReader(index, size, base).KafkaSanity("")
	case indexfile.Txn:
		err = indexfile.NewTxnReader(index, size, base).KafkaSanity("")
	}
	_, isRefused := errors.AsType[*indexfile.KafkaError](err)
	return isRefused
}

// entryOrder has the values of the previous entry of an index.
type entryOrder struct {
	segment                     remotelog.Segment
	offset, position, timestamp int64
}

// next returns what is wrong with the next entry, or "".
func (o *entryOrder) next(kind indexfile.Kind, entry []byte) string {
	switch kind {
	case indexfile.Offset:
		e, _ := indexfile.ParseOffsetEntry(entry, o.segment.Offsets.First)
		return o.nextOffsetEntry(e)
	case indexfile.Time:
		e, _ := indexfile.ParseTimeEntry(entry, o.segment.Offsets.First)
		return o.nextTimeEntry(e)
	}
	e, _ := indexfile.ParseTxnEntry(entry)
	return o.nextTxnEntry(e)
}

const outOfOrder = "doesn't come after the entry before it"

func (o *entryOrder) nextOffsetEntry(e indexfile.OffsetEntry) string {
	position := int64(e.Position)
	switch {
	case !o.segment.Offsets.Has(e.Offset):
		return outside(e.Offset)
	case position < 0 || position >= o.segment.Size:
		return fmt.Sprintf("has position %d, which is outside the segment", position)
	case e.Offset <= o.offset || position <= o.position:
		return outOfOrder
	}
	o.offset = e.Offset
	o.position = position
	return ""
}

func (o *entryOrder) nextTimeEntry(e indexfile.TimeEntry) string {
	switch {
	case !o.segment.Offsets.Has(e.Offset):
		return outside(e.Offset)
	case e.Timestamp > o.segment.MaxTimestamp:
		return fmt.Sprintf("has timestamp %d, which is later than every record of the segment", e.Timestamp)
	case e.Offset < o.offset || e.Timestamp <= o.timestamp:
		return outOfOrder
	}
	o.offset = e.Offset
	o.timestamp = e.Timestamp
	return ""
}

func (o *entryOrder) nextTxnEntry(e indexfile.TxnEntry) string {
	switch {
	case e.Version != indexfile.TxnVersion:
		return fmt.Sprintf("has the unknown version %d", e.Version)
	case !o.segment.Offsets.Has(e.LastOffset):
		return outside(e.LastOffset)
	case e.FirstOffset < 0 || e.FirstOffset > e.LastOffset:
		return fmt.Sprintf("has a transaction from offset %d to offset %d", e.FirstOffset, e.LastOffset)
	case e.LastOffset <= o.offset:
		return outOfOrder
	}
	o.offset = e.LastOffset
	return ""
}

func outside(offset int64) string {
	return fmt.Sprintf("has offset %d, which is outside the segment", offset)
}
