package schemas

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"github.com/bufbuild/protocompile/walk"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// protoSchema is a compiled Protobuf schema. kafsck dump uses it to print records as JSON.
type protoSchema struct {
	top                []*protoMessage // the top-level messages of a registry's schema
	messages           map[protoreflect.FullName]*protoMessage
	files              protoregistry.Files
	types              *dynamicpb.Types
	declaredMapEntries map[protoreflect.FullName]bool // map entry types that the text declares as messages
	budget             budget
}

// protoMessage is what decoding needs of a message's descriptor, looked up once.
type protoMessage struct {
	descriptor protoreflect.MessageDescriptor
	name       string
	form       jsonForm
	fields     []protoField
	numbers    []protowire.Number // ascending
	byNumber   []*protoField      // in the order of numbers
	nested     []*protoMessage    // the nested messages, including a generated entry type for each map<> field
	declared   []*protoMessage    // only those that the schema's text declares; messageAt needs both lists
}

type protoField struct {
	name, label string // label is the name as a JSON key, with the colon
	index       int
	kind        protoreflect.Kind
	wire        protowire.Type
	oneof       uint64 // a bit that all fields of a oneof share, to notice when one replaces another; else 0
	message     *protoMessage
	enum        protoreflect.EnumDescriptor

	// optional means that an absent field is left out of the JSON. utf8 means that a string must be valid UTF-8, as
	// proto3 requires.
	list, isMap, required, optional, utf8 bool
}

func newProtoSchema() *protoSchema {
	return &protoSchema{
		messages:           map[protoreflect.FullName]*protoMessage{},
		declaredMapEntries: map[protoreflect.FullName]bool{},
	}
}

// compileProtobuf compiles the last source, which may import the others.
func compileProtobuf(sources []source) (codec, error) {
	s := newProtoSchema()
	parsed := map[string]protocompile.SearchResult{}
	for _, src := range sources {
		const validate = false // the registry accepts more than protoc
		result, err := s.parse(src, validate)
		if err != nil {
			return nil, err
		}
		parsed[src.name] = protocompile.SearchResult{Proto: result.FileDescriptorProto()}
	}
	files, err := s.link(parsed, "has no reference", sources[len(sources)-1].name)
	if err != nil {
		return nil, err
	}
	// If the schema has nothing but one "import public", records refer to the messages of the imported file.
	file := files[0]
	for file.Messages().Len() == 0 && file.Imports().Len() == 1 && file.Imports().Get(0).IsPublic {
		file = file.Imports().Get(0)
	}
	s.top = s.cacheMessages(file.Messages())
	return s, nil
}

// link compiles the named files, and prepares the messages in them and in their imports. notFound ends the error for
// an import that is neither available nor built in.
func (s *protoSchema) link(available map[string]protocompile.SearchResult, notFound string, names ...string) ([]protoreflect.FileDescriptor, error) {
	resolve := func(name string) (protocompile.SearchResult, error) {
		if file, ok := available[name]; ok {
			return file, nil
		}
		if file, err := builtInImports.FindFileByPath(name); err == nil {
			return file, nil
		}
		return protocompile.SearchResult{}, fmt.Errorf("the import %q %s", name, notFound)
	}
	compiler := protocompile.Compiler{MaxParallelism: 1, Resolver: protocompile.ResolverFunc(resolve)}
	linked, err := compiler.Compile(context.Background(), names...)
	if err != nil {
		return nil, err
	}
	files := make([]protoreflect.FileDescriptor, len(linked))
	for i := range linked {
		if files[i], err = s.register(linked[i]); err != nil {
			return nil, err
		}
	}
	s.types = dynamicpb.NewTypes(&s.files)
	return files, nil
}

// parse parses a file, and drops the options that don't affect decoding, because the registry accepts
// even undefined ones. It also accepts a map's entry type that is written as a message with the option
// map_entry, as older registries wrote it. With validate, it refuses what protoc does.
func (s *protoSchema) parse(src source, validate bool) (result parser.Result, err error) {
	defer func() { // the parser panics on some texts; the compiler guards it likewise
		if p := recover(); p != nil {
			err = fmt.Errorf("%s: syntax error", src.name)
		}
	}()
	if err := s.budget.addProtoText(src.text); err != nil {
		return nil, fmt.Errorf("%s: %w", src.name, err)
	}
	handler := reporter.NewHandler(nil)
	// The registry allows a list as the value of an option, as in tags = ["PII"], but this parser doesn't.
	tree, err := parser.Parse(src.name, strings.NewReader(withoutOptionLists(src.text)), handler)
	if err != nil {
		return nil, err
	}
	if result, err = parser.ResultFromAST(tree, false, handler); err != nil {
		return nil, err
	}
	if err := s.budget.addProtoFile(result.FileDescriptorProto()); err != nil {
		return nil, fmt.Errorf("%s: %w", src.name, err)
	}
	if validate { // only now, because it builds all full names
		if result, err = parser.ResultFromAST(tree, validate, handler); err != nil {
			return nil, err
		}
	}
	file := result.FileDescriptorProto()
	file.Service = nil
	dropOptions(file)
	return result, walk.DescriptorProtos(file, func(name protoreflect.FullName, d proto.Message) error {
		isMapEntry := dropOptions(d)
		switch d := d.(type) {
		case *descriptorpb.DescriptorProto:
			for _, extensions := range d.GetExtensionRange() {
				extensions.Options = nil
			}
			if isMapEntry {
				d.Options.MapEntry, s.declaredMapEntries[name] = new(true), true
			}
		case *descriptorpb.FieldDescriptorProto:
			d.Label = d.GetLabel().Enum() // a field without a label gets the default, optional
		}
		return nil
	})
}

