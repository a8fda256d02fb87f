package schemas

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
)

// How the kinds of schema files begin, after their comments. Avro IDL shares "import" with Protobuf.
var (
	jsonBeginning  = regexp.MustCompile(`^[{["]`)
	idlBeginning   = regexp.MustCompile(`^(@|(protocol|namespace|schema|record|import\s+(idl|protocol|schema))\s)`)
	protoBeginning = regexp.MustCompile(`^(syntax|edition|package|import|option|message|enum|service|extend)\b`)
)

// formatOf tells from its text whether a schema is Avro or Protobuf. For a related kind of file, the error says how to
// convert it. The extension only matters if the beginning is wrong, so that the right parser says why.
func formatOf(path, text string) (string, error) {
	const containerMagic = "Obj\x01"
	text = strings.TrimSpace(withoutComments(text))
	extension := strings.ToLower(filepath.Ext(path))
	switch object := topFieldsOf(text); {
	case object.Type == nil && object.Protocol != nil:
		return "", fmt.Errorf("%s is an Avro protocol. Convert it with jq '[{namespace} + .types[]]', and give that list of schemas", path)
	case object.Type == nil && object.Schema != nil:
		return "", fmt.Errorf("%s is a response of a Schema Registry. Extract its schema with jq -r .schema, and give that", path)
	case string(object.Type) == `"object"`:
		return "", fmt.Errorf("%s is a JSON Schema. Plain JSON needs no schema. For JSON in the wire format of a registry, use --schemas", path)
	case jsonBeginning.MatchString(text):
		return formatAvro, nil
	case idlBeginning.MatchString(text), extension == ".avdl":
		return "", fmt.Errorf("%s is Avro IDL. Convert it with avro-tools idl2schemata, and give the directory of the resulting %s files", path, avroExtension)
	case strings.HasPrefix(text, containerMagic):
		return "", fmt.Errorf("%s is an Avro data file. Extract its schema with avro-tools getschema, and give that", path)
	case protoBeginning.MatchString(text), extension == protoExtension:
		return formatProtobuf, nil
	case extension == avroExtension:
		return formatAvro, nil
	}
	return "", fmt.Errorf("%s is not an Avro schema, a %s file or a Protobuf descriptor set", path, protoExtension)
}

// topFields are the fields that tell an Avro schema from related kinds of JSON objects.
type topFields struct{ Type, Protocol, Schema json.RawMessage }

func topFieldsOf(text string) (fields topFields) {
	_ = json.Unmarshal([]byte(text), &fields) // any other text has none of them
	return fields
}
