package schemas

import (
	"errors"
	"fmt"
	"maps"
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

	"github.com/kafsck/kafsck/internal/base/text"
)

// This file finds the Protobuf files of an application, and hands them to the compiler.

const protoExtension = ".proto"

// protoFile loads a .proto file with this text, and the imports from its directory or those above it.
func (l *loader) protoFile(content string) (*version, error) {
	sources := newProtoSources(l)
	sources.notFound = "isn't in the directory of " + l.path + " or above it. If it belongs to another project, " +
		"give a descriptor set from buf build or protoc --include_imports instead"
	parsed, err := sources.parse(l.path, source{l.path, content})
	if err != nil {
		return nil, err
	}
	if sources.roots, err = importRoots(filepath.Dir(l.path), parsed.FileDescriptorProto().GetPackage()); err != nil {
		return nil, err
	}
	if err := sources.addImports(parsed); err != nil {
		return nil, err
	}
	files, err := sources.link(l.path)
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

// protoDirectory loads all files with these names below the directory, so that an Any can hold each of their messages.
func (l *loader) protoDirectory(names []string) (v *version, err error) {
	sources := newProtoSources(l)
	sources.roots = []string{l.path}
	sources.notFound = "isn't in " + l.path + ", which must be the root of the imports"
	for i := 0; i < len(names) && err == nil; i++ {
		err = sources.add(names[i], filepath.Join(l.path, names[i]))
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

// parseDescriptorSet returns nil if content isn't the output of protoc -o or buf build.
func parseDescriptorSet(content []byte) *descriptorpb.FileDescriptorSet {
	set := new(descriptorpb.FileDescriptorSet)
	if proto.Unmarshal(content, set) != nil || len(set.GetFile()) == 0 || set.GetFile()[0].GetName() == "" {
		return nil
	}
	return set
}

func (l *loader) descriptorSet(set *descriptorpb.FileDescriptorSet) (*version, error) {
	schema := newProtoSchema()
	described := map[string]protocompile.SearchResult{}
	for _, file := range set.GetFile() {
		if err := schema.budget.addProtoFile(file); err != nil {
			return nil, fmt.Errorf("%s: %w", l.path, err)
		}
		file.SourceCodeInfo = nil // it would only take memory
		described[file.GetName()] = protocompile.SearchResult{Proto: file}
	}
	names := slices.Sorted(maps.Keys(described)) // sets that were concatenated may have a file twice
	files, err := schema.link(described, "isn't in the set. Run protoc with --include_imports", names...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.path, err)
	}
	return l.chooseMessage(schema, files)
}

// chooseMessage returns the message that the user wants. files are those that the user has named.
func (l *loader) chooseMessage(schema *protoSchema, files []protoreflect.FileDescriptor) (*version, error) {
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
	return protobufVersion(schema, schema.messages[protoreflect.FullName(name)]), nil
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
	content, err := s.loader.readText(path)
	if err != nil {
		return err
	}
	parsed, err := s.parse(name, source{path, content})
	if err != nil {
		return err
	}
	return s.addImports(parsed)
}

// parse adds a file under the name by which it is imported. The name of the source is its path.
func (s *protoSources) parse(name string, file source) (parser.Result, error) {
	const validate = true
	parsed, err := s.schema.parse(file, validate)
	if errors.Is(err, errTooComplex) {
		return nil, err
	} else if err != nil { // the parser lacks edition 2024, for example
		return nil, fmt.Errorf("%w. If protoc accepts the file, convert it with protoc --include_imports -o schema.binpb, and give that descriptor set", err)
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
