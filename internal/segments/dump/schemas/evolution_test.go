package schemas

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/avro"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// These tests evolve a schema as a team does, write records with each version, and give kafsck the versions in every
// order and as a directory. A record must come out as it was written, or be refused.

const (
	wantedType       = "Paid"
	versionsPerModel = 3
)

type fieldKind int

const (
	numberField fieldKind = iota
	textField
	statusField // an enum
	moneyField  // a type from another directory
	fieldKinds
)

type modelField struct {
	number int // never reused in a type; the field's name has it too
	kind   fieldKind
}

type modelType struct {
	name       string
	fields     []modelField
	lastNumber int
}

func (m *modelType) fieldName(f modelField) string {
	return fmt.Sprintf("%s_%d", strings.ToLower(m.name), f.number)
}

func (m *modelType) addField(random *rand.Rand) {
	m.lastNumber++
	m.fields = insertAnywhere(random, m.fields, modelField{m.lastNumber, fieldKind(random.IntN(int(fieldKinds)))})
}

// model is one version of a schema, in either format.
type model struct {
	types   []modelType
	symbols []int // of the enum Status, in their order in the text; Protobuf writes the number, and Avro the index
}

func insertAnywhere[T any](random *rand.Rand, list []T, item T) []T {
	return slices.Insert(slices.Clone(list), random.IntN(len(list)+1), item)
}

func newModelType(random *rand.Rand, name string) modelType {
	m := modelType{name: name}
	for range 1 + random.IntN(6) {
		m.addField(random)
	}
	return m
}

func (m model) indexOfWanted() int {
	return slices.IndexFunc(m.types, func(t modelType) bool { return t.name == wantedType })
}

// evolved returns the model with one change.
func (m model) evolved(random *rand.Rand) model {
	m.types = slices.Clone(m.types)
	switch wanted := &m.types[m.indexOfWanted()]; random.IntN(4) {
	case 0:
		wanted.addField(random)
	case 1:
		if i := random.IntN(len(wanted.fields)); len(wanted.fields) > 1 {
			wanted.fields = slices.Delete(slices.Clone(wanted.fields), i, i+1)
		}
	case 2:
		m.symbols = append([]int{0}, insertAnywhere(random, m.symbols[1:], len(m.symbols))...)
	default:
		m.types = insertAnywhere(random, m.types, newModelType(random, fmt.Sprint("Event", len(m.types))))
	}
	return m
}

func randomHistory(random *rand.Rand) []model {
	history := []model{{types: []modelType{newModelType(random, wantedType)}, symbols: []int{0, 1}}}
	for len(history) < versionsPerModel {
		next := history[len(history)-1]
		for range 1 + random.IntN(2) {
			next = next.evolved(random)
		}
		history = append(history, next)
	}
	return history
}

var everyOrder = [][versionsPerModel]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}}

// written is a record, and what its producer has meant.
type written struct {
	version  int
	typeName string
	body     string            // the encoded fields
	fields   map[string]string // their JSON by their names
	prefix   string            // before the body
	header   string            // the value of __value_schema_id
}

// withRandomFrame leaves a quarter of the records plain. indexes are those of Protobuf.
func (w written) withRandomFrame(random *rand.Rand, indexes string) written {
	guid := "\x01" + string(batchtest.Noise(random.Uint64(), len(guid{})))
	switch random.IntN(4) {
	case 0:
		w.prefix = framed(1+random.Uint32N(60), indexes) // a small id is also the length of a string
	case 1:
		w.prefix = guid + indexes
	case 2:
		w.header = guid + indexes
	}
	return w
}

// decode reports whether the record comes out as it was written, and whether it makes dump fail.
func (w written) decode(t *testing.T, d *Decoder) (isRight, isRefused bool) {
	t.Helper()
	side := d.value.decodeAlone(w.prefix+w.body, w.header)
	if !side.IsFlawless() {
		return false, true
	}
	var got map[string]json.RawMessage
	if err := json.Unmarshal(side.JSON, &got); err != nil {
		t.Fatal(err)
	}
	isEqual := func(got json.RawMessage, want string) bool { return string(got) == want }
	return side.Name == w.typeName && maps.EqualFunc(got, w.fields, isEqual), false
}

