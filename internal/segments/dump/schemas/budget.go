package schemas

import (
	"errors"
	"fmt"
	"strings"
	"text/scanner"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// The size of a schema says little about the memory that the libraries need to compile it. They take about 500 bytes
// for each token, more for each level of nesting, and a copy of the full name for each declaration.
const (
	maxTokens       = 700_000  // words, signs and comments of .proto files
	maxBrackets     = 100      // that are open at once in a .proto file; protoc allows 32 levels of messages
	maxDeclarations = 200_000  // types, fields, symbols and so on
	maxNames        = 32 << 20 // bytes of their full names
)

var errTooComplex = errors.New("the schema exceeds kafsck's limit")

// budget adds up the files of one schema before the libraries get them, and refuses those that exceed a limit.
type budget struct{ tokens, declarations, names int }

// addProtoText counts the tokens of a .proto file. Its syntax errors are left to the parser.
func (b *budget) addProtoText(text string) error {
	var tokens scanner.Scanner
	tokens.Init(strings.NewReader(text))
	tokens.Mode = scanner.GoTokens &^ (scanner.ScanRawStrings | scanner.SkipComments)
	tokens.Error = func(*scanner.Scanner, string) {}
	open := 0
	for token := tokens.Scan(); token != scanner.EOF; token = tokens.Scan() {
		switch token {
		case '{', '[', '<':
			open++
		case '}', ']', '>':
			open = max(open-1, 0)
		}
		if b.tokens++; b.tokens > maxTokens {
			return fmt.Errorf("%w of %d words and signs", errTooComplex, maxTokens)
		}
		if open > maxBrackets {
			return fmt.Errorf("%w of %d levels", errTooComplex, maxBrackets)
		}
	}
	return nil
}

// addProtoFile counts the declarations of a file. Each part of its package's name is one too.
func (b *budget) addProtoFile(file *descriptorpb.FileDescriptorProto) error {
	scope := 0
	for part := range strings.SplitSeq(file.GetPackage(), ".") {
		scope += len(part) + 1
		b.declare(scope)
	}
	b.addDescriptor(file.ProtoReflect(), scope)
	return b.err()
}

// addDescriptor counts all that a descriptor lists, such as the fields and the nested types of a message. scope is the
// length of its full name.
func (b *budget) addDescriptor(descriptor protoreflect.Message, scope int) {
	descriptor.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		if !field.IsList() || field.Message() == nil {
			return true
		}
		for i := range value.List().Len() {
			inner, length := value.List().Get(i).Message(), scope
			if named, ok := inner.Interface().(interface{ GetName() string }); ok {
				length += len(named.GetName()) + 1
			}
			b.declare(length)
			b.addDescriptor(inner, length)
		}
		return true
	})
}

// addAvro counts the fields, branches and symbols in the JSON of an Avro schema. scope is the length of the longest name
// or namespace around it, of which the full names inside may have a copy.
func (b *budget) addAvro(schema any, scope int) {
	switch node := schema.(type) {
	case []any:
		for _, item := range node {
			b.declare(scope)
			b.addAvro(item, scope)
		}
	case map[string]any:
		name, _ := node["name"].(string)
		namespace, _ := node["namespace"].(string)
		for _, attribute := range node {
			b.addAvro(attribute, max(scope, len(name), len(namespace)))
		}
	}
}

func (b *budget) declare(nameLength int) {
	b.declarations++
	b.names = min(b.names+nameLength, maxNames+1) // can't overflow an int of 32 bits
}

func (b *budget) err() error {
	switch {
	case b.declarations > maxDeclarations:
		return fmt.Errorf("%w of %d declarations", errTooComplex, maxDeclarations)
	case b.names > maxNames:
		return fmt.Errorf("%w of %d MiB for the full names of its declarations", errTooComplex, maxNames>>20)
	}
	return nil
}
