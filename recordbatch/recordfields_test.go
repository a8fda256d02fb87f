package recordbatch_test

import (
	"bytes"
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
