package salvage

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/check/heal"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// A batch can have a valid checksum and still be unreadable, for example if it can't be decompressed, or if Kafka
// can't decode a record of one of its own topics. With Options.Decode,
// this file finds such batches by the check that sanity-check uses, so that the result passes it.

// faultInside returns the fault for which a batch must be left out, or nil. It never rejects a batch that kafsck can't
// decode because of its own limits.
//
// A transaction marker isn't left out if its first record shows the outcome, because without an ABORT the producer's next
// COMMIT would commit the transaction. The batch is reduced to that record instead.
func (p *pass) faultInside(c *intact.Entry) *intact.Left {
	if !p.options.Decode {
		return nil
	}
	var result batchcheck.Result
	p.content.Internal.Topic, p.content.Internal.From = topics.ForDirectory(p.job.Name), p.job.LogStart
	p.content.Check(&c.Batch, &result)
	faults := result.AllFaults()
	for i := range faults {
		if fault := &faults[i]; fault.SpoilsContent() {
			if p.reduceToMarker(c, fault) {
				return nil
			}
			return c.Left(string(fault.Code), fault.Message)
		}
	}
	return nil
}

// reduceToMarker replaces a batch that begins with a transaction marker by a batch with only that marker. It returns
// false for any other batch.
func (p *pass) reduceToMarker(c *intact.Entry, fault *finding.Finding) bool {
	decoder := &p.content.Decoder
	if !c.Batch.IsControl() {
		return false
	}
	if _, _, isMarker := endMarker(&c.Batch, decoder); !isMarker {
		return false
	}
	header := c.Batch
	header.Attributes &^= recordbatch.Attributes(header.Codec())
	header.Count = 1
	marker := *decoder.Record()
	marker.Offset = c.First
	marker.Timestamp = header.MaxTimestamp
	c.Batch = intact.Made(recordbatch.AppendBatch(nil, &header, recordbatch.AppendRecord(nil, &header, &marker))).Batch
	c.Records = 1
	c.Healed = &intact.Healed{
		File: c.Log.Path, Position: c.FromPosition, EndPosition: c.ToPosition, FirstOffset: Offset(c.First), LastOffset: Offset(c.Last),
		How: heal.Records, Detail: "a transaction marker can be read despite the fault " + string(fault.Code), RecordsKept: 1,
	}
	return true
}

// failsInnerChecksum reports whether r has a wrong checksum of its own. Only the records in a wrapper have a checksum
// of their own, besides their batch's.
func failsInnerChecksum(b *recordbatch.Batch, r *recordbatch.Record) bool {
	wrapped := r.Legacy && b.Codec() != recordbatch.CodecNone
	return wrapped && !r.Valid()
}
