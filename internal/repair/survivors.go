package repair

import (
	"context"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/repair/merge"
	"github.com/kafsck/kafsck/recordbatch"
)

// A sample has at most one survivor for each cell of a segment's offsets. That bounds a
// digest, and the number of keys that are followed in a cell bounds the memory.
const (
	cellsPerSegment = 64
	keysPerCell     = 32
)

// findLostSegments adds to Missing the gaps between compacted segments that no cleaner can
// have left, and reports whether there are any. The copies must have been merged.
func (p *partition) findLostSegments(ctx context.Context, copies []*merge.Copy) (bool, error) {
	keepsHead := slices.ContainsFunc(p.local(), func(r *replica) bool { return r.config.Cleanup.Value.Compact && !r.config.Cleanup.Value.Delete })
	gaps := make(map[*merge.Copy]inventory.Spans)
	for _, c := range copies {
		gaps[c] = c.Gaps(keepsHead).Intersect(inventory.Between(p.merged.LogStart, c.Limit))
	}
	all := inventory.Union(slices.Concat(slices.Collect(maps.Values(gaps))...)...)
	for _, r := range p.replicas {
		if r.listing == nil || all == nil {
			continue
		}
		if err := r.sampleSurvivors(ctx, r.Held().Intersect(all)); err != nil {
			return false, err
		}
	}
	return merge.MarkLost(copies, gaps), nil
}

// sampleSurvivors sets the replica's Survivors among some offsets. It reads on only while
// one of their keys hasn't been written again.
func (r *replica) sampleSurvivors(ctx context.Context, among inventory.Spans) error {
	if slices.Equal(among, r.sampled) {
		return nil
	}
	s := sampler{seed: maphash.MakeSeed(), latest: map[uint64]candidate{}, inCell: map[int64]int{}, open: map[int64][]uint64{}}
	for _, segment := range r.Segments {
		if len(s.latest) == 0 && among.Intersect(inventory.Between(segment.Base, segment.End)) == nil {
			continue
		}
		width := (segment.End-segment.Base)/cellsPerSegment + 1
		for k, err := range r.logs[segment.Base].batches(ctx) {
			if err != nil {
				return err
			}
			wanted := among.Within(inventory.Span{First: k.First, Last: k.Last}) != nil
			if !wanted && len(s.latest) == 0 {
				continue
			}
			if k.StandsIn || !s.add(k.Batch, k.First-(k.First-segment.Base)%width, wanted) {
				clear(s.latest) // unknown records may have had any key
				clear(s.inCell)
			}
		}
	}
	r.Survivors, r.sampled = s.survivors(), among
	return nil
}

// sampler follows some keys through a log.
type sampler struct {
	decoder recordbatch.Decoder
	seed    maphash.Seed
	latest  map[uint64]candidate // by the hash of the key
	inCell  map[int64]int
	open    map[int64][]uint64 // the keys in each producer's open transaction
}

// candidate is the latest value of a key so far.
type candidate struct {
	offset, cell, producer int64
	committed              bool
}

// add reports whether the records of a batch could be read. Only wanted ones become candidates.
func (s *sampler) add(b *recordbatch.Batch, cell int64, wanted bool) bool {
	for record, err := range s.decoder.Records(b) {
		switch {
		case err != nil:
			return false
		case b.IsControl():
			const commitKey = "\x00\x00\x00\x01" // version 0, ControlRecordType.COMMIT
			s.endTransaction(b.ProducerID, string(record.Key) == commitKey)
		case record.HasKey:
			key := maphash.Bytes(s.seed, record.Key)
			if s.drop(key); !wanted || !record.HasValue || s.inCell[cell] == keysPerCell {
				continue
			}
			s.latest[key] = candidate{record.Offset, cell, b.ProducerID, !b.IsTransactional()}
			if s.inCell[cell]++; b.IsTransactional() {
				s.open[b.ProducerID] = append(s.open[b.ProducerID], key)
			}
		}
	}
	return true
}

func (s *sampler) drop(key uint64) {
	if c, ok := s.latest[key]; ok {
		s.inCell[c.cell]--
		delete(s.latest, key)
	}
}

func (s *sampler) endTransaction(producer int64, commit bool) {
	for _, key := range s.open[producer] {
		switch c, ok := s.latest[key]; {
		case !ok || c.committed || c.producer != producer:
		case commit:
			c.committed = true
			s.latest[key] = c
		default:
			s.drop(key)
		}
	}
	delete(s.open, producer)
}

func (s *sampler) survivors() []int64 {
	last := make(map[int64]int64) // by cell
	for _, c := range s.latest {
		if c.committed {
			last[c.cell] = max(last[c.cell], c.offset)
		}
	}
	return slices.Sorted(maps.Values(last))
}
