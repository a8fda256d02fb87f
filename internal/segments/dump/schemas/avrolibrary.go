package schemas

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file collects the Avro types of several files. Avro has no imports, so a type is found by its name.
// Only the files that a type needs are checked, because a repository often has old versions and unrelated files too.

// avroLibrary has the named types of the files that were read.
type avroLibrary struct {
	files       []*avroFile
	definitions map[string][]*avroDefinition // by their full names
	checked     map[*avroFile]bool
	budget      budget
	skipped     error  // why the first file that isn't JSON was left out
	typeFlag    string // for the advice in errors
}

func newAvroLibrary(typeFlag string) *avroLibrary {
	return &avroLibrary{definitions: map[string][]*avroDefinition{}, checked: map[*avroFile]bool{}, typeFlag: typeFlag}
}

// avroFile is one file of a library.
type avroFile struct {
	source             // its path, and its text without comments
	root           any // flattened, like the node of a definition
	references     []avroReference
	ignoresDecimal bool
	isUsed         bool // another file needs one of its types
}

// avroDefinition is a record, an enum or a fixed.
type avroDefinition struct {
	file *avroFile
	// node is its flattened JSON, in which each named type is an avroReference, even one that was defined in place.
	// So two files that define the same type have equal nodes, however they are laid out.
	node map[string]any
}

// avroReference is the use of a named type.
type avroReference struct {
	FullName string
	written  string // as in the file; without a dot, it may also mean a type that has no namespace
}

// add adds the types of a file.
func (l *avroLibrary) add(path, text string) (*avroFile, error) {
	f := &avroFile{source: source{path, withoutComments(text)}}
	tree, err := avroTree(f.text, &l.budget, &f.ignoresDecimal)
	if errors.Is(err, errTooComplex) {
		return nil, fmt.Errorf("%s: %w", path, err)
	} else if err != nil {
		return nil, f.invalid(nil, err)
	}
	f.root = l.flatten(f, tree, "")
	l.files = append(l.files, f)
	return f, nil
}

// include adds the types of another library.
func (l *avroLibrary) include(other *avroLibrary) {
	for name, definitions := range other.definitions {
		l.definitions[name] = append(l.definitions[name], definitions...)
	}
	l.skipped = cmp.Or(l.skipped, other.skipped)
}

// isUsed reports whether a checked file needs a type from one of the library's own files.
func (l *avroLibrary) isUsed() bool {
	return slices.ContainsFunc(l.files, func(f *avroFile) bool { return f.isUsed })
}

// invalid gives an error of parseAvro its place in the file, which was parsed after the sources in before.
func (f *avroFile) invalid(before []source, err error) error {
	return fmt.Errorf("%s:%d: not a valid Avro schema: %w", f.name, lineOfAvroError(before, f.text, err), err)
}

// flatten moves the definitions in a part of f to the library, and returns the rest. It leaves alone what isn't valid.
func (l *avroLibrary) flatten(f *avroFile, schema any, namespace string) any {
	if name, isName := schema.(string); isName && avroWriters[name] == nil {
		reference := avroReference{qualified(name, namespace), name}
		f.references = append(f.references, reference)
		return reference
	}
	inner := func(part any) any { return l.flatten(f, part, namespace) }
	node, isObject := schema.(map[string]any)
	if kind, _ := node["type"].(string); isObject && avroWriters[kind] == nil { // such as {"type": "Address"}
		return inner(node["type"])
	}
	name, isNamed := node["name"].(string)
	if !isNamed {
		return withInnerTypes(schema, inner)
	}
	if own, hasOwn := node["namespace"].(string); hasOwn {
		namespace = own
	}
	name = qualified(name, namespace)
	dot := strings.LastIndexByte(name, '.')
	namespace = name[:max(dot, 0)]
	node["namespace"], node["name"] = namespace, name[dot+1:]
	definition := &avroDefinition{f, withInnerTypes(node, inner).(map[string]any)}
	l.definitions[name] = append(l.definitions[name], definition)
	return avroReference{name, name}
}

// qualified returns the full name of a name that occurs in a namespace.
func qualified(name, namespace string) string {
	if !strings.Contains(name, ".") {
		name = namespace + "." + name
	}
	return strings.TrimPrefix(name, ".")
}

// withInnerTypes returns a copy of a type in which convert has replaced each branch, each field's type, or the items' type.
func withInnerTypes(schema any, convert func(any) any) any {
	switch node := schema.(type) {
	case []any:
		branches := make([]any, len(node))
		for i := range node {
			branches[i] = convert(node[i])
		}
		return branches
	case map[string]any:
		node = maps.Clone(node)
		for _, key := range []string{"items", "values"} {
			if inner, has := node[key]; has {
				node[key] = convert(inner)
			}
		}
		if fields, has := node["fields"].([]any); has {
			node["fields"] = withInnerTypes(fields, func(item any) any {
				field, _ := item.(map[string]any)
				return map[string]any{"name": field["name"], "type": convert(field["type"])}
			})
		}
		return node
	}
	return schema
}

// find returns the full name that a reference means, and its definitions.
func (l *avroLibrary) find(r avroReference) (string, []*avroDefinition) {
	if found := l.definitions[r.FullName]; len(found) > 0 {
		return r.FullName, found
	}
	return r.written, l.definitions[r.written]
}

// isComplete reports whether the library has all types that a file uses.
func (l *avroLibrary) isComplete(f *avroFile) bool {
	return !slices.ContainsFunc(f.references, func(r avroReference) bool {
		_, found := l.find(r)
		return len(found) == 0
	})
}

// check parses a file by itself, so that an error has its line. Placeholders stand for the types of other files.
func (l *avroLibrary) check(f *avroFile) error {
	if l.checked[f] {
		return nil
	}
	l.checked[f] = true
	var placeholders []source
	for _, r := range f.references {
		if name, found := l.find(r); len(found) > 0 && f.own(found) == nil {
			placeholders = append(placeholders, source{text: `{"type":"fixed","size":1,"name":` + quote(name) + "}"})
			for _, d := range found {
				d.file.isUsed = true
			}
		}
	}
	_, err := parseAvro(append(placeholders, f.source))
	switch {
	case err == nil:
		return nil
	case l.isComplete(f):
		return f.invalid(placeholders, err)
	}
	return l.withSkipped(fmt.Errorf("%w. If a file in another directory defines that type, repeat the flag with that file or its directory, "+
		"and choose the record with %s", f.invalid(placeholders, err), l.typeFlag))
}

// withSkipped adds to the error for a missing type that a file which may define it couldn't be read.
func (l *avroLibrary) withSkipped(err error) error {
	if l.skipped == nil {
		return err
	}
	return fmt.Errorf("%w (kafsck has skipped %w)", err, l.skipped)
}

// own returns the definition that is in f, or nil.
func (f *avroFile) own(definitions []*avroDefinition) *avroDefinition {
	if i := slices.IndexFunc(definitions, func(d *avroDefinition) bool { return d.file == f }); i >= 0 {
		return definitions[i]
	}
	return nil
}
