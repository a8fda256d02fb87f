package logsegment

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/stream/blocks"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file simulates the recovery of one segment (LogSegment.recover): a broker rereads the .log,
// rebuilds the indexes, and truncates the log at the first invalid batch. Segment does that for a
// file. Start, Add and End do it for batches that the caller supplies. Nothing is written.
//
// A recovery can end early in two ways. At an invalid batch, the broker catches the exception, truncates the log and
// carries on. Any other exception makes the recovery fail; Recovery.fail records that in result.Failure. Neither is
// returned as a Go error.

// Rule selects whose indexes are built: those that a recovery rebuilds, or those that a leader writes while it
// appends the batches.
type Rule uint8

const (
	// Recover builds the indexes that LogSegment.recover builds.
	Recover Rule = iota
	// Append builds the indexes that a leader's LogSegment.append writes, if it appends each batch by itself and
	// isn't restarted before the segment is rolled or closed. They only differ from Recover before Kafka 3.7, where
	// the time index may point to the record with the largest timestamp, instead of the last record of its batch.
	Append
)

// maxMessageBytes is the default of max.message.bytes in the releases that
// apply it in a recovery, 0.8.1 to 0.10.2.
const maxMessageBytes = 1000012

// Options configure how a segment is recovered.
type Options struct {
	// File is the path of the .log in Kafka's messages and in errors.
	File       string
	BaseOffset int64
	Version    kafkaversion.Version
	Rule       Rule
	// Interval is index.interval.bytes, MaxIndexSize segment.index.bytes.
	Interval     int64
	MaxIndexSize int
	// Producers, if not nil, is the state before the segment. Segment updates
	// it to the state after the segment. Without it no transaction index is
	// built.
	Producers *producerstate.State
	// Epochs, if not nil, receives the leader epochs of the segment.
	Epochs *leaderepoch.Cache
	// Visit, if not nil, is called with each batch that the recovery keeps, before it is applied to Producers. The
	// batch is valid until Visit returns. An error ends the recovery and is returned.
	Visit func(*recordbatch.Batch) error
}

// Segment recovers size bytes of r. Its error is an error of reading the file;
// exceptions of Kafka are in the result.
func Segment(r io.ReaderAt, size int64, o Options) (*Result, error) {
	w := walker{r: r, end: size, file: o.File, version: o.Version, ahead: blocks.New(r, 0, size)}
	defer w.close()
	if !o.Version.Before(0, 8, 1) && o.Version.Before(0, 11) {
		w.maxMessage = maxMessageBytes
	}
	s := Start(o)
	s.checkSize(size)
	for s.result.Failure == nil {
		// w.header parses the next batch's header, and w.load reads the batch and verifies its checksum. caught is
		// the exception that Kafka would throw there. ok is false at the end of the file or at an incomplete
		// batch.
		ok, caught, err := w.header()
		if ok && err == nil {
			caught, err = w.load()
		}
		switch {
		case err != nil:
			return nil, err
		case caught != nil && !catches(caught):
			s.fail(w.position, caught)
		case !ok || caught != nil:
			s.result.recordStop(w.position, caught)
			return s.End()
		default:
			if more, err := s.Add(&w.batch); err != nil {
				return nil, err
			} else if !more {
				return s.End()
			}
			w.next()
		}
	}
	return &s.result, nil
}

// Recovery is a recovery that gets the batches of a segment one by one.
type Recovery struct {
	options      Options
	decoder      recordbatch.Decoder
	decompressor recordbatch.Decompressor
	result       Result
	position     int64 // of the latest batch
	lastIndexed  int64 // the position of the last batch that got an index entry
}

// Fills reports whether the indexes so far fill files of this size, so that a broker rolls
// the segment (LogSegment.shouldRoll).
func (s *Recovery) Fills(maxIndexSize int) bool {
	offsetIndexFull := s.result.Offset.Entries() >= maxIndexSize/indexfile.OffsetEntrySize
	// The time index keeps its last slot for the entry that is added when the segment rolls.
	return offsetIndexFull || s.result.Time.Entries() >= maxIndexSize/indexfile.TimeEntrySize-1
}

