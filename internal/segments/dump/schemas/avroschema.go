package schemas

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/twmb/avro"
)

// avroType is a type of an Avro schema, with its references resolved. kafsck dump prints a record by calling write,
// which decodes one value of the type into JSON. The Avro library is used here to parse the schema's text.
type avroType struct {
	name     string // the full name, or that of a primitive or a collection
	write    func(*writer, *avroType) *Error
	encoding avroEncoding
	members  []avroMember // fields, branches, symbols, or the one type of all items
	size     int          // of a fixed
	logical  logical      // the logicalType, such as a decimal or a timestamp
	// ignoresDecimal is only set for a whole schema, if that has a decimal with invalid parameters.
	ignoresDecimal bool
	fingerprint    uint64 // only of a whole schema too: the CRC-64-AVRO of its canonical form
}

type avroMember struct {
	name  string
	label string // its JSON: a field's name with the colon, or a symbol
	*avroType
}

// compileAvro compiles the last source, which may use the types of the others.
func compileAvro(sources []source) (codec, error) {
	root, err := parseAvro(sources)
	if err != nil {
		return nil, err
	}
	return root, nil
}

// parseAvro returns the type of the last source.
func parseAvro(sources []source) (root *avroType, err error) {
	var size budget
	var cache avro.SchemaCache
	var schema *avro.Schema
	ignoresDecimal := false
	parsed := map[string]bool{} // two references may name types of one schema
	for _, s := range sources {
		if parsed[s.text] {
			continue
		}
		parsed[s.text] = true
		tree, err := avroTree(s.text, &size, &ignoresDecimal)
		if err != nil {
			return nil, err
		}
		text, err := json.Marshal(tree)
		if err == nil {
			schema, err = cache.Parse(string(text), avro.WithLaxNames(nil)) // accepts any name that isn't empty
		}
		if err != nil {
			return nil, err
		}
	}
	types := avroTypes{named: map[string]*avroType{}}
	types.build(&root, schema.Root(), "")
	for _, use := range types.uses {
		if *use.to = cmp.Or(types.named[use.namespace+"."+use.name], types.named[use.name]); *use.to == nil {
			return nil, fmt.Errorf("unknown type %q", use.name)
		}
	}
	root.ignoresDecimal = ignoresDecimal
	root.fingerprint = binary.BigEndian.Uint64(schema.Fingerprint(avro.NewRabin()))
	return root, nil
}

// avroTree parses the JSON of a schema, drops its unused attributes, and adds the rest to size.
func avroTree(text string, size *budget, ignoresDecimal *bool) (tree any, err error) {
	if err := json.Unmarshal([]byte(text), &tree); err != nil {
		return nil, err
	}
	dropUnusedAttributes(tree, ignoresDecimal)
	size.addAvro(tree, 0)
	return tree, size.err()
}

// avroAttributes are those that decide how a type's bytes are read.
var avroAttributes = map[string][]string{
	"record": {"name", "namespace", "fields"}, "error": {"name", "namespace", "fields"},
	"enum": {"name", "namespace", "symbols"}, "fixed": {"name", "namespace", "size"},
	"array": {"items"}, "map": {"values"},
}

// dropUnusedAttributes keeps only what Confluent's deserializer uses of a writer's schema. The library
// would check or interpret the rest. It sets ignoresDecimal if it drops a decimal.
func dropUnusedAttributes(schema any, ignoresDecimal *bool) {
	switch node := schema.(type) {
	case []any:
		for _, branch := range node {
			dropUnusedAttributes(branch, ignoresDecimal)
		}
	case map[string]any:
		kind, _ := node["type"].(string)
		keep := append([]string{"type"}, avroAttributes[kind]...)
		// Java's Avro reads a decimal with impossible parameters as plain bytes, so its logicalType is dropped. The
		// same is done for a scale above maxDecimal, which would take too long to print.
		precision, _ := node["precision"].(float64)
		scale, scaled := node["scale"].(float64)
		size, _ := node["size"].(float64)
		// A fixed of size bytes has 8*size-1 bits for the digits.
		fits := precision >= 1 && (kind == "bytes" || precision <= (8*size-1)*math.Log10(2))
		validDecimal := fits && (scaled || node["scale"] == nil) && scale >= 0 && scale <= min(precision, maxDecimal)
		if logical, _ := node["logicalType"].(string); logical != "decimal" && logical != "" {
			keep = append(keep, "logicalType")
		} else if logical == "decimal" && validDecimal {
			keep = append(keep, "logicalType", "precision", "scale")
		} else if logical == "decimal" {
			*ignoresDecimal = true
		}
		maps.DeleteFunc(node, func(key string, value any) bool { return value == nil || !slices.Contains(keep, key) })
		dropUnusedAttributes([]any{node["type"], node["items"], node["values"]}, ignoresDecimal)
		fields, _ := node["fields"].([]any)
		for i := range fields {
			field, _ := fields[i].(map[string]any)
			fields[i] = map[string]any{"name": field["name"], "type": field["type"]}
			dropUnusedAttributes(field["type"], ignoresDecimal)
		}
	}
}

// avroTypes builds the types of one schema.
type avroTypes struct {
	named map[string]*avroType
	uses  []avroUse
}

// avroUse is a reference to a named type, which may be defined later.
type avroUse struct {
	to              **avroType
	namespace, name string
}

// build stores the type for n in *to. A reference to a named type is only recorded in a.uses, and parseAvro resolves
// it once all types are defined.
func (a *avroTypes) build(to **avroType, n *avro.SchemaNode, namespace string) {
	t := &avroType{name: n.Type, write: avroWriters[n.Type], encoding: avroEncodings[n.Type], size: n.Size, logical: logicalOf(n)}
	if *to = t; t.write == nil { // not a built-in type, so n.Type refers to a named one
		a.uses = append(a.uses, avroUse{to, namespace, strings.TrimPrefix(n.Type, ".")})
		return
	}
	var inner []avro.SchemaField
	switch n.Type {
	case "record", "error":
		namespace, inner = a.define(t, n), n.Fields
	case "enum", "fixed":
		a.define(t, n)
		for _, symbol := range n.Symbols {
			t.members = append(t.members, avroMember{label: quote(symbol)})
		}
		return
	case "array":
		inner = []avro.SchemaField{{Type: *n.Items}}
	case "map":
		inner = []avro.SchemaField{{Type: *n.Values}}
	case "union":
		for _, branch := range n.Branches {
			inner = append(inner, avro.SchemaField{Type: branch})
		}
	}
	t.members = make([]avroMember, len(inner))
	for i := range inner {
		t.members[i] = avroMember{name: inner[i].Name, label: quote(inner[i].Name) + ":"}
		a.build(&t.members[i].avroType, &inner[i].Type, namespace)
	}
}

// define gives a named type its full name, and returns its namespace.
func (a *avroTypes) define(t *avroType, n *avro.SchemaNode) string {
	full := n.Name
	if !strings.Contains(full, ".") {
		full = n.Namespace + "." + full
	}
	t.name = strings.TrimPrefix(full, ".")
	a.named[t.name] = t
	return full[:strings.LastIndexByte(full, '.')]
}
