package lookup

import (
	"errors"

	"github.com/kafsck/kafsck/recordbatch"
)

// A lookup scans batch headers until it reaches the batch that should have the wanted offset or timestamp.
// This file has the last step, which decodes that batch and "lands" on the record.

// withBatch reads the whole batch of a header and calls use with it; its bytes are
// only valid during the call. use is not called if not even the size of the batch
// can be read. Damage is reported.
func (l *lookup) withBatch(b *recordbatch.Batch, use func(whole *recordbatch.Batch)) error {
	f := l.open
	options := recordbatch.Options{File: f.segment.Log.Path, From: b.Position, To: b.EndPosition(), Base: f.segment.BaseOffset}
	for whole, err := range recordbatch.NewScanner(f.log, f.size, options).Batches() {
		if e, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
			l.damaged(e)
		} else if err != nil {
			return err
		}
		if whole != nil && whole.Position == b.Position && whole.HasContent() {
			use(whole)
		}
		break
	}
	return nil
}

// land decodes a batch up to the first record for which match returns true, and
// returns how many records it decoded. found is nil if all records were decoded and
// none matches; after damage, found has no record.
func (l *lookup) land(b *recordbatch.Batch, match func(r *recordbatch.Record) bool) (found *Found, decoded int64, err error) {
	landing := &Found{BatchPosition: b.Position, BatchSize: b.Size, BatchBaseOffset: b.Offset, BatchLastOffset: b.LastOffset()}
	readable := false
	err = l.withBatch(b, func(whole *recordbatch.Batch) {
		d := &l.decoder
		d.Reset(whole)
		for d.Next() {
			r := d.Record()
			decoded++
			if b.IsLegacy() && decoded == 1 {
				landing.BatchBaseOffset = r.Offset
			}
			if !match(r) {
				continue
			}
			landing.HasRecord, landing.Offset, landing.Timestamp = true, r.Offset, r.Timestamp
			landing.Control = b.IsControl()
			readable = true
			return
		}
		readable = d.Err() == nil
		if e, ok := errors.AsType[*recordbatch.CorruptError](d.Err()); ok {
			e.File = l.open.segment.Log.Path
			l.damaged(e)
		}
	})
	if err != nil || readable && !landing.HasRecord {
		return nil, decoded, err
	}
	return landing, decoded, nil
}

// records returns the number of records in a batch that is skipped. A wrapper of
// old messages must be decoded for that.
func (l *lookup) records(b *recordbatch.Batch) (n int64, err error) {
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

// firstOffset returns the base offset of a batch; for a wrapper of old messages it
// is inside.
func (l *lookup) firstOffset(b *recordbatch.Batch) int64 {
	first := b.Offset
	if !b.IsLegacy() || b.Codec() == recordbatch.CodecNone {
		return first
	}
	_ = l.withBatch(b, func(whole *recordbatch.Batch) {
		if in, err := l.decoder.Inspect(whole); err == nil && in.Count > 0 {
			first = in.FirstOffset
		}
	})
	return first
}
