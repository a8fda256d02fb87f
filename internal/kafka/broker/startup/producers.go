package startup

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file simulates how a starting broker rebuilds the producer state: it loads the newest valid .snapshot, replays
// the later batches, and writes new snapshots. The end offset of a state is the offset up to which it reflects the log
// (Kafka's mapEndOffset).

// producers models Kafka's ProducerStateManager: the state, and the snapshots that it knows. The
// loader has one for the log and creates another for each recovery of a segment. They share the
// directory, so one can delete a snapshot that another still lists.
type producers struct {
	l         *load // the simulated loading of the partition
	state     *producerstate.State
	snapshots *snapshots
	lastSnap  int64 // offset of the last snapshot loaded or taken
	// unreplicated is the smallest first offset of the transactions whose markers are at or past the log end, or
	// math.MaxInt64. The high watermark never reaches such a marker, so the transaction still holds back the last
	// stable offset.
	unreplicated int64
}

// newProducers returns the manager for one recovery. Nobody else changes the
// snapshots meanwhile, so it uses the directory's current list.
func (l *load) newProducers() (p *producers, err error) {
	p = &producers{l: l, state: producerstate.New(l.options.Version, 0), unreplicated: math.MaxInt64}
	p.state.Partition = l.partition
	// In a broker, even a batch that compaction has emptied opens a transaction. The replay option turns that off, for
	// callers that want the state that the log implies instead of a prediction of the broker's.
	p.state.IgnoresEmptied = l.options.replay
	p.snapshots, err = l.listSnapshots()
	return p, err
}

// cacheSnapshotList gives the manager its own copy of the current list of snapshots. Since 2.8, Kafka's manager keeps
// such a list, and doesn't notice the snapshots that recoveries write or delete later. Earlier releases list
// the directory each time, so for them the manager goes on sharing the directory's list.
func (p *producers) cacheSnapshotList() error {
	if p.l.options.Version.Before(2, 8) {
		return nil
	}
	now, err := p.l.listSnapshots()
	if err == nil {
		p.snapshots = now.clone()
	}
	return err
}

// remove deletes a snapshot. reason is the code with which the prediction explains the deletion.
func (p *producers) remove(f snapshot, reason string) {
	p.snapshots.remove(f.offset)
	p.l.removeFile(f.name, reason)
}

// takeSnapshot writes a snapshot, unless nothing was appended since the last one.
func (p *producers) takeSnapshot() {
	end := p.state.EndOffset()
	if end <= p.lastSnap {
		return
	}
	name := fileName(end, extSnapshot)
	saved := p.state.Save()
	const headerSize, entrySize = 10, 46
	p.l.dir.put(&file{name: name, size: headerSize + entrySize*int64(saved.Len()), producers: saved})
	p.snapshots.put(end, name)
	p.lastSnap = end
}

// loadSnapshot loads the newest valid snapshot, and deletes invalid ones
// (ProducerStateManager.loadFromSnapshot).
func (p *producers) loadSnapshot(logStart int64) error {
	for {
		newest, found := p.snapshots.newest()
		if !found {
			break
		}
		f := p.l.dir.files[newest.name]
		if f == nil {
			// It was listed but no longer exists: reading it fails.
			return throw("java.nio.file.NoSuchFileException", "%s", p.l.dir.abs(newest.name))
		}
		p.lastSnap = newest.offset
		if f.source == "" {
			// The simulation wrote this snapshot, so it has no source on disk, and its content is in memory. If the
			// state after the previous recovery still equals that content (Holds), reuse it, so that Restore needn't
			// rebuild the table.
			if s := p.l.lastRecovered; s != nil && s.Holds(f.producers) {
				p.state = s
				p.l.lastRecovered = nil
			}
			p.state.Restore(f.producers, newest.offset)
			return nil
		}
		snapshot, err := parse(p.l, f, statefile.ReadProducerSnapshot)
		// Only a fault in the content counts as corrupt. A read error, or a file that is too large for kafsck,
		// ends the simulation instead.
		if statefile.Damage(err) != nil {
			p.remove(newest, reasonCorruptSnapshot)
			continue
		}
		if _, tooLarge := errors.AsType[limit.Error](err); tooLarge {
			return fmt.Errorf("%s: %w", p.l.dir.abs(newest.name), err)
		}
		if err == nil {
			p.state.Load(snapshot.Entries, newest.offset)
			// This is the existing file from which the producer state starts.
			p.l.prediction.TrustedSnapshot = SnapshotFile{Path: p.l.dir.abs(newest.name), Offset: newest.offset}
		}
		return err
	}
	p.state.Reset(logStart)
	p.lastSnap = logStart
	p.l.prediction.TrustedSnapshot = SnapshotFile{}
	return nil
}

