package logcheck

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
)

func TestRecordFollows(t *testing.T) {
	for _, c := range []struct {
		name             string
		magic            int8
		previous, offset int64
		want             bool
	}{
		{"the first record", 2, NoRecord, 100, true},
		{"the next record", 2, 100, 101, true},
		{"after a compacted record", 2, 100, 105, true},
		{"the same offset again", 2, 101, 101, false},
		{"below the base offset", 2, NoRecord, 99, false},
		{"below the offset of a wrapper, which is its last", 1, NoRecord, 99, true},
	} {
		if got := RecordFollows(&recordbatch.Batch{Offset: 100, Magic: c.magic}, c.previous, c.offset); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestHeaderEndsEarly(t *testing.T) {
	for _, c := range []struct {
		name       string
		magic      int8
		delta      int32
		lastRecord int64
		want       bool
	}{
		{"at the last record", 2, 4, 104, false},
		{"after the last record", 2, 4, 102, false},
		{"before the last record", 2, 4, 105, true},
		{"one offset, not decoded", 2, 0, NoRecord, false},
		{"before its base offset", 2, -1, NoRecord, true},
		{"an old format", 1, 0, 105, false},
	} {
		b := &recordbatch.Batch{Offset: 100, Magic: c.magic, LastOffsetDelta: c.delta}
		if got := HeaderEndsEarly("x.log", b, c.lastRecord) != nil; got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
