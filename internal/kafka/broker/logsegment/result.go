package logsegment

import (
	"errors"

	"github.com/kafsck/kafsck/indexfile"
)

// Timestamp is the largest record timestamp in a segment, and its offset.
type Timestamp struct {
	Timestamp int64 // epoch milliseconds; −1 none
	Offset    int64
}

// Result is the outcome of the simulated recovery of one segment: how much of the .log the broker
// keeps, the indexes that it rebuilds, and any exception.
type Result struct {
	Size       int64 // of the .log before the recovery
	ValidBytes int64 // of the .log afterwards
	Batches    int64 // how many batches remain
	// NextOffset is the offset after the last remaining batch, or the base
	// offset.
	NextOffset int64
	// Largest is (−1, base offset) if no batch has a timestamp.
	Largest Timestamp
	// ProducerBatches counts the v2 batches that have a producer id, and TransactionalBatches the transactional
	// ones.
	ProducerBatches, TransactionalBatches int64

	// Offset, Time and Txn are the rebuilt .index, .timeindex and .txnindex, without preallocated space. If the
	// recovery failed, they end at the failure. Offset and Time are nil if not even an empty index could be
	// created.
	Offset *indexfile.OffsetBuilder
	Time   *indexfile.TimeBuilder
	Txn    indexfile.TxnBuilder

	// StopPosition is where the recovery ended: Size, or the start of the
	// removed bytes, or the start of the batch on which it failed.
	StopPosition int64
	// Caught is the exception that ended the recovery, if bytes are truncated.
	// It is nil if the last batch is incomplete, which causes no exception.
	Caught *indexfile.KafkaError
	// Failure is an exception that LogSegment.recover doesn't catch. Cause is
	// the underlying error: an *indexfile.AppendError, a *indexfile.SizeError,
	// or Failure itself.
	Failure *indexfile.KafkaError
	Cause   error
}

func (r *Result) recordStop(position int64, caught *indexfile.KafkaError) {
	r.StopPosition = position
	r.Caught = caught
}

// Truncated returns the number of bytes that the broker truncates from the
// .log.
func (r *Result) Truncated() int64 { return r.Size - r.ValidBytes }

// Full reports whether an index has no room for the segment's entries. That is
// a failure caused by settings, not by the log.
func (r *Result) Full() bool {
	return errors.Is(r.Cause, indexfile.ErrFull) || errors.Is(r.Cause, indexfile.ErrMaxIndexSize)
}

// Failed returns what the broker's log loader does next, which depends on the class of Failure. It returns
// Recovered if there is no Failure.
func (r *Result) Failed() Consequence {
	switch {
	case r.Failure == nil:
		return Recovered
	case r.Failure.Class == classInvalidOffset:
		return Emptied
	case r.Failure.Class == classOffsetOverflow:
		return Split
	}
	return LoadFails
}

// Consequence is what a broker does after a recovery while it loads the log
// (LogLoader.recoverLog).
type Consequence uint8

const (
	// Recovered means that the segment is truncated to ValidBytes. If that is
	// less than Size, all later segments are deleted.
	Recovered Consequence = iota
	// Emptied means that InvalidOffsetException is caught, and the segment
	// truncated to its base offset.
	Emptied
	// Split means that the segment is split so that the offsets fit, if
	// possible.
	Split
	// LoadFails means that the log, and with it the log directory or the broker, fails.
	LoadFails
)
