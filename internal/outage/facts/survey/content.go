package survey

import (
	"context"
	"fmt"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
)

// Two copies of a partition can have different records at the same offset, both with valid checksums.
// Usually the leader epochs explain that: from the offset DivergesAt on, a copy has records of a former leader, which
// Kafka truncates. This file finds the differences that the epochs don't explain. The operator resolves those by naming
// a copy with --prefer.

// Conflict means that two copies have different intact batches, and the leader epochs don't show which is
// right.
type Conflict struct {
	// Replica is one of the two that differ.
	Replica *Replica
	Reason  string
}

// compareContents looks for intact batches that differ between two copies, and sets p.Conflict for the first.
// With a preferred copy, it instead sets Differs on each replica that differs from that one, so that a repair treats
// the replica's records as wrong.
func (p *Partition) compareContents(ctx context.Context) error {
	if p.Preferred != nil {
		return p.compareWithPreferred(ctx)
	}
	// Compacted copies were already compared key by key, which may have found records that differ.
	p.Conflict = p.keyComparisonConflict()
	if p.Conflict != nil {
		return nil
	}
	local := p.Local()
	for i, a := range local {
		for _, b := range local[i+1:] {
			reason, err := p.contradictionBetween(ctx, a, b)
			if reason != "" {
				p.Conflict = &Conflict{a, reason}
			}
			if reason != "" || err != nil {
				return err
			}
		}
	}
	return nil
}

// contradictionBetween is Contradiction for two local copies. The check has collected checksums of their batches, so only
// the ranges with different sums are read again.
func (p *Partition) contradictionBetween(ctx context.Context, a, b *Replica) (string, error) {
	for _, span := range p.mayDiffer(a, b) {
		if reason, err := p.Contradiction(ctx, b, span, a.Within(ctx, span)); reason != "" || err != nil {
			return reason, err
		}
	}
	return "", nil
}

func (p *Partition) compareWithPreferred(ctx context.Context) error {
	all := offsets.Span{Last: math.MaxInt64 - 1}
	for _, r := range p.Local() {
		if r == p.Preferred {
			continue
		}
		reason, err := p.Contradiction(ctx, r, all, p.Preferred.Within(ctx, all))
		if err != nil {
			return err
		}
		r.Differs = reason != "" || r.keyComparison.Differs != nil
	}
	return nil
}

// Contradiction compares some batches with the batches that a copy has in a span of offsets. It describes the
// first difference between two intact batches, or returns "".
func (p *Partition) Contradiction(ctx context.Context, r *Replica, span offsets.Span, batches Batches) (string, error) {
	cursor := intact.NewCursor(r.Within(ctx, span))
	cleanedTo := p.CleanedTo()
	defer cursor.Stop()
	for other, err := range batches {
		if err != nil {
			return "", err
		}
		for own := range cursor.UpTo(other.Last) { // r's next batches that begin at or before that offset
			// A batch proves no conflict if kafsck wrote it in place of lost records or of a lost transaction
			// marker, or had to correct its damaged bytes (Healed).
			madeByRepair := own.SubstitutesLostData() || other.SubstitutesLostData() || own.Healed != nil
			comparable := own.Last >= other.First && !madeByRepair
			switch {
			case !comparable, own.Last < p.Verdict.Start: // nothing to compare, or below the log start offset
			case own.First < r.DivergesAt && !own.Agrees(other, cleanedTo):
				return fmt.Sprintf("%s has a different intact batch at offset %d, and the leader epochs don't show which copy is right", r.Path, own.First), nil
			// After the divergence, the batches are expected to differ. An equal one suggests that a damaged leader
			// epoch only makes the copy seem to diverge.
			case own.First >= r.DivergesAt && sameButForEpoch(own, other):
				return fmt.Sprintf("the copies have the same batch at offset %d, but with different leader epochs", own.First), nil
			}
		}
	}
	return "", cursor.Err
}

// sameButForEpoch reports whether two batches differ only in their leader epoch. No checksum covers the
// epoch, so one of them is damaged. Transaction markers are exempt, because two leaders may write equal ones.
func sameButForEpoch(a, b *intact.Entry) bool {
	return a.Batch.CRC == b.Batch.CRC && a.Batch.PartitionLeaderEpoch != b.Batch.PartitionLeaderEpoch && !a.Batch.IsControl()
}
