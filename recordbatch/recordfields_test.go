package recordbatch_test

import (
	"bytes"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func unframed(t *testing.T, data []byte) *recordbatch.Batch {
	t.Helper()
	b, err := recordbatch.ReadUnframed(bytes.NewReader(data), 0, int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// compareFieldsWithRecords requires that the fields leave no byte out, show the values that the decoder returns, and
// fail if and only if the decoder does.
func compareFieldsWithRecords(t *testing.T, b *recordbatch.Batch) {
	t.Helper()
	var decoder recordbatch.Decoder
	var want, got []byte
	var wantErr, gotErr error
	for r, err := range decoder.Records(b) {
		if wantErr = err; err == nil {
			want = append(want, r.Value...)
		}
	}
	var previous recordbatch.RecordField
	for f := range decoder.Fields(b) {
		if previous.Name != "" && previous.Decompressed == f.Decompressed && f.Position != previous.Position+int64(len(previous.Bytes)) {
			t.Fatalf("%+v doesn't follow %+v", f, previous)
		}
		if f.Name == "value" && f.Record >= 0 {
			got = append(got, f.Bytes...)
		}
		gotErr = f.Err
		previous = f
	}
	if (gotErr == nil) != (wantErr == nil) || gotErr == nil && !bytes.Equal(got, want) {
		t.Fatalf("%x:\nthe fields end with %v, and the records with %v", b.Data, gotErr, wantErr)
	}
}

func TestFieldsOfLegalBatches(t *testing.T) {
	for seed := range uint64(12) {
		profile := []batchtest.Profile{batchtest.Compacted(), batchtest.Legacy(), batchtest.Transactional(), batchtest.Compressed()}[seed%4]
		log := batchtest.Generate(seed, profile).Data
		for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
			if err != nil {
				t.Fatal(err)
			}
			compareFieldsWithRecords(t, b)
		}
	}
}

func TestFieldsFailWhereTheDecoderDoes(t *testing.T) {
	withHeader := batchtest.Record{Value: []byte("value"), Headers: []batchtest.Header{{Key: "h", Value: []byte("x")}}}
	batch := batchtest.NewBatch(7, 1000, batchtest.KV("key", "value"), withHeader)
	for _, intact := range [][]byte{batch.Encode(), batch.WithCodec(batchtest.Gzip, batchtest.Compression{}).Encode()} {
		for bit := batchtest.PosCount * 8; bit < len(intact)*8; bit++ {
			changed := slices.Clone(intact)
			changed[bit/8] ^= 1 << (bit % 8)
			compareFieldsWithRecords(t, unframed(t, changed))
		}
		for size := recordbatch.HeaderSize; size < len(intact); size++ {
			compareFieldsWithRecords(t, unframed(t, intact[:size]))
		}
	}
}

func TestAnyBytesCanBeExplained(t *testing.T) {
	wrapper := batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{}, batchtest.V1(0, 1, nil, []byte("value")))
	var decoder recordbatch.Decoder
	for _, intact := range [][]byte{wrapper.Append(nil), batchtest.V0(0, nil, []byte("value")).Append(nil), batchtest.OneRecord(0)} {
		for at := range intact {
			changed := slices.Clone(intact)
			changed[at] ^= 0x81
			for _, data := range [][]byte{changed, intact[:at+1]} {
				b := unframed(t, data)
				for _, f := range recordbatch.HeaderFields(b) {
					if f.Start+f.Size > len(data) {
						t.Fatalf("%x: %+v", data, f)
					}
				}
				for f := range decoder.Fields(b) {
					if !f.Decompressed && !bytes.HasPrefix(data[f.Position:], f.Bytes) {
						t.Fatalf("%x: %+v", data, f)
					}
				}
			}
		}
	}
}

// A client that uses its language's default CRC writes CRC-32.
func TestAChecksumOfTheWrongKindIsNamed(t *testing.T) {
	batch := batchtest.NewBatch(7, 1000, batchtest.KV("key", "value"))
	for checksum, named := range map[uint32]bool{crc32.ChecksumIEEE(batch.Encode()[batchtest.PosAttributes:]): true, 1: false} {
		batch.CRC = &checksum
		data := batch.Encode()
		for _, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
			if err == nil || strings.Contains(err.Error(), "a correct CRC-32,") != named {
				t.Errorf("checksum %d: %v", checksum, err)
			}
		}
		isNamed := func(f recordbatch.Field) bool { return strings.Contains(f.Value, "a correct CRC-32,") }
		if fields := recordbatch.HeaderFields(unframed(t, data)); slices.ContainsFunc(fields, isNamed) != named {
			t.Errorf("checksum %d: %v", checksum, fields)
		}
	}
}

// fieldNames lists the names of a batch's fields, and returns the error of the last one.
func fieldNames(b *recordbatch.Batch) (names string, err error) {
	var all []string
	for f := range new(recordbatch.Decoder).Fields(b) {
		all = append(all, f.Name)
		err = f.Err
	}
	return strings.Join(all, " "), err
}

