package recordbatch

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// In these rows, batch 77 is part of a record's value. Each row leaves only one sign of that.
func TestEachSignOfABatchInsideARecord(t *testing.T) {
	inner, next := batch100(77), batch100(2)
	padded := joined(junk(10), inner, junk(10))
	record := batchtest.Record{Value: padded}
	withHeader := batchtest.Record{Value: padded, Headers: []batchtest.Header{{Key: "h"}}}
	outer := batchtest.NewBatch(0, 0, batchtest.Record{}, record).Encode()
	outer = patched(outer, HeaderSize+7+6, 1)[:len(outer)-5] // torn, and with a wrong length of the value
	length := func(n int64) []byte { return batchtest.AppendVarint([]byte{1}, n) }
	runScanRows(t, Options{}, []scanRow{
		{"the records of the outer batch lead there", outer, "torn:192"},
		{"the record around it is intact", joined(junk(30), record.Append(nil), junk(1)), "garbage:160"},
		{"that record has headers", joined(junk(30), withHeader.Append(nil), next), "garbage:162 2"},
		{"the length of a value precedes it", joined(junk(30), length(110), inner, junk(10), []byte{0}, next), "garbage:144 2"},
		{"that value ends the file", joined(junk(30), length(100), inner, []byte{0}), "garbage:134"},
		{"the length of a message's value precedes it", joined(junk(30), []byte{0, 0, 0, 100}, inner), "garbage:134"},
		{"the end of a record follows it", joined(junk(30), inner, inner, []byte{0}, next), "garbage:231 2"},
		{"another record follows it", joined(junk(30), inner, []byte{0}, batchtest.Record{OffsetDelta: 1}.Append(nil)), "garbage:138"},
		{"a message follows it", joined(junk(30), inner, []byte{0}, messageV1(2)), "garbage:131 2"},
	})
}

// Here batch 1 belongs to the log, although the bytes around it resemble a record.
func TestBatchesThatOnlySeemToBeInsideARecord(t *testing.T) {
	own := batch100(1)
	withHeader := batchtest.Record{Value: joined(junk(10), own, junk(10)), Headers: []batchtest.Header{{Key: "h"}}}.Append(nil)
	runScanRows(t, Options{}, []scanRow{
		{"a zero ends the file", joined(junk(30), own, []byte{0}), "garbage:30 1 zeros:1"},
		{"the first record of a batch follows", joined(junk(30), own, []byte{0}, batchtest.Record{}.Append(nil)), "garbage:30 1 torn:8"},
		{"an incomplete record follows", joined(junk(30), own, []byte{0}, batchtest.Record{OffsetDelta: 1}.Append(nil)[:6]), "garbage:30 1 torn:7"},
		{"garbage follows the headers", joined(junk(30), withHeader, junk(1)), "garbage:48 1 torn:15"},
		{"the value would end inside it", joined(junk(30), []byte{1, 0xc6, 1}, own), "garbage:33 1"},
		{"a message's value would end inside them", joined(junk(30), []byte{0, 0, 0, 100}, own, batch100(2)), "garbage:34 1 2"},
		{"a message's value would end in garbage", joined(junk(30), []byte{0, 0, 0, 100}, own, junk(5)), "garbage:34 1 torn:5"},
		{"a message's value would cover later batches", joined(junk(30), []byte{0, 0, 0, 230}, own, junk(30), batch100(2)), "garbage:34 1 garbage:30 2"},
		{"a value would cover later batches", joined(junk(30), []byte{1, 0xcc, 3}, own, junk(30), batch100(2), []byte{0}), "garbage:33 1 garbage:30 2 zeros:1"},
		{"two bytes of garbage", joined(junk(2), own), "garbage:2 1"},
	})
}

