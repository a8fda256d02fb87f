package batchcheck

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// Checker decodes and checks batches whose checksum is right. Only one goroutine may use it at a time.
type Checker struct {
	File finding.Subject
	// HeadersOnly means that only control batches are decoded.
	HeadersOnly bool
	Decoder     recordbatch.Decoder
	Internal    InternalTopic
}

// Check checks a batch. It overwrites out, which saves copying a result for each batch.
func (c *Checker) Check(b *recordbatch.Batch, out *Result) {
	if c.HeadersOnly {
		c.checkHeader(b, out)
	} else {
		c.checkCompletely(b, out)
	}
}

// checkHeader checks the header of a batch, and only decodes it if it is a control batch.
func (c *Checker) checkHeader(b *recordbatch.Batch, out *Result) {
	if HasPlainHeader(b) {
		out.resetToOneRecord(-1)
		out.Records = int64(b.Count)
		return
	}
	var check Check
	if !check.Begin(c.File, b, out) {
		return
	}
	check.countAgainstOffsets()
	if b.IsControl() {
		c.checkRecords(b, &check, out)
	}
}

// checkCompletely checks the header and every record of a batch.
func (c *Checker) checkCompletely(b *recordbatch.Batch, out *Result) {
	if r := c.singleRecord(b); r != nil {
		out.resetToOneRecord(r.Offset)
		if c.isInternal() {
			c.Internal.Record(c.File, b, r, out)
		}
		return
	}
	var check Check
	if check.Begin(c.File, b, out) {
		c.checkRecords(b, &check, out)
	}
}

// checkRecords decodes the records of a batch whose check has begun, and ends that check.
func (c *Checker) checkRecords(b *recordbatch.Batch, check *Check, out *Result) {
	d := &c.Decoder
	d.Reset(b)
	for d.Next() {
		r := d.Record()
		check.Record(r)
		if c.isInternal() {
			c.Internal.Record(c.File, b, r, out)
		} else if !b.IsControl() && r.HeaderCount == 0 {
			check.skimmed(d.Skim())
		}
	}
	check.End(d.Err())
}

func (c *Checker) isInternal() bool { return c.Internal.Topic != topics.None }

// HasPlainHeader reports whether b is a v2 data batch whose header has no fault. If its records aren't decoded, that is
// all there is to check, so this is a fast path.
func HasPlainHeader(b *recordbatch.Batch) bool {
	a := b.Attributes
	isPlainData := b.Magic == 2 && a.Unknown() == 0 && a.Codec() <= recordbatch.CodecZstd && !a.IsControl()
	return isPlainData && b.Count > 0 && b.Count-1 <= b.LastOffsetDelta
}

// singleRecord is a fast path for the common batch with one record and no fault. It returns nil for any other batch.
func (c *Checker) singleRecord(b *recordbatch.Batch) *recordbatch.Record {
	if b.LastOffsetDelta != 0 || b.Attributes.Unknown() != 0 || b.IsControl() {
		return nil
	}
	r := c.Decoder.Single(b)
	if r == nil || r.Offset != b.Offset || r.Offset < 0 || r.Timestamp != b.MaxTimestamp {
		return nil
	}
	return r
}
