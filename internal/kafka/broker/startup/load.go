package startup

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file has the main sequence of the simulated startup of one partition.

// load simulates a broker loading one partition (LogLoader, UnifiedLog.create). It applies the
// broker's steps to dir, an in-memory model of the directory, and records the outcome in the
// Prediction.
type load struct {
	ctx       context.Context
	options   Options
	view      *logdir.View // opens the files
	partition string       // name used in Kafka's messages
	deleting  bool         // the directory is marked for deletion
	// deletedBelow is options.LogStart if kafsck believes it, and otherwise 0. The records below it are no loss.
	deletedBelow int64

	dir          *directory
	segments     []*segment         // by base offset
	epochs       *leaderepoch.Cache // nil before Kafka 0.11
	logProducers *producers         // the log's ProducerStateManager; each recovery of a segment has its own
	// lastRecovered is the state after the last recovery of a segment. The next
	// recovery continues from it, through the snapshot written in between.
	lastRecovered *producerstate.State
	splits        int // how many segments have been split
	decompressor  recordbatch.Decompressor

	prediction *Prediction
	logs       map[string]*logDecision // what happens to each .log, by its original name
}

// errEndless means that the simulation has given up after too many splits, so the outcome is unknown.
var errEndless = errors.New("the broker would split segments without end because of their offsets: the result can't be predicted")

// errOverflow is LogSegmentOffsetOverflowException, which makes the loader
// split the segment and start again.
type errOverflow struct {
	*Failure
	segment *segment
}

func (e errOverflow) Unwrap() error { return e.Failure }

// run performs all steps in the broker's order. Its error is an exception of
// the broker, which is an *indexfile.KafkaError, or the reason why the outcome
// can't be determined.
func (l *load) run() error {
	if err := l.readEpochs(); err != nil {
		return err
	}
	var err error
	if l.logProducers, err = l.newProducers(); err == nil {
		// Since Kafka 2.8, the log's ProducerStateManager lists the snapshot files once, and doesn't notice those that
		// the recovery of a segment later writes or deletes.
		err = l.logProducers.cacheSnapshotList()
	}
	if err != nil {
		return err
	}
	if l.options.Version.Before(3) {
		err = l.openLogBefore3()
	} else {
		err = l.openLog()
	}
	if err != nil {
		return err
	}
	var end, recoveryPoint int64
	if l.deleting { // a log that is marked for deletion isn't recovered, so both stay 0
		if len(l.segments) == 0 {
			s, err := l.openSegment(0) // creates an empty .log
			if err != nil {
				return err
			}
			l.add(s)
		}
	} else {
		// After an unclean shutdown, this recovers the unflushed segments. It always leaves at least one segment.
		recoverLog := func() (err error) {
			end, recoveryPoint, err = l.recoverLog()
			return err
		}
		if err := l.retryAfterSplits(recoverLog); err != nil {
			return err
		}
		// The broker extends the indexes of the active segment to their full size (LogSegment.resizeIndexes).
		if err := l.growIndexes(l.last()); err != nil {
			return err
		}
		// Releases before 0.9 check all indexes once more at the end.
		if l.options.Version.Before(0, 9) {
			if err := l.checkIndexes08(); err != nil {
				return err
			}
		}
	}
	return l.finish(end, recoveryPoint)
}

// openLog handles leftover files and opens the segments, since 3.0.
// openLogBefore3 does the same for earlier releases.
func (l *load) openLog() error {
	swaps, err := l.removeTemporary()
	if err != nil {
		return err
	}
	if err := l.completeSwaps(swaps); err != nil {
		return err
	}
	return l.retryAfterSplits(l.loadSegments)
}

// finish determines the log start offset, trims the leader epochs to the log, and rebuilds the producer state. end
// is the log end offset.
func (l *load) finish(end, recoveryPoint int64) error {
	first := l.segments[0].base
	start := max(l.options.LogStart, first)
	// With remote storage, the log can begin before its first local segment.
	if l.options.Tiered {
		start = l.options.LogStart
	}
	if l.epochs != nil {
		l.epochs.TruncateFromEnd(end)
		l.epochs.TruncateFromStart(l.options.LogStart)
	}
	if l.options.Version.Before(0, 11) { // these releases have no producer state
		return l.recordOutcome(start, end, recoveryPoint)
	}
	// Delete the snapshots that belong to no segment, then load the newest one and replay the log after it.
	if err := l.logProducers.removeStray(l.segments); err != nil {
		return err
	}
	if err := l.logProducers.rebuild(l.segments, start, end, shutdown(l.options.Clean)); err != nil {
		return err
	}
	return l.recordOutcome(start, end, recoveryPoint)
}

