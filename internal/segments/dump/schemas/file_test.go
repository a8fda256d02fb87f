package schemas

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
)

// inRepository makes a new directory with these files the working directory.
func inRepository(t *testing.T, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, content := range files {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// load loads paths that are separated by spaces.
func load(t *testing.T, paths, typeName string) (*Plain, error) {
	return Files{strings.Fields(paths), typeName}.Load(t.Context(), strings.NewReader(`"int"`), "--type")
}

func inPackage(name, body string) string {
	return "syntax = \"proto3\";\npackage " + name + ";\n" + body
}

func avroRecord(name, fieldType string) string {
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[{"name":"f","type":%s}]}`, name, fieldType)
}

// setOf returns a descriptor set with the file a.proto, which has the empty message A.
func setOf(t *testing.T, imports ...string) string {
	t.Helper()
	set, err := proto.Marshal(&descriptorpb.FileDescriptorSet{File: []*descriptorpb.FileDescriptorProto{
		{Name: new("a.proto"), Dependency: imports, MessageType: []*descriptorpb.DescriptorProto{{Name: new("A")}}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return string(set)
}

func TestSchemaFiles(t *testing.T) {
	const validated = "import \"buf/validate/validate.proto\";\nmessage V { int32 n = 1 [(buf.validate.field).int32.gt = 0]; }\n"
	inRepository(t, map[string]string{
		"api/common/id.proto":         inPackage("common", "message ID { int32 shared = 1; }"),
		"api/billing/common/id.proto": inPackage("billing.own", "message ID { int32 own = 1; }"),
		"api/billing/invoice.proto":   inPackage("billing", `import "common/id.proto"; message Invoice { common.ID id = 1; message Line { int32 n = 1; } }`),
		"api/a/b/event.proto":         inPackage("other", `import "common/id.proto"; import "google/protobuf/any.proto"; message Event { google.protobuf.Any is = 1; }`),
		"api/.cache/id.proto":         "not a schema",
		"api/._id.proto":              "not a schema",
		"api/notes.txt":               "not a schema",
		"flat/a.proto":                inPackage("com.acme", `import "b.proto"; import "google/type/date.proto"; message A { B b = 1; }`),
		"flat/b.proto":                inPackage("com.acme", "message B { int32 n = 1; }"),
		"options.proto":               inPackage("o", validated),
		"windows.PROTO":               "\ufeff" + strings.ReplaceAll(inPackage("w", "message W { int32 n = 1; }"), "\n", "\r\n"),

		"bad/needed.proto":  inPackage("o", validated+"message W { buf.validate.Rule r = 1; }"),
		"bad/import.proto":  inPackage("o", `import "absent.proto";`),
		"bad/outside.proto": inPackage("o", `import "../options.proto";`),
		"bad/cycle.proto":   inPackage("o", `import "bad/cycle.proto";`),
		"bad/number.proto":  inPackage("o", "message M { int32 a = 1;\nint32 b = 1; }"),
		"bad/uses.proto":    inPackage("o", `import "bad/number.proto";`),
		"bad/enum.proto":    inPackage("o", "enum E { A = 0; }"),

		"known.pb": setOf(t, "google/protobuf/timestamp.proto"),
		"lacks.pb": setOf(t, "b.proto"),
		"twice.pb": setOf(t) + setOf(t),

		"avro/outermost.avsc": "\n" + `{"type":"fixed","name":"F"}`,
		"avro/nested.avsc":    avroRecord("n.Outer", avroRecord("Inner", `"int"`)),
		"avro/list.avsc":      "[" + avroRecord("n.A", `"int"`) + "," + avroRecord("n.B", `"n.A"`) + "]",
		"avro/one.avsc":       "[" + symbol("X") + "," + avroRecord("R", `"E"`) + "]",
		"avro/nullable.avsc":  `["null",` + avroRecord("R", `"int"`) + "]",
		"avro/long.json":      "\xff\xfe\"\x00l\x00o\x00n\x00g\x00\"\x00",
		"avro/licensed.avsc":  "/* a \"licence\n*/" + `{"doc":"\"http://a/*","type":"int"} // */ "`,
		"avro/late.avsc":      "/*\n*/ // x\n" + avroRecord("R", `"strng"`),

		"names/order.avro":  `"int"`,
		"names/proto.avsc":  "\n// a comment\n" + inPackage("p", "message M { int32 n = 1; }"),
		"names/set.proto":   setOf(t),
		"names/typo.proto":  `sintax = "proto3";`,
		"names/empty.avsc":  "",
		"names/idl.txt":     "/** doc */\n@namespace(\"n\") protocol P {}",
		"names/import.txt":  `import idl "a.avdl";`,
		"names/order.avdl":  "enum E { A }",
		"names/latest.json": `{"subject":"t-value","id":7,"schema":"\"string\""}`,
		"names/draft7.json": `{"type":"object","properties":{}}`,
		"names/order.avpr":  `{"protocol":"P","types":[]}`,
		"names/data.avro":   "Obj\x01\x04",
		"names/2024.proto":  `edition = "2024"; message M {}`,
		"names/other/notes": "hello",

		"shop/Order.avsc":        avroRecord("shop.Order", `"Customer"`),
		"shop/customer.avsc":     avroRecord("shop.Customer", `["null","Order",{"type":"E"}]`),
		"shop/enums.AVSC":        "[" + symbol("X") + "]",
		"shop/Invoice.avsc":      avroRecord("shop.Invoice", `"common.ID"`),
		"shop/Orders.avsc":       avroRecord("shop.Orders", `{"type":"array","items":{"type":"map","values":"E"}}`),
		"shop/Uses.avsc":         avroRecord("shop.Uses", `"Invalid"`),
		"shop/invalid.avsc":      `{"type":"record","name":"shop.Invalid","fields":[{"name":"a","type":"Order"},` + "\n" + `{"name":"b","type":["int","int"]}]}`,
		"shop/broken.avsc":       "{",
		"shop/common/id.avsc":    avroRecord("common.ID", `"int"`),
		"shop/common/copy.avsc":  avroRecord("common.Copy", `{"doc":"same","type":"record","name":"ID","fields":[{"name":"f","type":"int"}]}`),
		"versions/v1/Order.avsc": avroRecord("Order", `"Item"`),
		"versions/v1/Item.avsc":  avroRecord("Item", `"int"`),
		"versions/v2/Item.avsc":  avroRecord("Item", `"string"`),
		"versions/v2/Whole.avsc": avroRecord("Whole", avroRecord("Item", `"boolean"`)),
		"inner/v1.avsc":          avroRecord("Order", symbol("X")),
		"inner/v2.avsc":          avroRecord("Order", symbol("Y")),
		"moved/order/v1.avsc":    avroRecord("Order", symbol("X")),
		"moved/order/v2.avsc":    avroRecord("Order", `"E"`),
		"moved/common/E.avsc":    symbol("Y"),
		"deep/Order.avsc":        avroRecord("Order", `"Item"`),
		"deep/v1.avsc":           avroRecord("Item", symbol("X")),
		"deep/v2.avsc":           avroRecord("Item", symbol("Y")),
		"copies/a.avsc":          avroRecord("Order", `["null","Order",`+symbol("X")+"]"),
		"copies/b.avsc":          avroRecord("Order", `["null","Order","E"]`),
		"both/a.avsc":            avroRecord("A", `"int"`),
		"both/p.proto":           inPackage("p", "message P { int32 n = 1; }"),
	})
	for _, c := range []struct{ path, typeName, data, want string }{
		{"api/billing/invoice.proto", "", sized(1, "\x08\x07"), `{"id":{"shared":7}}`},
		{"api/billing/invoice.proto", "Line", "\x08\x07", `{"n":7}`},
		{"api/billing/invoice.proto", ".common.ID", "\x08\x07", `{"shared":7}`},
		{"api/a/b/event.proto", "", "", `{}`},
		{"api", "Event", sized(1, sized(1, "x/billing.own.ID")+sized(2, "\x08\x07")), `{"is":{"@type":"x/billing.own.ID","own":7}}`},
		{"api", "", "", "api has several messages. Choose one with --type: other.Event, billing.own.ID, billing.Invoice, common.ID"},
		{"api", "ID", "", "Choose one with --type: billing.own.ID, common.ID"},
		{"api", "billing.Invoce", "", "did you mean billing.Invoice"},
		{"api", "Invoce", "", "did you mean billing.Invoice?"},
		{"api", "Unrelated", "", "no message named Unrelated. It has other.Event, "},
		{"api/a", "", "", `api/a/b/event.proto:3:8: the import "common/id.proto" isn't in api/a, which must be the root`},
		{"flat/a.proto", "", sized(1, "\x08\x07"), `{"b":{"n":7}}`},
		{"options.proto", "", "\x08\x07", `{"n":7}`},
		{"windows.PROTO", "", "\x08\x07", `{"n":7}`},

		{"bad/needed.proto", "", "", "bad/needed.proto:5:13: field o.W.r: unknown type buf.validate.Rule (kafsck couldn't find the import buf/validate/validate.proto)"},
		{"bad/import.proto", "", "", `bad/import.proto:3:8: the import "absent.proto" isn't in the directory`},
		{"bad/outside.proto", "", "", `bad/outside.proto:3:8: the import "../options.proto" isn't`},
		{"bad/cycle.proto", "", "", "bad/cycle.proto:3:8: cycle found"},
		{"bad/uses.proto", "", "", "bad/number.proto:4:11: "},
		{"bad/enum.proto", "", "", "bad/enum.proto defines no message"},
		{"bad", "", "", "To use only one .proto file and its imports, name that file"},

		{"known.pb", "", "", "{}"},
		{"twice.pb", "", "", "{}"},
		{"lacks.pb", "", "", `the import "b.proto" isn't in the set. Run protoc with --include_imports`},

		{"avro/nested.avsc", "", "\x0e", `{"f":{"f":7}}`},
		{"avro/nested.avsc", "Inner", "\x0e", `{"f":7}`},
		{"avro/nested.avsc", "union", "", "no record named union. It has n.Outer"},
		{"avro/list.avsc", "", "", "Choose one with --type: n.A, n.B. If the producer writes them as a union, give --type union"},
		{"avro/list.avsc", "n.B", "\x0e", `{"f":{"f":7}}`},
		{"avro/list.avsc", "union", "\x00\x0e", `{"f":7}`},
		{"avro/one.avsc", "", "\x00", `{"f":"X"}`},
		{"avro/nullable.avsc", "", "\x02\x0e", `{"f":7}`},
		{"avro/long.json", "", "\x0e", "7"},
		{"avro/licensed.avsc", "", "\x1a", "13"},
		{"avro/outermost.avsc", "", "", "avro/outermost.avsc:2: "},
		{"avro/late.avsc", "", "", "avro/late.avsc:3: "},

		{"-", "", "\x0e", "7"},
		{"names/order.avro", "", "\x0e", "7"},
		{"names/proto.avsc", "", "\x08\x07", `{"n":7}`},
		{"names/set.proto", "", "", "{}"},
		{"names/typo.proto", "", "", "names/typo.proto:1:1: syntax error"},
		{"names/empty.avsc", "", "", "names/empty.avsc:1: not a valid Avro schema"},
		{"names/idl.txt", "", "", "avro-tools idl2schemata"},
		{"names/import.txt", "", "", "avro-tools idl2schemata"},
		{"names/order.avdl", "", "", "avro-tools idl2schemata"},
		{"names/latest.json", "", "", "jq -r .schema"},
		{"names/draft7.json", "", "", "is a JSON Schema"},
		{"names/order.avpr", "", "", "is an Avro protocol. Convert it with jq"},
		{"names/data.avro", "", "", "avro-tools getschema"},
		{"names/2024.proto", "", "", "convert it with protoc --include_imports"},
		{"names/other/notes", "", "", "is not an Avro schema, a .proto file or a Protobuf descriptor set"},
		{"names/other", "", "", "has no .avsc or .proto files"},

		{"shop/Order.avsc", "", "\x02\x04\x00", `{"f":{"f":{"f":{"f":"X"}}}}`},
		{"shop/Invoice.avsc", "", "", `shop/Invoice.avsc:1: not a valid Avro schema: unknown type "common.ID". If a file in another directory`},
		{"shop/Invoice.avsc", "", "", "(kafsck has skipped shop/broken.avsc:1: "},
		{"shop/Orders.avsc", "", "\x02\x02\x02k\x00\x00\x00", `{"f":[{"k":"X"}]}`},
		{"shop/Uses.avsc", "", "", "shop/invalid.avsc:2: "},
		{"shop", "Invoice", "\x0e", `{"f":{"f":7}}`},
		{"shop", "", "", "Choose one with --type: common.Copy, common.ID, shop.Customer, "},
		{"shop", "Invoce", "", "did you mean shop.Invoice?"},
		{"versions/v1", "Order", "\x0e", `{"f":{"f":7}}`},
		{"versions", "Whole", "\x01", `{"f":{"f":true}}`},
		{"versions", "Order", "", "versions/v1/Item.avsc and versions/v2/Item.avsc have different definitions of Item"},
		{"inner", "", "", "inner/v1.avsc and inner/v2.avsc have different definitions of E. Repeat the flag"},
		{"inner/v2.avsc inner/v1.avsc", "", "\x00", `{"f":"Y"}`},
		{"deep", "Order", "", "deep/v1.avsc and deep/v2.avsc have different definitions of E"},
		{"copies", "", "\x02\x04\x00", `{"f":{"f":"X"}}`},
		{"moved", "Order", "", "moved/order/v1.avsc and moved/common/E.avsc have different definitions of E"},
		{"moved/order/v2.avsc moved/order/v1.avsc moved/common", "Order", "\x00", `{"f":"Y"}`},
		{"moved/common/E.avsc moved/order/v1.avsc moved/order/v2.avsc", "Order", "\x00", `{"f":"X"}`},
		{"shop/Invoice.avsc shop/common", "Invoice", "\x0e", `{"f":{"f":7}}`},
		{"shop/Invoice.avsc shop/common", "", "", "and choose the record with --type"},
		{"inner/v1.avsc both/a.avsc", "Order", "", "both/a.avsc has no record named Order. It has A"},
		{"both", "", "\x08\x07", `{"n":7}`},
		{"both", "A", "\x0e", `{"f":7}`},
		{"both", "Unrelated", "", "It has p.P; as Avro: both has no record named Unrelated. It has A"},
	} {
		var got string
		if plain, err := load(t, c.path, c.typeName); err != nil {
			got = filepath.ToSlash(err.Error())
		} else {
			got = shown(Sources{Value: plain}.Decoder("t", false), c.data)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s %s:\n got %s\nwant %s", c.path, c.typeName, got, c.want)
		}
	}
}

