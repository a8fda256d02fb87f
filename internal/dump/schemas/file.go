package schemas

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/stream/interruptible"
	"github.com/kafsck/kafsck/internal/stream/limit"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/text/similar"
)

// Files is a schema in the application's own files.
type Files struct {
	// Paths has one entry for each version of the schema: an Avro schema, a .proto file, a directory of either, or a
	// descriptor set. "-" is standard input.
	Paths []string
	// Type names a record or a message. It may be empty if there is only one.
	Type string
}

// Load compiles each version, and chooses its type. An error tells the user to do that with typeFlag if necessary.
func (f Files) Load(ctx context.Context, stdin io.Reader, typeFlag string) (*Plain, error) {
	plain := new(Plain)
	for _, path := range f.Paths {
		l := &loader{ctx: ctx, stdin: stdin, path: path, typeName: f.Type, typeFlag: typeFlag}
		v, err := interruptible.Call(ctx, l.load)
		if err != nil {
			return nil, err
		}
		plain.versions = append(plain.versions, v)
		if v.ignoresDecimal {
			plain.IgnoredDecimals = append(plain.IgnoredDecimals, path)
		}
	}
	return plain, nil
}

// loader reads the files of one version of a schema.
type loader struct {
	ctx                      context.Context
	stdin                    io.Reader
	path, typeName, typeFlag string
	size                     int64 // of the files that it has read
}

func (l *loader) load() (*version, error) {
	if info, err := os.Stat(l.path); err == nil && info.IsDir() { // opening the file reports the error
		return l.directory()
	}
	content, err := l.read(l.path)
	if err != nil {
		return nil, err
	}
	if set := parseDescriptorSet(content); set != nil {
		return l.descriptorSet(set)
	}
	text, err := asText(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.path, err)
	}
	switch format, err := formatOf(l.path, text); {
	case err != nil:
		return nil, err
	case format == formatAvro:
		return l.avroFile(text)
	}
	return l.protoFile(text)
}

// directory loads the .proto files below a directory, or its .avsc files if those don't give the wanted type.
func (l *loader) directory() (*version, error) {
	protoFiles, avroFiles, err := schemaFilesIn(l.path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", l.path, err)
	case len(protoFiles)+len(avroFiles) == 0:
		return nil, fmt.Errorf("%s has no %s or %s files. If a schema has another extension, name that file", l.path, avroExtension, protoExtension)
	case len(protoFiles) == 0:
		return l.avroDirectory(avroFiles)
	}
	v, protoErr := l.protoDirectory(protoFiles)
	if protoErr == nil || len(avroFiles) == 0 || l.typeName == "" {
		return v, protoErr
	}
	l.size = 0
	if v, err = l.avroDirectory(avroFiles); err != nil {
		return nil, fmt.Errorf("as Protobuf: %w; as Avro: %w", protoErr, err)
	}
	return v, nil
}

// schemaFilesIn returns the names of the files below dir, relative to it. It skips hidden directories, such as .git.
func schemaFilesIn(dir string) (protoFiles, avroFiles []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch file := filepath.Join(dir, name); {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && strings.HasPrefix(path.Base(name), "."):
			return fs.SkipDir
		case isSchemaFile(file, protoExtension):
			protoFiles = append(protoFiles, name)
		case isSchemaFile(file, avroExtension):
			avroFiles = append(avroFiles, name)
		}
		return nil
	})
	return protoFiles, avroFiles, err
}

func isSchemaFile(path, extension string) bool {
	isHidden := strings.HasPrefix(filepath.Base(path), ".")
	return strings.EqualFold(filepath.Ext(path), extension) && !isHidden && isRegularFile(path)
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// read reads a file, which counts toward the limit for all files of the schema.
func (l *loader) read(path string) ([]byte, error) {
	f, err := limit.SchemaFiles.Input(l.ctx, path, l.stdin)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(f)
	if l.size += int64(len(content)); err == nil {
		err = limit.SchemaFiles.Check(l.size)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return content, nil
}

func (l *loader) readText(path string) (string, error) {
	content, err := l.read(path)
	if err != nil {
		return "", err
	}
	return asText(content)
}

// asText decodes a file that a person may have saved.
func asText(content []byte) (string, error) {
	decoded, err := io.ReadAll(text.Decode(bytes.NewReader(content)))
	return string(decoded), err
}

// typeNames are the full names of a schema's records or messages.
type typeNames struct {
	noun string   // "record" or "message"
	top  []string // those at the top level of the files that the user has named
	all  []string // also the nested and the imported ones
}

// choose returns the full name of the type that the user wants. A name may lack its package if that is unambiguous.
func (l *loader) choose(names typeNames) (string, error) {
	wanted := strings.TrimPrefix(l.typeName, ".") // as descriptors write a full name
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
		return "", fmt.Errorf("%s has several %ss. Choose one with %s: %s", l.path, names.noun, l.typeFlag, listed(fitting))
	case wanted == "":
		return "", fmt.Errorf("%s defines no %s", l.path, names.noun)
	}
	otherwise := ""
	if len(names.top) > 0 {
		otherwise = ". It has " + listed(names.top)
	}
	return "", fmt.Errorf("%s has no %s named %s%s", l.path, names.noun, l.typeName, similar.Question(closest(wanted, names.all), otherwise))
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