// FittingInterval returns an index.interval.bytes with which the indexes of a log surely fit into files of
// maxIndexSize bytes. It spreads the log over all but two slots of the time index, which has the larger entries.
func FittingInterval(logSize, maxIndexSize int64) int64 {
	return logSize / max(1, maxIndexSize/indexfile.TimeEntrySize-2)
}

// Start starts the recovery of a segment. If Kafka refuses the options, the recovery has already failed.
func Start(o Options) *Recovery {
	const noTimestamp = -1
	s := &Recovery{options: o, result: Result{Largest: Timestamp{noTimestamp, o.BaseOffset}, NextOffset: o.BaseOffset}}
	var err error
	if s.result.Offset, err = indexfile.NewOffsetBuilder(o.BaseOffset, o.MaxIndexSize); err == nil {
		s.result.Time, err = indexfile.NewTimeBuilder(o.BaseOffset, o.MaxIndexSize)
	}
	if err != nil {
		_ = s.recordException(err)
		return s
	}
	// Before 2.0, an offset that is too large for an index entry is cut to 32 bits instead of being refused.
	s.result.Offset.Wrap = o.Version.Before(2)
	s.result.Time.Wrap = o.Version.Before(2)
	return s
}

// checkSize records that the segment has at least this size, and fails the recovery if that exceeds Kafka's limit.
func (s *Recovery) checkSize(size int64) {
	s.result.Size = max(s.result.Size, size)
	if s.result.Failure == nil && size > math.MaxInt32 {
		s.fail(0, &indexfile.KafkaError{Class: classKafka, Message: fmt.Sprintf(
			"The size of segment %s (%d) is larger than the maximum allowed segment size of %d", s.options.File, size, math.MaxInt32)})
	}
}

// End ends the recovery after the last batch.
func (s *Recovery) End() (*Result, error) {
	if s.result.Failure == nil && s.hasTimeIndex() {
		const mayUseLastSlot = true // the time index reserves its last slot for this closing entry
		if _, err := s.result.Time.MaybeAppend(s.result.Largest.Timestamp, s.result.Largest.Offset, mayUseLastSlot); err != nil {
			return &s.result, s.recordException(err)
		}
	}
	return &s.result, nil
}

// Add recovers the next batch, whose checksum must be right. more is false if the
// recovery ends there. The error is one of reading the batch.
func (s *Recovery) Add(b *recordbatch.Batch) (more bool, err error) {
	result := &s.result
	s.checkSize(b.EndPosition())
	if result.Failure != nil {
		return false, nil
	}
	s.position = b.Position
	relative := b.LastOffset() - s.options.BaseOffset
	overflowsIndex := relative < 0 || relative > math.MaxInt32
	if overflowsIndex && !s.options.Version.Before(2) {
		s.fail(b.Position, &indexfile.KafkaError{Class: classOffsetOverflow, Message: fmt.Sprintf(
			"Detected offset overflow at offset %d in segment LogSegment(baseOffset=%d, size=%d)", b.LastOffset(), s.options.BaseOffset, result.Size)})
		return false, nil
	}
	// result.Largest is the largest timestamp so far. s.largest pairs it with the offset that the Rule selects.
	if b.MaxTimestamp > result.Largest.Timestamp {
		if result.Largest, err = s.largest(b); err != nil {
			return false, err
		}
	}
	if b.Position-s.lastIndexed > s.options.Interval {
		if err := s.index(b); err != nil {
			return false, s.recordException(err)
		}
		s.lastIndexed = b.Position
	}
	result.ValidBytes = b.EndPosition()
	result.recordStop(b.EndPosition(), nil) // the recovery ends here unless another batch follows
	result.Batches++
	result.NextOffset = b.LastOffset() + 1
	if s.options.Visit != nil {
		if err := s.options.Visit(b); err != nil {
			return false, err
		}
	}
	if b.IsLegacy() {
		return true, nil
	}
	if s.options.Epochs != nil {
		s.options.Epochs.Recovered(s.options.Version, b.PartitionLeaderEpoch, b.BaseOffset())
	}
	return s.applyToProducers(b)
}

