package producerstate

import (
	"fmt"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file updates the producer state with one batch, as a broker does when it replays a log.

const (
	noSequence  = -1
	noOffset    = -1
	noTimestamp = -1
	noEpoch     = -1
)

// Outcome is the effect of a batch on transactions.
type Outcome struct {
	// Started means that the batch opened a transaction of its producer.
	Started bool
	// Completed means that the batch is a marker that ended Txn.
	Completed bool
	Txn       CompletedTxn
	// FencedEpoch and FencedCoordinator mean that the epoch of the producer, or
	// of its coordinator, is lower than the previous one. A broker that replays
	// a log only logs a warning (before 2.4.1 such a marker prevented it from
	// loading the log).
	FencedEpoch, FencedCoordinator bool
}

// CheckMarker returns the exception that a broker throws when it decodes a transaction marker, or nil. It also
// returns nil for any other batch, and doesn't change the state.
func (s *State) CheckMarker(b *recordbatch.Batch) error {
	if !b.IsControl() || b.ProducerID < 0 {
		return nil
	}
	_, _, err := decodeMarker(b, &s.decoder, s.version)
	return err
}

// Append applies one v2 batch. Its header must be set, and, for a control batch
// with a producer, its Data. Batches without a producer only move the end
// offset.
//
// The error is an *indexfile.KafkaError: the exception that a broker throws for
// this batch. As in the broker, the state is then the one before the batch. The
// recovery of a segment catches only
// org.apache.kafka.common.InvalidRecordException, from a marker that can't be
// decoded: the recovery ends there, and the batch itself is kept. Every other
// exception fails the load of the log.
func (s *State) Append(b *recordbatch.Batch) (Outcome, error) {
	if b.ProducerID < 0 {
		s.end = b.LastOffset() + 1
		return Outcome{}, nil
	}
	if !b.IsControl() {
		return s.appendData(b)
	}
	m, ok, err := decodeMarker(b, &s.decoder, s.version)
	if err != nil {
		return Outcome{}, err
	}
	if !ok { // compaction has emptied the marker, so it ends no transaction
		s.store(s.entry(b.ProducerID), b)
		return Outcome{}, nil
	}
	return s.appendMarker(b, m)
}

// appendData applies a producer's batch that isn't a control batch
// (ProducerAppendInfo.appendDataBatch). It reads only the header.
func (s *State) appendData(b *recordbatch.Batch) (Outcome, error) {
	first := b.BaseOffset()
	last := b.LastOffset()
	delta := int32(last - first)
	if s.version.Before(2, 1, 1) { // computed from sequences, which not every producer has
		delta = b.LastSequence() - b.BaseSequence
		first = last - int64(delta)
	}
	if known := s.loadedTable().get(b.ProducerID); known != nil && known.InTransaction() && !b.IsTransactional() {
		outcome := Outcome{FencedEpoch: b.ProducerEpoch < known.ProducerEpoch}
		return outcome, s.exception(classInvalidTxnState, "Expected transactional write from producer %d at offset (offset=%d, segment=[-1:-1]) in partition %s",
			b.ProducerID, first, s.Partition)
	}
	e := s.editableEntry(b.ProducerID)
	fenced := b.ProducerEpoch < e.ProducerEpoch
	e.ProducerEpoch = b.ProducerEpoch
	e.LastSequence = b.LastSequence()
	e.LastOffset = last
	e.OffsetDelta = delta
	e.FirstSequence = statefile.FirstSequence(e.LastSequence, delta)
	e.LastTimestamp = b.MaxTimestamp
	// The cleaner only empties batches of finished transactions, and may have removed their markers. A real broker
	// still opens a transaction for such a batch, which then never ends. With IgnoresEmptied, the batch opens
	// none, which gives the state that the log implies instead of the broker's.
	ignored := s.IgnoresEmptied && b.Count == 0
	started := !e.InTransaction() && b.IsTransactional() && !ignored
	if started {
		e.CurrentTxnFirstOffset = first
		s.open.start(first, b.ProducerID)
	}
	s.end = last + 1
	return Outcome{Started: started, FencedEpoch: fenced}, nil
}

// appendMarker applies a decoded ABORT or COMMIT marker
// (ProducerAppendInfo.appendEndTxnMarker).
func (s *State) appendMarker(b *recordbatch.Batch, m marker) (Outcome, error) {
	e := s.entry(b.ProducerID)
	outcome := Outcome{
		FencedEpoch:       b.ProducerEpoch < e.ProducerEpoch,
		FencedCoordinator: m.CoordinatorEpoch < e.CoordinatorEpoch,
	}
	offset := b.BaseOffset()
	if s.version.Before(2, 4, 1) {
		if outcome.FencedEpoch {
			return outcome, s.exception(classProducerFenced, "Producer's epoch is no longer valid. There is probably another producer with a newer epoch. %d (request epoch), %d (server epoch)",
				b.ProducerEpoch, e.ProducerEpoch)
		}
		if outcome.FencedCoordinator {
			return outcome, s.exception(classCoordinatorFenced, "Invalid coordinator epoch: %d (zombie), %d (current)", m.CoordinatorEpoch, e.CoordinatorEpoch)
		}
	}
	txn := CompletedTxn{ProducerID: b.ProducerID, FirstOffset: e.CurrentTxnFirstOffset, LastOffset: offset, Aborted: m.Aborted}
	switch {
	case e.InTransaction():
		outcome.Completed = true
	case s.version.Before(2, 8): // a marker without an open transaction completes an empty one
		outcome.Completed = true
		txn.FirstOffset = offset
		s.open.start(offset, b.ProducerID)
	}
	if outcome.Completed {
		// The last stable offset moves past the marker, unless another producer's transaction is still open. Then
		// it is the first offset of the oldest such transaction.
		txn.LastStableOffset = offset + 1
		if other, open := s.open.firstOfOthers(b.ProducerID); open {
			txn.LastStableOffset = other
		}
		outcome.Txn = txn
		if !s.open.complete(txn.FirstOffset) {
			return outcome, s.exception(classIllegalArgument, "Attempted to complete transaction %v on partition %s which was not started", txn, s.Partition)
		}
	}
	// Sequence numbers start again in a new producer epoch, so the entry forgets the producer's last batch.
	if e.ProducerEpoch != b.ProducerEpoch {
		e.ProducerEpoch = b.ProducerEpoch
		e.LastSequence = noSequence
		e.FirstSequence = noSequence
		e.LastOffset = noOffset
		e.OffsetDelta = 0
		if s.onlyDataSetsTimestamp() {
			e.LastTimestamp = noTimestamp
		}
	}
	e.CoordinatorEpoch = m.CoordinatorEpoch
	e.CurrentTxnFirstOffset = noOffset
	if !s.onlyDataSetsTimestamp() {
		e.LastTimestamp = m.Timestamp
	}
	s.store(e, b)
	return outcome, nil
}

// onlyDataSetsTimestamp reports whether only data batches set a producer's
// timestamp. Since 2.4.1 markers do too.
func (s *State) onlyDataSetsTimestamp() bool { return s.version.Before(2, 4, 1) }

// entry returns the state of a producer, or ProducerStateEntry.empty.
func (s *State) entry(id int64) statefile.ProducerEntry {
	if e := s.loadedTable().get(id); e != nil {
		return *e
	}
	return statefile.ProducerEntry{
		ProducerID: id, ProducerEpoch: noEpoch, CoordinatorEpoch: noEpoch, CurrentTxnFirstOffset: noOffset,
		LastTimestamp: noTimestamp, FirstSequence: noSequence, LastSequence: noSequence, LastOffset: noOffset,
	}
}

// editableEntry returns the entry of a producer for a change in place, and adds it if there is none. It only copies
// an entry that a snapshot shares.
func (s *State) editableEntry(id int64) *statefile.ProducerEntry {
	t := s.loadedTable()
	if slot, ok := t.find(id); ok && t.own[slot] {
		return t.entries[slot]
	}
	t.set(s.entry(id))
	return t.get(id)
}

func (s *State) store(e statefile.ProducerEntry, b *recordbatch.Batch) {
	s.loadedTable().set(e)
	s.end = b.LastOffset() + 1
}

// Classes that a replay throws.
const (
	classInvalidTxnState   = "org.apache.kafka.common.errors.InvalidTxnStateException"
	classProducerFenced    = "org.apache.kafka.common.errors.ProducerFencedException"
	classCoordinatorFenced = "org.apache.kafka.common.errors.TransactionCoordinatorFencedException"
	classInvalidRecord     = "org.apache.kafka.common.InvalidRecordException"
	classIllegalArgument   = "java.lang.IllegalArgumentException"
	classNullPointer       = "java.lang.NullPointerException"
	classBufferUnderflow   = "java.nio.BufferUnderflowException"
	classKafka             = "org.apache.kafka.common.KafkaException"
)

// exception returns a Java exception of the given class.
func (s *State) exception(class, message string, args ...any) error {
	return &indexfile.KafkaError{Class: class, Message: fmt.Sprintf(message, args...)}
}
