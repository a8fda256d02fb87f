package rebuild

import (
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// orderCheck finds the first hole of a log while the model of a broker recovers it. No checksum covers
// the base offset of a batch, so a recovery usually accepts a wrong one, and indexes it.
type orderCheck struct {
	// walk judges the offsets of each batch by comparing them with its neighbours.
	walk *logcheck.Walk
	// pending is the header of the latest batch, which is checked once the next header is known. At a
	// gap in the offsets, the walk needs both, and would otherwise read the next one from the file.
	pending recordbatch.Item
	next    recordbatch.Item // has only what the walk needs of the batch after pending
}

func (run *partitionRun) newOrderCheck(s *scan) *orderCheck {
	return &orderCheck{walk: logcheck.NewWalk(run.ctx, logcheck.Log{
		Segment: logcheck.SegmentOf(s.segment.Log, run.partition), Reader: s.source, Size: s.source.size,
		MayBeCompacted: func() bool { return run.store.Compaction(run.partition).Possible() },
	})}
}

const newestMagic = 2

// visit receives the batches that the recovery keeps. Unlike the walk, a recovery takes a batch with an unknown magic
// byte for one of format v2, so the batches from such a one on are left to firstHole.
func (c *orderCheck) visit(b *recordbatch.Batch) error {
	if b.Magic > newestMagic || b.Position != c.pending.Batch.EndPosition() {
		return nil
	}
	c.next.Batch.Offset = b.Offset
	c.next.Batch.Magic = b.Magic
	c.next.Batch.Attributes = b.Attributes
	c.checkPending(&c.next)
	c.pending.Batch = *b
	c.pending.Batch.Data = nil // it is only valid during this call
	return nil
}

// checkPending checks the pending batch, given the one after it, which is nil if that is unknown. Before the first
// batch, pending is empty.
func (c *orderCheck) checkPending(next *recordbatch.Item) {
	if c.pending.IsBatch() && c.walk.Map().Holes == nil {
		c.walk.Batch(&c.pending.Batch, next)
	}
}

// firstHole returns the first hole of the log, or nil. If the recovery has stopped before any, it reads on from there.
func (c *orderCheck) firstHole() *logcheck.Hole {
	c.checkPending(nil)
	log := c.walk.Map()
	if log.Holes == nil {
		for _, err := range c.walk.StepsFrom(c.pending.Batch.EndPosition()) {
			if err != nil || log.Holes != nil {
				break
			}
		}
	}
	if log.Holes == nil {
		return nil
	}
	return &log.Holes[0]
}
