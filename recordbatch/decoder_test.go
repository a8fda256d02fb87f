package recordbatch

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func rawBatch(count int32, records []byte) batchtest.Batch {
	b := batchtest.NewBatch(0, 1000)
	b.Count = &count
	b.RawRecords = records
	return b
}

// The answer is the same for a batch in memory, in the file, and with compression.
func TestMalformedRecords(t *testing.T) {
	const null = "0c 00 00 00 01 01 00" // a record without a key and a value
	for _, c := range []struct {
		name    string
		count   int32
		records string
		decoded int
		err     error
	}{
		{"intact", 2, null + null, 2, nil},
		{"a negative count", -1, null, 0, ErrCount},
		{"too few records", 2, null, 1, ErrCount},
		{"too many records", 1, null + null + null, 1, ErrCount},
		{"records in an empty batch", 0, null, 0, ErrTrailingBytes},
		{"a malformed extra record", 1, null + "02 00", 1, ErrTrailingBytes},
		{"an incomplete extra record", 1, null + "0c 00", 1, ErrTrailingBytes},
		{"an incomplete length", 1, "80", 0, errRecordCut},
		{"an endless length", 1, "8080808080 00", 0, errLongVarint},
		{"a negative length", 1, "01", 0, ErrRecord},
		{"length 0", 1, "00", 0, errRecordCut},
		{"an incomplete record", 1, "0c 00 00", 0, ErrRecord},
		{"a key that is too long", 1, "0c 00 00 00 08 01 00", 0, errRecordCut},
		{"an endless offset delta", 1, "10 00 00 8080808080 00", 0, errLongVarint},
		{"a negative header count", 1, "0c 00 00 00 01 01 01", 0, errHeaderCount},
		{"too many headers", 1, "0c 00 00 00 01 01 02", 0, errHeaderCount},
		{"a null header key", 1, "0e 00 00 00 01 01 02 01", 0, errHeaderKeySize},
		{"an incomplete header key", 1, "0e 00 00 00 01 01 02 02", 0, errRecordCut},
		{"a byte after the headers", 1, "0e 00 00 00 01 01 00 00", 0, errRecordLeft},
	} {
		for name, form := range batchForms {
			for _, codec := range []batchtest.Codec{batchtest.None, batchtest.Snappy} {
				data := rawBatch(c.count, unhex(t, c.records)).WithCodec(codec, batchtest.Compression{}).Encode()
				var d Decoder
				if in, err := d.Inspect(form(data)); in.Count != c.decoded || !errors.Is(err, c.err) || d.Next() {
					t.Errorf("%s, %s, %v: %d records, %v", c.name, name, codec, in.Count, err)
				}
			}
		}
	}
}

