package schemas

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/avro"

	"github.com/kafsck/kafsck/recordbatch"
)

// plainOf returns a decoder for values with these versions of an Avro schema, or of the first message in a Protobuf schema.
func plainOf(format string, schemas ...string) (*Decoder, error) {
	plain := new(Plain)
	for _, schema := range schemas {
		v, err := versionOf(format, schema)
		if err != nil {
			return nil, err
		}
		plain.versions = append(plain.versions, v)
	}
	return Sources{Value: plain}.Decoder("t", false), nil
}

func versionOf(format, schema string) (*version, error) {
	if format == formatAvro {
		root, err := parseAvro([]source{{text: schema}})
		if err != nil {
			return nil, err
		}
		return avroVersion(root), nil
	}
	c, err := compileProtobuf([]source{{"m", schema}})
	if err != nil {
		return nil, err
	}
	s := c.(*protoSchema)
	if len(s.top) == 0 {
		return nil, errors.New("no message")
	}
	return protobufVersion(s, s.top[0]), nil
}

// singleObjectHeader returns what the library writes before a record of the schema.
func singleObjectHeader(schema string) string {
	fingerprint := avro.MustParse(schema).Fingerprint(avro.NewRabin())
	slices.Reverse(fingerprint)
	return singleObjectMarker + string(fingerprint)
}

var guidFrame = "\x01" + strings.Repeat("g\xfe", 8)

func TestAWrongSchemaIsNoticed(t *testing.T) {
	const message = `syntax = "proto3"; message M { int32 n = 1; M m = 2; }`
	for _, c := range []struct {
		format, schema, data, want string
		looksFramed, hasUnknown    bool
	}{
		{formatAvro, `"int"`, "\x0e", "7", false, false},
		{formatAvro, `"int"`, "\x0e\x00", "value, byte 1: the schema only accounts for 1 of its 2 bytes", false, false},
		{formatAvro, `"int"`, "", "value, byte 0: the data ends too early", false, false},
		{formatAvro, `"boolean"`, "\x0e", "value, byte 0: a boolean can't be 14", false, false},
		{formatAvro, `"bytes"`, "\x02a", `"YQ=="`, false, false}, // only Confluent leaves out the length
		{formatAvro, `"int"`, framed(100_001, "\x0e"), "7", false, false},
		{formatAvro, `"int"`, framed(9, "\x0e\x00"), "6 of its 7 bytes, after what looks like a frame with the schema id 9", true, false},
		{formatAvro, `"int"`, guidFrame + "\x0e\x00", "of its 19 bytes", true, false},
		{formatAvro, `"int"`, "\xc3\x01\x8f\x5c\x39\x3f\x1a\xd5\x75\x72\x0e", "7", false, false}, // from Avro's test vectors
		{formatAvro, `"long"`, singleObjectHeader(`"int"`) + "\x0e", "another schema, whose fingerprint is 8f5c393f1ad57572", false, false},
		{formatAvro, `{"type":"fixed","name":"F","size":10}`, singleObjectMarker + "12345678", `"wwExMjM0NTY3OA=="`, false, false},
		{formatAvro, `["null","int"]`, "\x00\x08lamp", "of its 6 bytes", false, false},
		{formatAvro, `{"type":"fixed","name":"F","size":6}`, framed(1, "a"), `"AAAAAAFh"`, false, false},
		{formatProtobuf, message, "", `{"n":0}`, false, false},
		{formatProtobuf, message, "\x08\x07\x18\x01", `{"n":7}`, false, true},
		{formatProtobuf, message, sized(2, "\x18\x01"), `{"n":0,"m":{"n":0}}`, false, true},
		{formatProtobuf, message, "\x18\x01", "value, byte 0: it has only fields that M doesn't know", false, false},
		{formatProtobuf, message, sized(1, "text"), "it has only fields that M doesn't know", false, false},
		{formatProtobuf, message, framed(1, "\x00\x08\x07"), `{"n":7}`, false, false},
		{formatProtobuf, message, guidFrame + "\x02\x00\x08\x07", `{"n":7}`, false, false},
		{formatProtobuf, message, framed(1, "\x00\x08\x07\x18\x01"), "fields that the schema doesn't know, after what looks like a frame with the schema id 1", true, false},
	} {
		d, err := plainOf(c.format, c.schema)
		if err != nil {
			t.Fatal(err)
		}
		got, side := shown(d, c.data), d.record.Value
		if !strings.HasSuffix(got, c.want) || side.LooksFramed != c.looksFramed || side.HasUnknownFields != c.hasUnknown {
			t.Errorf("%s, %q: got %s, %+v", c.schema, c.data, got, side)
		}
	}
}