func (d *sideDecoder) decodeAlone(data, header string) (side Side) {
	inHeader := recordbatch.Header{HasValue: header != "", Value: []byte(header)}
	d.decode(&side, &parts{value: part{data: []byte(data), isPresent: true, header: inHeader}})
	return side
}

func decoderFor(t *testing.T, paths ...string) (*Decoder, error) {
	plain, err := Files{paths, wantedType}.Load(t.Context(), nil, "--type")
	return Sources{Value: plain}.Decoder("t", false), err
}

func randomText(random *rand.Rand) string { return "lamp and rug"[:random.IntN(13)] }

func (m model) protobufText() string {
	var text strings.Builder
	text.WriteString(`syntax = "proto3"; import "common/money.proto"; enum Status {`)
	for _, symbol := range m.symbols {
		fmt.Fprintf(&text, " S%d = %[1]d;", symbol)
	}
	for _, t := range m.types {
		fmt.Fprintf(&text, " }\nmessage %s {", t.name)
		for _, f := range t.fields {
			fmt.Fprintf(&text, " optional %s %s = %d;", []string{"int32", "string", "Status", "Money"}[f.kind], t.fieldName(f), f.number)
		}
	}
	return text.String() + " }"
}

func (m model) protobufRecord(random *rand.Rand, t *modelType) written {
	w := written{typeName: t.name, fields: map[string]string{}}
	varint := func(number protowire.Number, n int) string {
		return string(protowire.AppendVarint(protowire.AppendTag(nil, number, protowire.VarintType), uint64(n)))
	}
	for _, f := range t.fields {
		var data, text string
		switch number, n := protowire.Number(f.number), random.IntN(200); {
		case random.IntN(4) == 0: // it is absent
			continue
		case f.kind == numberField:
			data, text = varint(number, n), fmt.Sprint(n)
		case f.kind == textField:
			s := randomText(random)
			data, text = sized(number, s), quote(s)
		case f.kind == statusField:
			data, text = varint(number, n%len(m.symbols)), fmt.Sprintf(`"S%d"`, n%len(m.symbols))
		default:
			data, text = sized(number, varint(1, n)), fmt.Sprintf(`{"cents":%d}`, n)
		}
		w.body += data
		w.fields[t.fieldName(f)] = text
	}
	return w
}

func TestAnEvolvingProtobufSchema(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 1))
	for range 40 {
		history := randomHistory(random)
		files := map[string]string{"all/common/money.proto": `syntax = "proto3"; message Money { int32 cents = 1; }`}
		pathOf := func(version int) string { return fmt.Sprintf("all/events/v%d.proto", version) }
		var records []written
		hasMoved := false // an index then means different messages in different versions
		for version, m := range history {
			files[pathOf(version)] = m.protobufText()
			hasMoved = hasMoved || m.indexOfWanted() > 0
			for range 30 {
				index := random.IntN(len(m.types))
				w := m.protobufRecord(random, &m.types[index]).withRandomFrame(random, long(1)+long(int64(index)))
				if w.typeName == wantedType || w.prefix+w.header != "" { // a topic with several types needs frames
					records = append(records, w)
				}
			}
		}
		inRepository(t, files)
		for _, order := range everyOrder {
			d, err := decoderFor(t, pathOf(order[0]), pathOf(order[1]), pathOf(order[2]))
			if err != nil {
				t.Fatal(files, err)
			}
			for _, w := range records {
				mayBeRefused := w.typeName != wantedType || hasMoved && w.prefix+w.header != ""
				if isRight, isRefused := w.decode(t, d); !isRight && !(isRefused && mayBeRefused) {
					t.Fatalf("%v in the order %v: %#v gives %s, refused: %t", files, order, w, d.value.out, isRefused)
				}
			}
		}
		if _, err := decoderFor(t, "all"); err == nil {
			t.Fatalf("%v: a directory with several versions is accepted", files)
		}
	}
}

const avroMoney = `{"type":"record","name":"Money","fields":[{"name":"cents","type":"long"}]}`

