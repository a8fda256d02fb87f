package batchcheck

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch"
)

// Check is the check of one batch in progress. Call Begin, then Record for each record, and then End.
type Check struct {
	file  finding.Subject
	batch *recordbatch.Batch
	out   *Result

	decoded          int64 // records so far
	previousOffset   int64
	largestTimestamp int64
	hasTimestamps    bool // the format v0 has none
}

// Begin checks the header, and overwrites out with the result so far. It returns false if the records can't be decoded.
func (c *Check) Begin(file finding.Subject, b *recordbatch.Batch, out *Result) (decodable bool) {
	*c = Check{} // a literal with fields would be built in a temporary and then copied
	c.file = file
	c.batch = b
	c.out = out
	c.previousOffset = math.MinInt64
	c.largestTimestamp = math.MinInt64
	c.hasTimestamps = b.Magic >= 1
	out.resetToOneRecord(-1)
	if b.Magic == 2 {
		out.Records = max(0, int64(b.Count))
		if unknown := b.Attributes.Unknown(); unknown != 0 {
			c.fault(finding.BatchUnknownAttributes, "the attributes are %#04x, but no version of Kafka uses the bits %#04x", uint16(b.Attributes), uint16(unknown))
		}
		if b.LastOffsetDelta < 0 {
			c.fault(finding.BatchLastOffsetMismatch, "last offset delta %d is negative", b.LastOffsetDelta)
			out.LastDisproved = true
		}
	}
	if b.Codec() > recordbatch.CodecZstd {
		c.fault(finding.BatchBadCodec, "codec %d doesn't exist; 4 is the largest", uint8(b.Codec()))
		out.Records = 0
		return false
	}
	return true
}

// countAgainstOffsets is for a batch that isn't decoded. Decoding shows the same fault more precisely.
func (c *Check) countAgainstOffsets() {
	b := c.batch
	if offsets := int64(b.LastOffsetDelta) + 1; b.Magic == 2 && offsets > 0 && int64(b.Count) > offsets {
		c.fault(finding.BatchCountMismatch, "the header counts %d records, but covers only %d offsets", b.Count, offsets)
	}
}

// Record checks the next record.
func (c *Check) Record(r *recordbatch.Record) {
	b := c.batch
	if c.decoded == 0 {
		c.out.First = r.Offset
	}
	if c.decoded > 0 && r.Offset <= c.previousOffset {
		c.fault(finding.RecordOffsetNotIncreasing, "record %d has offset %d after offset %d", c.decoded, r.Offset, c.previousOffset)
	} else if r.Offset < b.Offset && !b.IsLegacy() { // the header of a wrapper has its last offset instead
		c.fault(finding.RecordOffsetNotIncreasing, "record %d has offset %d, below the base offset %d", c.decoded, r.Offset, b.Offset)
	}
	if r.Legacy {
		c.legacyMessage(r)
	}
	if b.IsControl() {
		c.control(r)
	}
	c.previousOffset = r.Offset
	c.largestTimestamp = max(c.largestTimestamp, r.Timestamp)
	c.decoded++
}

// skimmed counts the records that Decoder.Skim has found to be in order.
func (c *Check) skimmed(count, lastOffset, largestTimestamp int64) {
	c.decoded += count
	c.previousOffset = lastOffset
	c.largestTimestamp = max(c.largestTimestamp, largestTimestamp)
}

func (c *Check) legacyMessage(r *recordbatch.Record) {
	c.hasTimestamps = c.hasTimestamps && r.Magic == 1
	if inWrapper := c.batch.Codec() != recordbatch.CodecNone; inWrapper && !r.Valid() {
		f := c.fault(finding.BatchCRCMismatch, "message %d inside the wrapper: the stored checksum doesn't match the message", c.decoded)
		f.Offset, f.LastOffset = r.Offset, r.Offset
		f.Detail.Record = cmp.Or(f.Detail.Record, new(int(c.decoded)))
	}
}

func (c *Check) control(r *recordbatch.Record) {
	control, err := recordbatch.ParseControl(r)
	if err == nil {
		err = message.CheckControl(int16(control.Type), r.Value)
	}
	if err != nil {
		f := c.fault(finding.ControlMalformed, "control record %d: %v", c.decoded, err)
		f.Offset, f.LastOffset = r.Offset, r.Offset
		return
	}
	out := c.out
	out.HasKRaftRecord = out.HasKRaftRecord || control.Type == recordbatch.ControlKRaftVersion || control.Type == recordbatch.ControlKRaftVoters
	if control.IsEndTransaction {
		out.HasMarker = true
		out.Marker = control.Type
		out.CoordinatorEpoch = control.CoordinatorEpoch
	}
}

// End completes the result. err is the decoder's error after the last record.
func (c *Check) End(err error) {
	b, out := c.batch, c.out
	out.Records = c.decoded
	if c.decoded > 0 {
		out.Last = c.previousOffset
	}
	if err != nil {
		c.decodingFailed(err)
		return
	}
	// A header that ends later than the records is normal, because compaction keeps the last offset.
	if !b.IsLegacy() && c.previousOffset > b.LastOffset() && !out.LastDisproved {
		f := c.fault(finding.BatchLastOffsetMismatch, "the header's last offset is %d, but the last record has %d", b.LastOffset(), c.previousOffset)
		f.LastOffset = c.previousOffset
		out.LastDisproved = true
	}
	// Kafka searches for the largest timestamp from −1 upwards, so it stores −1 if all are lower.
	timestampFits := b.MaxTimestamp == c.largestTimestamp || b.MaxTimestamp == max(c.largestTimestamp, -1)
	if c.hasTimestamps && c.decoded > 0 && !timestampFits {
		c.fault(finding.BatchMaxTimestampMismatch, "the header's largest timestamp is %d, but the records' largest is %d", b.MaxTimestamp, c.largestTimestamp)
	}
}

func (c *Check) decodingFailed(err error) {
	switch {
	case errors.Is(err, budget.ErrStopped): // an interrupted run is no fault of the batch
	case errors.Is(err, recordbatch.ErrWrapperOffset): // the content is intact, and the check of the offsets reports it
	default:
		c.add(finding.FromRecords(c.file, c.batch, err))
	}
}

// fault reports a fault of the batch as a whole.
func (c *Check) fault(code finding.Code, format string, args ...any) *finding.Finding {
	b := c.batch
	f := finding.About(code, c.file)
	f.Position, f.EndPosition = b.Position, b.EndPosition()
	f.Offset, f.LastOffset = b.Offset, max(b.Offset, b.LastOffset())
	f.Message = fmt.Sprintf(format, args...)
	return c.add(f)
}

// add reports a fault. If consumers fail at it, they can continue after the batch, whose checksum confirms its last
// offset.
func (c *Check) add(f finding.Finding) *finding.Finding {
	if f.SpoilsContent() && c.batch.LastOffsetDelta >= 0 {
		f.Detail.ContinueOffset = new(c.batch.LastOffset() + 1)
	}
	return c.out.add(f)
}