// truncateAndReload deletes the snapshots at or below logStart and those above logEnd, and loads the newest one that
// is left. Before a segment is recovered, logEnd is its base offset, so all later snapshots are deleted.
func (p *producers) truncateAndReload(logStart, logEnd int64) error {
	for _, f := range p.snapshots.upTo(min(logStart, logEnd)) {
		p.remove(f, "snapshot-at-log-start")
	}
	for _, f := range p.snapshots.above(logEnd) {
		p.remove(f, reasonRecovered)
	}
	if logEnd != p.state.EndOffset() {
		return p.loadSnapshot(logStart)
	}
	// The state already ends where the log does, so nothing is loaded.
	if p.state.EndOffset() < logStart {
		p.state.SetEndOffset(logStart)
	}
	p.lastSnap = logStart
	if newest, found := p.snapshots.newest(); found {
		p.lastSnap = newest.offset
	}
	return nil
}

// startAt drops the state and all snapshots
// (ProducerStateManager.truncateFullyAndStartAt).
func (p *producers) startAt(offset int64) {
	for _, f := range p.snapshots.all() {
		p.remove(f, "log-end-below-log-start")
	}
	p.state.Reset(offset)
	p.lastSnap = 0
}

// removeStray deletes the snapshots whose offset isn't the base offset of a segment. It keeps the newest of
// them if it is after the base offset of the last segment, because a clean shutdown writes such a snapshot.
func (p *producers) removeStray(segments []*segment) error {
	if p.l.options.Version.Before(2, 8) {
		return nil // this release keeps them all
	}
	if err := p.cacheSnapshotList(); err != nil {
		return err
	}
	bases := make(map[int64]bool, len(segments))
	for _, s := range segments {
		bases[s.base] = true
	}
	var stray snapshot
	for _, f := range p.snapshots.all() {
		if bases[f.offset] {
			continue
		}
		if stray.name != "" {
			p.remove(stray, "snapshot-stray")
		}
		stray = f
	}
	if stray.name != "" && len(segments) > 0 && stray.offset < segments[len(segments)-1].base {
		p.remove(stray, "snapshot-stray")
	}
	return nil
}

// shutdown says how the broker has stopped.
type shutdown bool

const (
	afterCleanShutdown shutdown = true
	afterCrash         shutdown = false
)

// rebuild updates the state to the offset end (UnifiedLog.rebuildProducerState).
func (p *producers) rebuild(segments []*segment, logStart, end int64, stopped shutdown) error {
	// Before 2.0, a broker takes a snapshot before each segment that it replays, and none at the end.
	before20 := p.l.options.Version.Before(2)
	var snapshotOffsets []int64 // the base offsets of the last two segments, and the log end
	for _, s := range segments[max(0, len(segments)-2):] {
		snapshotOffsets = append(snapshotOffsets, s.base)
	}
	snapshotOffsets = append(snapshotOffsets, end)
	if p.snapshots.len() == 0 && stopped == afterCleanShutdown {
		// After a clean shutdown without any snapshot, a broker assumes that there are no producers.
		// If the log isn't empty, record that the broker skips it, and so forgets any producers in it.
		p.l.prediction.Forgotten.NotReplayed = end > logStart
		for _, offset := range snapshotOffsets {
			p.state.SetEndOffset(offset)
			p.takeSnapshot()
		}
		return nil
	}
	nothingToReplay := p.state.Len() == 0 && p.state.EndOffset() >= end
	if err := p.truncateAndReload(logStart, end); err != nil {
		return err
	}
	if end > p.state.EndOffset() && !nothingToReplay {
		for _, s := range between(segments, p.state.EndOffset(), end) {
			start := max(s.base, p.state.EndOffset(), logStart)
			p.state.SetEndOffset(start)
			if before20 || slices.Contains(snapshotOffsets, s.base) {
				p.takeSnapshot()
			}
			// Replay to the end of the file, or only up to the batch with the offset end.
			to := s.log.size
			containsEnd := floor(segments, end) == s
			if p.l.options.Version.Before(2, 8) || containsEnd { // older releases search every segment for end
				position, found, err := s.translateOffset(end)
				if err != nil {
					return err
				}
				if found {
					to = position
				}
			}
			if err := p.replay(s, start, to, end); err != nil {
				return err
			}
		}
	}
	p.state.SetEndOffset(end)
	if !before20 {
		p.takeSnapshot()
	}
	return nil
}