// catches reports whether the recovery catches the exception, and so ends
// without failing.
func catches(thrown *indexfile.KafkaError) bool {
	return thrown.Class == classCorruptRecord || thrown.Class == classInvalidRecord
}

// index adds an offset index entry for a batch, and a time index entry if the largest timestamp has risen. Since
// Kafka 2.0 the offset index has the batch's last offset. Earlier releases store its first offset, for which a
// compressed message of format v0 or v1 has to be decompressed.
func (s *Recovery) index(b *recordbatch.Batch) error {
	offset := b.LastOffset()
	if s.options.Version.Before(2) {
		if b.IsLegacy() && b.Codec() != recordbatch.CodecNone {
			if err := requireInMemory(b, s.options.File); err != nil {
				return err
			}
		}
		var err error
		if offset, err = BaseOffset(b, &s.decompressor); err != nil {
			return err
		}
	}
	if err := s.result.Offset.Append(offset, int32(b.Position)); err != nil {
		return err
	}
	if !s.hasTimeIndex() {
		return nil
	}
	const mayUseLastSlot = false
	_, err := s.result.Time.MaybeAppend(s.result.Largest.Timestamp, s.result.Largest.Offset, mayUseLastSlot)
	return err
}

func (s *Recovery) hasTimeIndex() bool { return !s.options.Version.Before(0, 10, 1) }

// applyToProducers applies a v2 batch to the producer state, and writes the transaction
// index. more is false if the recovery ends after the batch.
func (s *Recovery) applyToProducers(b *recordbatch.Batch) (more bool, err error) {
	state := s.options.Producers
	if b.ProducerID >= 0 {
		s.result.ProducerBatches++
		if b.IsTransactional() || b.IsControl() {
			s.result.TransactionalBatches++
		}
		if state != nil && b.IsControl() {
			if err := requireInMemory(b, s.options.File); err != nil {
				return false, err
			}
		}
	}
	if state == nil {
		return true, nil
	}
	outcome, err := state.Append(b)
	// If b is a marker that aborts a transaction, the transaction index gets an entry.
	if err == nil && outcome.Completed && outcome.Txn.Aborted {
		err = s.result.Txn.Append(outcome.Txn.IndexEntry())
	}
	if err == nil {
		return true, nil
	}
	var kafka *indexfile.KafkaError
	if errors.As(err, &kafka) && kafka.Class == classInvalidRecord {
		// The broker catches this exception too, but it has already counted b as valid, so b stays in the log.
		s.result.recordStop(b.EndPosition(), kafka)
		return false, nil
	}
	return false, s.recordException(err)
}

// recordException stores Kafka's exception for an error of an index builder or of the
// producer state in the result, and then returns nil. It returns other errors unchanged.
func (s *Recovery) recordException(err error) error {
	var kafka *indexfile.KafkaError
	var refused *indexfile.AppendError
	var size *indexfile.SizeError
	switch {
	case errors.As(err, &kafka):
	case errors.As(err, &refused):
		kafka = refused.Kafka(strings.TrimSuffix(s.options.File, ".log") + refused.Kind.Suffix())
	case errors.As(err, &size):
		kafka = size.Kafka()
	default:
		return err
	}
	s.fail(s.position, kafka)
	s.result.Cause = err
	return nil
}

func (s *Recovery) fail(position int64, thrown *indexfile.KafkaError) {
	s.result.StopPosition = position
	s.result.Failure = thrown
	s.result.Cause = thrown
}

// ErrBatchTooLarge means that kafsck can't tell what a broker makes of a batch's records.
var ErrBatchTooLarge = fmt.Errorf("exceeds kafsck's limit of %d MiB for a batch whose records the broker decodes at startup", maxWindow>>20)

// requireInMemory returns an error if the records of a batch are needed, but it is too large
// to be held in memory.
func requireInMemory(b *recordbatch.Batch, file string) error {
	if b.Data == nil {
		return fmt.Errorf("%s: position %d: %w", file, b.Position, ErrBatchTooLarge)
	}
	return nil
}

const classKafka = "org.apache.kafka.common.KafkaException"
