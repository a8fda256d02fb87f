package repair

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/replicas/digest"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/sanity"
)

// contents are sums of the batches that the check of each replica has read. They show
// where intact replicas may differ, without a second read.
type contents struct {
	mutex sync.Mutex
	cells map[string]*digest.Cells // by the path of the replica
}

func (c *contents) tap(p *logdir.Partition) sanity.Tap {
	cells := new(digest.Cells)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.cells[p.Path] = cells
	return func(_ string, chunk *recordbatch.Chunk, err error) bool {
		if err != nil {
			return true
		}
		defer chunk.Release()
		for i := range chunk.Items {
			if item := &chunk.Items[i]; item.Err == nil && item.Batch.Offset>>62 == 0 {
				cells.AddBatch(&item.Batch, 0)
			}
		}
		return true
	}
}

// doubts returns the offsets from an offset on that both replicas hold, with different sums.
func (c *contents) doubts(a, b *replica, from int64) inventory.Spans {
	x, y := c.cells[a.Path], c.cells[b.Path]
	if x == nil || y == nil {
		return nil
	}
	shift := max(x.Shift, y.Shift)
	x.Widen(shift)
	y.Widen(shift)
	heldA, heldB := a.Held(), b.Held()
	var spans []inventory.Span
	for i := x.First; i < x.First+int64(len(x.Sums)); i++ {
		cell := inventory.Span{First: i << shift, Last: (i+1)<<shift - 1}
		if x.At(i) != y.At(i) && cell.First >= from && slices.Equal(heldA.Within(cell), heldB.Within(cell)) {
			spans = append(spans, heldA.Within(cell)...)
		}
	}
	return inventory.Union(spans...).Intersect(inventory.Between(0, min(a.Limit, b.Limit)))
}

// compareContents returns the decision about replicas whose intact batches differ, or nil.
func (p *partition) compareContents(ctx context.Context) (*Decision, error) {
	local := p.local()
	for i := 1; i < len(local) && p.prefer == nil; i++ {
		for _, o := range local[:i] {
			for _, span := range p.plan.contents.doubts(o, local[i], p.cleanedTo()) {
				err := p.checkSpan(ctx, o, span, o.within(ctx, span))
				if why, refused := errors.AsType[*refusal](err); !refused && err != nil {
					return nil, err
				} else if refused && why.kind == Conflict {
					return p.refused(o, why), nil
				}
			}
		}
	}
	return nil, nil
}