// rebuildBefore2 updates the state to the start of a segment that is going to be
// recovered, in releases before 2.0 (Log.recoverSegment). base is the base offset of that segment. If the state
// begins in a later segment, as it does when the log start offset is there, Kafka throws "inconsistent range".
func (p *producers) rebuildBefore2(segments []*segment, logStart, base int64) error {
	if err := p.truncateAndReload(logStart, base); err != nil {
		return err
	}
	from := p.state.EndOffset()
	if s := floor(segments, from); s != nil && s.base > base {
		return throw(classIllegalArg, "inconsistent range")
	}
	for _, s := range between(segments, from, base) {
		if err := p.replay(s, max(s.base, p.state.EndOffset()), s.log.size, base); err != nil {
			return err
		}
	}
	p.state.SetEndOffset(base)
	if !p.l.options.Version.Before(1) {
		p.takeSnapshot()
	}
	return nil
}

// replay applies the batches of a segment to the state, from the batch with offset up to the byte position to.
// end is the offset up to which the caller is rebuilding the state; a transaction whose marker is at or past it
// is noted in p.unreplicated. replay verifies no checksums, and leaves the state's end offset as it was.
func (p *producers) replay(s *segment, offset, to, end int64) error {
	from, found, err := s.translateOffset(offset)
	if err != nil || !found {
		return err
	}
	if from > to {
		return s.l.failureOnDisk(throw(classIllegalArg, "Invalid size: %d in read from %s", to-from, s), s.log.name, from)
	}
	before := p.state.EndOffset()
	err = s.walk(from, to, func(h *logsegment.Headers, b *recordbatch.Batch) (bool, error) {
		if b.IsLegacy() || b.ProducerID < 0 {
			return true, nil // the batch has no producer; true continues the walk
		}
		if b.IsControl() { // walk only reads headers, but the type of a marker is in its record
			if err := h.Load(); err != nil {
				return false, err
			}
		}
		outcome, err := p.state.Append(b)
		if outcome.Completed && outcome.Txn.LastOffset >= end {
			p.unreplicated = min(p.unreplicated, outcome.Txn.FirstOffset)
		}
		return true, err
	})
	p.state.SetEndOffset(before)
	return err
}

// between returns the segments from the one that contains offset from up to
// those below offset to (LogSegments.values).
func between(segments []*segment, from, to int64) []*segment {
	first, found := search(segments, from)
	if !found {
		first = max(0, first-1)
	}
	last, _ := search(segments, to)
	return segments[first:max(first, last)]
}

// floor returns the segment with the largest base offset up to offset, or nil.
func floor(segments []*segment, offset int64) *segment {
	i, found := search(segments, offset)
	switch {
	case found:
		return segments[i]
	case i > 0:
		return segments[i-1]
	}
	return nil
}

// search returns the index of a base offset in the segments, or where it would
// be inserted.
func search(segments []*segment, base int64) (at int, found bool) {
	return slices.BinarySearchFunc(segments, base, func(s *segment, base int64) int { return cmp.Compare(s.base, base) })
}
