package rebuild

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// orderCheck finds the first batch of a log whose offsets are out of place. No checksum covers
// the base offset of a batch, so a broker's recovery usually accepts it, and indexes it.
type orderCheck struct {
	// walk judges the offsets of each batch by comparing them with its neighbours.
	walk *logcheck.Walk
	// pending is the header of the latest batch, which is checked once the next header is known. At a
	// gap in the offsets, the walk needs both, and would otherwise read the next one from the file.
	pending *recordbatch.Item
	spare   *recordbatch.Item // takes turns with pending, so that each header is copied once
	fault   *finding.Finding
}

// newOrderCheck returns the check for the log that s reads, from position 0 on. The walk asks mayBeCompacted whether
// the partition's settings or files allow gaps in the offsets.
func (run *partitionRun) newOrderCheck(s *scan) *orderCheck {
	mayBeCompacted := func() bool { return run.store.Compaction(run.partition).Possible() }
	segment := logcheck.SegmentOf(s.segment.Log, run.partition)
	return &orderCheck{
		walk:    logcheck.NewWalk(segment, s.source, s.source.size, 0, mayBeCompacted),
		pending: new(recordbatch.Item),
		spare:   new(recordbatch.Item),
	}
}

// visit receives the batches of the log in order.
func (c *orderCheck) visit(b *recordbatch.Batch) error {
	next := c.spare
	next.Batch = *b
	next.Batch.Data = nil // it is only valid during this call
	c.checkPending(next)
	c.spare = c.pending
	c.pending = next
	return nil
}

// end checks the last batch, and returns the first fault in the log, or nil.
func (c *orderCheck) end() *finding.Finding {
	c.checkPending(nil)
	return c.fault
}

// checkPending checks the pending batch, given the one after it, which is nil at the end of the log. Before the first
// batch, pending is empty.
func (c *orderCheck) checkPending(next *recordbatch.Item) {
	if c.fault == nil && c.pending.IsBatch() {
		c.fault = c.walk.Batch(&c.pending.Batch, next)
	}
}
