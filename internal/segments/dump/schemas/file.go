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

	"github.com/kafsck/kafsck/internal/base/stream/interruptible"
	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/similar"
)

// Files is a schema in the application's own files.
type Files struct {
	// Paths has one entry for each version of the schema: an Avro schema, a .proto file, a directory of either, or a
	// descriptor set. "-" is standard input. An Avro path that doesn't define Type has types that the versions share.
	Paths []string
	// Type names a record or a message. It may be empty if there is only one.
	Type string
}

// Load compiles each version, and chooses its type. An error tells the user to do that with typeFlag if necessary.
func (f Files) Load(ctx context.Context, stdin io.Reader, typeFlag string) (*Plain, error) {
	return interruptible.Call(ctx, func() (*Plain, error) {
		var versions, shared []*loader
		for _, path := range f.Paths {
			l := &loader{ctx: ctx, stdin: stdin, path: path, typeName: f.Type, typeFlag: typeFlag}
			if err := l.load(); err != nil {
				return nil, err
			}
			if l.hasOnlyOtherAvroTypes() {
				shared = append(shared, l)
			} else {
				versions = append(versions, l)
			}
		}
		return compileVersions(versions, shared)
	})
}

// compileVersions compiles the paths that define the wanted type. The shared ones have Avro types that these may use.
func compileVersions(versions, shared []*loader) (*Plain, error) {
	plain := new(Plain)
	for _, l := range versions {
		v, err := l.compile(shared)
		if err != nil {
			return nil, err
		}
		plain.versions = append(plain.versions, v)
		if v.ignoresDecimal {
			plain.IgnoredDecimals = append(plain.IgnoredDecimals, l.path)
		}
	}
	for _, l := range shared {
		if !l.avro.library.isUsed() { // the user has meant it as a version, so say why it is none
			_, err := l.compile(nil)
			return nil, err
		}
	}
	return plain, nil
}

// loader reads the files of one path.
type loader struct {
	ctx                      context.Context
	stdin                    io.Reader
	path, typeName, typeFlag string
	size                     int64 // of the files that it has read

	// load sets one of these. Avro is compiled later, because it may need the types of other paths.
	protobuf *version
	avro     *avroPath

	protobufErr error // why the .proto files of a directory that has Avro too don't give the wanted type
}

func (l *loader) load() error {
	if info, err := os.Stat(l.path); err == nil && info.IsDir() { // opening the file reports the error
		return l.directory()
	}
	content, err := l.read(l.path)
	if err != nil {
		return err
	}
	if set := parseDescriptorSet(content); set != nil {
		l.protobuf, err = l.descriptorSet(set)
		return err
	}
	text, err := asText(content)
	if err != nil {
		return fmt.Errorf("%s: %w", l.path, err)
	}
	format, err := formatOf(l.path, text)
	switch format {
	case formatAvro:
		l.avro, err = l.avroFile(text)
	case formatProtobuf:
		l.protobuf, err = l.protoFile(text)
	}
	return err
}

// directory loads the .proto files below a directory, or its .avsc files if those don't give the wanted type.
func (l *loader) directory() error {
	protoFiles, avroFiles, err := schemaFilesIn(l.path)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", l.path, err)
	case len(protoFiles)+len(avroFiles) == 0:
		return fmt.Errorf("%s has no %s or %s files. If a schema has another extension, name that file", l.path, avroExtension, protoExtension)
	case len(protoFiles) > 0:
		l.protobuf, err = l.protoDirectory(protoFiles)
		if err == nil || len(avroFiles) == 0 || l.typeName == "" {
			return err
		}
		l.protobufErr, l.size = err, 0
	}
	l.avro, err = l.avroDirectory(avroFiles)
	return l.withProtobufErr(err)
}

// compile returns the version in a path that was loaded.
func (l *loader) compile(shared []*loader) (*version, error) {
	if l.avro == nil {
		return l.protobuf, nil
	}
	for _, other := range shared {
		l.avro.library.include(other.avro.library)
	}
	v, err := l.compileAvro()
	return v, l.withProtobufErr(err)
}

func (l *loader) withProtobufErr(avroErr error) error {
	if avroErr == nil || l.protobufErr == nil {
		return avroErr
	}
	return fmt.Errorf("as Protobuf: %w; as Avro: %w", l.protobufErr, avroErr)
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

// fitting returns the full names that the user may mean by a name, which may be empty or lack its package.
func (n typeNames) fitting(wanted string) []string {
	switch {
	case wanted == "":
		return n.top
	case slices.Contains(n.all, wanted):
		return []string{wanted}
	}
	return slices.DeleteFunc(slices.Clone(n.all), func(name string) bool { return !strings.HasSuffix(name, "."+wanted) })
}

// wantedName returns the name of the type without the dot that descriptors write before a full name.
func (l *loader) wantedName() string { return strings.TrimPrefix(l.typeName, ".") }

// choose returns the full name of the type that the user wants, if that is unambiguous.
func (l *loader) choose(names typeNames) (string, error) {
	wanted := l.wantedName()
	fitting := names.fitting(wanted)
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
