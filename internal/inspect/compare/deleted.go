package compare

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Records below a copy's log start offset are deleted, but stay in their segment until all of it is. Kafka doesn't keep
// them equal, because a leader forgets their epochs, and so never makes a follower truncate below that offset. This file
// leaves them out of the comparison. Below, a digit is a record of that leader epoch, and both copies are healthy:
//
//	former leader   0000|1111
//	leader          0011|1111
//	                    log start offset

// withoutDeleted removes each copy's deleted batches from the cells that differ. files has nil for a copy that is only
// a digest. Such a copy is compared completely, because only its log shows which batch has the log start offset.
func withoutDeleted(ctx context.Context, cells []cell, copies []*digest.Partition, files []*logdir.Partition) ([]cell, error) {
	if !slices.ContainsFunc(cells, cell.differs) {
		return cells, nil
	}
	deletedBelow, err := endsOfDeletedBatches(ctx, copies, files)
	if err != nil {
		return nil, err
	}
	isDeleted := func(m member) bool { return m.end <= deletedBelow[m.copy] }
	list := make([]cell, 0, len(cells))
	for _, c := range cells {
		parts := []cell{c}
		if bounds := c.boundsInside(deletedBelow); bounds != nil && c.differs() {
			if parts, err = c.split(ctx, files, bounds...); err != nil {
				return nil, err
			}
		}
		for _, part := range parts {
			part.copies = slices.DeleteFunc(slices.Clone(part.copies), isDeleted)
			list = append(list, part)
		}
	}
	return list, nil
}

// endsOfDeletedBatches returns for each copy the offset below which its batches are known to be deleted, or 0.
func endsOfDeletedBatches(ctx context.Context, copies []*digest.Partition, files []*logdir.Partition) (ends []int64, err error) {
	ends = make([]int64, len(copies))
	for i, c := range copies {
		if files[i] == nil || c.LogStart <= c.Start {
			continue
		}
		if ends[i], err = digest.EndOfDeletedBatches(ctx, files[i], c.LogStart); err != nil {
			return nil, err
		}
	}
	return ends, nil
}

// boundsInside takes one offset for each copy, and returns those that divide their copy's part of the cell.
func (c cell) boundsInside(byCopy []int64) (bounds []int64) {
	for _, m := range c.copies {
		if bound := byCopy[m.copy]; m.begin < bound && bound < m.end {
			bounds = append(bounds, bound)
		}
	}
	return bounds
}

func (c cell) differs() bool {
	_, differ := c.compare()
	return differ
}
