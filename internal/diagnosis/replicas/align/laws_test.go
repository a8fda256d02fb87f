package align

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// modelBatch is a batch of up to three records, or a marker of the only producer.
type modelBatch struct {
	first                          int64
	records                        []modelRecord
	transactional, marker, aborted bool
}

type modelRecord struct {
	offset    int64
	key       int
	tombstone bool
}

// model is a log in which a segment begins every segmentOffsets offsets.
type model []modelBatch

const (
	segmentOffsets = 12
	modelEnd       = 6 * segmentOffsets
)

func generate(r *rand.Rand) (log model) {
	keys := []int{8, 30, 200}[r.IntN(3)]
	for first := int64(0); first < modelEnd; first += 4 {
		b := modelBatch{first: first, transactional: r.IntN(2) == 0}
		b.aborted = b.transactional && r.IntN(4) == 0
		for offset := first; offset < first+3; offset++ {
			b.records = append(b.records, modelRecord{offset, r.IntN(keys), r.IntN(6) == 0})
		}
		end := modelBatch{first: first + 3, marker: true, aborted: b.aborted}
		if !b.transactional {
			end = modelBatch{first: first + 3, records: []modelRecord{{first + 3, r.IntN(keys), false}}}
		}
		log = append(log, b, end)
	}
	return log
}

// latest returns the last committed record of each key below an offset.
func (log model) latest(below int64) map[int]modelRecord {
	latest := map[int]modelRecord{}
	for _, b := range log {
		for _, r := range b.records {
			if !b.aborted && r.offset < below {
				latest[r.key] = r
			}
		}
	}
	return latest
}

// values returns what a consumer of the whole log ends up with.
func (log model) values() map[int]modelRecord {
	values := log.latest(modelEnd)
	maps.DeleteFunc(values, func(_ int, r modelRecord) bool { return r.tombstone })
	return values
}

// clean returns what a cleaner leaves. Tombstones, and markers that end nothing, expire below
// the second offset.
func (log model) clean(to, expired int64) (cleaned model) {
	latest := log.latest(to)
	for _, b := range log {
		if b.first < to {
			b.records = slices.DeleteFunc(slices.Clone(b.records), func(r modelRecord) bool {
				return latest[r.key] != r || r.tombstone && r.offset < expired
			})
		}
		endsRecords := len(cleaned) > 0 && cleaned[len(cleaned)-1].first == b.first-3
		if len(b.records) > 0 || b.marker && (endsRecords || b.first >= expired) {
			cleaned = append(cleaned, b)
		}
	}
	return cleaned
}

// between returns the batches from one offset up to another.
func (log model) between(from, to int64) model {
	return slices.DeleteFunc(slices.Clone(log), func(b modelBatch) bool { return b.first < from || b.first >= to })
}

// write leaves out segments without a batch, as the cleaner does.
func (log model) write(t *testing.T, cleanedTo, pace int64) string {
	var segments []*batchtest.Segment
	for base := int64(0); base < modelEnd; base += segmentOffsets {
		s := batchtest.NewSegment(base)
		for _, b := range log.between(base, base+segmentOffsets) {
			s.Data = b.encode(pace).Append(s.Data)
		}
		if len(s.Data) > 0 || base == 0 {
			segments = append(segments, s)
		}
	}
	return writeReplica(t, segments, cleanedTo)
}

func (b modelBatch) encode(pace int64) batchtest.Batch {
	if b.marker {
		return batchtest.Marker(b.first, b.first*pace, 7, 0, !b.aborted, 0)
	}
	batch := batchtest.NewBatch(b.first, b.first*pace)
	for _, r := range b.records {
		record := batchtest.KV(fmt.Sprint(r.key), fmt.Sprint(r.offset))
		if record.OffsetDelta = int32(r.offset - b.first); r.tombstone {
			record.Value = nil
		}
		batch.Records = append(batch.Records, record)
	}
	if batch.LastOffsetDelta, batch.MaxTimestamp = 2, batch.BaseTimestamp; b.first%4 == 3 {
		batch.LastOffsetDelta = 0
	}
	if b.transactional {
		return batch.WithProducer(7, 0, int32(b.first)).WithAttributes(batchtest.AttrTransactional)
	}
	return batch
}

// boundary returns the base offset of a segment, up to an offset.
func boundary(r *rand.Rand, upTo int64) int64 {
	return r.Int64N(upTo/segmentOffsets+1) * segmentOffsets
}

const activeBase = modelEnd - segmentOffsets

// Replicas lag, and are cleaned to different offsets.
func TestHealthyReplicasLoseNothing(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 1))
		log := generate(r)
		var paths []string
		for range 2 + r.IntN(2) {
			end := modelEnd - 4*r.Int64N(8)
			to := boundary(r, end-1)
			paths = append(paths, log.between(0, end).clean(to, boundary(r, to)).write(t, to, second))
		}
		for i, a := range accounts(t, paths...) {
			if got := describe(a); got != "ok" {
				t.Errorf("seed %d, replica %d: %s", seed, i, got)
			}
		}
	}
}

// One replica loses a batch or a segment. If that changes the value of a key, it is found in
// that replica alone, in any order, and however few keys fit into memory.
func TestLossOfAValueIsFound(t *testing.T) {
	found := 0
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 2))
		log := generate(r)
		to, otherTo := max(segmentOffsets, boundary(r, activeBase)), boundary(r, activeBase)
		from, length := segmentOffsets+4*r.Int64N(12), int64(3)
		if r.IntN(2) == 0 {
			from, length = from-from%segmentOffsets, segmentOffsets
		}
		cleaned := log.clean(to, 0)
		withLoss := slices.Concat(cleaned.between(0, from), cleaned.between(from+length, modelEnd))
		if maps.Equal(withLoss.values(), log.values()) {
			continue
		}
		found++
		a, b := withLoss.write(t, to, second), log.clean(otherTo, 0).write(t, otherTo, second)
		got := accounts(t, a, b)
		gone := offsets.Span{First: from, Last: from + length - 1}
		if got[0].Lost.Within(gone) == nil || describe(got[1]) != "ok" {
			t.Errorf("seed %d: %d offsets from %d are gone: %s; %s", seed, length, from, describe(got[0]), describe(got[1]))
		}
		most := mostKeys
		mostKeys = 8
		again := accounts(t, b, a)
		mostKeys = most
		if slices.Reverse(again); !reflect.DeepEqual(again, got) {
			t.Errorf("seed %d: %+v, then %+v", seed, got, again)
		}
	}
	if found < 50 {
		t.Errorf("only %d losses changed a value", found)
	}
}

// A replica that was away while tombstones expired proves no loss in the others, and is the
// only one that is said to keep deleted keys.
func TestMissedTombstonesProveNoLoss(t *testing.T) {
	named := 0
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 3))
		log := generate(r)
		leader, left := log.clean(activeBase, activeBase), 4*r.Int64N(12)
		away := slices.Concat(log.between(0, left), leader.between(left, modelEnd))
		to := boundary(r, activeBase)
		got := accounts(t, leader.write(t, activeBase, day), away.clean(to, to).write(t, to, day))
		if got[0].Lost.Minus(got[0].Unproved) != nil || got[0].Deleted != nil || got[1].Lost != nil {
			t.Errorf("seed %d: %s; %s", seed, describe(got[0]), describe(got[1]))
		}
		if got[1].Deleted != nil {
			named++
			if maps.Equal(away.values(), log.values()) {
				t.Errorf("seed %d: it keeps no deleted key: %s", seed, describe(got[1]))
			}
		}
	}
	if named < 20 {
		t.Errorf("only %d replicas were named", named)
	}
}
