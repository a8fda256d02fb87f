package schemas

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/stream/limit"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/text/similar"
)

// File is a schema in the application's own files.
type File struct {
	// Path is an .avsc file, a .proto file, a directory of .proto files, or a descriptor set.
	Path string
	// Type names a record or a message. It may be empty if there is only one.
	Type string
}

// Load compiles the schema, and chooses its type. An error tells the user to do that with typeFlag if necessary.
func (f File) Load(ctx context.Context, typeFlag string) (*Plain, error) {
	info, err := os.Stat(f.Path)
	isDirectory := err == nil && info.IsDir() // opening the file reports the error
	l := &loader{File: f, ctx: ctx, typeFlag: typeFlag}
	switch extension := strings.ToLower(filepath.Ext(f.Path)); {
	case isDirectory:
		return l.protoDirectory()
	case extension == ".proto":
		return l.protoFile()
	case extension == ".avsc", extension == ".json":
		return l.avroFile()
	}
	return l.descriptorSet()
}

// loader reads the files of one schema.
type loader struct {
	File
	ctx      context.Context
	typeFlag string
	size     int64 // of the files that it has read
}

// readText reads a file that a person may have saved.
func (l *loader) readText(path string) (string, error) {
	content, err := l.read(path, text.Decode)
	return string(content), err
}

// read returns what decode makes of a file, which counts toward the limit for all files of the schema.
func (l *loader) read(path string, decode func(io.Reader) io.Reader) ([]byte, error) {
	f, err := limit.SchemaFiles.Input(l.ctx, path, nil /* stdin */)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(decode(f))
	if l.size += int64(len(content)); err == nil {
		err = limit.SchemaFiles.Check(l.size)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return content, nil
}

// typeNames are the full names of a schema's records or messages.
type typeNames struct {
	noun string   // "record" or "message"
	top  []string // those at the top level of the files that the user has named
	all  []string // also the nested and the imported ones
}

// choose returns the full name of the type that the user wants. A name may lack its package if that is unambiguous.
func (l *loader) choose(names typeNames) (string, error) {
	wanted := strings.TrimPrefix(l.Type, ".") // as descriptors write a full name
	if slices.Contains(names.all, wanted) {
		return wanted, nil
	}
	fitting := names.top
	if wanted != "" {
		fitting = slices.DeleteFunc(slices.Clone(names.all), func(name string) bool { return !strings.HasSuffix(name, "."+wanted) })
	}
	switch {
	case len(fitting) == 1:
		return fitting[0], nil
	case len(fitting) > 1:
		return "", fmt.Errorf("%s has several %ss. Choose one with %s: %s", l.Path, names.noun, l.typeFlag, listed(fitting))
	case wanted == "":
		return "", fmt.Errorf("%s defines no %s", l.Path, names.noun)
	}
	otherwise := ""
	if len(names.top) > 0 {
		otherwise = ". It has " + listed(names.top)
	}
	return "", fmt.Errorf("%s has no %s named %s%s", l.Path, names.noun, l.Type, similar.Question(closest(wanted, names.all), otherwise))
}

// closest returns the full names that are similar to wanted, with their packages or else without.
func closest(wanted string, names []string) []string {
	if found := similar.To(wanted, names); len(found) > 0 {
		return found
	}
	withoutPackage := func(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
	fullNames := map[string]string{}
	var shortNames []string
	for _, name := range names {
		if short := withoutPackage(name); fullNames[short] == "" {
			fullNames[short] = name
			shortNames = append(shortNames, short)
		}
	}
	found := similar.To(withoutPackage(wanted), shortNames)
	for i, short := range found {
		found[i] = fullNames[short]
	}
	return found
}

// listed joins as many names as a message can hold.
func listed(names []string) string {
	const most = 12
	if len(names) > most {
		return fmt.Sprintf("%s and %s", strings.Join(names[:most], ", "), text.Count(len(names)-most, "other"))
	}
	return strings.Join(names, ", ")
}
