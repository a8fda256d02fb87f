package schemas

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/avro"
)

func long(n int64) string { return string(binary.AppendVarint(nil, n)) }

const tree = `{"type":"record","name":"Tree","namespace":"a","fields":[
	{"name":"n","type":"int"},{"name":"ok","type":"boolean"},{"name":"e","type":{"type":"enum","name":"b.E","symbols":["X","Y"]}},
	{"name":"u","type":["null","string","long","b.E"]},{"name":"m","type":{"type":"map","values":"bytes"}},
	{"name":"kids","type":{"type":"array","items":"Tree"}}]}`

// doubling returns a schema whose records take no bytes, and have 2^n nulls.
func doubling(n int) string {
	if n == 0 {
		return `{"type":"record","name":"R0","fields":[{"name":"nothing","type":"null"}]}`
	}
	return fmt.Sprintf(`{"type":"record","name":"R%d","fields":[{"name":"a","type":%s},{"name":"b","type":"R%d"}]}`, n, doubling(n-1), n-1)
}

var avroCases = []struct{ schema, data, want string }{
	{`{"type":"bytes","logicalType":"decimal","precision":9,"scale":3}`, "\xfb", `"-0.005"`},
	{`[{"type":"bytes","logicalType":"decimal","precision":30}]`, "\x00\x12\xff" + strings.Repeat("\x00", 8), `"-18446744073709551616"`},
	{`{"type":"bytes","logicalType":"decimal","scale":2}`, "a", `"YQ=="`},
	{`{"type":"fixed","name":"D","size":1,"logicalType":"decimal","precision":9}`, "a", `"YQ=="`},
	{`{"type":"string","logicalType":"date"}`, "\x02\xff", "\"\ufffd\""},
	{`{"type":"long","logicalType":"timestamp-millis"}`, long(-1), `"1969-12-31T23:59:59.999Z"`},
	{`{"type":"long","logicalType":"timestamp-millis"}`, long(1 << 62), "4611686018427387904"},
	{`{"type":"long","logicalType":"local-timestamp-nanos"}`, long(5), `"1970-01-01T00:00:00.000000005"`},
	{`{"type":"int","logicalType":"time-millis"}`, long(-1), "-1"},
	{`{"type":"int","logicalType":"date"}`, long(-1), `"1969-12-31"`},
	{`{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}`, "0123456789abcdef", `"30313233-3435-3637-3839-616263646566"`},
	{`{"type":"fixed","name":"D","size":12,"logicalType":"duration"}`, "\x01\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00", `"P1M2D"`},
	{`"float"`, "\xcd\xcc\xcc\x3d", "0.1"},
	{`{"type":"record","name":"a-b.R","fields":[{"name":"x y","type":"int","default":"wrong"}]}`, "\x02left over", `{"x y":1}`},
	{`{"type":"array","items":"int"}`, long(-2) + "\x04\x02\x04\x02\x06\x00", "[1,2,3]"},
	{tree, "\x00\x00\x00\x00\x00\x02" + "\x00\x00\x0e", "value, byte 13, field kids[0].e: there is no symbol 7: the schema has 2"},
	{tree, "\x00\x00\x00\x02" + long(1<<40), "value, byte 9, field u: the length is 1099511627776, and 0 bytes are left"},
	{tree, "\x00", "value, byte 6, field ok: the data ends too early"},
	{tree, strings.Repeat("\x00\x00\x00\x00\x00\x02", maxDepth), "limit of 500 levels"},
	{`{"type":"array","items":"null"}`, long(-1<<63) + "\x00", "and 0 bytes are left"},
	{`{"type":"array","items":"null"}`, long(maxText), "limit of 16 MiB"},
	{doubling(60), "", "limit of 16 MiB"},
}

func TestAvro(t *testing.T) {
	for _, c := range avroCases {
		if got := shown(single(formatAvro, c.schema), framed(1, c.data)); !strings.HasSuffix(got, c.want) || len(got) > 400 {
			t.Errorf("%.80s: got %.400s, want %s", c.schema, got, c.want)
		}
	}
}

// sameJSON fails unless two texts mean the same.
func sameJSON(t *testing.T, data []byte, got, want string) {
	t.Helper()
	var a, b any
	if json.Unmarshal([]byte(got), &a) != nil || json.Unmarshal([]byte(want), &b) != nil || !cmp.Equal(a, b) {
		t.Fatalf("%x:\n got %s\nwant %s", data, got, want)
	}
}

// Decoding value by value gives what the library gives for the whole record, and
// fails where that fails.
func TestAvroAgreesWithTheLibrary(t *testing.T) {
	whole, d, random := avro.MustParse(tree), single(formatAvro, tree), rand.New(rand.NewPCG(1, 1))
	valid := 0
	for range 5000 {
		data := make([]byte, random.IntN(60))
		for i := range data {
			data[i] = "\x00\x00\x00\x00\x00\x02\x02\x02\x04\x06"[random.IntN(10)]
		}
		var value any
		_, err := whole.Decode(data, &value)
		got := shown(d, framed(1, string(data)))
		if strings.HasPrefix(got, "value, byte") != (err != nil) {
			t.Fatalf("%x: got %s, and the library says %v", data, got, err)
		}
		if want, _ := json.Marshal(value); err == nil {
			sameJSON(t, data, got, string(want))
			valid++
		}
	}
	if valid < 1000 {
		t.Errorf("only %d records were valid", valid)
	}
}
