package schemas

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestSkippingAvroAgreesWithDecodingIt(t *testing.T) {
	if !slices.Equal(slices.Sorted(maps.Keys(avroEncodings)), slices.Sorted(maps.Keys(avroWriters))) {
		t.Error("a type lacks its encoding or its writer")
	}
	random := rand.New(rand.NewPCG(2, 2))
	for range 500 {
		schema, record := randomAvro(random, 3)
		d := Sources{Value: fileOf(t, schema)}.Decoder("t", false).value
		data := record()
		at := random.IntN(len(data) + 1)
		changed := data[:at] + string(batchtest.Noise(random.Uint64(), 1)) + data[min(at+1, len(data)):]
		for _, data := range []string{data, data[:at], data[at:], data + "\x00", changed, framed(7, data)} {
			want := d.bestVersion([]byte(data), frame{}).err
			if got := d.fitsFile([]byte(data), Unframed); got != (want == nil) {
				t.Fatalf("%s, %x: it fits: %t, but the error is %+v", schema, data, got, want)
			}
		}
	}
}

func TestSkippingAvroEnds(t *testing.T) {
	for schema, data := range map[string]string{
		`{"type":"array","items":"null"}`:                                          long(maxText) + long(maxText) + "\x00",
		`{"type":"record","name":"R","fields":[{"name":"r","type":["R","null"]}]}`: string(make([]byte, 2*maxDepth)) + "\x02",
	} {
		if d := (Sources{Value: fileOf(t, schema)}).Decoder("t", false); d.value.fitsFile([]byte(data), Unframed) {
			t.Errorf("%s: data beyond the limits fits", schema)
		}
	}
}
