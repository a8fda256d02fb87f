package schemas

import (
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
)

const withWellKnownTypes = `syntax = "proto3"; package google.protobuf.test;
	import "google/protobuf/any.proto"; import "google/protobuf/duration.proto"; import "google/protobuf/empty.proto";
	import "google/protobuf/field_mask.proto"; import "google/protobuf/struct.proto";
	import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
	message M { Any any = 1; repeated Any anys = 2; map<string, Any> named = 3; Duration duration = 4; Timestamp at = 5;
		Empty empty = 6; FieldMask mask = 7; Struct struct = 8; Value value = 9; ListValue list = 10;
		BoolValue t = 11; BytesValue b = 12; StringValue s = 13; FloatValue f = 14; DoubleValue d = 15;
		Int32Value i = 16; Int64Value li = 17; UInt32Value u = 18; UInt64Value lu = 19; repeated Duration durations = 20; }`

func anyOf(typeName, content string) string { return sized(1, "x/"+typeName) + sized(2, content) }

// serialized returns a message as a serializer writes it, with numbers of every size and sign.
func serialized(random *rand.Rand, top, m *protoMessage, depth int) string {
	if m.form == asAny {
		content := top
		if random.IntN(2) == 0 {
			content = top.fields[random.IntN(len(top.fields))].message
		}
		if content.descriptor.IsMapEntry() {
			return ""
		}
		return anyOf(content.name, serialized(random, top, content, depth+1))
	}
	var b []byte
	theOne := random.IntN(len(m.fields) + 1)
	for i, f := range m.byNumber {
		count := random.IntN(2)
		switch {
		case m.form == asOneof && i == theOne%len(m.fields), m.descriptor.IsMapEntry():
			count = 1
		case m.form == asOneof, depth > 5, m == top && random.IntN(6) > 0:
			count = 0
		case f.list, f.isMap:
			count = random.IntN(3)
		}
		for range count {
			n := int64(random.Uint64()) >> random.IntN(64) * []int64{0, 1, 1, 1e3, 1e6}[random.IntN(5)]
			switch b = protowire.AppendTag(b, m.numbers[i], f.wire); {
			case f.message != nil:
				b = protowire.AppendString(b, serialized(random, top, f.message, depth+1))
			case f.wire == protowire.BytesType:
				b = protowire.AppendString(b, []string{"", "a_b", "c.d", "\"é\n"}[random.IntN(4)])
			case f.wire == protowire.Fixed32Type:
				b = protowire.AppendFixed32(b, random.Uint32())
			case f.wire == protowire.Fixed64Type:
				b = protowire.AppendFixed64(b, random.Uint64())
			default:
				b = protowire.AppendVarint(b, uint64(n))
			}
		}
	}
	return string(b)
}

func TestWellKnownTypesAgreeWithTheLibrary(t *testing.T) {
	c, err := compileProtobuf([]source{{"m", withWellKnownTypes}})
	if err != nil {
		t.Fatal(err)
	}
	schema, d, random := c.(*protoSchema), single(formatProtobuf, withWellKnownTypes), rand.New(rand.NewPCG(6, 1))
	top, compared := schema.top[0], 0
	for range 6000 {
		data := serialized(random, top, top, 0)
		if random.IntN(8) == 0 { // two messages in a row are merged
			data += serialized(random, top, top, 0)
		}
		value := dynamicpb.NewMessage(top.descriptor)
		if err := proto.Unmarshal([]byte(data), value); err != nil {
			t.Fatal(err)
		}
		got := shown(d, framed(1, "\x00"+data))
		if side := d.record.Value; side.Err != nil || side.PackedAny != nil {
			t.Fatalf("%x: got %s, %+v", data, got, side)
		}
		// The library refuses a whole message for one value that is out of range.
		if want, err := (protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true, Resolver: schema.types}).Marshal(value); err == nil {
			sameJSON(t, []byte(data), got, string(want))
			compared++
		}
	}
	if compared < 4000 {
		t.Errorf("only %d messages were compared", compared)
	}
}

func TestWellKnownTypes(t *testing.T) {
	const m, onlyAny = "google.protobuf.test.M", `import "google/protobuf/any.proto";
		message M { optional google.protobuf.Any any = 1; } message R { required int32 n = 1; }`
	const minusOne = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"
	large := strings.Repeat("x", 2*maxDynamic)
	escaped := strings.Repeat("\x01", 2*maxDynamic) // its JSON counts, although it is discarded
	for _, c := range []struct{ schema, data, want, packed string }{
		{withWellKnownTypes, sized(1, anyOf(m, sized(13, sized(1, large)))), `"s":"` + large + `"`, ""},
		{withWellKnownTypes, sized(4, "\x10"+minusOne), `"duration":"-0.000000001s"`, ""},
		{withWellKnownTypes, sized(4, "\x08\x01\x10"+minusOne), `"duration":{"seconds":"1","nanos":-1}`, ""},
		{withWellKnownTypes, sized(2, anyOf("a.First", "?")) + sized(2, anyOf("a.Second", "?")) + sized(4, "\x08\x01"),
			`"value":"Pw=="}],"named":{},"duration":"1s"`, `an Any of the type "a.First" can't be unpacked: the schema doesn't define it`},
		{withWellKnownTypes, sized(1, anyOf(m, sized(1, anyOf("Inner", "?")))), `"any":{"type_url":"x/Inner","value":"Pw=="}`, `"Inner"`},
		{withWellKnownTypes, sized(1, anyOf(m, "\x0a")), `"value":"Cg=="`, "can't be unpacked: the value is cut short or malformed"},
		{withWellKnownTypes, sized(1, anyOf("Unknown", "")), `{"type_url":"x/Unknown","value":""}`, ""}, // it hides nothing
		{withWellKnownTypes, strings.Repeat(sized(2, anyOf(m, sized(13, sized(1, escaped))+sized(20, "?"))), 8), "limit of 16 MiB", ""},
		{onlyAny, sized(1, anyOf("google.protobuf.Int32Value", "\x08\x07")), `{"@type":"x/google.protobuf.Int32Value","value":7}`, ""},
		{onlyAny, sized(1, anyOf("R", "")), `{"any":{"@type":"x/R"}}`, ""},
		{`package google.protobuf; message Duration { optional string own = 3; }`, sized(3, "a"), `{"own":"a"}`, ""},
	} {
		plain, err := plainOf(formatProtobuf, c.schema)
		if err != nil {
			t.Fatal(err)
		}
		for d, data := range map[*Decoder]string{plain: c.data, single(formatProtobuf, c.schema): framed(1, "\x00"+c.data)} {
			got, packed := shown(d, data), d.record.Value.PackedAny
			if !strings.Contains(got, c.want) || (packed == nil) != (c.packed == "") || packed != nil && !strings.Contains(packed.Reason, c.packed) {
				t.Errorf("%.100q: got %.300s, %+v", data, got, packed)
			}
		}
	}
}

func TestShortestFraction(t *testing.T) {
	for _, c := range []struct{ nanos, fraction, scale int64 }{
		{0, 0, 1},
		{500_000_000, 500, 1e3},
		{7_000, 7, 1e6},
		{10, 10, 1e9},
	} {
		if fraction, scale := shortestFraction(c.nanos); fraction != c.fraction || scale != c.scale {
			t.Errorf("%d ns: got %d/%d", c.nanos, fraction, scale)
		}
	}
}