func TestFieldsEndAtTheFirstFault(t *testing.T) {
	const head = "length attributes timestampDelta offsetDelta "
	const whole = head + "keyLength valueLength headersCount"
	null := batchtest.Record{}.Append(nil)
	counted := func(count int32, records []byte) batchtest.Batch {
		b := batchtest.NewBatch(0, 1000)
		b.Count = &count
		b.RawRecords = records
		return b
	}
	withoutTrailer := func(records []byte) batchtest.Batch {
		b := counted(1, nil).WithCodec(batchtest.Gzip, batchtest.Compression{})
		payload := batchtest.Compression{Stored: true}.Append(nil, batchtest.Gzip, records)
		b.Payload = payload[:len(payload)-8]
		return b
	}
	message := batchtest.V0(0, nil, nil).Append(nil)
	wrapped := batchtest.Compression{Stored: true}.Append(nil, batchtest.Gzip, message)
	wrapper := func(payload []byte) []byte {
		return batchtest.Message{Attributes: int8(batchtest.Gzip), Value: payload}.Append(nil)
	}
	const inner = "keyLength valueLength value offset length crc magic attributes"
	for _, c := range []struct {
		name  string
		data  []byte
		names string
		err   error
		cut   bool // the compressed stream is blamed
	}{
		{"one record too many", counted(1, slices.Concat(null, null)).Encode(), whole + " rest", recordbatch.ErrTrailingBytes, false},
		{"one record too few", counted(2, null).Encode(), whole + " rest", recordbatch.ErrCount, false},
		{"the stream ends within a record", withoutTrailer(null[:4]).Encode(), head + "keyLength", nil, true},
		{"a record is too short for its fields", withoutTrailer(slices.Concat([]byte{6, 0, 0, 0}, null)).Encode(), head + "keyLength", nil, false},
		{"an impossible length before the stream ends", withoutTrailer([]byte{0xff, 0xff, 0xff, 0xff, 0xff}).Encode(), "length", nil, false},
		{"bytes after a message's value", append(slices.Clone(message), 1), "keyLength valueLength rest", nil, false},
		{"a wrapper's stream ends early", wrapper(wrapped[:len(wrapped)-8]), inner + " keyLength valueLength rest", nil, true},
		{"an inner message ends after its checksum", wrapper(batchtest.Compression{}.Append(nil, batchtest.Gzip, message[:16])),
			strings.TrimSuffix(inner, " attributes"), nil, false},
	} {
		names, err := fieldNames(unframed(t, c.data))
		rightError := err != nil && (c.err == nil || errors.Is(err, c.err)) && errors.Is(err, recordbatch.ErrDecompress) == c.cut
		if names != c.names || !rightError {
			t.Errorf("%s: the fields are %q and end with %v; want %q", c.name, names, err, c.names)
		}
	}
}

func TestFieldsCanBeStoppedAnywhere(t *testing.T) {
	b := unframed(t, batchtest.NewBatch(0, 0, batchtest.KV("a", "b"), batchtest.KV("c", "d")).Encode())
	const fieldsOfTwoRecords = 18
	for want := 1; want <= fieldsOfTwoRecords; want++ {
		got := 0
		new(recordbatch.Decoder).Fields(b)(func(recordbatch.RecordField) bool {
			got++
			return got < want
		})
		if got != want {
			t.Errorf("%d fields were yielded, although the caller stopped after %d", got, want)
		}
	}
}

func TestFieldsExplainTheirValues(t *testing.T) {
	withValue := func(value []byte) batchtest.Batch { return batchtest.NewBatch(0, 1000, batchtest.Record{Value: value}) }
	forty := strings.Repeat("x", 40)
	for _, c := range []struct {
		name        string
		batch       batchtest.Batch
		field, want string
	}{
		{"a null value", withValue(nil), "valueLength", "-1, so it is null"},
		{"an empty value", withValue([]byte{}), "valueLength", "0"},
		{"an empty value has no bytes", withValue([]byte{}), "value", ""},
		{"the longest value that is shown", withValue([]byte(forty)), "value", `"` + forty + `"`},
		{"a longer value", withValue([]byte(forty + "y")), "value", `"` + forty + `"...`},
		{"the producer's time", withValue(nil), "timestampDelta", "0, so the timestamp is 1000"},
		{"the broker's time", withValue(nil).WithAttributes(batchtest.AttrLogAppendTime), "timestampDelta", "0, but the batch's maxTimestamp applies"},
	} {
		got := ""
		for f := range new(recordbatch.Decoder).Fields(unframed(t, c.batch.Encode())) {
			if f.Name == c.field {
				got = f.Value
			}
		}
		if got != c.want {
			t.Errorf("%s: %s is %q, want %q", c.name, c.field, got, c.want)
		}
	}
}
