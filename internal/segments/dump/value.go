package dump

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/javatext"
)

// Decoder converts keys and values to text for kafsck dump. It corresponds to a class that
// implements Kafka's Decoder.
type Decoder struct {
	append func(dst, b []byte) []byte
	// cut returns where a long value may be split, at or below a position, so that
	// the texts of its parts add up to the whole text. It is nil if the value
	// can't be split.
	cut func(b []byte, at int) int
	// verbatim means that the text is the bytes themselves, apart from invalid UTF-8. A search or a format string
	// can then use the bytes without converting them.
	verbatim bool
	// numberSize is how many bytes a value must have so that its text is a number. It is 0 for other decoders.
	numberSize int
	isNamed    bool // the user has chosen it
}

// isTooShort reports whether b lacks bytes of a number. Kafka's decoder throws an exception then, which ends the whole dump.
// Here, the text is b itself, and the record gets an error.
func (d *Decoder) isTooShort(b []byte) bool { return len(b) < d.numberSize }

// StringText is Kafka's StringDecoder.
var StringText = Decoder{append: javatext.AppendUTF8, cut: javatext.Boundary, verbatim: true}

var (
	hexText    = Decoder{append: hex.AppendEncode, cut: func(_ []byte, at int) int { return at }}
	base64Text = Decoder{append: base64.StdEncoding.AppendEncode, cut: func(_ []byte, at int) int { return at - at%3 }}
)

// The sizes of Java's int and long.
const integerSize, longSize = 4, 8

func integerText(dst, b []byte) []byte {
	if len(b) < integerSize {
		return append(dst, b...)
	}
	return strconv.AppendInt(dst, int64(int32(binary.BigEndian.Uint32(b))), 10)
}

func longText(dst, b []byte) []byte {
	if len(b) < longSize {
		return append(dst, b...)
	}
	return strconv.AppendInt(dst, int64(binary.BigEndian.Uint64(b)), 10)
}

var decoders = map[string]Decoder{
	"string":    StringText,
	"integer":   {append: integerText, numberSize: integerSize},
	"long":      {append: longText, numberSize: longSize},
	"bytearray": hexText,
}

// DecoderByName returns the decoder for one of Kafka's class names, or a short
// name.
func DecoderByName(name string) (Decoder, error) {
	short := name[strings.LastIndexByte(name, '.')+1:]
	short = strings.ToLower(short)
	for _, suffix := range []string{"decoder", "deserializer"} {
		short = strings.TrimSuffix(short, suffix)
	}
	switch short {
	case "default", "bytes":
		short = "bytearray"
	case "int":
		short = "integer"
	}
	if t, ok := decoders[short]; ok {
		t.isNamed = true
		return t, nil
	}
	if strings.HasPrefix(name, "io.confluent.") {
		return Decoder{}, errors.New("kafsck can't load Java classes. Decode Avro, Protobuf or JSON records with --schemas or --value-schema instead")
	}
	return Decoder{}, fmt.Errorf("kafsck can't load Java classes, and has only these built-in decoders: %s", strings.Join(DecoderNames(), ", "))
}

// DecoderNames lists what DecoderByName accepts.
func DecoderNames() []string {
	names := []string{
		"org.apache.kafka.tools.api.StringDecoder",
		"org.apache.kafka.tools.api.IntegerDecoder",
		"org.apache.kafka.tools.api.LongDecoder",
		"org.apache.kafka.tools.api.DefaultDecoder",
	}
	firstShortName := len(names)
	for name := range decoders {
		names = append(names, name)
	}
	sort.Strings(names[firstShortName:])
	return names
}

// ValueFormat is the format of keys, values and header values.
type ValueFormat uint8

// The value formats. ValueDecoded is the output of the decoder classes, except that JSON
// has base64 instead of a string that isn't UTF-8.
const (
	ValueDecoded ValueFormat = iota
	ValueUTF8
	ValueHex
	ValueBase64
	ValueRedacted
)

func (v ValueFormat) String() string { return [...]string{"", "utf8", "hex", "base64", "redacted"}[v] }

// decoderOr returns the decoder for the ValueFormat, or the given one if that format has none.
func (o *Options) decoderOr(decoder Decoder) Decoder {
	switch o.ValueFormat {
	case ValueUTF8:
		return StringText
	case ValueHex:
		return hexText
	case ValueBase64:
		return base64Text
	case ValueRedacted:
		return o.redactedText
	}
	return decoder
}

// printsVerbatim reports whether a key or a value is printed as it is stored. class is the decoder from a flag such as
// --key-decoder-class.
func (o *Options) printsVerbatim(class *Decoder) bool {
	return o.ValueFormat == ValueDecoded && class.verbatim
}

// quoted returns t for terminals: control and other invisible characters are
// escaped.
func quoted(t Decoder) Decoder {
	return Decoder{cut: t.cut, append: func(dst, b []byte) []byte { return quoteFrom(t.append(dst, b), len(dst)) }}
}

// quoteFrom escapes the control and other invisible characters in dst[start:].
func quoteFrom(dst []byte, start int) []byte {
	if !slices.ContainsFunc(dst[start:], func(c byte) bool { return c < ' ' || c >= 0x7f }) {
		return dst
	}
	return text.AppendQuoted(dst[:start], string(dst[start:]))
}
