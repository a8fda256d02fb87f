package lookup

import (
	"errors"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/recordbatch"
)

// A lookup scans batch headers until it reaches the batch that should have the wanted offset or timestamp. It then decodes
// that batch, and finds the record in it.

// scan searches the open log from w.StartPosition on for the first record that matches, and counts in w what it passes. It
// only decodes the batches whose headers reach the target.
func (l *lookup) scan(w *Walk, reaches func(*logcheck.Step) bool, matches func(*recordbatch.Record) bool) error {
	w.EndPosition = w.StartPosition
	w.lastSkipped = w.StartPosition
	w.FetchPosition = -1
	err := l.scanHeaders(w.StartPosition, func(step *logcheck.Step) (bool, error) {
		b := step.Batch
		w.countBatch(b)
		if !reaches(step) {
			w.lastSkipped = b.Position
			n, err := l.countRecords(b)
			w.Records += n
			return true, err
		}
		if w.FetchPosition < 0 {
			w.FetchPosition = b.Position
		}
		found, decoded, err := l.findRecord(step, matches)
		w.Records += decoded
		l.result.Found = found
		return found == nil, err
	})
	if l.result.Found == nil {
		w.EndPosition = max(w.EndPosition, w.LogSize)
	}
	if err == nil {
		l.explainLongScan(w)
	}
	return err
}

// countBatch counts a batch whose header was read, and keeps the positions of the first maxScanned batches.
func (w *Walk) countBatch(b *recordbatch.Batch) {
	w.Batches++
	if len(w.Scanned) < maxScanned {
		w.Scanned = append(w.Scanned, b.Position)
	}
	w.EndPosition = b.EndPosition()
}

// withBatch reads the whole batch of a header, and passes it to the function use. Its bytes are only
// valid during that call. Damage is reported, and if the content of the batch can't be read, the function
// isn't called.
func (l *lookup) withBatch(b *recordbatch.Batch, use func(whole *recordbatch.Batch)) error {
	f := l.open
	options := recordbatch.Options{File: f.segment.Log.Path, From: b.Position, To: b.EndPosition(), Base: f.segment.BaseOffset}
	for whole, err := range recordbatch.NewScanner(f.log, f.size, options).Batches() {
		if e, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
			l.report(*l.newWalk(b.Position).Damage(whole, e))
		} else if err != nil {
			return err
		}
		// The scanner can return a batch together with its damage.
		if whole != nil && whole.Position == b.Position && whole.HasContent() {
			use(whole)
		}
		break
	}
	return nil
}

// findRecord decodes a batch up to the first record for which match returns true, and
// returns how many records it decoded. The result found is nil if all records were decoded and
// none matches. If the batch is damaged, found describes the batch, but no record.
func (l *lookup) findRecord(step *logcheck.Step, match func(r *recordbatch.Record) bool) (found *Found, decoded int64, err error) {
	b := step.Batch
	result := &Found{BatchPosition: b.Position, BatchSize: b.Size, BatchBaseOffset: b.Offset, BatchLastOffset: b.LastOffset()}
	result.segment = l.open.segment.BaseOffset
	if step.Damaged { // its header may give any last offset
		result.BatchLastOffset = max(b.Offset, lastOffsetOf(step))
	}
	readable := false // a record matched, or all records were decoded without an error
	err = l.withBatch(b, func(whole *recordbatch.Batch) {
		d := &l.decoder
		d.Reset(whole)
		for d.Next() {
			r := d.Record()
			decoded++
			if b.IsLegacy() && decoded == 1 { // an old header doesn't have the first offset
				result.BatchBaseOffset = r.Offset
			}
			if !match(r) {
				continue
			}
			result.HasRecord = true
			result.Offset = r.Offset
			result.Timestamp = r.Timestamp
			result.Control = b.IsControl()
			result.Transactional = b.IsTransactional() && !b.IsControl()
			if result.Transactional {
				result.Status = isolation.StatusUnknown // until the marker has been read
			}
			readable = true
			return
		}
		readable = d.Err() == nil
		// A wrong checksum has been reported, and explains why the records are unreadable.
		if e, ok := errors.AsType[*recordbatch.CorruptError](d.Err()); ok && whole.Valid() {
			e.File = l.open.segment.Log.Path
			l.report(finding.FromCorrupt(e))
		}
	})
	if err != nil || readable && !result.HasRecord {
		return nil, decoded, err
	}
	return result, decoded, nil
}

// countRecords returns the number of records in a batch that is skipped. Before Kafka 0.11, compressed
// messages were stored inside one wrapper message, which must be decoded to count them.
func (l *lookup) countRecords(b *recordbatch.Batch) (n int64, err error) {
	if !b.IsLegacy() {
		return max(int64(b.Count), 0), nil
	}
	if b.Codec() == recordbatch.CodecNone {
		return 1, nil
	}
	err = l.withBatch(b, func(whole *recordbatch.Batch) {
		in, _ := l.decoder.Inspect(whole) // damage in a skipped batch doesn't matter
		n = int64(in.Count)
	})
	return n, err
}

// firstOffset returns the base offset of a batch. The header of a wrapper message only has its last
// offset, so the wrapper is decoded.
func (l *lookup) firstOffset(b *recordbatch.Batch) int64 {
	first := b.Offset
	if !logcheck.IsWrapper(b) {
		return first
	}
	_ = l.withBatch(b, func(whole *recordbatch.Batch) {
		if in, err := l.decoder.Inspect(whole); err == nil && in.Count > 0 {
			first = in.FirstOffset
		}
	})
	return first
}
