package schemas

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
)

const (
	proto3 = `syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
		import "google/protobuf/any.proto"; import "confluent/meta.proto";
		enum E { A = 0; B = 1; }
		message M { option (unknown.option) = 1;
			string s = 2 [(confluent.field_meta) = { tags: "PII" }]; M m = 1; bytes b = 3; bool t = 4; E e = 5; float f = 6; double d = 7;
			int32 i = 8; sint32 z = 9; uint32 u = 10; fixed32 x = 11; sfixed32 y = 12;
			int64 li = 13; sint64 lz = 14; uint64 lu = 15; fixed64 lx = 16; sfixed64 ly = 17;
			repeated sint32 zs = 18; repeated string ss = 19; repeated M ms = 20; map<int32, E> es = 21; map<string, int64> ls = 22;
			optional int32 o = 23; oneof way { string p = 24; M q = 25; }
			google.protobuf.Timestamp at = 26; google.protobuf.Int64Value w = 27; google.protobuf.Any any = 28; }`
	proto2 = `message M { optional int32 i = 1 [default = 7]; repeated group G = 2 { optional bool t = 1; } repeated fixed32 xs = 3 [packed = true];
		optional M m = 4; map<bool, bytes> bs = 5; extensions 100 to 200; }`
	nesting = `syntax = "proto3"; import "google/protobuf/any.proto"; import "google/protobuf/struct.proto";
		enum E { A = 0; } message First { First f = 1; google.protobuf.Any a = 2; google.protobuf.Struct s = 3; }
		message Second { map<string, string> m = 1; message Inner { string s = 1; } }`
)

func sized(number protowire.Number, content string) string {
	return string(protowire.AppendString(protowire.AppendTag(nil, number, protowire.BytesType), content))
}

func nested(levels int) (data string) {
	for range levels {
		data = sized(1, data)
	}
	return data
}

var protobufCases = []struct{ schema, data, want string }{
	{nesting, "\x04\x02\x00" + sized(1, "java"), `{"s":"java"}`},
	{nesting, "\x04\x02\x02" + sized(1, "python"), `{"s":"python"}`},
	{nesting, "\x02\x04", "value, byte 7: the schema has no message with the indexes [2]"},
	{nesting, "\x01", "the message indexes are malformed"},
	{nesting, "\x00" + sized(2, sized(1, "x/Second.Inner")+sized(2, sized(1, "v"))), `{"a":{"@type":"x/Second.Inner","s":"v"}}`},
	{nesting, "\x00" + sized(2, sized(1, "x/Other")+sized(2, "a")), `{"a":{"type_url":"x/Other","value":"YQ=="}}`},
	{nesting, "\x00" + sized(2, sized(1, "x/First")+sized(2, "a")), `{"a":{"type_url":"x/First","value":"YQ=="}}`},
	{nesting, "\x00" + sized(3, sized(1, sized(1, "k")+sized(2, sized(3, "v")))), `{"s":{"k":"v"}}`},
	{nesting, "\x00" + nested(maxDepth), "limit of 500 levels"},
	{proto3, "\x00" + sized(20, "") + sized(20, sized(2, "\xff")), "value, byte 14, field ms[1].s: the string is not UTF-8"},
	{proto3, "\x00" + sized(1, "\x12\x7f"), "value, byte 9, field m.s: the value is cut short or malformed"},
	{proto3, "\x00" + strings.Repeat(sized(20, ""), 2e5), "limit of 16 MiB"},
	{proto2, "\x00" + strings.Repeat("\x08\x00", maxSpans+1), "limit of 1048576 values"},
	{`message M { required int32 i = 1; }`, "\x00", "field i: the required field is missing"},
	{`edition = "2023"; message M { int32 i = 1 [features.field_presence = IMPLICIT]; int32 j = 2; }`, "\x00", `{"i":0}`},
	{`import public "google/type/fraction.proto";`, "\x00\x08\x01", `{"numerator":"1","denominator":"0"}`},
	{`option php_generic_services = true; option optimize_for = 7; enum E { option allow_alias = true; option x = 1; A = 0 [y = 2]; B = 0; }
		message M { option x = 1; oneof o { option x = 1; E e = 1 [x.y = 1, default = C]; } extensions 5 [(x) = 1]; }`, "\x00\x08\x00", `{"e":"A"}`},
	{`import "confluent/meta.proto"; option (a) = []; message M { option (b).c = /* ] */ [[1, 2], {d: [3]}]; // = [
		optional string s = 1 [(confluent.field_meta).tags = ["P]I", 'x\'['], json_name = "= [t]", (e) = [
		A]]; repeated int32 i = 2 [packed = true]; }`, "\x00" + sized(1, "v"), `{"s":"v","i":[]}`},
	{`message M { optional string s = 1 [(a) = ["x"; }`, "\x00", "syntax error: unexpected '['"},
	{`import "mine.proto";`, "\x00", `the import "mine.proto" has no reference`},
}

