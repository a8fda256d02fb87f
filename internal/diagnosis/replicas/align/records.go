package align

import (
	"bytes"
	"cmp"
	"context"
	"iter"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file compares the records of one batch across the replicas of a partition.

// SameRecord reports whether two records of the same offset are equal.
func SameRecord(a, b *recordbatch.Record) bool {
	if a.Timestamp != b.Timestamp || a.HasKey != b.HasKey || a.HasValue != b.HasValue {
		return false
	}
	return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value) && recordbatch.SameHeaders(a, b)
}

// version is one form of a batch, and the replicas that have it. Compaction can leave different
// records of the same batch in different replicas.
type version struct {
	*intact.Entry
	holders replicaSet
}

// sharedRecord is a record of any version of a batch.
type sharedRecord struct {
	*recordbatch.Record
	// holders are the replicas with a record at this offset. dissenters are the holders whose record differs from
	// Record, which is simply the first version's. The caller decides which side is right.
	holders, dissenters replicaSet
}

// zipper reads the versions of a batch side by side, so that the search for lost keys learns which replicas have each
// record. Reading only the fullest version isn't enough, because one replica may have dropped a value, and another an
// expired tombstone.
type zipper struct {
	ctx      context.Context
	decoders []*recordbatch.Decoder
	heads    []*recordbatch.Record // the next record of each version, or nil at its end
	err      error                 // why a version of the last batch could not be decoded
}

// records yields the records of all versions by offset.
func (z *zipper) records(versions []version) iter.Seq[sharedRecord] {
	return func(yield func(sharedRecord) bool) {
		z.open(versions)
		for {
			first := z.first()
			if first == nil {
				return
			}
			r := sharedRecord{Record: first}
			offset := first.Offset
			for i, head := range z.heads {
				if head == nil || head.Offset != offset {
					continue
				}
				r.holders |= versions[i].holders
				if head != first && !SameRecord(head, first) {
					r.dissenters |= versions[i].holders
				}
			}
			if !yield(r) {
				return
			}
			for i, head := range z.heads {
				if head != nil && head.Offset == offset {
					z.advance(i)
				}
			}
		}
	}
}

func (z *zipper) open(versions []version) {
	z.heads = z.heads[:0]
	z.err = nil
	for i, v := range versions {
		if i == len(z.decoders) {
			z.decoders = append(z.decoders, new(recordbatch.Decoder))
			z.decoders[i].Within(z.ctx) // share the run's limits on memory and decompression
		}
		z.decoders[i].Reset(&v.Batch)
		z.heads = append(z.heads, nil)
		z.advance(i)
	}
}

func (z *zipper) advance(i int) {
	z.heads[i] = nil
	if z.decoders[i].Next() {
		z.heads[i] = z.decoders[i].Record()
	} else {
		z.err = cmp.Or(z.err, z.decoders[i].Err())
	}
}

// first returns the head with the lowest offset, or nil at the end.
func (z *zipper) first() (first *recordbatch.Record) {
	for _, head := range z.heads {
		if head == nil {
			continue
		}
		if first == nil || head.Offset < first.Offset {
			first = head
		}
	}
	return first
}
