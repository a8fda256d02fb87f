package digest

import "github.com/kafsck/kafsck/recordbatch"

// Cells are checksums of a log by which replicas are compared, one for each range of 2^Shift
// offsets (a cell). Sums[i] is the sum for the offsets from (First+i)·2^Shift on. For example, with Shift 10 and
// First 3, Sums[0] covers the batches whose headers have the offsets 3072 to 4095.
//
// A Sum has a number of batches, N, and sums of their hashes. Sums can be added in any order, so two
// neighbouring cells can be merged into a wider one without reading the log again.
type Cells struct {
	Shift uint8
	First int64
	Sums  []Sum
}

const (
	// cellsAtLeast is how many cells any partition may have, however small.
	cellsAtLeast = 32
	// bytesPerCell is the log size for which one more cell is allowed.
	bytesPerCell = 128 << 20
)

// mostCells returns how many cells a log with this size in bytes may have.
func mostCells(bytes int64) int64 { return cellsAtLeast + bytes/bytesPerCell }

// AddBatch adds a batch to the sum of its cell, and returns the batch's own sum. bytes is the size of
// the log, which limits the number of cells.
func (c *Cells) AddBatch(b *recordbatch.Batch, bytes int64) Sum {
	s := batchSum(b)
	c.add(b.Offset, s, mostCells(bytes))
	return s
}

// AddBatchInto is AddBatch for sums that aren't stored, whose owner chooses the limit on the cells.
func (c *Cells) AddBatchInto(b *recordbatch.Batch, cells int64) {
	c.add(b.Offset, batchSum(b), max(cells, cellsAtLeast))
}

// add adds a sum to the cell of an offset. If that would need more than maxCells cells, it widens the
// cells first.
func (c *Cells) add(offset int64, s Sum, maxCells int64) {
	if len(c.Sums) == 0 {
		c.First = offset >> c.Shift
	}
	for c.countWith(offset) > maxCells {
		c.Widen(c.Shift + 1)
	}
	i := offset >> c.Shift
	if i < c.First {
		c.Sums = append(make([]Sum, c.First-i), c.Sums...)
		c.First = i
	}
	if n := i - c.First + 1; n > int64(len(c.Sums)) {
		c.Sums = append(c.Sums, make([]Sum, n-int64(len(c.Sums)))...)
	}
	c.Sums[i-c.First].Add(s)
}

// countWith returns how many cells there would be after adding an offset.
func (c *Cells) countWith(offset int64) int64 {
	i := offset >> c.Shift
	return max(c.First+int64(len(c.Sums)), i+1) - min(c.First, i)
}

// Widen widens the cells to 2^shift offsets, which must not be less than now.
func (c *Cells) Widen(shift uint8) {
	by := shift - c.Shift
	if by == 0 {
		return
	}
	first := c.First >> by
	n := 0
	for i, s := range c.Sums {
		at := int((c.First+int64(i))>>by - first)
		if at >= n {
			c.Sums[at] = s // merging in place is safe, because at <= i
			n = at + 1
		} else {
			c.Sums[at].Add(s)
		}
	}
	c.Shift = shift
	c.First = first
	c.Sums = c.Sums[:n]
}

// Add adds the cells of another part of the same log. most limits the number of cells.
func (c *Cells) Add(o Cells, most int64) {
	if c.Shift < o.Shift {
		c.Widen(o.Shift)
	}
	for i, s := range o.Sums {
		if s.N > 0 {
			c.add((o.First+int64(i))<<o.Shift, s, most)
		}
	}
}

// At returns the sum of the cell with this number.
func (c *Cells) At(i int64) Sum {
	if i < c.First || i-c.First >= int64(len(c.Sums)) {
		return Sum{}
	}
	return c.Sums[i-c.First]
}