func TestProtobuf(t *testing.T) {
	for i, c := range protobufCases {
		if got := shown(single(formatProtobuf, c.schema), framed(1, c.data)); !strings.HasSuffix(got, c.want) {
			t.Errorf("case %d: got %.400s, want %s", i, got, c.want)
		}
	}
}

func TestKnownImportsCompile(t *testing.T) {
	schema := "message M {}"
	for name := range knownTypes {
		schema += fmt.Sprintf("import %q;", name+".proto")
	}
	if got := shown(single(formatProtobuf, schema), framed(1, "\x00")); got != "{}" {
		t.Error(got)
	}
}

// randomMessage returns fields in any order, some of them twice or of a wrong type.
func randomMessage(random *rand.Rand, m *protoMessage, depth int) (b []byte) {
	for range random.IntN(max(6-2*depth, 1)) {
		i := random.IntN(len(m.fields))
		f, number := m.byNumber[i], m.numbers[i]
		wire, n := f.wire, random.Uint64()>>random.IntN(65)
		if random.IntN(6) == 0 && !m.descriptor.IsMapEntry() {
			wire = protowire.Type(random.IntN(3))
		}
		content := []byte("\x01\"é\x03\xff")[:random.IntN(7)]
		if f.message != nil {
			content = randomMessage(random, f.message, depth+1)
		}
		switch b = protowire.AppendTag(b, number, wire); wire {
		case protowire.VarintType:
			b = protowire.AppendVarint(b, n)
		case protowire.Fixed32Type:
			b = protowire.AppendFixed32(b, random.Uint32())
		case protowire.Fixed64Type:
			b = protowire.AppendFixed64(b, random.Uint64())
		case protowire.StartGroupType:
			b = protowire.AppendGroup(b, number, content)
		default:
			b = protowire.AppendBytes(b, content)
		}
	}
	return b
}

// The walk gives what dynamicpb and protojson give, and fails where they fail.
func TestProtobufAgreesWithTheLibrary(t *testing.T) {
	for _, schema := range []string{proto3, proto2} {
		c, err := compileProtobuf([]source{{"m", schema}})
		if err != nil {
			t.Fatal(err)
		}
		m, d, random := c.(*protoSchema).top[0], single(formatProtobuf, schema), rand.New(rand.NewPCG(1, 2))
		for range 4000 {
			data := randomMessage(random, m, 0)
			if random.IntN(8) == 0 {
				data = data[:random.IntN(len(data)+1)]
			}
			value := dynamicpb.NewMessage(m.descriptor)
			invalid, got := proto.Unmarshal(data, value), shown(d, framed(1, "\x00"+string(data)))
			if strings.HasPrefix(got, "value, byte") != (invalid != nil) {
				t.Fatalf("%x: got %s, and the library says %v", data, got, invalid)
			}
			if want, err := (protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true}).Marshal(value); invalid == nil && err == nil && d.record.Value.PackedAny == nil {
				sameJSON(t, data, got, string(want))
			}
		}
	}
}