// avroText returns a type, which defines the enum itself. money is the text for its first use of Money.
func (m model) avroText(t *modelType, money string) string {
	var symbols, fields []string
	for _, symbol := range m.symbols {
		symbols = append(symbols, fmt.Sprintf(`"S%d"`, symbol))
	}
	status := t.name + "Status"
	next := []string{`"long"`, `["null","string"]`, fmt.Sprintf(`{"type":"enum","name":%q,"symbols":[%s]}`, status, strings.Join(symbols, ",")), money}
	names := []string{next[numberField], next[textField], quote(status), `"Money"`}
	for _, f := range t.fields {
		fields = append(fields, fmt.Sprintf(`{"name":%q,"type":%s}`, t.fieldName(f), next[f.kind]))
		next[f.kind] = names[f.kind]
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, t.name, strings.Join(fields, ","))
}

func (m model) avroRecord(random *rand.Rand, t *modelType) written {
	w := written{typeName: t.name, fields: map[string]string{}}
	for _, f := range t.fields {
		var data, text string
		switch n := random.Int64N(1<<random.IntN(16)+1) - 1; {
		case f.kind == numberField:
			data, text = long(n), fmt.Sprint(n)
		case f.kind == textField && random.IntN(2) == 0:
			data, text = long(0), "null"
		case f.kind == textField:
			s := randomText(random)
			data, text = long(1)+long(int64(len(s)))+s, quote(s)
		case f.kind == statusField:
			index := random.IntN(len(m.symbols))
			data, text = long(int64(index)), fmt.Sprintf(`"S%d"`, m.symbols[index])
		default:
			data, text = long(n), fmt.Sprintf(`{"cents":%d}`, n)
		}
		w.body += data
		w.fields[t.fieldName(f)] = text
	}
	return w
}

// fitsAny asks the library whether one of the schemas accounts for all bytes.
func fitsAny(schemas []string, body string) bool {
	return slices.ContainsFunc(schemas, func(schema string) bool {
		var value any
		rest, err := avro.MustParse(schema).Decode([]byte(body), &value)
		return err == nil && len(rest) == 0
	})
}

func TestAnEvolvingAvroSchema(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 2))
	for range 40 {
		files := map[string]string{"all/common/Money.avsc": avroMoney}
		pathOf := func(version int) string { return fmt.Sprintf("all/events/v%d.avsc", version) }
		var records []written
		var wholeTexts, shared []string
		for version, m := range randomHistory(random) {
			var texts []string
			for i := range m.types {
				texts = append(texts, m.avroText(&m.types[i], `"Money"`))
			}
			files[pathOf(version)] = "[" + strings.Join(texts, ",") + "]"
			wanted := &m.types[m.indexOfWanted()]
			wholeTexts = append(wholeTexts, m.avroText(wanted, avroMoney))
			if strings.Contains(files[pathOf(version)], "Money") {
				shared = []string{"all/common"}
			}
			for range 30 {
				w := m.avroRecord(random, wanted).withRandomFrame(random, "")
				if w.version = version; random.IntN(5) == 0 {
					w.prefix, w.header = singleObjectHeader(wholeTexts[version]), ""
				}
				records = append(records, w)
			}
		}
		inRepository(t, files)
		for _, order := range everyOrder {
			d, err := decoderFor(t, append([]string{pathOf(order[0]), pathOf(order[1]), pathOf(order[2])}, shared...)...)
			if err != nil {
				t.Fatal(files, err)
			}
			inOrder := []string{wholeTexts[order[0]], wholeTexts[order[1]], wholeTexts[order[2]]}
			for _, w := range records {
				earlier := inOrder[:slices.Index(order[:], w.version)]
				hasFingerprint := strings.HasPrefix(w.prefix, singleObjectMarker)
				if isRight, _ := w.decode(t, d); !isRight && (hasFingerprint || !fitsAny(earlier, w.body)) {
					t.Fatalf("%v in the order %v: %#v gives %s", files, order, w, d.value.out)
				}
			}
		}
		d, err := decoderFor(t, "all")
		if areEqual := len(slices.Compact(wholeTexts)) == 1; areEqual != (err == nil) {
			t.Fatalf("%v as a directory: %v", files, err)
		}
		for i := 0; err == nil && i < len(records); i++ {
			if isRight, _ := records[i].decode(t, d); !isRight {
				t.Fatalf("%v as a directory: %#v gives %s", files, records[i], d.value.out)
			}
		}
	}
}
