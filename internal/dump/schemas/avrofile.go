package schemas

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// wholeUnion is the type name with which the user says that the list in an .avsc file is a union on the wire.
const wholeUnion = "union"

// avroFile loads an .avsc file.
func (l *loader) avroFile() (*Plain, error) {
	content, err := l.readText(l.Path)
	if err != nil {
		return nil, err
	}
	content = withoutComments(content)
	root, named, err := parseAvro([]source{{l.Path, content}})
	if err != nil {
		return nil, fmt.Errorf("%s:%d: not a valid Avro schema: %w", l.Path, lineOfAvroError(content, err), err)
	}
	names := typeNames{noun: "record", all: slices.Sorted(maps.Keys(named))}
	for _, t := range root.definitions() {
		if t.isRecord() {
			names.top = append(names.top, t.name)
		}
	}
	isList := len(names.top) > 0
	wantsUnion := l.Type == wholeUnion && root.name == wholeUnion
	if wantsUnion || l.Type == "" && !isList {
		return plainAvro(root, root), nil
	}
	if !isList && root.isRecord() {
		names.top = []string{root.name}
	}
	name, err := l.choose(names)
	switch {
	case err != nil && l.Type == "":
		return nil, fmt.Errorf("%w. If the producer writes them as a union, give %s %s", err, l.typeFlag, wholeUnion)
	case err != nil:
		return nil, err
	}
	return plainAvro(root, named[name]), nil
}

// stringOrComment also matches JSON's strings, so that the // of a URL in one doesn't begin a comment.
var stringOrComment = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|//.*|/\*(?s:.*?)\*/`)

// withoutComments removes the comments that Java's Avro allows, such as a licence, and keeps the numbers of the lines.
func withoutComments(schema string) string {
	return stringOrComment.ReplaceAllStringFunc(schema, func(match string) string {
		if match[0] == '"' {
			return match
		}
		return " " + strings.Repeat("\n", strings.Count(match, "\n"))
	})
}

func (t *avroType) isRecord() bool { return t.kind == "record" || t.kind == "error" }

// definitions returns the branches of a union that has only named types. An .avsc file can only hold several types in
// this form, so it is usually just a list, and the data has no index of a branch. ["null", "Order"] is a real union.
func (t *avroType) definitions() (types []*avroType) {
	if t.kind != "union" {
		return nil
	}
	for _, branch := range t.members {
		if isNamed := branch.isRecord() || branch.kind == "enum" || branch.kind == "fixed"; !isNamed {
			return nil
		}
		types = append(types, branch.avroType)
	}
	return types
}
