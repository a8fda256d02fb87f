package simulate

import (
	"math"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/recordbatch"
)

// Batch has the fields of a batch that the rules need.
type Batch struct {
	Size         int64
	FirstOffset  int64
	LastOffset   int64
	MaxTimestamp int64 // −1 if there is none
}

// Rule holds the settings of a broker, in bytes.
type Rule struct {
	Interval int64 `json:"interval"` // index.interval.bytes
	// SegmentBytes is segment.bytes. If it isn't positive, the segment is never rolled. Although it is a size, it has
	// the type Offset, so that −1 is written as null in JSON.
	SegmentBytes jsonvalue.Offset `json:"segmentBytes"`
	// MaxIndexSize is segment.index.bytes. With 0, an index is never full.
	MaxIndexSize int64 `json:"maxIndexSize,omitempty"`
}

// EntriesWhenFull returns the number of entries with which a broker treats an index as full, and rolls its segment before
// the next batch. A .timeindex keeps its last slot for an entry at the roll.
func EntriesWhenFull(kind indexfile.Kind, maxIndexSize int64) int64 {
	slots := maxIndexSize / int64(kind.EntrySize())
	if kind == indexfile.Time {
		return slots - 1
	}
	return slots
}

// Appender works out where a broker would roll segments and add index entries, starting from an empty partition.
// kafsck index --simulate uses it to try other settings on a log's batches. It only counts, and stores no batch.
type Appender struct {
	rule Rule

	open        bool  // a segment has been started
	base        int64 // base offset of the segment
	size        int64
	since       int64 // bytes since the last entry
	entries     int64 // in the .index
	timeEntries int64
	maxTime     int64 // largest timestamp in the segment, or −1
	lastTime    int64 // timestamp of the last time entry
}

// Roll is the reason why a segment was rolled.
type Roll uint8

// The reasons.
const (
	NotRolled Roll = iota
	RolledBySize
	RolledByOffset // the batch's offset relative to the segment would not fit into 31 bits
	RolledByIndex  // an index is full, although the log is smaller than segment.bytes
)

// Placed describes where a batch was appended.
type Placed struct {
	Roll       Roll // why a new segment was begun for it
	BaseOffset int64
	Position   int64 // position in the segment
	Entry      bool  // whether the batch got an index entry, which has its last offset and Position
}

// Append places the next batch.
func (a *Appender) Append(b Batch) Placed {
	p := Placed{}
	if a.open && a.size > 0 {
		p.Roll = a.shouldRoll(b)
	}
	if !a.open || p.Roll != NotRolled {
		a.begin(b.FirstOffset)
	}
	p.BaseOffset, p.Position = a.base, a.size
	a.maxTime = max(a.maxTime, b.MaxTimestamp)
	if a.since > a.rule.Interval {
		p.Entry = true
		a.entries++
		if a.maxTime > a.lastTime {
			a.timeEntries++
			a.lastTime = a.maxTime
		}
		a.since = 0
	}
	a.since += b.Size
	a.size += b.Size
	return p
}

func (a *Appender) begin(base int64) {
	*a = Appender{rule: a.rule, open: true, base: base, maxTime: -1, lastTime: -1}
}

func (a *Appender) shouldRoll(b Batch) Roll {
	switch {
	case a.rule.SegmentBytes <= 0:
		return NotRolled
	case a.size > int64(a.rule.SegmentBytes)-b.Size:
		return RolledBySize
	case a.hasFullIndex():
		return RolledByIndex
	case b.LastOffset-a.base > math.MaxInt32:
		return RolledByOffset
	}
	return NotRolled
}

func (a *Appender) hasFullIndex() bool {
	size := a.rule.MaxIndexSize
	if size == 0 {
		return false
	}
	return a.entries >= EntriesWhenFull(indexfile.Offset, size) || a.timeEntries >= EntriesWhenFull(indexfile.Time, size)
}

// BatchOf returns the fields of a batch that decide which index entries a broker writes for it. previousLast is the
// last offset of the previous batch, or −1 if there is none. Before Kafka 0.11, the header of a compressed batch only
// has its last offset, so such a batch is assumed to begin right after the previous one.
func BatchOf(b *recordbatch.Batch, previousLast int64) Batch {
	batch := Batch{Size: b.Size, FirstOffset: b.Offset, LastOffset: b.LastOffset(), MaxTimestamp: b.MaxTimestamp}
	if b.IsLegacy() && b.Codec() != recordbatch.CodecNone && previousLast >= 0 {
		batch.FirstOffset = min(previousLast+1, b.Offset)
	}
	return batch
}
