package heal

import "github.com/kafsck/kafsck/recordbatch"

// budget limits the work that is spent on one damaged range, so that crafted input can't make the repair slow.
// Work is measured in bytes read. Damage that isn't reached before the budget runs out is left unchanged.
type budget struct {
	bytesLeft int64 // negative once the budget has run out
}

const (
	// baseBudget is what even the smallest damaged range may cost.
	baseBudget = 64 << 20
	// byteFlipCost is the cost of trying to flip each of the eight bits of one byte.
	byteFlipCost = 512
)

// newScanBudget returns the budget for looking at the positions in a damaged range where a batch may begin. Only a
// range with many false headers that declare large lengths needs more.
func newScanBudget(damagedBytes int) *budget {
	const perByte = 64
	return &budget{baseBudget + perByte*int64(damagedBytes)}
}

// newRepairBudget returns the budget for trying alternatives within batches: other lengths, other line endings and
// pairs of flipped bits. It is enough to flip every bit, even if every batch of the range is damaged.
func newRepairBudget(damagedBytes int) *budget {
	const perByte = 2 * byteFlipCost
	return &budget{baseBudget + perByte*int64(damagedBytes)}
}

// spend takes a cost from the budget, and reports whether there was enough.
func (b *budget) spend(cost int64) bool {
	b.bytesLeft -= cost
	return !b.exceeded()
}

func (b *budget) exceeded() bool { return b.bytesLeft < 0 }

// scanCost estimates how many bytes are read to look at the batch at the start of data. Four repairs each read it
// once: for its length or magic byte, a flipped bit, converted line endings, and single records. If data is short, all
// of it is also checksummed as one batch, in case the length field is wrong.
func scanCost(data []byte) int64 {
	n := recordbatch.HeaderSize
	if size, ok := declaredSize(data); ok {
		n = 4 * size
	}
	if len(data) <= maxRangeAsOneBatch {
		n += len(data)
	}
	return int64(n)
}
