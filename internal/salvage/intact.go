package salvage

import (
	"cmp"
	"context"
	"iter"
	"math"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// Kept is a batch that a checksum proves. It is valid until the next one.
type Kept struct {
	Batch                *recordbatch.Batch // its Position is that in the file
	First, Last, Records int64
	Healed               bool
	// StandsIn means that kafsck wrote it in place of lost batches. Any other batch at
	// these offsets is better.
	StandsIn bool
}

func (c *candidate) kept() Kept {
	return Kept{&c.batch, c.first, c.last, c.records, c.healed != nil, c.standsIn()}
}

// Intact yields what a salvage keeps of one log, by rising offsets. It heals what can be
// proved, and never rescues a part of a batch. next is the base offset of the next
// segment, or −1. If some bytes could not be read, that error comes last.
func Intact(ctx context.Context, log logdir.Entry, next int64) iter.Seq2[Kept, error] {
	return func(yield func(Kept, error) bool) {
		file := logOf(&log, 0)
		file.next = next
		replica := &Replica{Path: log.Path, partition: log.Partition(), divergence: math.MaxInt64}
		s := newStream(ctx, replica, []*logFile{file}, &Options{Heal: true, wholeBatches: true}, new(reporter))
		defer s.stop()
		for {
			c, err := s.next()
			if c == nil {
				if err = cmp.Or(err, s.failure); err != nil {
					yield(Kept{}, err)
				}
				return
			}
			more := next >= 0 && c.last >= next || yield(c.kept(), nil)
			if c.release(); !more {
				return
			}
		}
	}
}