// spread moves some of the named types in a schema from randomAvro to files of their own. Some also stay in place.
func spread(t *testing.T, random *rand.Rand, schema any, files map[string]string) any {
	schema = withInnerTypes(schema, func(inner any) any { return spread(t, random, inner, files) })
	node, _ := schema.(map[string]any)
	name, isNamed := node["name"].(string)
	if !isNamed || random.IntN(3) == 0 {
		return schema
	}
	files[fmt.Sprintf("all/%d.avsc", random.Uint64())] = marshal(t, schema)
	return []any{name, name, schema}[random.IntN(3)]
}

func marshal(t *testing.T, schema any) string {
	t.Helper()
	text, err := json.Marshal(schema)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// However its types are spread over files, a schema has the fingerprint that the library gives it in one piece.
func TestAvroTypesInSeveralFiles(t *testing.T) {
	random := rand.New(rand.NewPCG(4, 4))
	for range 100 {
		inner, record := randomAvro(random, 4)
		whole := avroRecord("n0.Top", inner)
		var tree any
		if err := json.Unmarshal([]byte(inner), &tree); err != nil {
			t.Fatal(err)
		}
		files := map[string]string{}
		files["all/top.avsc"] = avroRecord("n0.Top", marshal(t, spread(t, random, tree, files)))
		inRepository(t, files)
		data := singleObjectHeader(whole) + record()
		reference, err := plainOf(formatAvro, whole)
		if err != nil {
			t.Fatal(err)
		}
		for path, typeName := range map[string]string{"all": "Top", "all/top.avsc": ""} {
			plain, err := load(t, path, typeName)
			if err != nil {
				t.Fatal(files, err)
			}
			if got, want := shown(Sources{Value: plain}.Decoder("t", false), data), shown(reference, data); got != want || strings.Contains(got, "fingerprint") {
				t.Fatalf("%v: got %s, want %s", files, got, want)
			}
		}
	}
}

func TestImportsAreFoundAboveTheWorkingDirectory(t *testing.T) {
	inRepository(t, map[string]string{
		"common/id.proto":     inPackage("common", "message ID {}"),
		"shop/v1/order.proto": inPackage("shop.v1", `import "common/id.proto"; message Order { common.ID id = 1; }`),
	})
	t.Chdir("shop/v1")
	if plain, err := load(t, "order.proto", ""); err != nil || plain.versions[0].name != "shop.v1.Order" {
		t.Error(plain, err)
	}
}

func TestTheFilesOfASchemaShareOneLimit(t *testing.T) {
	half := strings.Repeat(" ", int(limit.SchemaFiles.Bytes()/2))
	inRepository(t, map[string]string{"a.proto": `import "b.proto";`, "b.proto": half + half})
	if _, err := load(t, "a.proto", ""); !errors.Is(err, limit.Error{Limit: limit.SchemaFiles}) {
		t.Error(err)
	}
}

// One field of a random schema is spoiled. Each field begins a line, and some have a record as their type.
func TestAnAvroErrorHasTheLineOfItsField(t *testing.T) {
	spoiled := []string{
		`{"name":"x","type":"strng"}`, `{"name":"x"}`, `{"type":"int"}`, `{"name":"x","type":["int","int"]}`,
		`{"name":"x","type":{"type":"enum","name":"X"}}`, `{"name":"f0","type":"int"}`, `{"name":"x" "type":"int"}`,
	}
	random := rand.New(rand.NewPCG(1, 3))
	const place = "@"
	var record func(depth int) string
	record = func(depth int) string {
		fields := ""
		for i := range 1 + random.IntN(3) {
			fieldType := `"int"`
			if depth > 0 && random.IntN(2) == 0 {
				fieldType = `[` + record(depth-1) + `,"null"]`
			}
			fields += fmt.Sprintf(",\n{\"name\":\"f%d\",\"type\":%s}%s", i, fieldType, place)
		}
		return fmt.Sprintf(`{"fields":[%s],"type":"record","name":"R%d"}`, fields[1:], random.Uint64())
	}
	for range 200 {
		pieces := strings.Split([]string{record(3), "[" + record(2) + ",\n" + record(2) + "]"}[random.IntN(2)], place)
		at := 1 + random.IntN(len(pieces)-1)
		before := strings.Join(pieces[:at], "") + ",\n"
		schema := before + spoiled[random.IntN(len(spoiled))] + strings.Join(pieces[at:], "")
		_, err := parseAvro([]source{{text: schema}})
		if err == nil {
			t.Fatalf("no error for %s", schema)
		}
		if got, want := lineOfAvroError(nil, schema, err), 1+strings.Count(before, "\n"); got != want {
			t.Fatalf("%v is on line %d, not %d:\n%s", err, want, got, schema)
		}
	}
}
