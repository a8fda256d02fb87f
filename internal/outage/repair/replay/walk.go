package replay

import (
	"context"
	"iter"
	"math"
)

// A repaired log (the result) is checked against the copies of the partition that it was made from (the inputs).
// This file reads them all side by side, so that the checks can compare their versions of each batch. A log is
// one of these copies, and its index is its number, 0 for the result. A batch's first and last are its offsets.

// maxLogs is how many logs fit into a set.
const maxLogs = 64

// logSet is a bit set of logs, by their index.
type logSet uint64

func (s logSet) has(l *log) bool { return s&(1<<l.index) != 0 }
func (s *logSet) add(l *log)     { *s |= 1 << l.index }

// row has the batches of all logs that end at one offset. Compaction preserves the last offset of
// a batch, so these are versions of the same batch.
type row struct {
	// last is the offset at which these batches end, and first the lowest offset at which one of them begins.
	first, last int64
	// heads has the next batch of each log, by its index. It may end at a later offset.
	heads [maxLogs]*batch
}

// batch returns a log's batch of this row, or nil.
func (s *row) batch(l *log) *batch {
	if b := s.heads[l.index]; b != nil && b.last == s.last {
		return b
	}
	return nil
}

// walk reads copies of a partition side by side, and calls visit for each offset at which a batch
// ends.
// The offsets rise, and the row is only valid during the call. For example, if log 0 has the batches 0-4 and
// 5-9, and log 1 only 5-9, the first row has a batch of log 0 alone, and the second has one of each.
func walk(ctx context.Context, logs []*log, visit func(*row) error) error {
	var pulls [maxLogs]func() (*batch, error, bool)
	for _, l := range logs {
		pull, stop := iter.Pull2(l.batches(ctx))
		defer stop()
		pulls[l.index] = pull
	}
	s := new(row)
	for started := false; ; started = true {
		next := int64(math.MaxInt64)
		for _, l := range logs {
			if !started || s.batch(l) != nil { // the log's head was used in the previous row
				b, err, _ := pulls[l.index]()
				if err != nil {
					return err
				}
				s.heads[l.index] = b
			}
			if b := s.heads[l.index]; b != nil {
				next = min(next, b.last)
			}
		}
		if next == math.MaxInt64 {
			return nil
		}
		s.first = next
		s.last = next
		for _, l := range logs {
			if b := s.batch(l); b != nil {
				s.first = min(s.first, b.first)
			}
		}
		if err := visit(s); err != nil {
			return err
		}
	}
}

// logs returns the repaired log and the copies that it is checked against.
func (t *checker) logs() []*log { return append([]*log{t.result}, t.inputs...) }
