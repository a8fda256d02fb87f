package startup

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// Snapshot is a producer snapshot that the broker writes while it loads a log.
type Snapshot struct {
	Offset    int64
	Producers *producerstate.Saved
}

// Replay computes what the producer snapshots of a partition should contain, and returns them in
// Prediction.Snapshots. It simulates a startup after a crash with recovery point 0, so that the broker recovers
// every segment and writes new snapshots. Nothing on disk changes.
//
// The simulation ignores the existing snapshots, except those up to the first segment's base offset, because the
// log can't supply the state before that offset. Unlike in a broker's recovery, a transaction whose batches the
// cleaner has emptied doesn't become open again.
func Replay(ctx context.Context, p *logdir.Partition, o Options) (*Prediction, error) {
	o.Clean = false
	o.RecoveryPoint = 0
	o.replay = true // makes Partition, the simulation, apply the two rules above
	return Partition(ctx, p, o)
}

// forgetSnapshots removes the snapshots above the first segment's base offset from d, which is the simulation's
// in-memory model of the partition directory.
func (d *directory) forgetSnapshots() {
	var first int64
	for _, name := range d.names() {
		// thrown is the exception that a broker gets for a name that doesn't begin with a number.
		if base, thrown := offsetOf(name); thrown == nil && strings.HasSuffix(name, extLog) {
			first = base
			break
		}
	}
	for _, f := range d.snapshots.above(first) {
		d.remove(f.name)
	}
}

// writtenSnapshots returns the snapshots that the simulated broker wrote and didn't delete again, by offset. Only those
// files have their content in the field producers.
func (d *directory) writtenSnapshots() (all []Snapshot) {
	for _, f := range d.files {
		if offset, thrown := offsetOf(f.name); thrown == nil && f.producers != nil && strings.HasSuffix(f.name, extSnapshot) {
			all = append(all, Snapshot{offset, f.producers})
		}
	}
	slices.SortFunc(all, func(a, b Snapshot) int { return cmp.Compare(a.Offset, b.Offset) })
	return all
}