func TestWhichMessageAFrameNames(t *testing.T) {
	const (
		paid     = `message Paid { optional int32 paid = 1; optional int32 fee = 2; message Part {} }`
		refunded = `message Refunded { optional int32 refunded = 1; }`
		first    = "\x00"
		second   = "\x02\x02"
	)
	for _, c := range []struct {
		versions            []string
		indexes, body, want string
	}{
		{[]string{paid + refunded}, first, "\x08\x07", `{"paid":7}`},
		{[]string{paid + refunded}, second, "\x08\x07", "name Refunded instead of Paid"},
		{[]string{paid + refunded}, "\x04\x00\x00", "", "name Paid.Part instead of Paid"},
		{[]string{refunded + paid}, second, "\x08\x07", `{"paid":7}`},
		{[]string{paid}, second, "\x08\x07", "a message that the schema file doesn't have"},
		{[]string{paid}, "\x0a\x044711", "\x08\x07", "a message that the schema file doesn't have"}, // a field instead of indexes
		{[]string{paid, paid + refunded}, second, "\x08\x07", "name Refunded instead of Paid"},
		{[]string{paid, refunded + paid}, first, "\x08\x07", "name Paid in one version and Refunded in another"},
		{[]string{refunded + paid, paid}, first, "\x10\x01", `{"fee":1}`},
	} {
		files := map[string]string{}
		for i, text := range c.versions {
			files[fmt.Sprintf("v%d.proto", i)] = text
		}
		inRepository(t, files)
		d, err := decoderFor(t, slices.Sorted(maps.Keys(files))...)
		if err != nil {
			t.Fatal(err)
		}
		frame := framed(1, c.indexes)
		for data, header := range map[string]string{frame + c.body: "", c.body: frame} {
			r := Record{Value: d.value.decodeAlone(data, header)}
			if got := string(r.Value.JSON) + r.Failure(); !strings.Contains(got, c.want) {
				t.Errorf("%s, %q, header %q: got %s", c.versions, data, header, got)
			}
		}
	}
}

// A plain record has the text of the framed one, also after each kind of header, and fails with a byte more or less.
func TestPlainAvroIsLikeFramed(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 1))
	for range 300 {
		schema, record := randomAvro(random, 3)
		plain, err := plainOf(formatAvro, schema)
		if err != nil {
			t.Fatal(err)
		}
		data := record()
		want := shown(single(formatAvro, schema), framed(1, data))
		if strings.HasPrefix(want, "value, byte") { // randomAvro makes some ints with more than 32 bits
			continue
		}
		if got := shown(plain, data); got != want {
			t.Fatalf("%s, %x: got %s, want %s", schema, data, got, want)
		}
		plain.value.Framing = Framed // some records also fit with the frame as their first fields
		for _, header := range []string{framed(100_001, ""), guidFrame, singleObjectHeader(schema)} {
			if got := shown(plain, header+data); got != want {
				t.Fatalf("%s, %x: got %s, want %s", schema, header+data, got, want)
			}
		}
		plain.value.Framing = UnknownFraming
		for _, wrong := range []string{data + "\x00", data[:max(len(data)-1, 0)]} {
			if got := shown(plain, wrong); wrong != data && !strings.HasPrefix(got, "value, byte") {
				t.Fatalf("%s, %x: got %s", schema, wrong, got)
			}
		}
	}
}

