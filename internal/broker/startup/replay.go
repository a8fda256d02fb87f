package startup

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/broker/producerstate"
	"github.com/kafsck/kafsck/internal/logdir"
)

// Snapshot is a producer snapshot that the broker writes while it loads a log.
type Snapshot struct {
	Offset    int64
	Producers *producerstate.Saved
}

// Replay computes what the producer snapshots of a partition should contain, by simulating a
// recovery of the whole log that ignores the existing snapshots. Only those up to the first
// segment's base offset are kept, because the log can't supply the state before it. Unlike in a
// broker's recovery, a transaction that the cleaner has emptied doesn't become open again.
func Replay(ctx context.Context, p *logdir.Partition, o Options) (*Prediction, error) {
	o.Clean = false
	o.RecoveryPoint = 0
	o.replay = true
	return Partition(ctx, p, o)
}

// forgetSnapshots removes the snapshots above the first segment.
func (d *directory) forgetSnapshots() {
	var first int64
	for _, name := range d.names() {
		if base, thrown := offsetOf(name); thrown == nil && strings.HasSuffix(name, extLog) {
			first = base
			break
		}
	}
	for _, f := range d.snapshots.above(first) {
		d.remove(f.name)
	}
}

// written returns the snapshots that the broker wrote and that remain.
func (d *directory) written() (all []Snapshot) {
	for _, f := range d.files {
		if offset, thrown := offsetOf(f.name); thrown == nil && f.producers != nil && strings.HasSuffix(f.name, extSnapshot) {
			all = append(all, Snapshot{offset, f.producers})
		}
	}
	slices.SortFunc(all, func(a, b Snapshot) int { return cmp.Compare(a.Offset, b.Offset) })
	return all
}
