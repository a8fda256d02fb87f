package digest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// Part is the offsets that one replica has within a cell, and the sum of its batches there.
type Part struct {
	Offsets offsets.Spans
	Sum     Sum
}

// Relation is what the sums of a cell show about two replicas.
type Relation int

// The relations.
const (
	// NoConflict means that the sums are equal, or that the replicas share no offset of the cell.
	NoConflict Relation = iota
	// Different means that the replicas have different batches for the same offsets.
	Different
	// Inconclusive means that the sums cover different offsets, for example because one replica lags. Only the
	// batches themselves can show whether the replicas agree at the offsets that they share.
	Inconclusive
)

// Compare relates two replicas' parts of the same cell.
func (p Part) Compare(o Part) Relation {
	switch {
	case p.Sum == o.Sum || p.Offsets.Intersect(o.Offsets) == nil:
		return NoConflict
	case slices.Equal(p.Offsets, o.Offsets):
		return Different
	}
	return Inconclusive
}

// Split rereads the batches whose sum was total, and returns one sum for each pair of neighbouring bounds. The
// bounds 8, 11 and 16 give the sums of the offsets 8-10 and 11-15. The result is nil if these don't add up to total,
// for example because a running broker has since deleted a segment.
func Split(ctx context.Context, p *logdir.Partition, total Sum, bounds []int64) (sums []Sum, err error) {
	err = p.View(ctx, func(v *logdir.View) error {
		if err := v.Unread(); err != nil {
			return err
		}
		sums = make([]Sum, len(bounds)-1)
		logs := v.Logs()
		for i := range logs {
			if err := addToSums(ctx, v, LogAt(logs, i), bounds, sums); err != nil {
				return err
			}
		}
		return nil
	})
	var read Sum
	for _, sum := range sums {
		read.Add(sum)
	}
	if err != nil || read != total {
		return nil, err
	}
	return sums, nil
}

// addToSums does the work of Split for one segment.
func addToSums(ctx context.Context, v *logdir.View, log Log, bounds []int64, sums []Sum) error {
	begin := bounds[0]
	end := bounds[len(bounds)-1]
	if log.Next <= begin || log.Base >= end { // the base offsets of the next segment and of this one
		return nil
	}
	return log.scanFrom(ctx, v, begin, func(b *recordbatch.Batch) bool {
		if begin <= b.Offset && b.Offset < end {
			nextBound, _ := slices.BinarySearch(bounds, b.Offset+1)
			sums[nextBound-1].Add(batchSum(b))
		}
		return b.Offset < end
	})
}

// scanFrom passes the intact batches of a log to visit, until that returns false. It uses the index to begin shortly
// before an offset.
func (l Log) scanFrom(ctx context.Context, v *logdir.View, offset int64, visit func(*recordbatch.Batch) bool) error {
	f, size, err := l.Open()
	if err != nil {
		return err
	}
	defer f.Close()
	options := recordbatch.Options{File: l.Path, Base: l.Base, From: v.SegmentOf(l.Entry).Position(f, size, offset)}
	for b, err := range recordbatch.NewScanner(ratelimit.Until(ctx, f), size, options).Batches() {
		_, damaged := errors.AsType[*recordbatch.CorruptError](err)
		switch {
		case damaged: // the digest already lists the damage
		case err != nil:
			return fmt.Errorf("%s: %w", l.Path, err)
		case !visit(b):
			return nil
		}
	}
	return nil
}
