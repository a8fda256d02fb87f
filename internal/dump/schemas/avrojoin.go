package schemas

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// This file joins the types of an avroLibrary into one schema.

// compile returns a flattened type with all that it needs. from is the file that it is in, or nil.
func (l *avroLibrary) compile(from *avroFile, root any) (*version, error) {
	j := avroJoin{library: l, used: map[string]*avroDefinition{}, ignoresDecimal: from != nil && from.ignoresDecimal}
	whole := j.expand(from, root)
	if j.err != nil {
		return nil, j.err
	}
	text, err := json.Marshal(whole)
	if err != nil {
		return nil, err
	}
	t, err := parseAvro([]source{{text: string(text)}})
	if err != nil {
		return nil, err
	}
	t.ignoresDecimal = j.ignoresDecimal
	return avroVersion(t), nil
}

// avroJoin builds one schema from the definitions of a library.
type avroJoin struct {
	library        *avroLibrary
	used           map[string]*avroDefinition
	ignoresDecimal bool
	err            error
}

// expand undoes flatten: the first reference to each type becomes its definition.
func (j *avroJoin) expand(from *avroFile, schema any) any {
	reference, isReference := schema.(avroReference)
	if !isReference {
		return withInnerTypes(schema, func(inner any) any { return j.expand(from, inner) })
	}
	name, candidates := j.library.find(reference)
	used := j.used[name]
	// A file means its own definition. Without one, it means the one in use, or else all files must agree.
	if own := from.own(candidates); own != nil {
		candidates = []*avroDefinition{own}
	} else if used != nil {
		candidates = nil
	}
	if j.err != nil || used == nil && len(candidates) == 0 { // check has reported an unknown type
		return nil
	}
	chosen := used
	if chosen == nil {
		chosen = candidates[0]
	}
	for _, other := range candidates {
		if !other.equals(chosen) {
			j.err = fmt.Errorf("%s and %s have different definitions of %s. Give only the files of one version, and repeat the flag for each other version",
				chosen.file.name, other.file.name, name)
			return nil
		}
	}
	if used != nil {
		return fmt.Sprint(chosen.node["namespace"], ".", chosen.node["name"]) // ".T" has no namespace, wherever it occurs
	}
	j.used[name] = chosen
	j.ignoresDecimal = j.ignoresDecimal || chosen.file.ignoresDecimal
	j.err = j.library.check(chosen.file)
	return j.expand(chosen.file, chosen.node)
}

// equals compares the JSON, which has only the FullName of a reference.
func (d *avroDefinition) equals(other *avroDefinition) bool {
	if d == other {
		return true
	}
	a, errA := json.Marshal(d.node)
	b, errB := json.Marshal(other.node)
	return errA == nil && errB == nil && bytes.Equal(a, b)
}