func TestBatchesThatCannotBeDecoded(t *testing.T) {
	record := batchtest.KV("k", "v").Append(nil)
	gzip := func(count int32, records []byte) []byte {
		return rawBatch(count, records).WithCodec(batchtest.Gzip, batchtest.Compression{Stored: true}).Encode()
	}
	wrongTrailer := func(data []byte) *Batch { return loadedBatch(patched(data, len(data)-1, 1)) }
	vanished := func(data []byte) *Batch {
		b := batchInFile(data)
		b.source = failingReader{}
		return b
	}
	for name, c := range map[string]struct {
		batch *Batch
		want  error
	}{
		"only the header was read":           {new(headOf(withValue("v"))), ErrRecord},
		"only a message's header was read":   {&Batch{Magic: 1, Size: 34}, ErrRecord},
		"a wrong trailer after all records":  {wrongTrailer(gzip(1, record)), ErrDecompress},
		"a wrong trailer inside a record":    {wrongTrailer(gzip(1, record[:2])), ErrDecompress},
		"the file can't be read":             {vanished(withValue("v")), ErrUnread},
		"a compressed batch can't be read":   {vanished(gzip(1, record)), ErrUnread},
		"a record above the limit":           {batchInFile(rawBatch(1, append(binary.AppendVarint(nil, MaxRecordSize+1), 0)).Encode()), ErrDecompressLimit},
		"an incomplete record at that limit": {batchInFile(rawBatch(1, append(binary.AppendVarint(nil, MaxRecordSize), 0)).Encode()), ErrRecord},
	} {
		_, err := new(Decoder).Inspect(c.batch)
		if !errors.Is(err, c.want) || errors.Is(err, ErrUnread) != errors.Is(c.want, ErrUnread) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
	if new(Decoder).Next() {
		t.Error("a decoder without a batch has a record")
	}
}

var errDisk = errors.New("input/output error")

type failingReader struct{}

func (failingReader) ReadAt([]byte, int64) (int, error) { return 0, errDisk }

func TestDecodingStopsWithTheRun(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var d Decoder
	d.Within(budget.With(ctx, budget.Default))
	cancel()
	if _, err := d.Inspect(batchInFile(withValue("v"))); !errors.Is(err, budget.ErrStopped) {
		t.Error(err)
	}
}

func TestSingleLeavesUnusualBatchesToNext(t *testing.T) {
	usual := withValue("value")
	for name, b := range map[string]*Batch{
		"a wrong count":  loadedBatch(patched(usual, batchtest.PosCount, 0, 0, 0, 2)),
		"a wrong magic":  loadedBatch(patched(usual, MagicPosition, 3)),
		"a codec":        loadedBatch(patched(usual, batchtest.PosAttributes, 0, 1)),
		"no record":      loadedBatch(usual[:HeaderSize]),
		"trailing bytes": loadedBatch(append(slices.Clone(usual), 0)),
		"in the file":    batchInFile(usual),
	} {
		if _, ok := b.AppendValues(nil, "\n"); ok || new(Decoder).Single(b) != nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestSameHeaders(t *testing.T) {
	decode := func(headers ...batchtest.Header) *Record {
		for r := range new(Decoder).Records(loadedBatch(batchtest.NewBatch(0, 0, batchtest.Record{Headers: headers}, batchtest.Record{}).Encode())) {
			return r
		}
		return nil
	}
	all := []*Record{
		decode(),
		decode(batchtest.Header{Key: "a"}),
		decode(batchtest.Header{Key: "b"}),
		decode(batchtest.Header{Key: "a", Value: []byte{}}),
		decode(batchtest.Header{Key: "a", Value: []byte("v")}),
		decode(batchtest.Header{Key: "a"}, batchtest.Header{Key: "a"}),
	}
	for i, a := range all {
		for j, b := range all {
			if SameHeaders(a, b) != (i == j) {
				t.Errorf("records %d and %d", i, j)
			}
		}
	}
	for h := range all[5].Headers() {
		if bytes.Equal(h.Key, []byte("a")) {
			return
		}
	}
	t.Error("no header")
}

func TestErrorsSayWhere(t *testing.T) {
	for want, e := range map[string]CorruptError{
		"position 5: checksum mismatch":                     {Position: 5, Offset: -1, Err: ErrChecksum},
		"a.log: position 5, offset 0: checksum mismatch: x": {File: "a.log", Position: 5, Err: ErrChecksum, Detail: "x"},
	} {
		if e.Error() != want {
			t.Errorf("%q, want %q", e.Error(), want)
		}
	}
	for _, file := range []string{"", "a.log"} {
		for _, err := range NewScanner(failingReader{}, 100, Options{File: file}).Batches() {
			if !errors.Is(err, errDisk) || !strings.HasPrefix(err.Error(), file) || strings.HasPrefix(err.Error(), ":") {
				t.Errorf("%q: %v", file, err)
			}
		}
	}
}

// Numbers of one or two bytes take a faster path than longer ones.
func TestRecordsSurviveARoundTrip(t *testing.T) {
	records := []Record{{}, {HasKey: true}, {HasValue: true}}
	for _, n := range []int{63, 64, 8191, 8192} {
		records = append(records, Record{Offset: int64(n)}, Record{Timestamp: int64(n)}, Record{HasKey: true, Key: junk(n)}, Record{HasValue: true, Value: junk(n)})
	}
	header := Batch{Count: int32(len(records))}
	var encoded []byte
	for _, r := range records {
		encoded = AppendRecord(encoded, &header, &r)
	}
	var d Decoder
	d.Reset(loadedBatch(AppendBatch(nil, &header, encoded)))
	for i, want := range records {
		if !d.Next() {
			t.Fatal(d.Err())
		}
		r := d.Record()
		sameNumbers := r.Offset == want.Offset && r.Timestamp == want.Timestamp && int64(r.Sequence) == want.Offset
		sameKey := bytes.Equal(r.Key, want.Key) && (r.KeySize() >= 0) == want.HasKey
		sameValue := bytes.Equal(r.Value, want.Value) && (r.ValueSize() >= 0) == want.HasValue
		if !sameNumbers || !sameKey || !sameValue {
			t.Errorf("record %d: %+v", i, r)
		}
	}
}

func TestSkimStopsAtWhatNextMustSee(t *testing.T) {
	record := func(delta int32) []byte { return batchtest.Record{OffsetDelta: delta, Value: junk(5)}.Append(nil) }
	for name, c := range map[string]struct {
		records []byte
		want    int64
	}{
		"the end of the count":    {joined(record(0), record(1), record(2)), 1},
		"a repeated offset":       {joined(record(0), record(0)), 0},
		"below the base offset":   {joined(record(-2), record(-1)), 0},
		"back at the base offset": {joined(record(-1), record(0)), 1},
		"an incomplete record":    {joined(record(-1), record(1)[:11]), 0},
		"a header count":          {joined(record(0), patched(record(1), 11, 2)), 0},
	} {
		b := rawBatch(2, c.records).WithAttributes(batchtest.AttrLogAppendTime)
		b.MaxTimestamp = 7
		var d Decoder
		d.Reset(loadedBatch(b.Encode()))
		d.Next()
		if count, _, newest := d.Skim(); count != c.want || (newest == 7) != (count > 0) || d.Record().Timestamp != 7 {
			t.Errorf("%s: %d records up to time %d", name, count, newest)
		}
	}
}

func TestOneDecoderReadsAllFormats(t *testing.T) {
	var d Decoder
	for _, c := range []struct {
		data    []byte
		records int
	}{
		{batchtest.EmptyBatch(0, 0, 0).Encode(), 0},
		{batchtest.NewWrapper(1, batchtest.Lz4, batchtest.Compression{Stored: true}, batchtest.V1(0, 0, nil, nil)).Append(nil), 1},
		{batchtest.V0(0, []byte{}, nil).Append(nil), 1},
	} {
		if in, err := d.Inspect(loadedBatch(c.data)); in.Count != c.records || err != nil {
			t.Errorf("%x: %+v, %v", c.data, in, err)
		}
	}
	if !d.Record().HasKey {
		t.Error("an empty key is null")
	}
	if r := d.Single(loadedBatch(withValue("value"))); r != nil && r.Legacy {
		t.Error("a v2 record has the fields of the previous message")
	}
}

// The fast path takes numbers of up to two bytes, and leaves longer ones to parseRecord.
func TestShortRecordsHaveOnlyShortNumbers(t *testing.T) {
	for record, size := range map[string]int{
		"12 00 00 00 01 06 eeeeee 00": 10,
		"12 00 00 00 01 8400 eeee 00": 10,
		"0c 00 00 00 01 808000 0000":  0,
	} {
		if got := measureShortRecord(unhex(t, record)).size; got != size {
			t.Errorf("%s: %d, want %d", record, got, size)
		}
	}
}

func TestAppendValuesChecksTheOffsets(t *testing.T) {
	if got, ok := loadedBatch(withValue("value")).AppendValues(nil, "\n"); !ok || string(got) != "value\n" {
		t.Errorf("one record: %q, %v", got, ok)
	}
	for name, b := range map[string]batchtest.Batch{
		"the last offset overflows": batchtest.NewBatch(1<<63-1, 0, batchtest.KV("k", "value"), batchtest.KV("k", "value")),
		"a malformed first record":  rawBatch(1, junk(20)),
	} {
		if _, ok := loadedBatch(b.Encode()).AppendValues(nil, "\n"); ok {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestRecordsBeforeAWrongTrailerAreDecoded(t *testing.T) {
	b := batchtest.NewBatch(0, 0, batchtest.KV("k", "v")).WithCodec(batchtest.Gzip, batchtest.Compression{})
	plain := b.Records[0].Append(nil)
	b.Payload = joined(unhex(t, "1f8b08000000000000ff 01 0900 f6ff"), plain, make([]byte, 8))
	if in, err := new(Decoder).Inspect(loadedBatch(b.Encode())); in.Count != 1 || !errors.Is(err, ErrDecompress) {
		t.Errorf("%+v, %v", in, err)
	}
}

func TestNextKeepsItsResultAfterTheEnd(t *testing.T) {
	record := batchtest.Record{}.Append(nil)
	for _, c := range []struct {
		name    string
		records []byte
		count   int32
		want    error
	}{
		{"intact", record, 1, nil},
		{"a second record is cut", joined(record, record[:3]), 1, ErrTrailingBytes},
		{"a negative length follows", joined(record, []byte{1}), 1, ErrTrailingBytes},
		{"only the length of a record", []byte{12}, 1, ErrRecord},
	} {
		var d Decoder
		d.Reset(loadedBatch(rawBatch(c.count, c.records).Encode()))
		for d.Next() {
		}
		if d.Next() || !errors.Is(d.Err(), c.want) {
			t.Errorf("%s: %v, want %v", c.name, d.Err(), c.want)
		}
	}
}

// The fast path reads at most two bytes of each number. It must not take a longer one for other fields.
func TestTheFastPathAgreesWithTheParserOnAnyShortRecord(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	values := []byte{0, 0, 1, 1, 2, 0x80, 0x80, 0x81}
	var b Batch
	for range 30_000 {
		data := make([]byte, 16)
		for i := range data {
			data[i] = values[random.IntN(len(values))]
		}
		data[0] = byte(2 * (6 + random.IntN(4)))
		var fast, slow Record
		size := parseShortRecord(&fast, data, &b)
		if size == 0 {
			continue
		}
		err := parseRecord(&slow, data[1:size], &b)
		if err != nil || fast.Offset != slow.Offset || fast.Timestamp != slow.Timestamp || fast.KeySize() != slow.KeySize() || fast.ValueSize() != slow.ValueSize() {
			t.Fatalf("%x: the fast path reads %+v, and the parser %+v, %v", data[:size], fast, slow, err)
		}
	}
}
