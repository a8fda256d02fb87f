package compare

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The checksums of a cell can't be compared if the copies begin or end at different offsets in it. This file splits
// such a cell at those offsets, and reads the logs again to get the checksums of the smaller cells:
//
//	copy 0   abcdefgh      ab|cde|fgh
//	copy 1   abcde         ab|cde|
//	copy 2     cdefgh        |cde|fgh

// splitInconclusive splits the cells whose checksums can't be compared. files has nil for a copy that is only a digest.
func splitInconclusive(ctx context.Context, cells []cell, files []*logdir.Partition) ([]cell, error) {
	hasFiles := func(m member) bool { return files[m.copy] != nil }
	list := make([]cell, 0, len(cells))
	for _, c := range cells {
		if !slices.ContainsFunc(c.copies, hasFiles) || !c.inconclusive() {
			list = append(list, c)
			continue
		}
		smaller, err := c.split(ctx, files)
		if err != nil {
			return nil, err
		}
		list = append(list, smaller...)
	}
	return list, nil
}

// inconclusive reports whether two copies have different checksums for ranges that overlap, but aren't equal.
func (c cell) inconclusive() bool {
	for i, a := range c.copies {
		for _, b := range c.copies[i+1:] {
			if a.part().Compare(b.part()) == digest.Inconclusive {
				return true
			}
		}
	}
	return false
}

func (m member) part() digest.Part {
	return digest.Part{Offsets: offsets.Between(m.begin, m.end), Sum: m.sum}
}

// split divides c where its copies begin and end, and at the offsets in alsoAt. If the checksum of a copy can't be split,
// the result includes c itself, so that this copy is still compared with those that cover the same offsets.
func (c cell) split(ctx context.Context, files []*logdir.Partition, alsoAt ...int64) ([]cell, error) {
	bounds := slices.Clone(alsoAt)
	for _, m := range c.copies {
		bounds = append(bounds, m.begin, m.end)
	}
	slices.Sort(bounds)
	bounds = slices.Compact(bounds)
	cells := make([]cell, len(bounds)-1)
	for i := range cells {
		cells[i] = cell{first: bounds[i], width: bounds[i+1] - bounds[i]}
	}
	allSplit := true
	for _, m := range c.copies {
		first := slices.Index(bounds, m.begin)
		own := bounds[first : slices.Index(bounds, m.end)+1]
		sums, err := m.split(ctx, files[m.copy], own)
		if err != nil {
			return nil, err
		}
		allSplit = allSplit && sums != nil
		for i, sum := range sums {
			cells[first+i].copies = append(cells[first+i].copies, member{m.copy, own[i], own[i+1], sum})
		}
	}
	if !allSplit {
		return slices.Concat(cells, []cell{c}), nil
	}
	return cells, nil
}

// split returns the copy's checksums between neighbouring bounds. It returns nil if the batches would have to be read
// again, but the copy is only a digest, or its batches have changed since they were first read.
func (m member) split(ctx context.Context, dir *logdir.Partition, bounds []int64) ([]digest.Sum, error) {
	switch {
	case len(bounds) == 2:
		return []digest.Sum{m.sum}, nil
	case dir == nil:
		return nil, nil
	}
	return digest.Split(ctx, dir, m.sum, bounds)
}
