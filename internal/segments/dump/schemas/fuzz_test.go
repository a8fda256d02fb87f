package schemas

import (
	"bytes"
	"encoding/json"
	"runtime/metrics"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/kafsck/kafsck/recordbatch"
)

func allocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// Any schema and any value, framed or plain, give one line of JSON or an error with a place, within
// 256 MiB, and leave nothing that changes the next record.
func FuzzDecode(f *testing.F) {
	formats := []string{formatAvro, formatProtobuf, formatJSON}
	for _, c := range avroCases {
		f.Add(uint8(0), false, c.schema, []byte(framed(1, c.data)))
		f.Add(uint8(0), true, c.schema, []byte(c.data))
	}
	for _, c := range protobufCases {
		data := c.data[:min(len(c.data), 2000)]
		f.Add(uint8(1), false, c.schema, []byte(framed(1, data)))
		f.Add(uint8(1), true, c.schema, []byte(data[1:])) // without the index of the message
	}
	f.Add(uint8(2), false, `{"title":"T"}`, []byte(framed(1, "{\"a\":\n[1]}")))
	f.Fuzz(func(t *testing.T, number uint8, isPlain bool, schema string, value []byte) {
		before := allocated()
		format := formats[int(number)%len(formats)]
		d := single(format, " "+schema)
		if isPlain {
			library := newAvroLibrary("--type")
			file, err := library.add("f", schema)
			if err == nil && library.check(file) == nil {
				_, _ = library.compile(file, file.root) // it must not panic
			}
			if d, err = plainOf(format, schema); err != nil {
				if format == formatAvro && lineOfAvroError(nil, schema, err) > 1+strings.Count(schema, "\n") {
					t.Fatalf("the line of %v is after the end", err)
				}
				return
			}
		}
		record := &recordbatch.Record{HasValue: true, Value: value}
		d.DecodeKey(record)
		r := d.DecodeValue()
		if used := allocated() - before; used > 256<<20 {
			t.Fatalf("%d bytes were allocated", used)
		}
		if err := r.Value.Err; (err == nil) == (r.Value.JSON == nil) || err != nil && (err.Byte < 0 || err.Byte > len(value)) {
			t.Fatalf("JSON %q, error %+v", r.Value.JSON, err)
		}
		if line := r.AppendJSON(nil); !json.Valid(line) || !utf8.Valid(line) || bytes.Contains(line, []byte("\n")) {
			t.Fatalf("not a line of JSON: %q", line)
		}
		if first := string(r.Value.JSON) + r.Failure(); shown(d, string(value)) != first {
			t.Fatalf("the second result differs from %s", first)
		}
	})
}
