package schemas

import (
	"encoding/json"
	"errors"
	"slices"
	"sort"
	"strings"
)

// lineOfAvroError returns the line of the error with which parseAvro has refused a schema that follows the
// sources in before.
//
// Only a syntax error has a position. For any other, this is the line on which the field at fault begins: the first
// field with which the error still occurs if all later ones are left out.
func lineOfAvroError(before []source, schema string, fault error) int {
	lineAt := func(position int) int { return 1 + strings.Count(schema[:position], "\n") }
	if syntax, ok := errors.AsType[*json.SyntaxError](fault); ok {
		return lineAt(max(int(syntax.Offset)-1, 0))
	}
	parts := appendAvroParts(nil, json.NewDecoder(strings.NewReader(schema)), true)
	needed := sort.Search(len(parts), func(kept int) bool {
		_, err := parseAvro(append(slices.Clip(before), source{text: withoutParts(schema, parts[kept:])}))
		return err != nil && err.Error() == fault.Error()
	})
	rest := schema // if no part is needed, the outermost type is at fault
	if needed > 0 {
		rest = schema[parts[needed-1].start:]
	}
	return lineAt(len(schema) - len(strings.TrimLeft(rest, ", \t\r\n")))
}

// avroPart is the text of a field, or of a type in the list at the top of a file, with the comma before it.
type avroPart struct{ start, end int64 }

// appendAvroParts appends the parts in the next value of valid JSON, in the order in which they begin. If that value is
// a list, holdsParts says whether its items are parts.
func appendAvroParts(parts []avroPart, d *json.Decoder, holdsParts bool) []avroPart {
	opening, _ := d.Token()
	if _, isNested := opening.(json.Delim); !isNested {
		return parts
	}
	for d.More() {
		switch {
		case opening == json.Delim('{'):
			key, _ := d.Token()
			parts = appendAvroParts(parts, d, key == "fields")
		case holdsParts:
			i := len(parts)
			parts = appendAvroParts(append(parts, avroPart{start: d.InputOffset()}), d, false)
			parts[i].end = d.InputOffset()
		default:
			parts = appendAvroParts(parts, d, false)
		}
	}
	_, _ = d.Token() // the closing bracket
	return parts
}

func withoutParts(schema string, parts []avroPart) string {
	var kept strings.Builder
	var position int64
	for _, part := range parts {
		if part.start >= position { // otherwise it is inside a part that was already left out
			kept.WriteString(schema[position:part.start])
			position = part.end
		}
	}
	return kept.String() + schema[position:]
}
