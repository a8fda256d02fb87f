package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const epochMs = 1_760_000_000_000

// record is what a producer wrote at an offset.
type record struct {
	key, value string // no value: a tombstone
	marker     bool
	aborted    bool
}

// history is the log of a partition's last leader, before any cleaning.
type history struct {
	batches []batchtest.Batch
	records []record // by offset
	// calm are the numbers of the batches before which no transaction is open.
	calm []int
}

// newHistory lets up to two transactional producers and a plain one write.
func newHistory(r *rand.Rand, transactions bool) *history {
	h := new(history)
	var open [2][]int // offsets, by producer
	var sequences [2]int32
	epoch := int32(0)
	for n := 30 + r.IntN(20); len(h.batches) < n || open[0] != nil || open[1] != nil; {
		if open[0] == nil && open[1] == nil {
			h.calm = append(h.calm, len(h.batches))
		}
		if len(h.batches) == n/2 || len(h.batches) > 0 && r.IntN(20) == 0 {
			epoch += 1 + r.Int32N(2)
		}
		offset, producer := int64(len(h.records)), r.IntN(len(open))
		if open[producer] != nil && r.IntN(3) > 0 {
			commit := r.IntN(3) > 0
			for _, at := range open[producer] {
				h.records[at].aborted = !commit
			}
			h.batches = append(h.batches, batchtest.Marker(offset, epochMs+offset, int64(producer), 0, commit, 0).WithEpoch(epoch))
			h.records, open[producer] = append(h.records, record{marker: true, aborted: !commit}), nil
			continue
		}
		b := dataBatch(r, offset, epoch)
		inTransaction := transactions && len(h.batches) < n && r.IntN(3) > 0
		if inTransaction {
			b = b.WithProducer(int64(producer), 0, sequences[producer]).WithAttributes(batchtest.AttrTransactional)
			sequences[producer] += int32(len(b.Records))
		}
		for _, written := range b.Records {
			if inTransaction {
				open[producer] = append(open[producer], len(h.records))
			}
			h.records = append(h.records, record{key: string(written.Key), value: string(written.Value)})
		}
		h.batches = append(h.batches, b)
	}
	return h
}

// dataBatch writes some keys again and again, and others once.
func dataBatch(r *rand.Rand, offset int64, epoch int32) batchtest.Batch {
	records := make([]batchtest.Record, 1+r.IntN(4))
	for i := range records {
		records[i] = batchtest.KV(fmt.Sprint("key ", offset/12+r.Int64N(6)), fmt.Sprintf("value %020d", r.Uint64()))
		switch r.IntN(8) {
		case 0:
			records[i].Key = fmt.Appendf(nil, "once %d", offset+int64(i))
		case 1, 2:
			records[i].Value = nil
		}
	}
	return batchtest.NewBatch(offset, epochMs+offset, records...).WithEpoch(epoch)
}

// abandoned returns the log of an earlier leader, with batches that nobody else got.
func (h *history) abandoned(r *rand.Rand) (log []batchtest.Batch, shared int) {
	last := h.batches[len(h.batches)-1].LeaderEpoch
	shared = slices.IndexFunc(h.batches, func(b batchtest.Batch) bool { return b.LeaderEpoch == last })
	log = slices.Clone(h.batches[:shared])
	for range 1 + r.IntN(len(h.batches)-shared+5) {
		before := log[len(log)-1]
		log = append(log, dataBatch(r, before.LastOffset()+1, before.LeaderEpoch))
	}
	return log, shared
}

// cleaned returns a log after the cleaner has worked below one offset (LogCleaner), and
// tombstones and markers below another have expired.
func (h *history) cleaned(log []batchtest.Batch, below, expired int64) (kept []batchtest.Batch) {
	latest := map[string]int64{}
	for offset, r := range h.records[:below] {
		if !r.marker && !r.aborted {
			latest[r.key] = int64(offset)
		}
	}
	lastData := map[int64]int64{} // by producer
	for _, b := range log {
		if b.ProducerID >= 0 && b.Attributes&batchtest.AttrControl == 0 {
			lastData[b.ProducerID] = b.LastOffset() + 1
		}
	}
	awaitsMarker := map[int64]bool{}
	for _, b := range log {
		switch {
		case b.BaseOffset >= below:
		case h.records[b.BaseOffset].marker:
			if !awaitsMarker[b.ProducerID] && b.BaseOffset < expired {
				continue
			}
			delete(awaitsMarker, b.ProducerID)
		default:
			b.Records = slices.DeleteFunc(slices.Clone(b.Records), func(r batchtest.Record) bool {
				offset := b.BaseOffset + int64(r.OffsetDelta)
				return h.records[offset].aborted || latest[string(r.Key)] != offset || r.Value == nil && offset < expired
			})
			// The last batch of a producer, and that of the cleaning, stay even if they are empty.
			if end := b.LastOffset() + 1; len(b.Records) == 0 && end != lastData[b.ProducerID] && end != below {
				continue
			}
			awaitsMarker[b.ProducerID] = true
		}
		kept = append(kept, b)
	}
	return kept
}
