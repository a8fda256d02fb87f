package schemas

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/parser"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/kafsck/kafsck/internal/text"
)

// This file finds the Protobuf files of an application, and hands them to the compiler.

// protoFile loads a .proto file, with the imports from its directory or those above it.
func (l *loader) protoFile() (*Plain, error) {
	sources := newProtoSources(l)
	sources.notFound = "isn't in the directory of " + l.Path + " or above it. If it belongs to another project, " +
		"give a descriptor set from buf build or protoc --include_imports instead"
	parsed, err := sources.parse(l.Path, l.Path)
	if err != nil {
		return nil, err
	}
	if sources.roots, err = importRoots(filepath.Dir(l.Path), parsed.FileDescriptorProto().GetPackage()); err != nil {
		return nil, err
	}
	if err := sources.addImports(parsed); err != nil {
		return nil, err
	}
	files, err := sources.link(l.Path)
	if err != nil {
		return nil, err
	}
	return l.chooseMessage(sources.schema, files)
}

// importRoots returns dir and the directories above it, nearest first. The root that the package implies comes before
// them all: for billing/invoice.proto in the package billing, "common/id.proto" doesn't mean billing/common/id.proto.
func importRoots(dir, protoPackage string) (roots []string, err error) {
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	for below := ""; ; dir = filepath.Join(dir, "..") { // a relative dir stays relative, for messages
		if strings.ReplaceAll(below, "/", ".") == protoPackage {
			roots = slices.Insert(roots, 0, dir)
		} else {
			roots = append(roots, dir)
		}
		if filepath.Dir(absolute) == absolute {
			return roots, nil
		}
		below, absolute = path.Join(filepath.Base(absolute), below), filepath.Dir(absolute)
	}
}

// protoDirectory loads all .proto files below a directory, so that an Any can hold each of their messages.
func (l *loader) protoDirectory() (*Plain, error) {
	names, err := protoFilesIn(l.Path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.Path, err)
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%s has no .proto files. For Avro, name the .avsc file itself", l.Path)
	}
	sources := newProtoSources(l)
	sources.roots = []string{l.Path}
	sources.notFound = "isn't in " + l.Path + ", which must be the root of the imports"
	for i := 0; i < len(names) && err == nil; i++ {
		err = sources.add(names[i], filepath.Join(l.Path, names[i]))
	}
	var files []protoreflect.FileDescriptor
	if err == nil {
		files, err = sources.link(names...)
	}
	if err != nil {
		return nil, fmt.Errorf("%w. To use only one .proto file and its imports, name that file", err)
	}
	return l.chooseMessage(sources.schema, files)
}

