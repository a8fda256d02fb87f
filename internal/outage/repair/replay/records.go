package replay

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// To verify the repair of a compacted log, the check of the keys compares each key's latest value
// in the repaired log and in the copies that it was made from (together k.all). This file supplies
// the records for that check, with keys and values reduced to hashes.
//
// walk reads the logs side by side, and passes one row at a time. A row has each log's version of the same batch,
// or nil; the versions can differ because compaction has removed different records. A
// log's ledger has the outcomes of its transactions according to its own markers.

// records reads all copies side by side, and yields each record that has a key and is committed in
// any copy, in offset order. Each record is yielded once, with the set of copies that have it.
func (k *keys) records(ctx context.Context, yield func(record) error) error {
	var records []record
	return walk(ctx, k.all, func(versions *row) (err error) {
		holders := k.holders(versions)
		records = records[:0]
		var decoded logSet
		for _, l := range k.all {
			if !holders.has(l) || decoded.has(l) {
				continue
			}
			var same logSet // the logs with identical bytes, for which one decoding is enough
			for _, o := range k.all {
				if holders.has(o) && versions.batch(o).CRC == versions.batch(l).CRC {
					same.add(o)
				}
			}
			decoded |= same
			if records, err = k.decode(records, versions.batch(l), same); err != nil {
				return err
			}
		}
		if !slices.IsSortedFunc(records, byOffset) {
			slices.SortStableFunc(records, byOffset)
		}
		for i, r := range records {
			nextIsSameRecord := i+1 < len(records) && records[i+1].offset == r.offset && records[i+1].key == r.key
			if nextIsSameRecord { // from another version of the batch
				records[i+1].holders |= r.holders
				continue
			}
			if r.offset < k.LogStart {
				continue
			}
			if err := yield(r); err != nil {
				return err
			}
		}
		return nil
	})
}

func byOffset(a, b record) int { return cmp.Compare(a.offset, b.offset) }

// holders returns the logs that have the current batch and don't abort it, including those that
// don't have its marker yet. The set is empty unless at least one log commits the batch.
func (k *keys) holders(versions *row) (holders logSet) {
	committed := false
	for _, l := range k.all {
		b := versions.batch(l)
		// A batch that the cleaner has emptied says nothing about its transaction's outcome.
		if b == nil || b.IsControl() || b.records == 0 {
			continue
		}
		outcome := l.ledger.outcome(b)
		committed = committed || outcome == Committed
		if outcome != Aborted {
			holders.add(l)
		}
	}
	if !committed {
		return 0
	}
	return holders
}

// decode appends the records of a batch. It stops at a malformed record, as a consumer does. The value's hash
// includes the timestamp, because the check uses it to recognize the same record at a wrong offset in another copy.
func (k *keys) decode(records []record, b *batch, holders logSet) ([]record, error) {
	for r, err := range k.decoder.Records(b.Batch) {
		// A batch that exceeds kafsck's decompression limit or can't be read from the file may still be valid, so its
		// records can't be skipped like malformed ones.
		if errors.Is(err, recordbatch.ErrDecompressLimit) || errors.Is(err, recordbatch.ErrUnread) {
			return nil, err
		}
		if err == nil && r.HasKey {
			records = append(records, record{
				offset: r.Offset, key: maphash.Bytes(k.seed, r.Key), value: maphash.Bytes(k.seed, r.Value) + uint64(r.Timestamp),
				holders: holders, tombstone: !r.HasValue, transactional: b.IsTransactional(),
			})
		}
	}
	return records, nil
}
