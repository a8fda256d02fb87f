package groups

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// latestRecords saves decoding the records that later ones replace, which are nearly all in an uncompacted log. It holds back
// the latest commit of each partition, and the latest metadata of each classic group. Any other record may depend on those,
// so the caller flushes them first. For example, if a, b and c are such keys, and T is a tombstone:
//
//	the log       a1 b1 a2 b2 a3 T c1 c2
//	the visitor            b2 a3 T    c2
type latestRecords struct {
	visit func(*topiclog.Record)

	byKey   map[string]*heldRecord
	last    *heldRecord   // the one that was held most recently, or nil
	waiting []*heldRecord // those that visit hasn't seen
	decoder topics.Decoder
}

type heldRecord struct {
	recordbatch.Record
	isWaiting bool
	next      *heldRecord // the one that was held after this one the last time
}

// outsideTransactions is the batch of all held records.
var outsideTransactions = recordbatch.Batch{ProducerID: -1}

// hold keeps a copy of a record if a later one with its key would replace it, and reports whether it did.
func (l *latestRecords) hold(topic topics.Topic, b *recordbatch.Batch, r *recordbatch.Record) bool {
	isReplaceable := topics.IsOffsetCommit(r.Key) || topics.IsClassicGroup(r.Key)
	if topic != topics.ConsumerOffsets || b.ProducerID >= 0 || !isReplaceable || !r.HasValue || !topic.HasPlainlyValidValue(r) {
		return false
	}
	held := l.find(r.Key)
	if held == nil {
		if !topic.HasPlainlyValidKey(r) {
			return false
		}
		held = &heldRecord{Key: slices.Clone(r.Key), HasKey: true, HasValue: true}
		l.byKey[string(r.Key)] = held
	}
	if l.last != nil {
		l.last.next = held
	}
	l.last = held
	held.Offset, held.Timestamp = r.Offset, r.Timestamp
	held.Value = append(held.Value[:0], r.Value...)
	if !held.isWaiting {
		held.isWaiting = true
		l.waiting = append(l.waiting, held)
	}
	if len(l.byKey) >= mostHeld {
		l.end()
	}
	return true
}

// find returns the record with a key, or nil. Consumers usually commit their partitions in the same order each time, so it
// first tries the one that came next last time. That saves most map lookups.
func (l *latestRecords) find(key []byte) *heldRecord {
	if l.last != nil && l.last.next != nil && bytes.Equal(l.last.next.Key, key) {
		return l.last.next
	}
	return l.byKey[string(key)]
}

// mostHeld limits the memory for the records that are held in a log with very many keys.
const mostHeld = 1 << 16

// flush passes the held records on, in the order of their offsets.
func (l *latestRecords) flush() {
	slices.SortStableFunc(l.waiting, func(a, b *heldRecord) int { return cmp.Compare(a.Offset, b.Offset) })
	for _, held := range l.waiting {
		held.isWaiting = false
		decoded := l.decoder.Decode(topics.ConsumerOffsets, &held.Record)
		l.visit(&topiclog.Record{Decoded: decoded, Timestamp: held.Timestamp, Batch: &outsideTransactions})
	}
	l.waiting = l.waiting[:0]
}

// end flushes the records, and forgets their keys.
func (l *latestRecords) end() {
	l.flush()
	clear(l.byKey)
	l.last = nil
}

// withoutReplaced returns a visitor that leaves v in the same state at the end of each log, but skips replaced records.
func withoutReplaced(v topiclog.Visitor) topiclog.Visitor {
	latest := &latestRecords{visit: v.Record, byKey: map[string]*heldRecord{}}
	skipping := v
	skipping.Undecoded = latest.hold
	skipping.Record = func(r *topiclog.Record) {
		latest.flush()
		v.Record(r)
	}
	skipping.Control = func(b *recordbatch.Batch, r *recordbatch.Record, c recordbatch.Control) {
		latest.flush()
		v.Control(b, r, c)
	}
	skipping.End = func() {
		latest.end()
		v.End()
	}
	return skipping
}
