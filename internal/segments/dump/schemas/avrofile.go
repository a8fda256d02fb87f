package schemas

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file finds the Avro files of an application, and the type that the user wants.

const avroExtension = ".avsc"

// wholeUnion is the type name with which the user says that the list in an .avsc file is a union on the wire.
const wholeUnion = "union"

// avroPath has the Avro types that were read for a path.
type avroPath struct {
	library *avroLibrary
	file    *avroFile // nil for a directory
	names   typeNames // of the path itself, without those of the files beside it
}

// isUnion reports whether the path is a file with a JSON array.
func (p *avroPath) isUnion() bool {
	if p.file == nil {
		return false
	}
	_, isArray := p.file.root.([]any)
	return isArray
}

// avroFile loads a schema with this text. If it uses types that it doesn't define, the files beside it may have them.
func (l *loader) avroFile(text string) (*avroPath, error) {
	library := newAvroLibrary(l.typeFlag)
	file, err := library.add(l.path, text)
	if err != nil {
		return nil, err
	}
	names := typeNames{noun: "record", top: library.topRecords(file), all: slices.Sorted(maps.Keys(library.definitions))}
	if !library.isComplete(file) && isRegularFile(l.path) {
		if err := l.addAvroFiles(library, avroFilesBeside(l.path)); err != nil {
			return nil, err
		}
	}
	return &avroPath{library, file, names}, nil
}

// hasOnlyOtherAvroTypes reports whether the path is Avro, and lacks the type that the user has named.
func (l *loader) hasOnlyOtherAvroTypes() bool {
	return l.avro != nil && l.wantedName() != "" && !l.wantsWholeUnion() && len(l.avro.names.fitting(l.wantedName())) == 0
}

func (l *loader) wantsWholeUnion() bool { return l.typeName == wholeUnion && l.avro.isUnion() }

// compileAvro returns the type that the user wants.
func (l *loader) compileAvro() (*version, error) {
	library, file, names := l.avro.library, l.avro.file, l.avro.names
	if file != nil {
		if err := library.check(file); err != nil {
			return nil, err
		}
		isList := l.avro.isUnion() && len(names.top) > 0
		if l.wantsWholeUnion() || !isList && l.typeName == "" {
			return library.compile(file, file.root)
		}
	}
	name, err := l.choose(names)
	switch {
	case err == nil:
		return library.compile(file, avroReference{FullName: name})
	case file == nil:
		return nil, library.withSkipped(err)
	case l.typeName == "":
		return nil, fmt.Errorf("%w. If the producer writes them as a union, give %s %s", err, l.typeFlag, wholeUnion)
	}
	return nil, err
}

// avroFilesBeside returns the paths of the other schemas in the directory of a file, as far as that can be listed.
func avroFilesBeside(path string) (paths []string) {
	dir, own := filepath.Split(path)
	entries, _ := os.ReadDir(filepath.Clean(dir))
	for _, entry := range entries {
		if entry.Name() != own && isSchemaFile(dir+entry.Name(), avroExtension) {
			paths = append(paths, dir+entry.Name())
		}
	}
	return paths
}

// avroDirectory loads the files with these names below the directory.
func (l *loader) avroDirectory(files []string) (*avroPath, error) {
	library := newAvroLibrary(l.typeFlag)
	paths := make([]string, len(files))
	for i, name := range files {
		paths[i] = filepath.Join(l.path, name)
	}
	if err := l.addAvroFiles(library, paths); err != nil {
		return nil, err
	}
	names := typeNames{noun: "record", all: slices.Sorted(maps.Keys(library.definitions))}
	for _, file := range library.files {
		names.top = append(names.top, library.topRecords(file)...)
	}
	names.top = slices.Compact(slices.Sorted(slices.Values(names.top)))
	return &avroPath{library: library, names: names}, nil
}

// addAvroFiles skips a file that it can't open or that isn't JSON, since the wanted type may not need it.
func (l *loader) addAvroFiles(library *avroLibrary, paths []string) error {
	for _, path := range paths {
		text, err := l.readText(path)
		if err == nil {
			_, err = library.add(path, text)
		} else if !errors.Is(err, fs.ErrPermission) {
			return err
		}
		if errors.Is(err, errTooComplex) {
			return err
		}
		library.skipped = cmp.Or(library.skipped, err)
	}
	return nil
}

// topRecords returns the name of the record that a file is, or those of its records if it is a union of only named types.
// A file can only hold several types in that form, so it is usually just a list, and the data has no index of a branch.
// ["null", "Order"] is a real union.
func (l *avroLibrary) topRecords(f *avroFile) (names []string) {
	types, isUnion := f.root.([]any)
	if !isUnion {
		types = []any{f.root}
	}
	for _, t := range types {
		reference, isNamed := t.(avroReference)
		if !isNamed {
			return nil
		}
		if own := f.own(l.definitions[reference.FullName]); own != nil && own.node["fields"] != nil {
			names = append(names, reference.FullName)
		}
	}
	return names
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
