package sanity

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/internal/stream/budget"
	"github.com/kafsck/kafsck/internal/topics/message"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file has the checks that need only a single batch: its header, its records and its control records. Workers run
// them in parallel while a .log is read. The checks that compare batches with each other then get the results in file
// order.

// probe is the result of checking one batch by itself.
type probe struct {
	records        int64 // how many were decoded, or the header's count (1 in v0 and v1) if the batch isn't decoded
	first          int64 // offset of the first record, −1 unknown
	last           int64 // offset of the last record, −1 unknown
	marker         recordbatch.ControlType
	hasMarker      bool              // the batch holds an end-of-transaction marker
	hasKRaftRecord bool              // it has a KRAFT_VERSION or KRAFT_VOTERS record, on which Kafka 3.5 to 3.7 fail
	coordinator    int32             // the coordinator epoch in the end-of-transaction marker
	faults         []finding.Finding // nil for a healthy batch
	lastDisproved  bool              // the header's last offset is smaller than a record's
}

// prober decodes batches. Each worker has one.
type prober struct {
	file    string
	depth   Depth // Records decodes every batch; the other depths decode only control batches
	decoder recordbatch.Decoder
}

// check checks a batch by itself: its attributes, counts and records.
func (p *prober) check(b *recordbatch.Batch, out *probe) {
	*out = probe{first: -1, last: -1, records: 1}
	// This is a fast path for the common batch with one valid record, which Single returns.
	if p.depth == Records && b.LastOffsetDelta == 0 && b.Attributes.Unknown() == 0 && !b.IsControl() {
		if r := p.decoder.Single(b); r != nil && r.Offset == b.Offset && r.Offset >= 0 && r.Timestamp == b.MaxTimestamp {
			out.first, out.last = r.Offset, r.Offset
			return
		}
	}
	if b.Magic == 2 {
		out.records = max(0, int64(b.Count))
		p.header(b, out)
	}
	if b.Codec() > recordbatch.CodecZstd {
		out.fault(p, b, finding.BatchBadCodec, "codec %d doesn't exist; 4 is the largest", uint8(b.Codec()))
		out.records = 0
		return
	}
	if p.depth != Records && !b.IsControl() {
		return
	}
	p.decode(b, out)
}

// header checks only the header of a v2 batch.
func (p *prober) header(b *recordbatch.Batch, out *probe) {
	if unknown := b.Attributes.Unknown(); unknown != 0 {
		out.fault(p, b, finding.BatchUnknownAttributes, "the attributes are %#04x, but no version of Kafka uses the bits %#04x", uint16(b.Attributes), uint16(unknown))
	}
	if b.LastOffsetDelta < 0 {
		// The batch ends before it begins. NoRecord says that no record was decoded.
		out.add(*logcheck.HeaderEndsEarly(p.file, b, logcheck.NoRecord))
		out.lastDisproved = true
	} else if p.depth != Records && int64(b.Count) > int64(b.LastOffsetDelta)+1 {
		// At the depth Records, decode finds this fault by checking the records' number and offsets.
		out.fault(p, b, finding.BatchCountMismatch, "the header counts %d records, but covers only %d offsets", b.Count, int64(b.LastOffsetDelta)+1)
	}
}

