package survey

import (
	"context"
	"iter"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file reads the intact batches of a replica, so that copies can be compared and merged. Damaged
// bytes are skipped, unless they can be corrected in memory with proof from the checksum (the option Heal).

// Batches are intact batches by rising offsets. Each is only valid until the next one is yielded. An error ends them.
type Batches = iter.Seq2[*intact.Entry, error]

// Log is a .log file that can be read on this machine.
type Log struct {
	logdir.Entry
	log     *intact.Log
	options intact.Options
	// regular means that all batches are intact and in order, apart from a damaged end. Reading from the middle then
	// gives the same batches as reading from the beginning.
	regular bool
	// last is its last batch, or the zero value if that is unknown.
	last batchPlace
}

// newLog prepares a segment for reading. next is the base offset of the following segment, or −1 for the
// last one. No checksum covers a batch's base offset, so the other files in dir, which may be nil, help to
// confirm the offsets.
func newLog(e logdir.Entry, next int64, dir *logdir.Partition, mayBeCompacted bool) *Log {
	log := intact.Logs([]logdir.Entry{e}, dir)[0]
	log.NextBaseOffset = next
	return &Log{Entry: e, log: log, options: intact.Options{Heal: true, MayBeCompacted: mayBeCompacted}}
}

// Next returns the base offset of the next segment, −1 for none.
func (l *Log) Next() int64 { return l.log.NextBaseOffset }

// Batches yields the intact batches of the log.
func (l *Log) Batches(ctx context.Context) Batches { return l.read(ctx, nil) }

// IsRegular reports whether the log is known to have no damage before its last intact batch.
func (l *Log) IsRegular() bool { return l.regular }

// BatchesNear is like Batches, but may skip batches that end before an offset.
func (l *Log) BatchesNear(ctx context.Context, offset int64) Batches {
	switch {
	case !l.regular:
		return l.Batches(ctx)
	case l.last.position > 0 && offset >= l.last.First: // a crash may have left no index
		return l.batchesFrom(ctx, l.last.position)
	}
	options := l.options
	options.From = offset
	return intact.Read(ctx, []*intact.Log{l.log}, options)
}

func (l *Log) read(ctx context.Context, onMisfit func(*intact.Entry)) Batches {
	options := l.options
	options.OnMisfit = onMisfit
	return intact.Read(ctx, []*intact.Log{l.log}, options)
}

// batchesFrom yields the intact batches from the one at a position on.
func (l *Log) batchesFrom(ctx context.Context, position int64) Batches {
	options := l.options
	options.FromPosition = position
	return intact.Read(ctx, []*intact.Log{l.log}, options)
}

// Within yields the replica's available batches that have an offset in a span.
func (r *Replica) Within(ctx context.Context, span offsets.Span) Batches {
	// after returns the index of the first segment that begins above an offset.
	after := func(offset int64) int {
		return sort.Search(len(r.Segments), func(i int) bool { return r.Segments[i].Base > offset })
	}
	return func(yield func(*intact.Entry, error) bool) {
		for _, s := range r.Segments[max(0, after(span.First)-1):after(span.Last)] {
			log := r.Logs[s.Base]
			if log == nil || s.End <= span.First {
				continue
			}
			for batch, err := range log.BatchesNear(ctx, span.First) {
				if err == nil && batch.Last < span.First {
					continue
				}
				past := err == nil && batch.First > span.Last
				if past || !yield(batch, err) {
					return
				}
			}
		}
	}
}
