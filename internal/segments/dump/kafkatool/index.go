package kafkatool

import (
	"cmp"
	"context"
	"errors"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file predicts the complaints of Kafka's DumpLogSegments ("the tool") about index files. A *KafkaError, usually
// named thrown, is a Java exception at which the tool would stop, whereas an ordinary error means that kafsck itself
// couldn't read a file. A summary is a list of number pairs that the tool prints at the end.

// maxMessageSize is the default of --max-message-size: how far the tool reads for an entry.
const maxMessageSize = 5 << 20

// OffsetIndex returns what Kafka's tool says about an .index. It expects the last offset of the
// batch at the position of each entry.
func OffsetIndex(ctx context.Context, index, log File, base int64) (report Report, err error) {
	mismatches := summary{title: "Mismatches in :" + index.absolute(), format: "  Index offset: %d, log offset: %d"}
	headers := log.headers(0, log.Size)
	slot := 0
	for e, err := range indexfile.NewOffsetReader(index, index.Size, base).Entries() {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return Report{}, err
		}
		slot++
		if slot > 1 && e.Offset == base { // the tool takes it for preallocated space
			break
		}
		position := int64(e.Position)
		b, thrown, err := firstBatch(headers, log, position, position+maxMessageSize)
		if err != nil {
			return Report{}, err
		}
		if b == nil {
			report.addException(cmp.Or(thrown, exception(classNoSuchElement, "there is no whole batch at position %d of %s", position, log.Path)))
			break
		}
		if b.LastOffset() != e.Offset {
			mismatches.add(e.Offset, b.LastOffset())
		}
	}
	report.addSummary(&mismatches)
	return report, nil
}

// firstBatch moves headers to a part of the log (FileRecords.slice), and returns its first batch.
func firstBatch(headers *logsegment.Headers, log File, from, to int64) (*recordbatch.Batch, *indexfile.KafkaError, error) {
	if from < 0 || from > log.Size {
		return nil, exception(classIllegalArgument, "position %d is outside of %s", from, log.Path), nil
	}
	headers.Slice(from, min(to, log.Size))
	return headers.Next()
}

// TimeIndex returns what Kafka's tool says about a .timeindex. It finds the batch of each entry
// through the .index, and expects the last offset and the largest timestamp of that batch.
func TimeIndex(ctx context.Context, index, offsetIndex, log File, base int64) (report Report, err error) {
	check := timeCheck{
		log: log, headers: log.headers(0, log.Size), offsets: indexfile.NewOffsetReader(offsetIndex, offsetIndex.Size, base),
		previous:   indexfile.NoTimestamp,
		mismatches: summary{title: "Found timestamp mismatch in :" + index.absolute(), format: "  Index timestamp: %d, log timestamp: %d"},
		outOfOrder: summary{title: "Found out of order timestamp in :" + index.absolute(), format: "  Index timestamp: %d, Previously indexed timestamp: %d"},
		notFound:   summary{title: "The following indexed offsets are not found in the log.", format: "Indexed offset: %d, found log offset: %d"},
	}
	check.decoder.Within(ctx) // applies the run's limits on memory and decompression
	slot := 0
	for e, err := range indexfile.NewTimeReader(index, index.Size, base).Entries() {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return Report{}, err
		}
		slot++
		if slot > 1 && e.Offset == base { // the tool takes it for preallocated space
			break
		}
		thrown, err := check.entry(e)
		if err == nil && thrown == nil && slot == 1 {
			// The tool reads the rest of the log for every entry. Doing so once finds the same damage.
			thrown, err = check.skipRest()
		}
		if err != nil {
			return Report{}, err
		}
		if thrown != nil {
			report.addException(thrown)
			break
		}
	}
	report.addSummary(&check.mismatches)
	report.addSummary(&check.outOfOrder)
	report.addSummary(&check.notFound)
	return report, nil
}

// timeCheck is the state of the tool while it dumps a .timeindex.
type timeCheck struct {
	log      File
	headers  *logsegment.Headers
	offsets  *indexfile.OffsetReader
	decoder  recordbatch.Decoder
	previous int64 // timestamp of the previous entry

	mismatches, outOfOrder, notFound summary
}

// entry compares one entry with the log, and returns the exception at which the tool would stop, or nil.
func (c *timeCheck) entry(e indexfile.TimeEntry) (*indexfile.KafkaError, error) {
	previous := c.previous
	c.previous = e.Timestamp
	b, thrown, err := c.batchWith(e.Offset)
	switch {
	case thrown != nil || err != nil:
		return thrown, err
	case b == nil:
		const noLogOffset = -1
		c.notFound.add(e.Offset, noLogOffset)
		return nil, nil
	case b.LastOffset() != e.Offset:
		c.notFound.add(e.Offset, b.LastOffset())
		return nil, nil
	}
	// So far only the header of b was read. Verify is called to load its records, so the checksum is ignored.
	if _, err := c.headers.Verify(); err != nil {
		return nil, err
	}
	// The largest timestamp comes from the records, or from the header if they weren't loaded, as in a very large
	// batch.
	largest := b.MaxTimestamp
	if b.HasContent() {
		largest = indexfile.NoTimestamp
		thrown = cmp.Or(headerException(b), eachRecord(&c.decoder, b, func(r *recordbatch.Record) { largest = max(largest, r.Timestamp) }))
	}
	if thrown == nil && largest != e.Timestamp {
		c.mismatches.add(e.Timestamp, largest)
	}
	if thrown == nil && previous >= e.Timestamp {
		c.outOfOrder.add(e.Timestamp, previous)
	}
	return thrown, nil
}

// batchWith returns the first batch that doesn't end before an offset, or nil.
func (c *timeCheck) batchWith(offset int64) (*recordbatch.Batch, *indexfile.KafkaError, error) {
	// If the .index has no entry at or below the offset, the result has position 0.
	var comparedSlots []int32
	search, err := c.offsets.Lookup(offset, c.offsets.Slots(), comparedSlots)
	if err != nil {
		return nil, nil, err
	}
	b, thrown, err := firstBatch(c.headers, c.log, int64(search.Entry.Position), c.log.Size)
	for b != nil && b.LastOffset() < offset {
		b, thrown, err = c.headers.Next()
	}
	return b, thrown, err
}

// skipRest reads the remaining headers of the log, and returns the exception that Kafka would throw.
func (c *timeCheck) skipRest() (*indexfile.KafkaError, error) {
	for {
		if b, thrown, err := c.headers.Next(); b == nil {
			return thrown, err
		}
	}
}

// TxnIndex returns what Kafka's tool says about a .txnindex. It only fails at an entry of an
// unknown version.
func TxnIndex(index File, base int64) (report Report, err error) {
	err = indexfile.NewTxnReader(index, index.Size, base).KafkaSanity(index.absolute())
	thrown, ok := errors.AsType[*indexfile.KafkaError](err)
	if !ok {
		return Report{}, err
	}
	// KafkaSanity also rejects an entry below the base offset, with another class. The tool doesn't check that.
	if unknownVersion := thrown.Class == classKafka; unknownVersion {
		report.addException(thrown)
	}
	return report, nil
}
