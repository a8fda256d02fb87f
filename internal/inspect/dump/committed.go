package dump

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/salvage"
)

type consumer = salvage.Consumer

// consume finds out what a read_committed consumer gets from a partition.
func (r *run) consume(v *logdir.View) error {
	c, err := salvage.Consume(r.ctx, r.store, v, r.ToOffset)
	if c == nil {
		return err
	}
	r.failed(err)
	for _, l := range c.Misplaced {
		r.sink.out.Note("note: %s: positions %d to %d are left out: %s", l.File, l.Position, l.EndPosition, l.Message)
	}
	if c.Last < r.ToOffset {
		r.sink.out.Note("note: %s: a consumer stops at offset %d, where a transaction is open; kafsck transactions shows it", v.Path, max(c.First, v.FirstBase(), c.Last+1))
	}
	r.consumer, r.consumed, r.served = c, v.Path, servedNames(v)
	return v.Unread()
}
