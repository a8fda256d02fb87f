package salvage

import (
	"encoding/binary"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// If a log has lost the COMMIT or ABORT marker of a transaction, that transaction stays open, or the producer's
// next marker decides it. So salvage writes a substitute marker at one of the lost offsets. This file encodes
// such markers, and decodes existing ones.

// Outcome is how a transaction ends.
type Outcome string

// The outcomes.
const (
	Abort  Outcome = "abort"
	Commit Outcome = "commit"
)

// Transaction describes transactional records that are followed by lost offsets, which may have
// held their marker.
type Transaction struct {
	ProducerID  int64 `json:"producerId"`
	FirstOffset int64 `json:"firstOffset"`
	LastOffset  int64 `json:"lastOffset"`
	Records     int64 `json:"records"`
}

// isDeleted reports whether all its records are below the log start offset. Such a transaction may be aborted without a
// choice: no consumer can fetch it, so its marker only has to end it, and an abort exposes nothing if the log start is lowered later.
func (t Transaction) isDeleted(logStart int64) bool { return t.LastOffset < logStart }

// Marker is a transaction marker to write in place of one that the chosen logs lack.
type Marker struct {
	Transaction
	Offset  int64   `json:"offset"`
	Outcome Outcome `json:"outcome"`
	// Proved means that a transaction index, the coordinator's log, the log cleaner or the marker itself shows the outcome.
	Proved bool `json:"proved"`
	// CopiedFrom is the log that has the marker, if it isn't lost, but only outside of the logs that the user has chosen.
	CopiedFrom string `json:"-"`
	// Batch is the encoded marker, with the leader epoch of the transaction's last batch.
	Batch []byte `json:"-"`
}

// marker encodes the commit or abort marker (Kafka's EndTransactionMarker) for a stretch. In a broker's marker, the
// record has the base timestamp of its batch. Here the record is later by a logcheck.Label, so that kafsck can recognize
// its own markers afterwards. The coordinator epoch comes from the producer's previous marker.
func (s *stretch) marker(offset int64, outcome Outcome) Marker {
	const transactional = 1 << 4 // the bit in a batch's attributes
	label := logcheck.InPlaceOfLoss
	if s.appended.Touches(offsets.Span{First: offset, Last: offset}) {
		label = logcheck.Appended
	}
	time := max(s.last.MaxTimestamp, int64(label)) // so that the base timestamp isn't negative
	b := recordbatch.Batch{
		Offset: offset, PartitionLeaderEpoch: s.last.PartitionLeaderEpoch, Attributes: recordbatch.ControlBatch | transactional,
		BaseTimestamp: time - int64(label), MaxTimestamp: time, ProducerID: s.ProducerID, ProducerEpoch: s.last.ProducerEpoch, BaseSequence: -1, Count: 1,
	}
	kind := recordbatch.ControlAbort
	if outcome == Commit {
		kind = recordbatch.ControlCommit
	}
	// The key and the value each begin with a two-byte version, which is 0.
	record := recordbatch.Record{
		Offset: offset, Timestamp: time, HasKey: true, HasValue: true,
		Key:   binary.BigEndian.AppendUint16([]byte{0, 0}, uint16(kind)),
		Value: binary.BigEndian.AppendUint32([]byte{0, 0}, uint32(s.coordinatorEpoch)),
	}
	encoded := recordbatch.AppendBatch(nil, &b, recordbatch.AppendRecord(nil, &b, &record))
	return Marker{Transaction: s.Transaction, Offset: offset, Outcome: outcome, Batch: encoded}
}

// provedMarker is marker for an outcome that the files prove.
func (s *stretch) provedMarker(offset int64, outcome Outcome) Marker {
	m := s.marker(offset, outcome)
	m.Proved = true
	return m
}

// endMarker decodes a control batch; ok is false if it doesn't end a transaction.
func endMarker(b *recordbatch.Batch, decoder *recordbatch.Decoder) (outcome Outcome, coordinatorEpoch int32, ok bool) {
	decoder.Reset(b)
	if !decoder.Next() {
		return "", 0, false
	}
	marker, err := recordbatch.ParseControl(decoder.Record())
	outcome = Commit
	if marker.Type == recordbatch.ControlAbort {
		outcome = Abort
	}
	return outcome, marker.CoordinatorEpoch, err == nil && marker.IsEndTransaction
}