// In a disk image, another file may begin inside what looks like a record.
func TestBatchesInADiskImage(t *testing.T) {
	around := func(value []byte) []byte {
		data := batchtest.NewBatch(0, 0, batchtest.Record{Value: joined(value, junk(10))}).Encode()
		return data[:len(data)-5]
	}
	runScanRows(t, Options{Image: true}, []scanRow{
		{"at the start of a value", around(batch100(77)), "torn:175"},
		{"in the middle of a value", around(joined(junk(10), batch100(1))), "size:79 1 torn:6"},
		{"a zero fills the sector", joined(junk(411), batch100(1), []byte{0}, batch100(2)), "garbage:411 1 size:1 2"},
		{"a zero inside the sector", joined(junk(410), batch100(77), []byte{0}, batch100(2)), "garbage:511 2"},
		{"a length that leads to another file", joined(withLength(flipped(1), 188), batch100(7), batch100(9)), "size:100 7 9"},
	})
	runScanRows(t, Options{}, []scanRow{
		{"a log has no sectors", joined(junk(411), batch100(77), []byte{0}, batch100(2)), "garbage:512 2"},
	})
}

func TestParseRecordHead(t *testing.T) {
	for head, want := range map[string]bool{
		"0c 00 00 00 01": true,
		"0c":             false, // nothing after the length
		"0c 00 00 00":    false, // no key length
		"0c 01 00 00 01": false, // attributes
		"0c 00 00 01 01": false, // a negative offset delta
		"0c 00 00 00 03": false, // key length −2
		"0c 00 00 00 02": false, // no room for the key
	} {
		if _, got := parseRecordHead(unhex(t, head)); got != want {
			t.Errorf("%s: %v", head, got)
		}
	}
}

func TestHeadersEnd(t *testing.T) {
	for headers, want := range map[string]int64{"": -1, "00": 1, "02 02 68 01": 4, "01": -1, "80": -1, "02 02 68": -1} {
		if got, err := scannerOf(unhex(t, headers), Options{}).inspector.headersEnd(0); got != want || err != nil {
			t.Errorf("%q: %d, %v; want %d", headers, got, err, want)
		}
	}
}

func TestRecordsLeadOnlyThroughAnUncompressedBatch(t *testing.T) {
	batch := batchtest.NewBatch(0, 0, batchtest.Record{}, batchtest.Record{}).Encode()
	const second, end = HeaderSize + 7, HeaderSize + 14
	for _, c := range []struct {
		name           string
		log            []byte
		position, want int64
	}{
		{"inside the second record", batch, second + 1, end},
		{"between the records", batch, second, -1},
		{"an impossible header", patched(batch, 0, 0x80), second + 1, -1},
		{"compressed", patched(batch, batchtest.PosAttributes, 0, 1), second + 1, -1},
		{"a repeated offset delta", patched(batch, second+3, 0), second + 1, -1},
		{"an impossible key length", patched(batch, second+4, 3), second + 1, -1},
		{"longer than the batch", patched(batch, second, 0x0e), second + 1, -1},
	} {
		j := scannerOf(c.log, Options{}).inspector
		_, _ = j.endOfRecordByWalk(0, end) // an earlier question must not change the answer
		if got, err := j.endOfRecordByWalk(0, c.position); got != c.want || err != nil {
			t.Errorf("%s: %d, %v; want %d", c.name, got, err, c.want)
		}
	}
}

func TestSeriesEnd(t *testing.T) {
	intact := joined(batch100(1), messageV0(2), batchOfSize(3, 150), batch100(4))
	for name, rest := range map[string][]byte{"a small batch": flipped(5), "a large one": patched(batchOfSize(5, 5000), 99, 0), "garbage": junk(99)} {
		if got, err := scannerOf(joined(intact, rest), Options{}).inspector.seriesEnd(0); got != int64(len(intact)) || err != nil {
			t.Errorf("before %s: %d, %v", name, got, err)
		}
	}
}

func TestEnclosingRecord(t *testing.T) {
	record := batchtest.Record{Value: joined(junk(5), batchtest.Record{Value: junk(5)}.Append(nil), junk(5))}.Append(nil)
	j := scannerOf(joined(junk(10), record, junk(10)), Options{}).inspector
	end := int64(10 + len(record))
	for _, c := range []struct {
		name                 string
		from, position, want int64
	}{
		{"the damage begins after its start", 11, 20, -1},
		{"inside it, and inside a nested record", 0, 28, end},
		{"at its start", 0, 10, -1},
		{"at its end", 0, end, -1},
	} {
		if got, err := j.endOfRecordBySearch(c.from, c.position); got != c.want || err != nil {
			t.Errorf("%s: %d, %v; want %d", c.name, got, err, c.want)
		}
	}
}