// recordOutcome stores the offsets and the producer state in the prediction. It also performs the last two steps of
// UnifiedLog, either of which can still fail: finding the first unstable offset, and reading the topic id.
func (l *load) recordOutcome(start, end, recoveryPoint int64) error {
	l.prediction.LogStart = start
	l.prediction.LogEnd = end
	l.prediction.LastStable = end
	l.prediction.RecoveryPoint = max(recoveryPoint, start)
	l.prediction.Producers = l.logProducers.state
	l.prediction.Open = l.logProducers.state.OpenTransactions()
	first, open := l.logProducers.state.FirstUndecidedOffset()
	if !open {
		first = math.MaxInt64
	}
	// A transaction also stays unstable if its marker is at or past the log end.
	first = min(first, l.logProducers.unreplicated)
	if first < math.MaxInt64 {
		var err error
		if l.prediction.LastStable, err = l.findBatch(max(first, start), end); err != nil {
			return err
		}
	}
	return l.readTopicID()
}

// MetadataTopicID is Uuid.METADATA_TOPIC_ID.
var MetadataTopicID = statefile.UUID{15: 1}

// readTopicID reads partition.metadata (UnifiedLog.initializeTopicId). Releases
// up to 3.6 know only one version of it.
func (l *load) readTopicID() error {
	f := l.dir.files[metadataName]
	if f == nil || l.options.Version.Before(2, 8) {
		return nil
	}
	read := l.view.PartitionMetadata()
	m := read.Value
	err := read.Err
	path := l.dir.abs(f.name)
	if err == nil && m.Version > 0 && l.options.Version.Before(3, 7) {
		err = &indexfile.KafkaError{Class: classIO, Message: fmt.Sprintf("Unrecognized version of partition metadata file (%s): %d", path, m.Version)}
	}
	isMetadataLog := l.prediction.Metadata
	if err == nil && isMetadataLog && m.TopicID != MetadataTopicID {
		err = throw(classTopicID, "Tried to assign topic ID %s to log for topic partition %s,but log already contained topic ID %s", MetadataTopicID, l.partition, m.TopicID)
	}
	// Turn a fault into the exception that this release throws, and name the file in it.
	return l.failureOnDisk(l.asStorageException(thrownBy(err, path), path), f.name, noPosition)
}

// findBatch makes the read with which a broker finds the first unstable offset
// (UnifiedLog.maybeConvertToOffsetMetadata). It returns the offset of the batch
// that contains the offset, or of the next one.
func (l *load) findBatch(offset, end int64) (int64, error) {
	s := floor(l.segments, offset)
	if l.options.Version.Before(2, 4) { // Log.updateFirstUnstableOffset reads only that segment
		if s != nil {
			if _, found, err := s.translateOffset(offset); err != nil || found {
				return offset, err
			}
		}
		return 0, throw(classNullPointer, "")
	}
	if offset > end || s == nil {
		if !l.options.Version.Before(3, 8) {
			return end, nil
		}
		return 0, throw(classOutOfRange, "Received request for offset %d for partition %s, but we only have log segments upto %d.", offset, l.partition, end)
	}
	if offset == end {
		return end, nil
	}
	for _, s := range l.segments[slices.Index(l.segments, s):] {
		position, found, err := s.translateOffset(offset)
		if err != nil {
			return 0, err
		}
		if found {
			err := s.walk(position, s.log.size, func(h *logsegment.Headers, b *recordbatch.Batch) (more bool, err error) {
				offset, err = h.BaseOffset(&s.l.decompressor)
				return false, err
			})
			return min(offset, end), err
		}
	}
	return end, nil
}

// add adds a segment. It replaces one with the same base offset.
func (l *load) add(s *segment) {
	at, found := search(l.segments, s.base)
	if found {
		l.segments[at] = s
		return
	}
	l.segments = slices.Insert(l.segments, at, s)
}

func (l *load) last() *segment { return l.segments[len(l.segments)-1] }

// retryAfterSplits repeats a step whenever a segment had to be split.
func (l *load) retryAfterSplits(step func() error) error {
	const mostSplits = 1000 // after that, the splitting is taken to be endless
	for {
		err := step()
		var overflow errOverflow
		if !errors.As(err, &overflow) {
			return err
		}
		l.splits++
		if l.splits > mostSplits {
			return errEndless
		}
		if err := l.split(overflow.segment); err != nil {
			return overflow.splitFailure(err)
		}
	}
}

// splitFailure returns the failure for a segment that has to be split, but whose split ended with err. If err is an
// exception that names no file yet, it gets the file and position of the batch that made the split necessary.
func (e errOverflow) splitFailure(err error) error {
	thrown, isThrown := errors.AsType[*indexfile.KafkaError](err)
	if _, hasFile := errors.AsType[*Failure](err); hasFile || !isThrown {
		return err
	}
	failure := *e.Failure
	failure.KafkaError = thrown
	return &failure
}

// partitionOf returns the name that a broker uses for the log of this
// directory.
func partitionOf(p *logdir.Partition) string {
	if p.HasName {
		return p.ParsedName.String()
	}
	return filepath.Base(p.Path)
}
