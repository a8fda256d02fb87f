package dump

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/broker/isolation"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// consumer is what a read_committed consumer gets from a partition.
type consumer struct {
	isolation.Outcomes
	partition   string
	logs        map[string]bool // by name
	first, last int64
}

// consume reads the markers of a partition. It begins at the first log, since any open
// transaction stops a consumer, and goes on past ToOffset until all is decided.
func (r *run) consume(v *logdir.View) error {
	c := &consumer{partition: v.Path, logs: map[string]bool{}}
	c.LogStart = r.store.Bounds(v.Partition).LogStart
	for _, log := range v.Logs() {
		c.logs[log.Name] = true
	}
	if starts := v.LogDir().Checkpoint(logdir.KindLogStarts); !starts.OK() && !starts.Absent() {
		r.failed(fmt.Errorf("the log start is unknown, so deleted records may be shown: %w", starts.Err))
	}
	gapIsLoss := sync.OnceValue(func() bool { return r.store.Config(v.Partition).Policy() == evidence.PolicyDelete })
	end, damaged := v.FirstBase(), false
	c.resume(v, end)
	for b, err := range v.Batches(logdir.ScanOptions{}) {
		if _, damage := errors.AsType[*recordbatch.CorruptError](err); damage {
			damaged = true // at the end, a start cuts it off, and the transactions stay open
			continue
		} else if err != nil {
			return err
		}
		if b.BaseOffset() > end && !c.Settled(end) && (damaged || gapIsLoss()) {
			c.Lose(end)
		}
		c.Add(b)
		damaged = false
		if end = max(end, b.LastOffset()+1); end > r.ToOffset && c.Settled(r.ToOffset) {
			break
		}
	}
	if c.first, c.last = c.Range(); c.last < r.ToOffset {
		r.sink.out.Note("note: %s: a consumer stops at offset %d, where a transaction is open; kafsck transactions shows it", v.Path, max(c.first, c.last+1))
	}
	c.last, r.consumer = min(c.last, end-1), c // a running broker may append more
	return v.Unread()
}

// resume opens the transactions whose beginning retention has removed. Like a broker, it
// ignores a damaged snapshot.
func (c *consumer) resume(v *logdir.View, first int64) {
	i := slices.IndexFunc(v.Snapshots, func(e logdir.Entry) bool { return e.File.BaseOffset >= first })
	if i < 0 || first == 0 {
		return
	}
	for _, p := range logdir.Parse(&v.Snapshots[i], statefile.ReadProducerSnapshot).Value.Entries {
		if p.InTransaction() && p.CurrentTxnFirstOffset < first {
			c.Begin(p.ProducerID, p.CurrentTxnFirstOffset)
		}
	}
}

// gets reports whether a batch may have records for the consumer; nil gets all.
func (c *consumer) gets(b *recordbatch.Batch) bool {
	return c == nil || b.Valid() && b.LastOffset() >= c.first && b.LastOffset() <= c.last && !c.Hides(b)
}

// doubts reports whether the marker of a batch may be lost.
func (c *consumer) doubts(b *recordbatch.Batch) bool { return c != nil && c.Aborted(b) == nil }
