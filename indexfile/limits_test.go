package indexfile

import (
	"bytes"
	"errors"
	"math"
	"testing"
)

func TestParseNeedsAWholeEntry(t *testing.T) {
	for kind, parses := range map[Kind]func([]byte) bool{
		Offset: func(b []byte) bool { _, ok := ParseOffsetEntry(b, 0); return ok },
		Time:   func(b []byte) bool { _, ok := ParseTimeEntry(b, 0); return ok },
		Txn:    func(b []byte) bool { _, ok := ParseTxnEntry(b); return ok },
	} {
		entry := make([]byte, kind.EntrySize())
		if !parses(entry) || parses(entry[1:]) {
			t.Errorf("%s index: a whole entry parses: %t, one byte less: %t", kind, parses(entry), parses(entry[1:]))
		}
	}
}

// A slot is an entry if any of its fields isn't zero. Kafka writes a timestamp of 0 if a producer
// sends one, and a relative offset of 0 for a first batch with one record.
func TestEntriesWithOneZeroFieldAreUsed(t *testing.T) {
	times := AppendTimeEntry(nil, TimeEntry{Timestamp: 0, RelativeOffset: 3})
	times = AppendTimeEntry(times, TimeEntry{Timestamp: 10, RelativeOffset: 0})
	times = AppendTimeEntry(times, TimeEntry{})
	timeReader := NewTimeReader(bytes.NewReader(times), int64(len(times)), 0)
	if d, err := timeReader.Distances(3); err != nil || d != (Distances{Count: 1, Min: 10, Median: 10, Max: 10}) {
		t.Errorf("time index: %+v, %v", d, err)
	}
	for slot, want := range []bool{false, false, true} {
		if zero, err := timeReader.IsZero(slot); zero != want || err != nil {
			t.Errorf("slot %d is zero: %t, %v", slot, zero, err)
		}
	}
	if zero, err := timeReader.IsZero(3); zero || !errors.Is(err, ErrNoSlot) {
		t.Errorf("a slot after the end is zero: %t, %v", zero, err)
	}

	offsets := AppendOffsetEntry(nil, OffsetEntry{RelativeOffset: 3, Position: 0})
	offsets = AppendOffsetEntry(offsets, OffsetEntry{RelativeOffset: 0, Position: 10})
	offsetReader := NewOffsetReader(bytes.NewReader(offsets), int64(len(offsets)), 0)
	if d, err := offsetReader.Distances(2); err != nil || d != (Distances{Count: 1, Min: 10, Median: 10, Max: 10}) {
		t.Errorf("offset index: %+v, %v", d, err)
	}
}

func TestDifferenceSaturates(t *testing.T) {
	for _, c := range []struct{ a, b, want int64 }{
		{5, -3, 8},
		{5, 3, 2},
		{5, 0, 5},
		{math.MaxInt64, -1, math.MaxInt64},
		{math.MinInt64, 1, math.MinInt64},
	} {
		if got := difference(c.a, c.b); got != c.want {
			t.Errorf("%d - %d gives %d, want %d", c.a, c.b, got, c.want)
		}
	}
}

// TimeIndex.maybeAppend compares an entry with the last one only if there is one. So an empty index
// skips a negative timestamp, where an index with entries refuses it.
func TestEmptyTimeIndexComparesNothing(t *testing.T) {
	b := newTimeBuilder(t, 100, 120)
	if added, err := b.MaybeAppend(-5, 100, false); added || err != nil {
		t.Errorf("a negative timestamp: added: %t, %v", added, err)
	}
	if _, err := b.MaybeAppend(5, 99, false); !errors.Is(err, ErrOffsetOverflow) {
		t.Errorf("an offset below the base offset: %v", err)
	}
}

// FileChannel.map takes at most Integer.MAX_VALUE bytes.
func TestLargestIndexThatKafkaMaps(t *testing.T) {
	for size, want := range map[int64]string{math.MaxInt32: classCorruptIndex, math.MaxInt32 + 1: classIllegalArgument} {
		thrown, ok := errors.AsType[*KafkaError](NewOffsetReader(zeroReader{}, size, 0).KafkaSanity("x"))
		if !ok || thrown.Class != want {
			t.Errorf("%d bytes: got %v, want a %s", size, thrown, want)
		}
	}
}

func TestSlotThatEndsAtABadSectorIsRead(t *testing.T) {
	b := offsetFile([]int32{1, 2, 3})
	r := NewOffsetReader(brokenReader{bytes.NewReader(b), 2 * OffsetEntrySize}, int64(len(b)), 0)
	if e, err := r.Entry(1); err != nil || e.Offset != 2 {
		t.Errorf("got %+v, %v", e, err)
	}
}

func TestSearchRefusesMoreEntriesThanSlotsBeforeItReads(t *testing.T) {
	counted := &countingReader{ReaderAt: zeroReader{}}
	if _, err := NewOffsetReader(counted, 16, 0).Lookup(-1, 3, nil); !errors.Is(err, ErrNoSlot) || counted.calls > 0 {
		t.Errorf("%v after %d reads", err, counted.calls)
	}
}
