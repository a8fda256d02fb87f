package merge

import (
	"cmp"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/repair/inventory"
)

// chooseHistory takes the leader epochs of the copy that saw the latest leader, and
// finds where each other copy departs from them.
func (m *merger) chooseHistory() {
	authority := slices.MaxFunc(m.copies, func(a, b *Copy) int {
		return cmp.Or(cmp.Compare(a.Epochs.Latest(), b.Epochs.Latest()), trueFirst(a.EpochsInferred, b.EpochsInferred), cmp.Compare(a.End(), b.End()))
	})
	// A preferred copy that is only older says nothing against later leaders.
	if m.Prefer != nil && divergence(m.Prefer, authority, authority.Held()) < math.MaxInt64 {
		authority = m.Prefer
	}
	m.Epochs = authority.Epochs
	held := authority.Held()
	for _, c := range m.copies {
		c.Limit = math.MaxInt64
		if c != authority {
			c.Limit = divergence(c, authority, held)
		}
		committed := c.Limit < c.HighWatermark || c.Limit < c.End() && authority.End() == 0
		if committed && held.End() <= c.Limit && m.Prefer == nil && !m.AcceptLoss {
			m.Disputed = c
		}
	}
}

// divergence returns the offset from which c has batches of another history, or
// math.MaxInt64. It works backwards: two logs with the same epoch at one offset agree
// on all offsets before it (KIP-101). held are the offsets that the authority has.
func divergence(c, authority *Copy, held inventory.Spans) int64 {
	limit := int64(math.MaxInt64)
	for _, segment := range slices.Backward(c.Segments) {
		for _, run := range slices.Backward(segment.Runs) {
			right, known := authority.Epochs.At(run.Last)
			own, _ := c.Epochs.At(run.Last)
			switch {
			case !known || run.Epoch < 0 || run.Epoch == right:
				return limit
			case own == right && !c.EpochsInferred:
				return limit // the batch's epoch is damaged; no checksum covers it
			case run.Epoch > right && authority.EpochsInferred && held.Within(run.Span) == nil:
				return limit // the authority has lost the batches that would show this epoch
			}
			if epoch, end, _ := authority.Epochs.EndOffset(run.Epoch, math.MaxInt64); epoch == run.Epoch && run.First < end && end <= run.Last {
				return end
			}
			limit = run.First
		}
	}
	return limit
}

// trueFirst orders true before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
