package startup

import (
	"errors"
	"fmt"
	"math"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file simulates log recovery at broker startup. To recover a segment, the broker rereads it, rebuilds its
// indexes, and truncates it at the first invalid batch.
//
// A producers value models a ProducerStateManager. l.logProducers is the log's own, and each recovery of a segment gets
// a temporary one.

// recoverSegment recovers a segment, with the producer state before it
// (LogLoader.recoverSegment), and returns how many bytes were truncated. If the
// recovery throws an exception, that is the error, and the segment stays as the
// recovery left it.
func (l *load) recoverSegment(s *segment, reason string) (truncated int64, err error) {
	var p *producers // since 0.11
	if !l.options.Version.Before(0, 11) {
		if p, err = l.newProducers(); err != nil {
			return 0, err
		}
		if l.options.Version.Before(2) {
			err = p.rebuildBefore2(l.segments, l.options.LogStart, s.base)
		} else {
			// so the log is replayed even if there is no snapshot
			err = p.rebuild(l.segments, l.options.LogStart, s.base, afterCrash)
		}
		if err != nil {
			return 0, err
		}
	}
	result, rising, err := l.recoverFile(s, p)
	if err != nil {
		return 0, err
	}
	s.disordered = !rising    // if so, there may be records past the log end offset that the broker computes
	if result.Offset != nil { // the rebuilt .index; nil if not even an empty one could be created
		if err := l.resetIndexes(s, result, newBuiltIndex(result.Offset, s.base, offsetOrder(rising))); err != nil {
			return 0, err
		}
	}
	l.recordRecovery(s, result, reason)
	if f := result.Failure; f != nil {
		err := l.failureOnDisk(f, s.log.name, result.StopPosition)
		if failure, ok := errors.AsType[*Failure](err); ok && f.Class == classOffsetOverflow {
			return 0, errOverflow{failure, s} // the loader splits the segment and starts again
		}
		return 0, err
	}
	truncated = s.log.size - result.ValidBytes
	s.log.size = result.ValidBytes
	if p != nil {
		p.takeSnapshot()
		l.lastRecovered = p.state // the next segment's recovery continues from this state
	}
	return truncated, nil
}

// recoverFile runs LogSegment.recover, which also updates the producer state and the leader epoch cache. An exception
// that Kafka would throw is in result.Failure, not in err. rising reports whether the offsets rise from batch to
// batch, as in every intact log.
func (l *load) recoverFile(s *segment, p *producers) (result *logsegment.Result, rising bool, err error) {
	r, closeFile, err := l.open(s.log)
	if err != nil {
		return nil, false, err
	}
	defer closeFile()
	o := logsegment.Options{
		File: l.dir.abs(s.log.name), BaseOffset: s.base, Version: l.options.Version,
		Interval: l.options.Interval, MaxIndexSize: l.options.MaxIndexSize,
		Epochs: l.epochs,
	}
	if p != nil {
		o.Producers = p.state
	}
	rising = true
	last := int64(math.MinInt64)
	n := 0
	o.Visit = func(b *recordbatch.Batch) error {
		if b.BaseOffset() <= last || b.LastOffset() < b.BaseOffset() {
			rising = false
		}
		last = b.LastOffset()
		n++
		if n%1024 == 0 {
			return l.ctx.Err()
		}
		return nil
	}
	result, err = logsegment.Segment(r, s.log.size, o)
	if err != nil {
		return nil, false, fmt.Errorf("%s: %w", s.log.source, err)
	}
	return result, rising, nil
}

// resetIndexes sets the index files to the sizes that a recovery leaves. Only the .index also gets its new content,
// index, which later offset lookups use.
func (l *load) resetIndexes(s *segment, result *logsegment.Result, index *builtIndex) error {
	sizes := map[indexfile.Kind]int{indexfile.Offset: len(result.Offset.Bytes())}
	// Time is nil if segment.index.bytes has room for an offset entry (8 bytes), but not for a time entry (12).
	if result.Time != nil && !l.options.Version.Before(0, 10, 1) {
		sizes[indexfile.Time] = len(result.Time.Bytes())
	}
	for kind, size := range sizes {
		f, err := s.index(kind)
		if err != nil {
			return err
		}
		f.size = int64(size)
		f.source = "" // the content no longer comes from the disk
		if kind == indexfile.Offset {
			f.index = index
		}
	}
	txnSize := int64(len(result.Txn.Bytes()))
	name := s.name(extTxn)
	if txnSize > 0 || l.dir.has(name) {
		f := l.dir.create(name, txnSize) // returns the existing file, if there is one
		f.size = txnSize
		f.source = ""
	}
	return nil
}

// recoverLog recovers the segments that may not have been flushed to disk, and creates a segment if none is left
// (LogLoader.recoverLog). It returns the log end offset and the new recovery point.
func (l *load) recoverLog() (end, recoveryPoint int64, err error) {
	if !l.options.Clean {
		if err := l.recoverUnflushed(); err != nil {
			return 0, 0, err
		}
	}
	endFromSegments := false
	if len(l.segments) > 0 {
		if end, err = l.last().nextOffset(); err != nil {
			return 0, 0, err
		}
		endFromSegments = true
		if end < l.options.LogStart && !l.options.Version.Before(2, 2, 1) { // KAFKA-8306
			// The log ends below its start offset, so the broker deletes all segments. Their snapshots aren't
			// renamed. Since 2.8, it also rewrites leader-epoch-checkpoint as empty, and drops the producer
			// state with all snapshots (startAt).
			l.deleteSegments(l.segments, reasonBelowStart)
			l.segments = nil
			if !l.options.Version.Before(2, 8) {
				l.epochs = &leaderepoch.Cache{Written: true}
				l.logProducers.startAt(l.options.LogStart)
			}
			endFromSegments = false
		}
	}
	if len(l.segments) == 0 {
		base := l.options.LogStart
		if l.options.Version.Before(2, 2, 1) {
			base = 0
		}
		s, err := l.openSegment(base) // creates an empty .log
		if err != nil {
			return 0, 0, err
		}
		l.add(s)
		if end, err = s.nextOffset(); err != nil {
			return 0, 0, err
		}
	}
	// After a clean shutdown everything is flushed, so the recovery point moves up to the log end.
	if l.options.Clean && endFromSegments {
		return end, end, nil
	}
	return end, min(l.options.RecoveryPoint, end), nil
}

// recoverUnflushed recovers segment by segment until one is truncated; then it
// deletes all later ones.
func (l *load) recoverUnflushed() error {
	// These are the segment that contains the recovery point, and all later ones.
	unflushed := between(l.segments, l.options.RecoveryPoint, math.MaxInt64)
	for i, s := range unflushed {
		if l.options.Version.Before(0, 8, 1) && i+1 < len(unflushed) {
			continue // 0.8.0 recovers only the last one
		}
		truncated, err := l.recoverSegment(s, reasonUnflushed)
		if thrown, ok := errors.AsType[*Failure](err); ok && l.emptiesSegment(thrown) {
			truncated, err = s.truncateTo(s.base)
			if err == nil {
				l.recordEmptied(s, thrown)
			}
		}
		if err != nil {
			return err
		}
		if truncated == 0 {
			continue
		}
		if _, err := s.nextOffset(); err != nil { // the broker computes it for a log message, which can fail
			return err
		}
		later := unflushed[i+1:]
		l.segments = l.segments[:len(l.segments)-len(later)]
		l.deleteSegments(later, reasonAfterCut)
		for _, s := range later {
			l.markSnapshotDeleted(s.base)
		}
		return nil
	}
	return nil
}

// emptiesSegment reports whether an exception makes the loader drop the content of the
// segment and continue. Since 4.0 an IOException does this too.
func (l *load) emptiesSegment(thrown *Failure) bool {
	isIOException := thrown.Class == classIO || thrown.Class == "java.nio.file.NoSuchFileException"
	return thrown.Class == classInvalidOffset || isIOException && !l.options.Version.Before(4)
}

// deleteSegments renames the files of segments, so that they are deleted later
// (LogLoader.removeAndDeleteSegmentsAsync).
func (l *load) deleteSegments(segments []*segment, reason string) {
	for _, s := range segments {
		l.recordDeleted(s, reason)
		for _, ext := range l.exts() {
			l.dir.rename(s.name(ext), s.name(ext)+sufDeleted)
		}
	}
}

// markSnapshotDeleted renames the producer snapshot of a deleted segment, if the log's ProducerStateManager
// knows it and it still exists.
func (l *load) markSnapshotDeleted(base int64) {
	name := l.logProducers.snapshots.at(base)
	if name == "" || l.options.Version.Before(3) { // up to 2.8 it is deleted later, with the segment
		return
	}
	l.logProducers.snapshots.remove(base)
	if f := l.dir.files[name]; f != nil && f.origin != "" {
		l.recordDecision(Decision{File: l.dir.abs(f.origin), BaseOffset: base, Action: Remove,
			SizeBefore: f.size, Reason: reasonOfSegment})
	}
	l.dir.rename(name, name+sufDeleted)
}
