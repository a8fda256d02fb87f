package topics

import (
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch"
)

// DecodeRecord decodes a record of a log. The result aliases the record's bytes.
func (t Topic) DecodeRecord(r *recordbatch.Record) *Decoded {
	return new(Decoder).Decode(t, r)
}

// Decode is DecodeRecord, but its result is only valid until the next call.
func (dec *Decoder) Decode(t Topic, r *recordbatch.Record) *Decoded {
	return dec.decode(t, r.Offset, present(r.HasKey, r.Key), present(r.HasValue, r.Value))
}

// present distinguishes an empty key or value from a missing one.
func present(has bool, b []byte) []byte {
	switch {
	case !has:
		return nil
	case b == nil:
		return []byte{}
	}
	return b
}

// Damaged reports whether the topic's coordinator couldn't read the record either.
// A record of a newer type or version is not damaged, and neither is one that only exceeds a limit of kafsck.
func (d *Decoded) Damaged() bool {
	if d.Err == nil {
		return d.hasInvalidState()
	}
	if cause, ok := errors.AsType[*message.Error](d.Err); ok && cause.TooLarge {
		return false
	}
	_, damaged := errors.AsType[*Error](d.Err)
	return damaged || errors.Is(d.Err, ErrNoKey)
}

// hasInvalidState reports whether a transaction is in a state that doesn't exist (TransactionState.fromId). That is no Err,
// because Kafka's dump tool prints the record.
func (d *Decoded) hasInvalidState() bool {
	return d.Topic == TransactionState && d.Value != nil && !isTransactionState(d.Value.Get(stateField).Int)
}

// FailsAsUnknown reports whether a coordinator of the releases that kafsck knows can't load the partition, although
// the record isn't Damaged. The coordinators of groups skip an unknown type, but fail at an unknown version of a known one
// (CoordinatorLoaderImpl). That of transactions skips both.
func (d *Decoded) FailsAsUnknown() bool {
	_, hasUnknownVersion := errors.AsType[*message.UnknownVersionError](d.Err)
	return hasUnknownVersion && (d.Topic == ConsumerOffsets || d.Topic == ShareGroupState)
}

// Finding returns the finding for a record that is Damaged or FailsAsUnknown, in batch b of a file.
func (d *Decoded) Finding(file finding.Subject, b *recordbatch.Batch) finding.Finding {
	f := finding.About(finding.RecordMalformed, file)
	f.Position, f.EndPosition = b.Position, b.EndPosition()
	f.Offset, f.LastOffset = d.Offset, d.Offset
	f.Message = fmt.Sprintf("not a record of %v: %v", d.Topic, d.Err)
	f.Broker = d.Topic.EffectOfDamage()
	switch {
	case d.hasInvalidState():
		f.Message = fmt.Sprintf("not a record of %v: a transaction has no state %d", d.Topic, d.Value.Get(stateField).Int)
	case d.FailsAsUnknown():
		f.Recode(finding.RecordUndecodable)
		f.Severity = finding.Warning
		f.Message = fmt.Sprintf("%v, so Apache Kafka %s and older can't read the record; a newer release may have written it", d.Err, kafkaversion.Latest.Name())
		f.Broker = d.Topic.EffectOfDamage()
	}
	return f
}
