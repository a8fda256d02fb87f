package rebuild

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/broker/producerstate"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/store"
)

// snapshots writes the producer snapshots that result from replaying all logs.
// They belong to the whole partition; the plan names its newest log.
func (run *partitionRun) snapshots(newest logdir.Segment) {
	w := &pendingSegment{plan: &Plan{Log: newest.Log.Path, BaseOffset: newest.BaseOffset, LogBytes: newest.Log.Size, Settings: run.settings}}
	run.group = append(run.group, w)
	if err := run.replay(w, newest.Log); err != nil {
		w.plan.Err = errors.Join(run.explainMissing(err), w.discard())
	}
}

// replay simulates a broker's recovery of the whole partition, and adds the snapshots that it would
// write to the plan of w.
func (run *partitionRun) replay(w *pendingSegment, newest *logdir.Entry) (err error) {
	if w.source, err = openSource(run.ctx, newest, run.o); err != nil {
		return err
	}
	defer w.source.Close()
	wrapped := store.Of(run.ctx, []*logdir.Target{{Partition: run.partition}}, store.Options{FSOptions: logdir.FSOptions{Reading: run.o.Reading}})
	o := startup.Options{Version: run.o.Version, Interval: run.settings.Interval, MaxIndexSize: run.settings.MaxIndexSize, LogStart: run.logStart}
	if run.o.Fit { // an index that outgrows segment.index.bytes must not fail the replay
		o.MaxIndexSize = math.MaxInt32
	}
	start, err := startup.Replay(run.ctx, wrapped.Targets()[0].Partition, o)
	switch {
	case err != nil:
		return err
	case !start.Loads:
		return fmt.Errorf("%s: %w: a broker does not load it: %w", start.Failure.File, ErrDamaged, start.Failure)
	case start.Lost.Any():
		return fmt.Errorf("%s: %w: a broker's recovery would cut off %d batches", run.partition.Path, ErrDamaged, start.Lost.Batches)
	}
	state := start.Producers
	w.plan.Files = make([]Index, len(start.Snapshots))
	for i, s := range start.Snapshots {
		state.Restore(s.Producers, s.Offset)
		x := &w.plan.Files[i]
		if err := x.snapshot(run.partition, filepath.Join(run.partition.Path, logdir.FileName(s.Offset, logdir.KindProducerSnapshot)), state); err != nil {
			return err
		}
		if run.o.OnlyDamaged && !x.Identical {
			if err := run.checkInPartition(w.plan, x); err != nil {
				return err
			}
			// At startup, a broker reads only the newest snapshot.
			isNeeded := x.Entries > 0 && i == len(start.Snapshots)-1
			if isMissing := x.Before == nil; isNeeded && isMissing {
				x.Damaged = true
			}
		}
		if err := run.writeFile(w, x); err != nil {
			return err
		}
		run.freeContent(x)
	}
	if !run.o.writes() {
		return run.noteChange(w.plan, w.source.unchanged())
	}
	return nil
}

// snapshot makes x the snapshot of a producer state. It compares the existing file entry by entry,
// because a broker writes the entries in any order.
func (x *Index) snapshot(p *logdir.Partition, path string, state *producerstate.State) error {
	content := state.File()
	sum := sha256.Sum256(content)
	*x = Index{File: path, Snapshot: true, Entries: state.Len(), Bytes: int64(len(content)), SHA256: hex.EncodeToString(sum[:]), content: content}
	f, size, err := p.OpenFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	x.Before = &Before{Bytes: size}
	var same []int64 // the ids of the producers whose old entry equals the new one
	_, err = statefile.ScanProducerSnapshot(f, size, func(old statefile.ProducerEntry) error {
		if e, ok := state.Producer(old.ProducerID); ok && e == old {
			same = append(same, e.ProducerID)
		}
		x.Before.Entries++
		return nil
	})
	if err != nil && statefile.Damage(err) == nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	slices.Sort(same)
	x.Identical = err == nil && x.Before.Entries == x.Entries && len(slices.Compact(same)) == x.Entries
	x.Before.SHA256, err = hashOf(f, size)
	return err
}
