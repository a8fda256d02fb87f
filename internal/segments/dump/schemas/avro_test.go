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

	"github.com/kafsck/kafsck/recordbatch/batchtest"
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
	{`{"type":"record","name":"R","namespace":null,"fields":[{"name":"a","type":"long","logicalType":"timestamp-millis"}]}`, "\x02", `{"a":1}`},
	{`{"type":"array","name":7,"size":"x","fields":1,"logicalType":3,"items":{"type":"int","items":0,"scale":"2"}}`, "\x02\x02\x00", "[1]"},
	{`{"type":"bytes","logicalType":"decimal","precision":9,"scale":"2"}`, "a", `"YQ=="`},
	{`"int"`, long(1 << 31), "value, byte 5: the number has more than 32 bits"},
	{`"float"`, "\xcd\xcc\xcc\x3d", "0.1"},
	{`{"type":"record","name":"a-b.R","fields":[{"name":"x y","type":"int","default":"wrong"}]}`, "\x02left over", `{"x y":1}`},
	{`{"type":"array","items":"int"}`, long(-2) + "\x04\x02\x04\x02\x06\x00", "[1,2,3]"},
	{tree, "\x00\x00\x00\x00\x00\x02" + "\x00\x00\x0e", "value, byte 13, field kids[0].e: there is no enum symbol 7: the schema has 2"},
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
	parse := func(text string) (value any) {
		d := json.NewDecoder(strings.NewReader(strings.ReplaceAll(text, "e-0", "e-")))
		if d.UseNumber(); d.Decode(&value) != nil {
			t.Fatalf("%x: no JSON: %s", data, text)
		}
		return value
	}
	if !cmp.Equal(parse(got), parse(want)) {
		t.Fatalf("%x:\n got %s\nwant %s", data, got, want)
	}
}

// randomAvro returns a schema, and a maker of its records.
func randomAvro(random *rand.Rand, depth int) (schema string, record func() string) {
	noise := func(n int) string { return string(batchtest.Noise(random.Uint64(), n)) }
	text := func() string { n := random.IntN(7); return long(int64(n)) + "a\"\n\\é"[:n] }
	name := fmt.Sprintf(`"name":"n%d.T%d"`, random.IntN(2), random.Uint64())
	switch kind := random.IntN(10 + 5*depth); kind {
	case 0:
		return `"null"`, func() string { return "" }
	case 1:
		return `"boolean"`, func() string { return string(rune(random.IntN(2))) }
	case 2, 3:
		return []string{`"int"`, `"long"`}[kind-2], func() string { return long(int64(random.Uint64()) >> (63 - random.IntN(kind*31-29))) }
	case 4, 5:
		return []string{`"float"`, `"double"`}[kind-4], func() string { return noise(4 * (kind - 3)) }
	case 6, 7:
		return []string{`"string"`, `["bytes"]`}[kind-6], func() string { return "\x00"[:kind-6] + text() }
	case 8:
		return `{"type":"fixed","size":3,` + name + `}`, func() string { return noise(3) }
	case 9:
		return `{"type":"enum","symbols":["X","Y"],` + name + `}`, func() string { return long(random.Int64N(2)) }
	}
	a, first := randomAvro(random, depth-1)
	b, second := randomAvro(random, depth-1)
	pair := fmt.Sprintf(`{"type":"record",%s,"fields":[{"name":"a","type":%s},{"name":"b","type":%s}]}`, name, a, b)
	blocks := func(key func() string) (data string) {
		for range random.IntN(3) {
			items := key() + first() + key() + first()
			data += []string{long(2), long(-2) + long(int64(len(items)))}[random.IntN(2)] + items
		}
		return data + long(0)
	}
	switch random.IntN(4) {
	case 0:
		return `{"type":"array","items":` + a + `}`, func() string { return blocks(func() string { return "" }) }
	case 1:
		return `{"type":"map","values":` + a + `}`, func() string { return blocks(text) }
	case 2:
		return `["null",` + pair + `]`, func() string { return []string{long(0), long(1) + first() + second()}[random.IntN(2)] }
	}
	return pair, func() string { return first() + second() }
}

// The walk gives what the library gives, and fails where that fails.
func TestAvroAgreesWithTheLibrary(t *testing.T) {
	random, valid := rand.New(rand.NewPCG(1, 1)), 0
	for range 400 {
		schema, record := randomAvro(random, 3)
		whole, d := avro.MustParse(schema), single(formatAvro, schema)
		for range 25 {
			data := []byte(record())
			if at := random.IntN(4*len(data) + 1); at < len(data) {
				data[at] ^= 1 << random.IntN(8)
				data = data[:len(data)-random.IntN(2)]
			}
			var value any
			_, err := whole.Decode(data, &value)
			got := shown(d, framed(1, string(data)))
			if strings.HasPrefix(got, "value, byte") != (err != nil) {
				t.Fatalf("%s, %x: got %.300s, and the library says %v", schema, data, got, err)
			}
			if want, notFinite := json.Marshal(value); err == nil && notFinite == nil {
				sameJSON(t, data, got, string(want))
				valid++
			}
		}
	}
	if valid < 7000 {
		t.Errorf("only %d records were valid", valid)
	}
}