// protoFilesIn returns the names by which the files below dir are imported. It skips hidden ones, such as those in .git.
func protoFilesIn(dir string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		isHidden := name != "." && strings.HasPrefix(path.Base(name), ".")
		switch {
		case err != nil:
			return err
		case isHidden && entry.IsDir():
			return fs.SkipDir
		case !isHidden && path.Ext(name) == ".proto" && isRegularFile(filepath.Join(dir, name)):
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// descriptorSet loads the output of protoc -o or buf build.
func (l *loader) descriptorSet() (*Plain, error) {
	content, err := l.read(l.Path, func(binary io.Reader) io.Reader { return binary })
	if err != nil {
		return nil, err
	}
	var set descriptorpb.FileDescriptorSet
	if proto.Unmarshal(content, &set) != nil || len(set.GetFile()) == 0 {
		return nil, fmt.Errorf("%s is no Protobuf descriptor set. If it is the text of a schema, its name must end in .avsc or .proto", l.Path)
	}
	described := map[string]protocompile.SearchResult{}
	for _, file := range set.GetFile() {
		described[file.GetName()] = protocompile.SearchResult{Proto: file}
	}
	names := slices.Sorted(maps.Keys(described)) // sets that were concatenated may have a file twice
	schema := newProtoSchema()
	files, err := schema.link(described, "isn't in the set. Run protoc with --include_imports", names...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.Path, err)
	}
	return l.chooseMessage(schema, files)
}

// chooseMessage returns the message that the user wants. files are those that the user has named.
func (l *loader) chooseMessage(schema *protoSchema, files []protoreflect.FileDescriptor) (*Plain, error) {
	names := typeNames{noun: "message"}
	for _, file := range files {
		if isBuiltIn(file.Path()) { // a descriptor set has its own copies of them
			continue
		}
		for _, m := range schema.cacheMessages(file.Messages()) {
			names.top = append(names.top, m.name)
		}
	}
	for _, m := range schema.messages {
		if !m.descriptor.IsMapEntry() {
			names.all = append(names.all, m.name)
		}
	}
	slices.Sort(names.all)
	name, err := l.choose(names)
	if err != nil {
		return nil, err
	}
	return plainProtobuf(schema, schema.messages[protoreflect.FullName(name)]), nil
}

// protoSources collects .proto files and all that they import.
type protoSources struct {
	loader   *loader
	schema   *protoSchema
	roots    []string                             // the directories in which an import is looked for
	notFound string                               // ends the error for an import that is in none of them
	files    map[string]protocompile.SearchResult // by the name under which they are imported
	leftOut  []string                             // imports that weren't found, and may only define options
}

func newProtoSources(l *loader) *protoSources {
	return &protoSources{loader: l, schema: newProtoSchema(), files: map[string]protocompile.SearchResult{}}
}

// add adds the file at a path under a name, with its imports.
func (s *protoSources) add(name, path string) error {
	if _, isAdded := s.files[name]; isAdded {
		return nil
	}
	parsed, err := s.parse(name, path)
	if err != nil {
		return err
	}
	return s.addImports(parsed)
}

func (s *protoSources) parse(name, path string) (parser.Result, error) {
	content, err := s.loader.readText(path)
	if err != nil {
		return nil, err
	}
	const validate = true
	parsed, err := s.schema.parse(source{path, content}, validate)
	if err != nil {
		return nil, err
	}
	parsed.FileDescriptorProto().Name = &name // errors keep the path
	s.files[name] = protocompile.SearchResult{ParseResult: parsed}
	return parsed, nil
}

// addImports adds the imports that it finds. The compiler reports the others, with their lines.
//
// A repository often lacks the files that define its custom options, such as buf/validate/validate.proto, because the
// build downloads them. Decoding needs no options, so an empty file takes their place.
func (s *protoSources) addImports(parsed parser.Result) error {
	for _, name := range parsed.FileDescriptorProto().GetDependency() {
		if _, isAdded := s.files[name]; isAdded {
			continue
		}
		if path, isFound := s.find(name); isFound {
			if err := s.add(name, path); err != nil {
				return err
			}
		} else if !isBuiltIn(name) && usesCustomOptions(parsed.AST()) {
			s.files[name] = protocompile.SearchResult{Proto: &descriptorpb.FileDescriptorProto{Name: &name}}
			s.leftOut = append(s.leftOut, name)
		}
	}
	return nil
}

// find returns the path of an import. Like protoc, it doesn't follow a name such as "../a.proto" out of a root.
func (s *protoSources) find(name string) (path string, isFound bool) {
	for _, root := range s.roots {
		if path := filepath.Join(root, name); filepath.IsLocal(name) && isRegularFile(path) {
			return path, true
		}
	}
	return "", false
}

func usesCustomOptions(file *ast.FileNode) bool {
	found := errors.New("found") // ends the walk
	return ast.Walk(file, &ast.SimpleVisitor{DoVisitFieldReferenceNode: func(name *ast.FieldReferenceNode) error {
		if name.IsExtension() {
			return found
		}
		return nil
	}}) != nil
}

func (s *protoSources) link(names ...string) ([]protoreflect.FileDescriptor, error) {
	files, err := s.schema.link(s.files, s.notFound, names...)
	if err != nil && len(s.leftOut) > 0 {
		return nil, fmt.Errorf("%w (kafsck couldn't find the %s %s)", err, text.Plural(len(s.leftOut), "import"), text.FirstFew(s.leftOut))
	}
	return files, err
}