func TestARecordGetsTheFirstVersionThatExplainsTheMost(t *testing.T) {
	const pair = `{"type":"record","name":"R","fields":[{"name":"a","type":"int"},{"name":"b","type":"boolean"}]}`
	avroVersions := []string{`"int"`, pair, symbol("X")}
	protoVersions := []string{`message M { optional int32 a = 1; }`, `message M { optional int32 b = 1; optional int32 c = 2; }`}
	withSymbols := func(symbols string) string {
		return `enum E { A = 0; ` + symbols + ` } message M { repeated E e = 1; }`
	}
	enumVersions := []string{withSymbols(""), withSymbols("B = 1;"), `message M { optional int32 other = 2; }`}
	const withAny = `import "google/protobuf/any.proto"; message M { optional google.protobuf.Any a = 1; }`
	anyVersions := []string{withAny, withAny + `message N { optional int32 n = 1; }`}
	for _, c := range []struct {
		format     string
		versions   []string
		data, want string
		hasUnknown bool
	}{
		{formatAvro, avroVersions, "\x00", "0", false},
		{formatAvro, avroVersions, "\x02\x01", `{"a":1,"b":true}`, false},
		{formatAvro, avroVersions, framed(3, "\x02\x01"), `{"a":1,"b":true}`, false},
		{formatAvro, avroVersions, singleObjectHeader(symbol("X")) + "\x00", `"X"`, false},
		{formatAvro, avroVersions, "\x02\x01\x01", "value, byte 2: the schema only accounts for 2 of its 3 bytes", false},
		{formatProtobuf, protoVersions, "\x08\x01", `{"a":1}`, false},
		{formatProtobuf, protoVersions, "\x08\x01\x10\x02", `{"b":1,"c":2}`, false},
		{formatProtobuf, protoVersions, "\x08\x01\x18\x03", `{"a":1}`, true},
		{formatProtobuf, protoVersions, "\x10\x02\x18\x03", `{"c":2}`, true},
		{formatProtobuf, enumVersions, "\x08\x01", `{"e":["B"]}`, false},
		{formatProtobuf, enumVersions, "\x08\x01\x08\x02", `{"e":["B",2]}`, false},
		{formatProtobuf, anyVersions, sized(1, anyOf("N", "\x08\x07")), `{"a":{"@type":"x/N","n":7}}`, false},
	} {
		d, err := plainOf(c.format, c.versions...)
		if err != nil {
			t.Fatal(err)
		}
		if got := shown(d, c.data); got != c.want || d.record.Value.HasUnknownFields != c.hasUnknown {
			t.Errorf("%q: got %s, %+v", c.data, got, d.record.Value)
		}
	}
}

func TestAFileDecidesOnlyForItsSide(t *testing.T) {
	registry := replay(registered("t-key", 1, 1, `"int"`, ""), registered("t-value", 1, 1, `"int"`, ""))
	v, _ := versionOf(formatAvro, `"int"`)
	file := &Plain{versions: []*version{v}}
	withFrame := framed(1, "\x0e")
	for _, c := range []struct {
		sources          Sources
		key, value, want string
	}{
		{Sources{Key: file, Registry: registry}, "\x02", withFrame, "1 7"},
		{Sources{Value: file, Registry: registry}, withFrame, "\x02", "7 1"},
		{Sources{Key: file}, "\x02", withFrame, "1 "},
	} {
		d := c.sources.Decoder("t", true)
		record := &recordbatch.Record{HasKey: true, Key: []byte(c.key), HasValue: true, Value: []byte(c.value)}
		d.DecodeKey(record)
		r := d.DecodeValue()
		if got := string(r.Key.JSON) + " " + string(r.Value.JSON) + r.Failure(); got != c.want {
			t.Errorf("%+v: got %s, want %s", c.sources, got, c.want)
		}
	}
}
