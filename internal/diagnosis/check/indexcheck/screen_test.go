package indexcheck

import (
	"bytes"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// screenFiles are the files of a segment that begins at offset 0. A nil index doesn't exist.
type screenFiles struct{ log, offsets, times, txns []byte }

func (f screenFiles) pass(s Screen) bool {
	s.Log = bytes.NewReader(f.log)
	s.LogSize = int64(len(f.log))
	if f.offsets != nil {
		s.Offsets = indexfile.NewOffsetReader(bytes.NewReader(f.offsets), int64(len(f.offsets)), 0)
	}
	if f.times != nil {
		s.Times = indexfile.NewTimeReader(bytes.NewReader(f.times), int64(len(f.times)), 0)
	}
	if f.txns != nil {
		s.Txns = indexfile.NewTxnReader(bytes.NewReader(f.txns), int64(len(f.txns)), 0)
	}
	return s.Passes()
}

var (
	closedScreen = Screen{Next: -1}
	activeScreen = Screen{Next: -1, Growing: true}
)

// Only the first and the last entry of a page are compared with the log, so a wrong entry between
// them must fail by its order.
func TestScreenOfOffsets(t *testing.T) {
	first, last := [2]int64{19, ruleSize}, [2]int64{49, 4 * ruleSize}
	for _, c := range []struct {
		name   string
		index  []byte
		screen Screen
		want   bool
	}{
		{"intact", pairs{first, {29, 2 * ruleSize}, last}.offsets(), Screen{Next: 50}, true},
		{"one offset twice", pairs{first, {19, 2 * ruleSize}, last}.offsets(), closedScreen, false},
		{"one position twice", pairs{first, {29, ruleSize}, last}.offsets(), closedScreen, false},
		{"a wrong last entry", pairs{first, {48, 4 * ruleSize}}.offsets(), closedScreen, false},
		{"an offset of the next segment", pairs{last}.offsets(), Screen{Next: 49}, false},
		{"an incomplete entry", append(pairs{first}.offsets(), 1), closedScreen, false},
		{"zeros while it is active", pairs{first, {}}.offsets(), activeScreen, true},
		{"zeros after a clean shutdown", pairs{first, {}}.offsets(), closedScreen, false},
		{"zeros in a rolled segment", pairs{first, {}}.offsets(), Screen{Next: 50, Growing: true}, false},
	} {
		if got := (screenFiles{log: ruleLog, offsets: c.index}).pass(c.screen); got != c.want {
			t.Errorf("%s: passes is %v", c.name, got)
		}
	}
}

func timedBatch(offset, timestamp int64, size int) []byte {
	return batchtest.NewBatch(offset, timestamp, batchtest.Record{Value: make([]byte, size)}).Encode()
}

func TestScreenOfTimes(t *testing.T) {
	untimed := timedBatch(0, -1, 0)
	second := pairs{{1, int64(len(untimed))}}.offsets()
	empty := []byte{}
	large := slices.Concat(timedBatch(0, 5, 0), timedBatch(1, 5, screenReach), timedBatch(2, 5, 0))
	for _, c := range []struct {
		name  string
		files screenFiles
		want  bool
	}{
		{"one timestamp twice", screenFiles{log: ruleLog, times: pairs{{1000, 9}, {3000, 49}, {3000, 49}}.times()}, false},
		{"a falling offset", screenFiles{log: ruleLog, times: pairs{{1000, 9}, {2000, 8}, {3000, 49}}.times()}, false},
		{"timestamp 0 at offset 0", screenFiles{log: timedBatch(0, 0, 0), times: pairs{{}}.times()}, true},
		{"a negative offset", screenFiles{log: batchtest.V1(0, 5, nil, nil).Append(nil), times: pairs{{5, -1}}.times()}, false},
		{"format v0 has no timestamps", screenFiles{log: batchtest.V0(0, nil, nil).Append(nil), times: pairs{{5, 0}}.times()}, true},
		{"empty, without timestamps", screenFiles{log: untimed, times: empty}, true},
		{"empty, with format v1", screenFiles{log: batchtest.V1(0, 5, nil, nil).Append(nil), times: empty}, true},
		{"empty, with a first timestamp", screenFiles{log: slices.Concat(timedBatch(0, 0, 0), timedBatch(1, -1, 0)), offsets: second, times: empty}, false},
		{"empty, with a later timestamp", screenFiles{log: slices.Concat(untimed, timedBatch(1, 5, 0)), offsets: second, times: empty}, false},
		{"a larger timestamp at the end of a large log", screenFiles{
			log: slices.Concat(large, timedBatch(3, 5, 0), timedBatch(4, 6, 0)), offsets: pairs{{3, int64(len(large))}}.offsets(), times: pairs{{5, 0}}.times(),
		}, false},
	} {
		if got := c.files.pass(closedScreen); got != c.want {
			t.Errorf("%s: passes is %v", c.name, got)
		}
	}
	if (screenFiles{log: ruleLog, times: timeIndex(lastTime)}).pass(Screen{Next: 49}) {
		t.Error("an offset of the next segment passes")
	}
}

// txnLog returns a drawn log whose records look like markers. The batches at the large offsets have 300 kB instead.
func txnLog(drawing string, large ...int64) (log []byte) {
	for _, b := range notation.Parse(drawing).Batches() {
		if slices.Contains(large, b.Offset) {
			log = append(log, timedBatch(b.Offset, 5, 300<<10)...)
			continue
		}
		log = b.Build(5, batchtest.KV("\x00\x00\x00\x00", "\x00\x00\x00\x00\x00\x00")).Append(log)
	}
	return log
}

func TestScreenOfTxns(t *testing.T) {
	for _, c := range []struct {
		name, log string
		index     []byte
		want      bool
	}{
		{"intact", "A-A-", aborts{{1, 0, 1, 2}, {1, 2, 3, 4}}.encode(), true},
		{"the stable offset stays", "A-A-", aborts{{1, 0, 1, 0}, {1, 2, 3, 0}}.encode(), true},
		{"the stable offset falls", "A-A-", aborts{{1, 0, 1, 2}, {1, 2, 3, 1}}.encode(), false},
		{"one entry twice", "A-", aborts{{1, 0, 1, 2}, {1, 0, 1, 2}}.encode(), false},
		{"it begins at its marker", "A-", aborts{{1, 1, 1, 2}}.encode(), false},
		{"the marker begins the segment", "-", aborts{{1, -5, 0, 1}}.encode(), true},
		{"below the segment", "*", aborts{{1, -5, -1, 0}}.encode(), false},
		{"another version", "A-", append([]byte{1}, aborts{{1, 0, 1, 2}}.encode()[1:]...), false},
		{"another producer", "A-", aborts{{2, 0, 1, 2}}.encode(), false},
		{"no marker", "AA", aborts{{1, 0, 1, 2}}.encode(), false},
		{"a compacted marker", "A.*", aborts{{1, 0, 1, 2}}.encode(), true},
		{"the stable offset of a follower", "A-*A", aborts{{1, 0, 1, 3}}.encode(), true},
		{"a stable offset after the log", "A-*", aborts{{1, 0, 1, 3}}.encode(), false},
		{"zeros", "A-", aborts{{1, 0, 1, 2}, {}}.encode(), false},
	} {
		if got := (screenFiles{log: txnLog(c.log), txns: c.index}).pass(activeScreen); got != c.want {
			t.Errorf("%s: passes is %v", c.name, got)
		}
	}
	if (screenFiles{log: txnLog("A-"), txns: aborts{{1, 0, 1, 2}}.encode()}).pass(Screen{Next: 1}) {
		t.Error("a marker in the next segment passes")
	}
}

func TestScreenLooksForMissingAborts(t *testing.T) {
	some := Screen{Next: -1, Aborts: SomeAborts}
	around := Screen{Next: -1, Aborts: AbortsAround}
	compacted := Screen{Next: -1, Aborts: SomeAborts, Compacted: true}
	for _, c := range []struct {
		name, log string
		large     []int64
		indexed   []int64 // the offsets in the .index
		entries   aborts
		screen    Screen
		want      bool
	}{
		{"missing", "A-", nil, nil, nil, some, false},
		{"committed", "AA+", nil, nil, nil, some, true},
		{"indexed", "A-", nil, nil, aborts{{1, 0, 1, 2}}, some, true},
		{"the first of two is missing", "A-A-", nil, []int64{2}, aborts{{1, 2, 3, 4}}, some, false},
		{"missing after a compacted marker", "*.*A-", nil, nil, aborts{{1, 0, 1, 2}}, closedScreen, false},
		{"it began in an earlier segment", "-", nil, nil, nil, some, false},
		{"the broker is about to add it", "-", nil, nil, nil, activeScreen, true},
		{"its records may be compacted", "*-", nil, nil, nil, compacted, true},
		{"its records survived compaction", "A-", nil, nil, nil, compacted, false},
		{"it had no records", "A+-", nil, nil, nil, some, true},
		{"a sampled batch shows transactions", "*A-*", nil, []int64{1, 3}, nil, closedScreen, false},
		{"late in a large log, with aborts in its neighbours", "aA-", []int64{0}, nil, nil, around, false},
		{"after the last entry in a large log", "aA-A-", []int64{0}, []int64{2}, aborts{{1, 1, 2, 3}}, some, false},
		// The screen must stay cheap, so it leaves these to the whole check.
		{"nothing suggests transactions", "A-", nil, nil, nil, closedScreen, true},
		{"late in a large log", "aA-", []int64{0}, nil, nil, some, true},
		{"far from the last entry", "A-aA-", []int64{2}, nil, aborts{{1, 0, 1, 2}}, around, true},
	} {
		var index pairs
		for _, offset := range c.indexed {
			index = append(index, [2]int64{offset, int64(len(txnLog(c.log[:offset], c.large...)))})
		}
		if got := (screenFiles{log: txnLog(c.log, c.large...), offsets: index.offsets(), txns: c.entries.encode()}).pass(c.screen); got != c.want {
			t.Errorf("%s: passes is %v", c.name, got)
		}
	}
}

// The page keeps the order, and its steps are usual. Only the .timeindex shows that it is foreign.
func TestScreenFindsAPageWithOtherOffsets(t *testing.T) {
	const perPage = pageSize / indexfile.OffsetEntrySize
	var log []byte
	var intact, foreign, times pairs
	for n := range int64((fewPages+1)*perPage + 1) {
		offset, position := 10*n+n%3, int64(len(log))
		log = append(log, timedBatch(offset, n, 0)...)
		if n == 0 {
			continue
		}
		intact = append(intact, [2]int64{offset, position})
		times = append(times, [2]int64{n, offset})
		if (n-1)/perPage == 4 {
			offset++
		}
		foreign = append(foreign, [2]int64{offset, position})
	}
	if !(screenFiles{log: log, offsets: intact.offsets(), times: times.times()}).pass(closedScreen) {
		t.Error("the intact index fails")
	}
	if (screenFiles{log: log, offsets: foreign.offsets(), times: times.times()}).pass(closedScreen) {
		t.Error("the foreign page passes")
	}
}

func TestScreenOfACopyFailsZerosThatTheIndexMayDisprove(t *testing.T) {
	entry, timed := [2]int64{19, ruleSize}, [2]int64{3000, 49}
	for _, c := range []struct {
		name           string
		offsets, times []byte
		want           bool
	}{
		{"both are trimmed", pairs{entry}.offsets(), pairs{timed}.times(), true},
		{"both are preallocated", pairs{entry, {}}.offsets(), pairs{timed, {}}.times(), true},
		{"both have only zeros", pairs{{}, {}}.offsets(), pairs{{}, {}}.times(), true},
		{"there is no .index", nil, pairs{timed, {}}.times(), true},
		{"there is no .timeindex", pairs{entry}.offsets(), nil, true},
		{"the .index is trimmed", pairs{entry}.offsets(), pairs{timed, {}}.times(), false},
		{"the .index is empty", []byte{}, pairs{timed, {}}.times(), false},
		{"only the .index has an entry", pairs{entry, {}}.offsets(), pairs{{}, {}}.times(), false},
	} {
		files := screenFiles{log: ruleLog, offsets: c.offsets, times: c.times}
		if got := files.pass(Screen{Next: -1, Growing: true, Copied: true}); got != c.want {
			t.Errorf("%s: passes is %v", c.name, got)
		}
	}
	if !(screenFiles{log: ruleLog, offsets: pairs{entry}.offsets(), times: pairs{timed, {}}.times()}).pass(activeScreen) {
		t.Error("zeros beside a full .index fail in a broker's own log dir")
	}
}

func TestScreenComparesTimesWithTheLog(t *testing.T) {
	for _, c := range []struct {
		name  string
		files screenFiles
		want  bool
	}{
		{"right", screenFiles{log: ruleLog, times: pairs{{1000, 9}, {3000, 49}}.times()}, true},
		{"a wrong first timestamp", screenFiles{log: ruleLog, times: pairs{{1001, 9}, {3000, 49}}.times()}, false},
		{"an empty log", screenFiles{times: []byte{}}, true},
	} {
		if got := c.files.pass(closedScreen); got != c.want {
			t.Errorf("%s: passes is %v", c.name, got)
		}
	}
}

func TestScreenOnlyMissesEntriesOfAFinalIndex(t *testing.T) {
	busy := steady(sessionsOf(1, 92), mediumValue, 5).files()
	for _, c := range []struct {
		name    string
		offsets []byte
		growing bool
		want    bool
	}{
		{"emptied", []byte{}, false, false},
		{"deleted, which has its own finding", nil, false, true},
		{"preallocated", pairs{{}}.offsets(), true, true},
	} {
		files := screenFiles{log: busy.log, offsets: c.offsets, times: busy.times}
		if got := files.pass(Screen{Next: -1, Growing: c.growing, Pairing: busy.pairing()}); got != c.want {
			t.Errorf("%s: passes is %v", c.name, got)
		}
	}
}

func TestOnlyASmallControlBatchWithARecordIsAnAbort(t *testing.T) {
	marker := batchtest.Marker(0, 5, 1, 0, false, 0)
	emptied, padded := marker, marker
	emptied.Records = nil
	padded.Records = []batchtest.Record{{Key: marker.Records[0].Key, Value: make([]byte, 300)}}
	for _, c := range []struct {
		name     string
		batch    batchtest.Batch
		unread   int // bytes at its end
		suspects bool
	}{
		{"an abort", marker, 0, true},
		{"emptied", emptied, 0, false},
		{"too large", padded, 0, false},
		{"an unreadable commit", batchtest.Marker(0, 5, 1, 0, true, 0), 10, true},
	} {
		data := c.batch.Encode()
		header := logdir.HeaderIn(bytes.NewReader(data), int64(len(data)), 0)
		s := Screen{Log: bytes.NewReader(data[:len(data)-c.unread])}
		if got := s.isAbort(*header, new(recordbatch.Decoder)); got != c.suspects {
			t.Errorf("%s: %v, want %v", c.name, got, c.suspects)
		}
	}
}

func TestScreenFailsEntriesOutsideTheSegmentWithoutReadingTheLog(t *testing.T) {
	for entry, want := range map[[2]int64]bool{{0, 1}: true, {9, 99}: true, {-1, 1}: false, {9, 100}: false} {
		data := pairs{entry}.offsets()
		s := Screen{LogSize: 100, Next: -1, Offsets: indexfile.NewOffsetReader(bytes.NewReader(data), int64(len(data)), 0)}
		if got := s.readOffsets(); got != want {
			t.Errorf("the entry %v for a log of 100 bytes: passes is %v", entry, got)
		}
	}
}

func TestScreenReadsOnlyAPartOfALongTail(t *testing.T) {
	log := slices.Concat(timedBatch(0, 5, screenReach), timedBatch(1, 6, 0))
	if !(screenFiles{log: log, times: pairs{{5, 0}}.times()}).pass(closedScreen) {
		t.Error("the screen has read beyond its reach")
	}
}
