package indexcheck_test

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestTimedOffsetPast(t *testing.T) {
	// The log has the offsets 0, 1 and 2, with the timestamps 100, 200 and 300.
	log := batchtest.NewSegment(0)
	for offset := range int64(3) {
		log.Add(batchtest.NewBatch(offset, 100*(offset+1), batchtest.Record{}))
	}
	type entries = []batchtest.TimeEntry
	at := func(timestamp, offset int64) batchtest.TimeEntry {
		return batchtest.TimeEntry{Timestamp: timestamp, Offset: offset}
	}
	const newest = -1
	for _, c := range []struct {
		name     string
		entries  entries
		nextBase int64
		proves   bool
	}{
		{"the last batch is lost", entries{at(200, 1), at(400, 3)}, newest, true},
		{"several entries are past the log", entries{at(100, 0), at(400, 3), at(500, 4)}, 9, true},
		{"the index ends with the log", entries{at(200, 1), at(300, 2)}, 9, false},
		{"only the offset is damaged", entries{at(200, 1), at(300, 6)}, 9, false},
		{"the entry is older than the log", entries{at(200, 1), at(250, 6)}, 9, false},
		{"the entry is in the next segment", entries{at(200, 1), at(400, 9)}, 9, false},
		{"the index of a later segment", entries{at(700, 1), at(900, 8)}, 9, false},
		{"the entries fall", entries{at(200, 1), at(500, 5), at(400, 6)}, 9, false},
		{"a single entry that the next segment confirms", entries{at(400, 8)}, 9, true},
		{"a single entry that nothing confirms", entries{at(400, 7)}, 9, false},
		{"no entry", nil, 9, false},
	} {
		data := batchtest.AppendTimeIndex(nil, 0, c.entries...)
		index := indexfile.NewTimeReader(bytes.NewReader(data), int64(len(data)), 0)
		offset, ok := indexcheck.TimedOffsetPast(index, bytes.NewReader(log.Data), int64(len(log.Data)), 3, c.nextBase)
		if ok != c.proves || ok && offset != c.entries[len(c.entries)-1].Offset {
			t.Errorf("%s: offset %d, %v; want %v", c.name, offset, ok, c.proves)
		}
	}
}
