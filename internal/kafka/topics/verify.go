package topics

import (
	"sync"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file checks records without building their values. Only a record that fails this check is decoded, so the decoder
// alone decides what is damage.

// FindDamage returns the decoded record if it is Damaged or FailsAsUnknown, and otherwise nil. The result is only valid
// until the next call.
func (dec *Decoder) FindDamage(t Topic, r *recordbatch.Record) *Decoded {
	if t.isPlainlyValid(r) {
		return nil
	}
	if d := dec.Decode(t, r); d.Damaged() || d.FailsAsUnknown() {
		return d
	}
	return nil
}

// IsOffsetCommit reports whether the key of a record of __consumer_offsets is that of a committed offset.
func IsOffsetCommit(key []byte) bool {
	const legacyOffsetCommit, offsetCommit = 0, 1
	id, _, ok := cutInt16(key)
	return ok && (id == legacyOffsetCommit || id == offsetCommit)
}

// IsClassicGroup reports whether such a key is that of a classic group's metadata.
func IsClassicGroup(key []byte) bool {
	const groupMetadata = 2
	id, _, ok := cutInt16(key)
	return ok && id == groupMetadata
}

// typeLayouts are the layouts of a type of record. They are nil where kafsck knows none.
type typeLayouts struct {
	key    *message.Layout
	values []*message.Layout // by version
}

// layouts returns the layouts of each topic, by the id of the type.
var layouts = sync.OnceValue(func() *[len(types)][]typeLayouts {
	var all [len(types)][]typeLayouts
	for topic, ofTopic := range types {
		for id, t := range ofTopic {
			for len(all[topic]) <= int(id) {
				all[topic] = append(all[topic], typeLayouts{})
			}
			all[topic][id] = t.layouts()
		}
	}
	return &all
})

func (t recordType) layouts() typeLayouts {
	l := typeLayouts{values: make([]*message.Layout, t.value.Valid.End)}
	if t.key != nil {
		l.key = t.key.Layout(0)
	}
	for version := t.value.Valid.Begin; version < t.value.Valid.End; version++ {
		l.values[version] = t.value.Layout(int16(version))
	}
	return l
}

// layoutsOf returns nil if a type's id is out of range.
func (t Topic) layoutsOf(id int) *typeLayouts {
	if ofTopic := layouts()[t]; 0 <= id && id < len(ofTopic) {
		return &ofTopic[id]
	}
	return nil
}

// valueSize is Layout.Size for a version that may be unknown.
func (l *typeLayouts) valueSize(version int, b []byte) (size int, ok bool) {
	if version < 0 || version >= len(l.values) || l.values[version] == nil {
		return 0, false
	}
	return l.values[version].Size(b)
}

// isPlainlyValid reports whether a record has a known type and version, and fits their layouts.
func (t Topic) isPlainlyValid(r *recordbatch.Record) bool {
	if t.isFramed() {
		return r.HasValue && t.fitsFrame(r.Value)
	}
	return t.HasPlainlyValidKey(r) && (!r.HasValue || t.HasPlainlyValidValue(r))
}

// HasPlainlyValidKey reports whether the key of a coordinator's record has a known type, and fits its layout.
func (t Topic) HasPlainlyValidKey(r *recordbatch.Record) bool {
	id, key, hasID := cutInt16(r.Key)
	l := t.layoutsOf(int(id))
	if !hasID || l == nil || l.key == nil {
		return false
	}
	_, fits := l.key.Size(key)
	return fits
}

// HasPlainlyValidValue reports whether the value of a coordinator's record has a known version, and fits its layout.
func (t Topic) HasPlainlyValidValue(r *recordbatch.Record) bool {
	id, _, hasID := cutInt16(r.Key)
	version, value, hasVersion := cutInt16(r.Value)
	l := t.layoutsOf(int(id))
	if !hasID || !hasVersion || l == nil {
		return false
	}
	_, fits := l.valueSize(int(version), value)
	if fits && t == TransactionState {
		const statePosition = 8 + 2 + 4 // after the producer's id and epoch, and the timeout
		return isTransactionState(int64(value[statePosition]))
	}
	return fits
}

// fitsFrame is isPlainlyValid for the values that decodeFramed reads. It only accepts a frame whose numbers have one byte each.
func (t Topic) fitsFrame(value []byte) bool {
	const frameSize, frameVersion, continues = 3, 1, 0x80
	if len(value) < frameSize || value[0] != frameVersion || (value[1]|value[2])&continues != 0 {
		return false
	}
	l := t.layoutsOf(int(value[1]))
	if l == nil {
		return false
	}
	size, fits := l.valueSize(int(value[2]), value[frameSize:])
	return fits && frameSize+size == len(value)
}
