package dump

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text/javatext"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Records of any size are rendered in pieces, and joined they equal the text in one
// piece.
func TestLargeRecordsComeInPieces(t *testing.T) {
	text := bytes.Repeat([]byte("ü€😀 \"quoted\" \\ \t\x7f line\n"), 60_000)
	large := map[string]batchtest.Record{
		"text":    {Key: []byte("k"), Value: text},
		"bytes":   {Key: batchtest.Noise(1, 200_000), Value: batchtest.Noise(2, 1_500_000)},
		"headers": {Headers: manyHeaders()},
	}
	for name, record := range large {
		data := batchtest.NewBatch(5, 1_600_000_000_000, record).Encode()
		for _, format := range []ValueFormat{ValueDecoded, ValueUTF8, ValueHex, ValueBase64} {
			o := DefaultOptions()
			o.PrintData, o.ValueFormat = true, format
			line := pieces(t, data, &o)
			want := fmt.Appendf(nil, "| offset: 5 CreateTime: 1600000000000 keySize: %d valueSize: %d sequence: -1 headerKeys: [", len(record.Key), len(record.Value))
			if record.Key == nil {
				want = []byte("| offset: 5 CreateTime: 1600000000000 keySize: -1 valueSize: -1 sequence: -1 headerKeys: [")
			}
			d := o.decoderOr(StringText)
			for i, h := range record.Headers {
				if i > 0 {
					want = append(want, ',')
				}
				want = append(want, h.Key...)
			}
			want = append(want, ']')
			if record.Key != nil {
				want = d.append(append(want, " key: "...), record.Key)
				want = d.append(append(want, " payload: "...), record.Value)
			}
			if !bytes.Equal(line, append(want, '\n')) {
				t.Errorf("%s, value format %d: the text of the pieces isn't that of the record", name, format)
			}

			o.Format = JSON
			var object struct {
				Key, Value, ValueEncoding string
				Headers                   []struct{ Key, Value string }
			}
			if err := json.Unmarshal(pieces(t, data, &o), &object); err != nil {
				t.Fatalf("%s, value format %d: %v", name, format, err)
			}
			value := string(d.append(nil, record.Value))
			if object.ValueEncoding == "base64" {
				value = string(base64Text.append(nil, record.Value))
			} else if format == ValueDecoded {
				value = string(javatext.AppendUTF8(nil, record.Value))
			}
			if object.Value != value || len(object.Headers) != len(record.Headers) {
				t.Errorf("%s, value format %d: the JSON of the pieces isn't that of the record", name, format)
			}
		}
	}
}

func manyHeaders() []batchtest.Header {
	headers := make([]batchtest.Header, 200_000)
	for i := range headers {
		headers[i] = batchtest.Header{Key: fmt.Sprint(i), Value: []byte("v")}
	}
	return headers
}

// pieces renders the only record of a log.
func pieces(t *testing.T, data []byte, o *Options) (line []byte) {
	t.Helper()
	d := &logDump{Options: o, origin: `"file":"x"`, keyText: o.decoderOr(StringText), valueText: o.decoderOr(StringText), headerText: StringText}
	var w renderer
	render(t, d, &w, data, func(r *rendered) bool {
		if len(r.text) > 2*pieceSize {
			t.Errorf("a piece of %d bytes", len(r.text))
		}
		line = append(line, r.text...)
		r.release()
		return true
	})
	_, line, _ = bytes.Cut(line, []byte("\n")) // after the line of the batch
	return line
}

func TestAppendInt(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for i := range int64(10_001) {
		for _, n := range []int64{i, -i, i * 1e4, i*1e4 + 9999, math.MaxInt64 - i, math.MinInt64 + i, random.Int64() >> (i % 64)} {
			if got := string(appendInt(nil, "n", n)); got != "n"+strconv.FormatInt(n, 10) {
				t.Fatalf("%d is %s", n, got)
			}
		}
	}
}

// Bytes are found by the base64 that JSON prints for them, but not by a part of it.
func TestSearchByBase64(t *testing.T) {
	log := batchtest.NewBatch(0, 1, batchtest.KV("\xff\xfeab", "v"), batchtest.KV("ab", "v")).Encode()
	for pattern, want := range map[string]int{"//5hYg==": 1, "5h": 0, "YWI=": 0, "ab": 2} {
		out, _, _ := dumped(t, log, func(o *Options) { o.Format, o.Key = JSON, patternOf(pattern) })
		if got := strings.Count(out, `"type":"record"`); got != want {
			t.Errorf("%s finds %d records, want %d", pattern, got, want)
		}
	}
}