// decode reads all records.
func (p *prober) decode(b *recordbatch.Batch, out *probe) {
	d := &p.decoder
	d.Reset(b)
	previousOffset, largestTimestamp := int64(logcheck.NoRecord), int64(math.MinInt64)
	checkTime := b.Magic >= 1 // format v0 has no timestamps
	out.records = 0
	for d.Next() {
		r := d.Record()
		if out.records == 0 {
			out.first = r.Offset
		}
		if !logcheck.RecordFollows(b, previousOffset, r.Offset) {
			out.add(logcheck.RecordOutOfOrder(p.file, b, out.records, previousOffset, r.Offset))
		}
		previousOffset = r.Offset
		largestTimestamp = max(largestTimestamp, r.Timestamp)
		out.records++
		// In the formats v0 and v1, each message within a compressed one (the wrapper) has its own magic and checksum.
		if r.Legacy {
			checkTime = checkTime && r.Magic == 1
			if !r.Valid() && b.Codec() != recordbatch.CodecNone {
				f := out.fault(p, b, finding.BatchCRCMismatch, "message %d inside the wrapper: the stored checksum is %d, but the computed one is %d", out.records-1, r.CRC, r.ComputedCRC)
				f.Offset, f.LastOffset = r.Offset, r.Offset
				f.Detail.Record = cmp.Or(f.Detail.Record, new(int(out.records-1)))
			}
		}
		if b.IsControl() {
			p.control(b, r, out)
		} else if r.HeaderCount == 0 {
			// Skim is a fast path that passes over the following records while they are small, valid and in order.
			count, last, timestamp := d.Skim()
			out.records += count
			previousOffset = last
			largestTimestamp = max(largestTimestamp, timestamp)
		}
	}
	if out.records > 0 {
		out.last = previousOffset
	}
	if p.reportDecodeError(b, d.Err(), out) {
		return
	}
	// The header's last offset must not be below the last record's offset.
	if f := logcheck.HeaderEndsEarly(p.file, b, previousOffset); f != nil && !out.lastDisproved {
		out.add(*f)
		out.lastDisproved = true
	}
	// Kafka searches for the largest timestamp from −1 upwards, so it stores −1 if all are lower.
	timestampFits := b.MaxTimestamp == largestTimestamp || b.MaxTimestamp == max(largestTimestamp, -1)
	if checkTime && out.records > 0 && !timestampFits {
		out.fault(p, b, finding.BatchMaxTimestampMismatch, "the header's largest timestamp is %d, but the records' largest is %d", b.MaxTimestamp, largestTimestamp)
	}
}

// reportDecodeError adds a fault for the error that ended the decoding. It returns false if err is nil.
func (p *prober) reportDecodeError(b *recordbatch.Batch, err error, out *probe) bool {
	if err == nil {
		return false
	}
	if errors.Is(err, budget.ErrStopped) { // the run was interrupted, which is no fault of the batch
		return true
	}
	var corrupt *recordbatch.CorruptError
	if !errors.As(err, &corrupt) {
		out.fault(p, b, finding.RecordMalformed, "%v", err)
		return true
	}
	f := finding.FromCorrupt(corrupt)
	f.File, f.Broker = p.file, batchConsequence[f.Code]
	out.faults = append(out.faults, f)
	return true
}

// control checks one control record.
func (p *prober) control(b *recordbatch.Batch, r *recordbatch.Record, out *probe) {
	c, err := recordbatch.ParseControl(r)
	// The types from LEADER_CHANGE (2) to KRAFT_VOTERS (6) are KRaft's, and their values are Kafka protocol messages.
	if err == nil && c.Type >= recordbatch.ControlLeaderChange && c.Type <= recordbatch.ControlKRaftVoters {
		_, err = message.ReadControl(int16(c.Type), r.Value)
		// An unknown version may be valid.
		var unknown *message.UnknownVersionError
		if errors.As(err, &unknown) {
			err = nil
		}
	}
	if err != nil {
		f := out.fault(p, b, finding.ControlMalformed, "control record %d: %v", out.records-1, err)
		f.Offset, f.LastOffset = r.Offset, r.Offset
		return
	}
	out.hasKRaftRecord = out.hasKRaftRecord || c.Type == recordbatch.ControlKRaftVersion || c.Type == recordbatch.ControlKRaftVoters
	if c.IsEndTransaction {
		out.hasMarker, out.marker, out.coordinator = true, c.Type, c.CoordinatorEpoch
	}
}

// fault reports a fault of the batch as a whole.
func (o *probe) fault(p *prober, b *recordbatch.Batch, code finding.Code, format string, args ...any) *finding.Finding {
	f := finding.At(code, p.file)
	f.Position, f.EndPosition = b.Position, b.EndPosition()
	f.Offset, f.LastOffset = b.Offset, max(b.Offset, b.LastOffset())
	f.Message = fmt.Sprintf(format, args...)
	return o.add(f)
}

// add adds a fault, or counts it in an earlier one with the same code. It sets f.Broker, the text that says what a
// broker does about such a fault.
func (o *probe) add(f finding.Finding) *finding.Finding {
	f.Broker = batchConsequence[f.Code]
	for i := range o.faults {
		if o.faults[i].Code == f.Code {
			o.faults[i].Extend(&f)
			return &o.faults[i]
		}
	}
	o.faults = append(o.faults, f)
	return &o.faults[len(o.faults)-1]
}
