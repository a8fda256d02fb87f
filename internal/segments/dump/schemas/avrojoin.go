package schemas

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
)

// This file joins the types of an avroLibrary into one schema.

// compile returns a flattened type with all that it needs. from is the file that it is in, or nil.
func (l *avroLibrary) compile(from *avroFile, root any) (*version, error) {
	j := avroJoin{library: l, used: map[string]*avroDefinition{}, isCompared: map[*avroDefinition]bool{}}
	if from != nil {
		j.ignoresDecimal, j.otherVersions = from.ignoresDecimal, l.otherVersions(from, root)
	}
	whole := j.expand(from, root)
	j.compareCopies()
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

// otherVersions returns the other files that define the root type of a file too.
func (l *avroLibrary) otherVersions(from *avroFile, root any) (files []*avroFile) {
	reference, _ := root.(avroReference)
	for _, d := range l.definitions[reference.FullName] {
		if d.file != from {
			files = append(files, d.file)
		}
	}
	return files
}

// avroJoin builds one schema from the definitions of a library.
type avroJoin struct {
	library       *avroLibrary
	otherVersions []*avroFile
	used          map[string]*avroDefinition
	// copies are equal to a used definition, but their inner types, which equals only knows by name, may still differ.
	copies         []*avroDefinition
	isCompared     map[*avroDefinition]bool
	ignoresDecimal bool
	err            error
}

// expand undoes flatten: the first reference to each type becomes its definition.
func (j *avroJoin) expand(from *avroFile, schema any) any {
	reference, isReference := schema.(avroReference)
	if !isReference {
		return withInnerTypes(schema, func(inner any) any { return j.expand(from, inner) })
	}
	name, candidates := j.candidates(from, reference)
	if used := j.used[name]; used != nil { // a file without its own definition means the one in use
		if from.own(candidates) != nil {
			j.compare(name, candidates)
		}
		return fmt.Sprint(used.node["namespace"], ".", used.node["name"]) // ".T" has no namespace, wherever it occurs
	}
	if j.err != nil || len(candidates) == 0 { // check has reported an unknown type
		return nil
	}
	chosen := candidates[0]
	j.used[name] = chosen
	j.ignoresDecimal = j.ignoresDecimal || chosen.file.ignoresDecimal
	j.compare(name, candidates)
	if j.err == nil {
		j.err = j.library.check(chosen.file)
	}
	return j.expand(chosen.file, chosen.node)
}

// candidates returns the definitions that a reference in a file may mean. A file means its own one. The file of another
// version only counts if no other file has the type, because its copy belongs to that version.
func (j *avroJoin) candidates(from *avroFile, r avroReference) (name string, found []*avroDefinition) {
	name, all := j.library.find(r)
	if own := from.own(all); own != nil {
		return name, []*avroDefinition{own}
	}
	isOfOtherVersion := func(d *avroDefinition) bool { return slices.Contains(j.otherVersions, d.file) }
	if found = slices.DeleteFunc(slices.Clone(all), isOfOtherVersion); len(found) > 0 {
		return name, found
	}
	return name, all
}

// compare fails the join unless the definitions are equal to the one in use for their name.
func (j *avroJoin) compare(name string, definitions []*avroDefinition) {
	used := j.used[name]
	for _, d := range definitions {
		switch {
		case j.err != nil || d == used || j.isCompared[d]:
		case d.equals(used):
			j.isCompared[d] = true
			j.copies = append(j.copies, d)
		default:
			j.err = fmt.Errorf("%s and %s have different definitions of %s. Repeat the flag with the file or the directory of each version, "+
				"newest first, and with that of any types which they share, and choose the record with %s",
				used.file.name, d.file.name, name, j.library.typeFlag)
		}
	}
}

// compareCopies compares the inner types of each copy with those in use. For example, two files with the same record
// Order may have different symbols in its enum Status.
func (j *avroJoin) compareCopies() {
	for i := 0; i < len(j.copies); i++ { // compare appends to it
		j.compareInnerTypes(j.copies[i].file, j.copies[i].node)
	}
}

func (j *avroJoin) compareInnerTypes(from *avroFile, schema any) {
	if reference, isReference := schema.(avroReference); isReference {
		if name, candidates := j.candidates(from, reference); j.used[name] != nil {
			j.compare(name, candidates)
		}
		return
	}
	withInnerTypes(schema, func(inner any) any {
		j.compareInnerTypes(from, inner)
		return nil
	})
}

// equals compares the JSON, which has only the FullName of a reference.
func (d *avroDefinition) equals(other *avroDefinition) bool {
	a, errA := json.Marshal(d.node)
	b, errB := json.Marshal(other.node)
	return errA == nil && errB == nil && bytes.Equal(a, b)
}
