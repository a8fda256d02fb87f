package recordbatch

import (
	"errors"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func wrapperOf(magic int8, offset int64, inner ...[]byte) []byte {
	payload := batchtest.Compression{}.Append(nil, batchtest.Snappy, slices.Concat(inner...))
	return batchtest.Message{Magic: magic, Offset: offset, Attributes: int8(CodecSnappy), Timestamp: 99, Value: payload}.Append(nil)
}

func TestMalformedMessages(t *testing.T) {
	v0, v1 := messageV0(0), messageV1(0)
	for name, c := range map[string]struct {
		data []byte
		want error
	}{
		"a negative magic":              {wrapperOf(-1, 0, v0), ErrBadMagic},
		"an empty v0 wrapper":           {wrapperOf(0, 0), ErrRecord},
		"an empty v1 wrapper":           {wrapperOf(1, 0), ErrRecord},
		"a null value":                  {patched(v1, 17, 1), ErrRecord},
		"zstd":                          {patched(wrapperOf(1, 0, v1), 17, 4), ErrBadCodec},
		"inner offsets above its own":   {wrapperOf(1, 4, messageV1(5)), ErrRecord},
		"extra bytes":                   {wrapperOf(0, 0, v0, v0[:11]), ErrTrailingBytes},
		"an incomplete inner message":   {wrapperOf(0, 0, v0[:25]), ErrTrailingBytes},
		"an inner size that is too low": {wrapperOf(0, 0, patched(v0, 11, 13)[:12]), ErrRecord},
		"nested wrappers":               {wrapperOf(1, 0, wrapperOf(1, 0, v1)), ErrRecord},
		"a key that is too long":        {patched(v0, 18, 0, 0, 1, 0), ErrRecord},
		"no room for the value":         {patched(v0, 18, 0, 0, 0, 1), ErrRecord},
		"a byte after the value":        {append(slices.Clone(v0), 0), ErrRecord},
	} {
		if _, err := new(Decoder).Inspect(loadedBatch(c.data)); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestSpan(t *testing.T) {
	for name, c := range map[string]struct {
		data []byte
		want [3]int64 // first offset, last offset, records
	}{
		"v0 has absolute offsets":       {wrapperOf(0, 9, messageV0(3), messageV0(4)), [3]int64{3, 9, 2}},
		"v1 has relative offsets":       {wrapperOf(1, 9, messageV1(0), messageV1(1)), [3]int64{8, 9, 2}},
		"v1 at the start of a log":      {wrapperOf(1, 1, messageV1(0), messageV1(1)), [3]int64{0, 1, 2}},
		"a negative first offset":       {wrapperOf(0, 9, messageV0(-1)), [3]int64{9, 9, 1}},
		"a first offset after the last": {wrapperOf(0, 9, messageV0(10)), [3]int64{9, 9, 1}},
	} {
		if first, last, records := new(Decoder).Span(loadedBatch(c.data)); [3]int64{first, last, records} != c.want {
			t.Errorf("%s: %d, %d, %d; want %v", name, first, last, records, c.want)
		}
	}
}

func TestInspectChecksEachInnerMessage(t *testing.T) {
	intact, damaged := messageV0(0), patched(messageV0(0), 12, 0)
	for _, c := range []struct {
		inner [][]byte
		want  bool
	}{{[][]byte{intact}, true}, {[][]byte{damaged, intact}, false}, {[][]byte{intact, damaged}, false}} {
		if in, err := new(Decoder).Inspect(loadedBatch(wrapperOf(0, 0, c.inner...))); in.Valid != c.want || err != nil {
			t.Errorf("%x: %+v, %v", c.inner, in, err)
		}
	}
}

func TestLogAppendTimeOfAWrapper(t *testing.T) {
	wrapper := wrapperOf(1, 1, messageV1(0), messageV0(1))
	for attributes, want := range map[byte][]int64{2: {7, -1}, 2 | batchtest.AttrLogAppendTime: {99, -1}} {
		var got []int64
		for r := range new(Decoder).Records(loadedBatch(patched(wrapper, 17, attributes))) {
			got = append(got, r.Timestamp)
		}
		if !slices.Equal(got, want) {
			t.Errorf("attributes %#x: %v, want %v", attributes, got, want)
		}
	}
}

func TestAnInnerV1MessageNeedsRoomForItsTimestamp(t *testing.T) {
	// A v0 message has no timestamp, so with magic 1 it is eight bytes short.
	short := patched(messageV0(0), MagicPosition, 1)
	if _, err := new(Decoder).Inspect(loadedBatch(wrapperOf(1, 0, short))); !errors.Is(err, ErrRecord) {
		t.Errorf("%v, want %v", err, ErrRecord)
	}
}
