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
	pending recordbatch.Item
	next    recordbatch.Item // has only what the walk needs of the batch after pending
	fault   *finding.Finding
	// sawWrongMagic means that recovery has taken a batch with an unknown magic byte for one of format v2.
	sawWrongMagic bool
}

// newWalk returns a walk over the log that s reads.
func (run *partitionRun) newWalk(s *scan) *logcheck.Walk {
	return logcheck.NewWalk(run.ctx, logcheck.Log{
		Segment: logcheck.SegmentOf(s.segment.Log, run.partition), Reader: s.source, Size: s.source.size,
		MayBeCompacted: func() bool { return run.store.Compaction(run.partition).Possible() },
	})
}

func (run *partitionRun) newOrderCheck(s *scan) *orderCheck {
	return &orderCheck{walk: run.newWalk(s)}
}

const newestMagic = 2

// visit receives the batches of the log in order.
func (c *orderCheck) visit(b *recordbatch.Batch) error {
	c.sawWrongMagic = c.sawWrongMagic || b.Magic > newestMagic
	c.next.Batch.Offset = b.Offset
	c.next.Batch.Magic = b.Magic
	c.next.Batch.Attributes = b.Attributes
	c.checkPending(&c.next)
	c.pending.Batch = *b
	c.pending.Batch.Data = nil // it is only valid during this call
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
	if c.fault != nil || !c.pending.IsBatch() {
		return
	}
	if verdict := c.walk.Batch(&c.pending.Batch, next); verdict != nil {
		c.fault = verdict.Finding
	}
}

// findFirstFault stores in s the first fault of a damaged log. If a batch has wrong offsets, their
// value decides whether recovery stops at that batch, at a later one or not at all.
func (run *partitionRun) findFirstFault(s *scan) {
	for step, err := range run.newWalk(s).Steps() {
		switch {
		case err != nil:
			return
		case step.Damaged:
			s.damagedBytes = step.Finding
			return
		case step.Finding != nil:
			s.offsetFault = step.Finding
			return
		}
	}
}