// dropOptions keeps the options that the compiler needs, and returns the value of map_entry.
func dropOptions(d proto.Message) (mapEntry bool) {
	m := d.ProtoReflect()
	options := m.Get(m.Descriptor().Fields().ByName("options")).Message()
	list := options.Get(options.Descriptor().Fields().ByName("uninterpreted_option")).List()
	kept := 0
	for i := range list.Len() {
		switch o := list.Get(i).Message().Interface().(*descriptorpb.UninterpretedOption); {
		case slices.ContainsFunc(o.GetName(), (*descriptorpb.UninterpretedOption_NamePart).GetIsExtension): // a custom option
		case o.GetName()[0].GetNamePart() == "map_entry":
			mapEntry = o.GetIdentifierValue() == "true"
		case slices.Contains([]string{"features", "allow_alias", "json_name", "deprecated_legacy_json_field_conflicts"}, o.GetName()[0].GetNamePart()):
			list.Set(kept, list.Get(i))
			kept++
		}
	}
	if kept < list.Len() {
		list.Truncate(kept)
	}
	return mapEntry
}

// register validates a file and its imports, and prepares all their messages.
func (s *protoSchema) register(linked protoreflect.FileDescriptor) (protoreflect.FileDescriptor, error) {
	if file, err := s.files.FindFileByPath(linked.Path()); err == nil {
		return file, nil
	}
	for i := range linked.Imports().Len() {
		if _, err := s.register(linked.Imports().Get(i).FileDescriptor); err != nil {
			return nil, err
		}
	}
	var described *descriptorpb.FileDescriptorProto
	if result, ok := linked.(linker.Result); ok {
		described = result.FileDescriptorProto()
	} else {
		described = protodesc.ToFileDescriptorProto(linked)
	}
	file, err := protodesc.NewFile(described, &s.files)
	if err != nil {
		return nil, err
	}
	s.cacheMessages(file.Messages())
	return file, s.files.RegisterFile(file)
}

func (s *protoSchema) cacheMessages(list protoreflect.MessageDescriptors) []*protoMessage {
	messages := make([]*protoMessage, list.Len())
	for i := range messages {
		messages[i] = s.message(list.Get(i))
	}
	return messages
}

func (s *protoSchema) message(d protoreflect.MessageDescriptor) *protoMessage {
	if m := s.messages[d.FullName()]; m != nil {
		return m
	}
	m := &protoMessage{descriptor: d, name: string(d.FullName()), form: formOf(d)}
	s.messages[d.FullName()] = m
	for i := range d.Fields().Len() {
		m.fields = append(m.fields, s.field(d.Fields().Get(i)))
		m.numbers = append(m.numbers, d.Fields().Get(i).Number())
	}
	slices.Sort(m.numbers)
	for _, n := range m.numbers {
		m.byNumber = append(m.byNumber, &m.fields[d.Fields().ByNumber(n).Index()])
	}
	m.nested = s.cacheMessages(d.Messages())
	m.declared = slices.DeleteFunc(slices.Clone(m.nested), func(n *protoMessage) bool {
		return n.descriptor.IsMapEntry() && !s.declaredMapEntries[n.descriptor.FullName()]
	})
	return m
}

func (s *protoSchema) field(d protoreflect.FieldDescriptor) protoField {
	f := protoField{
		name: d.TextName(), label: quote(d.TextName()) + ":", index: d.Index(), kind: d.Kind(), enum: d.Enum(),
		list: d.IsList(), isMap: d.IsMap(), required: d.Cardinality() == protoreflect.Required,
		optional: d.HasPresence(), utf8: d.Syntax() == protoreflect.Proto3,
	}
	if oneof := d.ContainingOneof(); oneof != nil && !oneof.IsSynthetic() {
		f.oneof = 1 << (oneof.Index() % 64)
	}
	if d.Message() != nil {
		f.message = s.message(d.Message())
	}
	switch f.kind {
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		f.wire = protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		f.wire = protowire.Fixed64Type
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		f.wire = protowire.BytesType
	case protoreflect.GroupKind:
		f.wire = protowire.StartGroupType
	}
	return f
}

// messageAt returns the message type that a record names, or nil. The indexes are a path: [1, 0] is the first
// message nested in the second top-level message. The Java client counts the messages in the schema's text.
// Other clients count in the descriptor, which has a hidden message for each map. Java's way is tried first.
func messageAt(top []*protoMessage, indexes []int64) (m *protoMessage) {
	written, nested := top, top
	for _, i := range indexes {
		switch {
		case i < 0 || i >= int64(len(nested)):
			return nil
		case i < int64(len(written)):
			m = written[i]
		default:
			m = nested[i]
		}
		written, nested = m.declared, m.nested
	}
	return m
}