func TestLengthsOfARecordAddUp(t *testing.T) {
	for record, want := range map[string]bool{"0c 00 00 00 01 01 00": true, "0c 00 00 00 01 01": true, "0c 00 00 00 01 03 00": false, "0c 00 00 00 01 02 00": false} {
		head, _ := parseRecordHead(unhex(t, record))
		if got, err := scannerOf(unhex(t, record), Options{}).inspector.recordLengthsAddUp(0, &head); got != want || err != nil {
			t.Errorf("%s: %v, %v", record, got, err)
		}
	}
}

func TestWhatMayFollowARecord(t *testing.T) {
	message := batchtest.V0(1, junk(60), nil).Append(nil)
	const position = pageSize - 20 // a header there is in two pages
	for name, c := range map[string]struct {
		data []byte
		want bool
	}{
		"a batch":                   {batch100(1), true},
		"an incomplete batch":       {batch100(1)[:99], false},
		"an impossible header":      {batch100(-1), false},
		"a message with a long key": {message, true},
		"a wrong length after it":   {patched(message, 82, 0, 0, 0, 1), false},
		"an impossible record":      {unhex(t, "0c 00 00 02 03 01 00"), false},
	} {
		if got, err := scannerOf(joined(junk(position), c.data), Options{}).inspector.recordOrBatchBeginsAt(position, eofAllowed); got != c.want || err != nil {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

func TestDamagedBatchesAroundOthers(t *testing.T) {
	hidden := patched(batchOfSize(1, 200), 80, batch100(77)...) // nothing shows a record around it
	outer := batchtest.NewBatch(1, 0, batchtest.Record{Value: batch100(77)}).Encode()
	endsAtInner := withLength(patched(outer, 30, 9), 57)
	runScanRows(t, Options{}, []scanRow{
		{"the next offset follows", joined(hidden, batch100(2)), "[crc:200] 2"},
		{"the file ends", hidden, "[crc:200]"},
		{"a wrong length leads to the inner batch", joined(endsAtInner, batch100(2)), "crc:170 2"},
		{"and nothing follows", endsAtInner, "garbage:170"},
	})
	runScanRows(t, Options{Base: 1}, []scanRow{
		{"no header follows", joined(hidden, junk(70)), "size:80 77 garbage:90"},
	})
}

func TestLengthBeforeAValue(t *testing.T) {
	inner := batch100(77)
	for name, c := range map[string]struct {
		before, after []byte
		isValue       bool
	}{
		"nothing but a length":           {[]byte{0xc8, 1}, []byte{0}, true},
		"a length that begins with 0x80": {[]byte{0x80, 2}, append(junk(28), 0), true},
		"nothing but a message's length": {[]byte{0, 0, 0, 100}, nil, true},
		"an incomplete length":           {[]byte{0xc8, 0x81}, []byte{0}, false},
	} {
		j := scannerOf(joined(c.before, inner, c.after), Options{}).inspector
		found := int64(len(c.before))
		if end, err := j.endOfValueByLength(0, found, found+100); (end >= 0) != c.isValue || err != nil {
			t.Errorf("%s: %d, %v", name, end, err)
		}
	}
}

func TestTornBatchesAroundOthers(t *testing.T) {
	outer := batchtest.NewBatch(1, 0, batchtest.Record{}, batchtest.Record{Value: joined(junk(10), batch100(77))}).Encode()
	torn := patched(outer, HeaderSize+7+6, 1)[:len(outer)-1]
	inHeader := batchtest.Record{Headers: []batchtest.Header{{Value: joined(junk(10), batch100(77))}}}.Append(nil)
	runScanRows(t, Options{}, []scanRow{
		{"the file ends with the inner batch", torn, "torn:186"},
		{"after other damage", joined(junk(30), batch100(0), torn), "garbage:30 0 torn:186"},
		{"the inner batch ends a record's header", joined(junk(30), inHeader), "garbage:151"},
	})
	second := batchtest.NewBatch(1, 0, batchtest.Record{}, batchtest.Record{Value: batch100(77)}).Encode()
	runScanRows(t, Options{Image: true}, []scanRow{{"in the second record", second[:len(second)-1], "torn:176"}})
}
