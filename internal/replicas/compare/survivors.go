package compare

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"math/bits"
	"sync"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
	"github.com/kafsck/kafsck/recordbatch"
)

// survivors compares the records that the cleaner has to leave in every copy: for
// each key, the newest record below the highest offset that any cleaner has
// reached. Later records are compared batch by batch, and supersede nothing yet. A
// copy may lack such a record if
//
//   - it is a tombstone, or belongs to a transaction, which may have been aborted
//   - the log of the copy doesn't cover its offset
//   - its cleaner has gone beyond the end of the logs that have the record: a later
//     tombstone may have been cleaned away itself
//
// Keys are kept as hashes. Two keys with the same hash can hide a fault, but never
// cause one.
type survivors struct {
	copies []*digest.Partition
	logs   []*logdir.Partition // nil for a digest without files
	below  int64               // the highest offset that a cleaner has reached
	seed   maphash.Seed
	keys   map[uint64]newest
	slice  uint64 // the current one of slices
	slices uint64
}

// newest is the newest record of a key in any copy.
type newest struct {
	offset      int64
	first, last int64  // offsets of its batch
	content     uint64 // a hash
	has, other  uint64 // bits of the copies with this record, and with other content at its offset
	exempt      bool
}

// mostKeys is how many keys are kept at a time. If there are more, the logs are
// read several times.
const mostKeys = 4 << 20

// surviving lets only one partition at a time use that much memory.
var surviving sync.Mutex

var errTooManyKeys = errors.New("too many keys")

// compare returns where copies lack or contradict a record that all of them must
// have.
func (s *survivors) compare(ctx context.Context) (list []difference, err error) {
	surviving.Lock()
	defer surviving.Unlock()
	s.seed = maphash.MakeSeed()
	for _, c := range s.copies {
		s.below = max(s.below, c.CleanedTo)
	}
	for s.slices = 1; ; s.slices *= 2 {
		list = nil
		for s.slice = 0; s.slice < s.slices && err == nil; s.slice++ {
			s.keys = map[uint64]newest{}
			for i := range s.logs {
				if s.logs[i] != nil && err == nil {
					err = s.logs[i].View(ctx, func(v *logdir.View) error { return s.read(ctx, i, v) })
				}
			}
			list = s.missing(list)
		}
		if !errors.Is(err, errTooManyKeys) {
			return list, err
		}
		err = nil
	}
}

// read adds the records of a copy.
func (s *survivors) read(ctx context.Context, i int, v *logdir.View) error {
	var decoder recordbatch.Decoder
	decoder.Within(ctx)
	for b, err := range v.Batches(logdir.ScanOptions{}) {
		if _, damaged := errors.AsType[*recordbatch.CorruptError](err); damaged {
			continue // reported as another difference
		}
		if err != nil {
			return err
		}
		if err := s.batch(i, b, &decoder); err != nil {
			return fmt.Errorf("%s: %w", v.Path, err)
		}
	}
	return nil
}

func (s *survivors) batch(i int, b *recordbatch.Batch, decoder *recordbatch.Decoder) error {
	if b.IsControl() {
		return nil
	}
	first, last, _ := decoder.Span(b)
	for r, err := range decoder.Records(b) {
		if err != nil {
			return err
		}
		key := maphash.Bytes(s.seed, r.Key)
		if !r.HasKey || r.Offset >= s.below || key%s.slices != s.slice {
			continue
		}
		known, ok := s.keys[key]
		content := s.content(r)
		switch {
		case !ok && len(s.keys) == mostKeys:
			return errTooManyKeys
		case !ok || r.Offset > known.offset:
			known = newest{offset: r.Offset, first: first, last: last, content: content, has: 1 << i, exempt: !r.HasValue || b.IsTransactional()}
		case r.Offset < known.offset:
			continue
		case content == known.content:
			known.has |= 1 << i
		default:
			known.other |= 1 << i
		}
		s.keys[key] = known
	}
	return nil
}

func (s *survivors) content(r *recordbatch.Record) uint64 {
	var h maphash.Hash
	h.SetSeed(s.seed)
	maphash.WriteComparable(&h, r.Timestamp)
	_, _ = h.Write(r.Value)
	return h.Sum64()
}

// missing appends the differences that the keys show.
func (s *survivors) missing(list []difference) []difference {
	for _, n := range s.keys {
		if n.exempt {
			continue
		}
		end := int64(math.MinInt64)
		for i, c := range s.copies {
			if n.has&(1<<i) != 0 {
				end = max(end, c.End)
			}
		}
		lacks := uint64(0)
		for i, c := range s.copies {
			if s.logs[i] != nil && (n.has|n.other)&(1<<i) == 0 && c.Start <= n.offset && n.offset < c.End && c.CleanedTo <= end {
				lacks |= 1 << i
			}
		}
		switch {
		case n.other != 0:
			d := difference{first: n.first, last: n.last, exact: true}
			if bits.OnesCount64(n.has) != bits.OnesCount64(n.other) {
				odd := n.other
				if bits.OnesCount64(n.has) < bits.OnesCount64(n.other) {
					odd = n.has
				}
				d.odd = members(odd)
			}
			list = append(list, d)
		case lacks != 0:
			list = append(list, difference{first: n.first, last: n.last, exact: true, odd: members(lacks), lacks: true, proves: true})
		}
	}
	return list
}

// members returns the numbers of the bits that are set.
func members(set uint64) (list []int) {
	for ; set != 0; set &= set - 1 {
		list = append(list, bits.TrailingZeros64(set))
	}
	return list
}
