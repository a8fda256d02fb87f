package schemas

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// unreadable stands for a record at which reading its log fails.
const unreadable = "unreadable"

func logOf(records ...batchtest.Record) *Log {
	return NewLog(func(yield func(*recordbatch.Record, error) bool) {
		for offset, r := range records {
			if string(r.Value) == unreadable {
				yield(nil, errors.New(unreadable))
				return
			}
			if !yield(storedAt(offset, r), nil) {
				return
			}
		}
	})
}

// storedAt returns a record as it is read from a batch.
func storedAt(offset int, r batchtest.Record) *recordbatch.Record {
	data := batchtest.NewBatch(int64(offset), 0, r).Append(nil)
	var decoder recordbatch.Decoder
	for b := range recordbatch.NewScanner(strings.NewReader(string(data)), int64(len(data)), recordbatch.Options{}).Batches() {
		kept := *b
		kept.Data = data
		decoder.Reset(&kept)
		decoder.Next()
	}
	return decoder.Record()
}

func withValues(values ...string) (records []batchtest.Record) {
	for _, value := range values {
		records = append(records, batchtest.Record{Value: []byte(value)})
	}
	return records
}

func withFrameInHeader(r batchtest.Record, frame string) batchtest.Record {
	r.Headers = []batchtest.Header{{Key: valueFrameHeader, Value: []byte(frame)}}
	return r
}

// outcomeIn decodes one record of a log of the topic t. It returns the JSON, the kind of error, or "raw" for each side.
func outcomeIn(s Sources, log []batchtest.Record, offset int) (key, value string) {
	return outcomeInTopic(s, "t", log, offset)
}

func outcomeInTopic(s Sources, topic string, log []batchtest.Record, offset int) (key, value string) {
	s.Log = logOf(log...)
	d := s.Decoder(topic, false)
	r := d.DecodeKey(storedAt(offset, log[offset]))
	d.DecodeValue()
	outcome := func(s *Side) string {
		switch {
		case s.Err != nil:
			return [CauseCount]string{"misfit", "ambiguous", "lacks its schema", "in doubt", "too short"}[s.Err.Cause]
		case s.JSON == nil:
			return "raw"
		}
		return string(s.JSON)
	}
	return outcome(&r.Key), outcome(&r.Value)
}

func fileOf(t *testing.T, schema string) *Plain {
	v, err := versionOf(formatAvro, schema)
	if err != nil {
		t.Fatal(err)
	}
	return &Plain{versions: []*version{v}}
}

// The id 12 is also the length of a text of 6 bytes, so the frame and the record after it pass for another record.
func TestARecordThatFitsWithAndWithoutAFrame(t *testing.T) {
	file := fileOf(t, `{"type":"record","name":"R","fields":[{"name":"a","type":"int"},{"name":"b","type":"int"},
		{"name":"c","type":"int"},{"name":"d","type":"int"},{"name":"text","type":"string"}]}`)
	const plain, neither, asFramed, asPlain = "\x02\x04\x06\x08\x04xy", "{}", `{"a":24,`, `{"a":0,`
	both, sameID, otherID := framed(12, "0000\x02x"), framed(12, plain), framed(7, plain)
	plainWithThatID := framed(12, "carpet")
	for name, c := range map[string]struct {
		log     []string
		framing Framing
		subject string // that has the id 12
		want    string
	}{
		"alone":                           {log: []string{both}, want: "ambiguous"},
		"the user says registry":          {log: []string{plain, both, plain}, framing: Framed, want: asFramed},
		"the user says none":              {log: []string{sameID, both}, framing: Unframed, want: asPlain},
		"its id is in the subject":        {log: []string{both}, subject: "t-value", want: asFramed},
		"its id is in another subject":    {log: []string{both}, subject: "u-value", want: "ambiguous"},
		"the subject against the log":     {log: []string{plain, both, plain}, subject: "t-value", want: "ambiguous"},
		"the same frame":                  {log: []string{both, sameID}, want: asFramed},
		"beside a misfit":                 {log: []string{neither, both, sameID}, want: asFramed},
		"another frame":                   {log: []string{otherID, both, otherID}, want: "ambiguous"},
		"between plain records":           {log: []string{plain, plain, both, both, neither, plain}, want: asPlain},
		"before the plain records":        {log: []string{both, plain, plain}, want: "ambiguous"},
		"after the plain records":         {log: []string{plain, plain, both}, want: "ambiguous"},
		"between a plain one and misfits": {log: []string{plain, both, neither}, want: "ambiguous"},
		"both kinds":                      {log: []string{plain, both, plain, otherID}, want: "ambiguous"},
		"both kinds with the same bytes":  {log: []string{sameID, both, plainWithThatID}, want: "ambiguous"},
		"unread records":                  {log: []string{sameID, both, unreadable}, want: "ambiguous"},
	} {
		s := Sources{Value: file, Values: Stated{Framing: c.framing}, Registry: replay(registered(c.subject, 1, 12, `"int"`, ""))}
		if _, got := outcomeIn(s, withValues(c.log...), slices.Index(c.log, both)); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
	inHeader := withFrameInHeader(withValues(both)[0], framed(7, ""))
	if _, got := outcomeIn(Sources{Value: file}, append(withValues(sameID), inHeader), 1); !strings.HasPrefix(got, asPlain) {
		t.Errorf("with the frame in a header: got %s", got)
	}
}

func TestARoundFloatIsNoFrame(t *testing.T) {
	file := fileOf(t, `{"type":"record","name":"R","fields":[{"name":"f","type":"float"},{"name":"time","type":"long"}]}`)
	const eighteen, two = "\x00\x00\x90\x41", "\x00\x00\x00\x40"
	time := long(1_799_000_000_000)
	for _, c := range []struct {
		log  []string
		want string
	}{
		{[]string{eighteen + time}, `{"f":18,"time":1799000000000}`},
		{[]string{two + time}, "ambiguous"}, // its id would be a usual one
		{[]string{eighteen + time, framed(7, two+time)}, "ambiguous"},
		{[]string{eighteen + time, unreadable}, "ambiguous"},
	} {
		if _, got := outcomeIn(Sources{Value: file}, withValues(c.log...), 0); got != c.want {
			t.Errorf("%q: got %s, want %s", c.log, got, c.want)
		}
	}
}

func TestTheStatedFramingIsTheOnlyOneThatIsTried(t *testing.T) {
	file, registry := fileOf(t, `"int"`), replay(registered("t-value", 1, 1, `"int"`, ""))
	other := replay(registered("other", 1, 1, `"string"`, ""))
	for _, c := range []struct {
		sources     Sources
		framing     Framing
		value, want string
	}{
		{Sources{Value: file}, Framed, "\x0e", "misfit"},
		{Sources{Value: file}, Framed, framed(1<<30, "\x0e"), "7"},
		{Sources{Value: file}, Unframed, framed(1, "\x0e"), "misfit"},
		{Sources{Registry: registry}, Unframed, framed(1, "\x0e"), "raw"},
		{Sources{Registry: other}, Framed, framed(1, "\x04ab"), `"ab"`},
		{Sources{Registry: other}, Framed, guidFrame + "\x04ab", "misfit"},
	} {
		c.sources.Values.Framing = c.framing
		if _, got := outcomeIn(c.sources, withValues(c.value), 0); got != c.want {
			t.Errorf("%s, %q: got %s, want %s", c.framing, c.value, got, c.want)
		}
	}
}

func TestATombstoneNeedsNoFrameButAnEmptyValueDoes(t *testing.T) {
	s := Sources{Registry: replay(registered("t-value", 1, 1, `"int"`, ""))}
	for want, value := range map[string][]byte{"raw": nil, "misfit": {}} {
		if _, got := outcomeIn(s, []batchtest.Record{{Value: value}}, 0); got != want {
			t.Errorf("%#v: got %s, want %s", value, got, want)
		}
	}
}

// Only the registry needs the id in the header to find the schema.
func TestASchemaFileDecodesAValueWhoseHeaderIsMalformed(t *testing.T) {
	log := []batchtest.Record{withFrameInHeader(batchtest.KV("k", "\x0e"), "no frame")}
	for want, s := range map[string]Sources{
		"7":      {Value: fileOf(t, `"int"`)},
		"misfit": {Registry: replay(registered("t-value", 1, 1, `"int"`, ""))},
	} {
		if _, got := outcomeIn(s, log, 0); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

const lacking = "lacks its schema"

func TestAValueWithoutASubject(t *testing.T) {
	registry := replay(registered("other", 1, 1, `"string"`, `,"md5":"MDEyMzQ1Njc4OWFiY2RlZg=="`))
	const text, knownGUID = "plain text", "\x010123456789abcdef"
	unknown, eightBytes := framed(2, "\x06abc"), framed(1, "\x04ab")
	for name, c := range map[string]struct {
		log    []string
		offset int
		want   string
	}{
		"a known schema":                {[]string{text, framed(1, "\x06abc"), text}, 1, `"abc"`},
		"an unknown id":                 {[]string{unknown}, 0, lacking},
		"an id of Confluent Cloud":      {[]string{framed(100_007, "\x06abc")}, 0, lacking},
		"too few bytes":                 {[]string{framed(1, "\x08abc")}, 0, lacking},
		"extra bytes":                   {[]string{framed(1, "\x06abcd")}, 0, lacking},
		"extra bytes by chance":         {[]string{text, framed(1, "\x06abcd"), text}, 1, "raw"},
		"a known GUID":                  {[]string{text, knownGUID + "\x08abc", text}, 1, "misfit"},
		"an unknown GUID":               {[]string{guidFrame + "\x06abc"}, 0, "raw"},
		"the id 0":                      {[]string{framed(0, "\x06abc")}, 0, "raw"},
		"a length and a text":           {[]string{"\x00\x00\x00\x05hello"}, 0, "raw"},
		"UTF-16":                        {[]string{"\x00h\x00e\x00y"}, 0, "raw"},
		"no bytes":                      {[]string{""}, 0, "raw"},
		"8 bytes":                       {[]string{eightBytes, eightBytes}, 0, "raw"},
		"8 bytes with an unknown id":    {[]string{framed(2, "\x04ab"), unknown}, 0, "raw"},
		"8 bytes, and the same frame":   {[]string{eightBytes, framed(1, "\x06abc")}, 0, `"ab"`},
		"8 bytes, and another frame":    {[]string{eightBytes, knownGUID + "\x06abc"}, 0, "raw"},
		"two in a row":                  {[]string{text, unknown, unknown, text}, 1, "raw"},
		"three in a row elsewhere":      {[]string{text, unknown, text, unknown, unknown, unknown, text}, 1, lacking},
		"the first record looks framed": {[]string{unknown, text, unknown, text}, 2, lacking},
		"the last record looks framed":  {[]string{text, unknown, text, unknown}, 1, lacking},
		"unread records":                {[]string{text, unknown, text, unreadable}, 1, lacking},
	} {
		if _, got := outcomeIn(Sources{Registry: registry}, withValues(c.log...), c.offset); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAKeyOfEightBytesIsFramedIfItsValueLacksASchemaToo(t *testing.T) {
	registry := replay(registered("other", 1, 1, `"string"`, ""))
	key, known, unknown := framed(9, long(47111)), framed(1, "\x06abc"), framed(2, "\x06abc")
	for name, c := range map[string]struct {
		record       batchtest.Record
		keys, values Stated
		want         string
	}{
		"an unknown schema":           {record: batchtest.KV(key, unknown), want: lacking},
		"a known schema":              {record: batchtest.KV(key, known), want: "raw"},
		"a known schema in a header":  {record: withFrameInHeader(batchtest.KV(key, "\x06abc"), framed(1, "")), want: "raw"},
		"an unknown one in a header":  {record: withFrameInHeader(batchtest.KV(key, "\x06abc"), framed(2, "")), want: lacking},
		"a plain value":               {record: batchtest.KV(key, "text"), want: "raw"},
		"values are stated as plain":  {record: batchtest.KV(key, unknown), values: Stated{Framing: Unframed}, want: "raw"},
		"a decoder class":             {record: batchtest.KV(key, unknown), keys: Stated{HasClass: true, LeastSize: 8}, want: "raw"},
		"too few bytes for its class": {record: batchtest.KV(key[:7], unknown), keys: Stated{HasClass: true, LeastSize: 8}, want: "too short"},
	} {
		if got, _ := outcomeIn(Sources{Registry: registry, Keys: c.keys, Values: c.values}, []batchtest.Record{c.record}, 0); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestRandomBytesAndNumbersAreNoFrames(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 1))
	for name, draw := range map[string]func() []byte{
		"hashes":  func() []byte { return batchtest.Noise(random.Uint64(), 20) },
		"numbers": func() []byte { return binary.BigEndian.AppendUint64(nil, random.Uint64()>>random.IntN(64)) },
	} {
		records := make([]recordbatch.Record, 100_000)
		for i := range records {
			records[i] = recordbatch.Record{Offset: int64(i), HasKey: true, Key: draw(), HasValue: true, Value: draw()}
		}
		log := NewLog(func(yield func(*recordbatch.Record, error) bool) {
			for i := 0; i < len(records) && yield(&records[i], nil); i++ {
			}
		})
		d := Sources{Registry: replay(registered("other", 1, 1, `"long"`, "")), Log: log}.Decoder("t", false)
		for i := range records {
			d.DecodeKey(&records[i])
			if got := d.DecodeValue(); got != nil {
				t.Fatalf("%s: %x and %x give %+v", name, records[i].Key, records[i].Value, got)
			}
		}
	}
}

func TestWhatMayBeAFrame(t *testing.T) {
	rest := strings.Repeat("x", 16)
	for data, want := range map[string]bool{
		"\x00\x00\x00\x00\x07": true, "\x02\x00\x00\x00\x07": false, "\x00\x00\x00\x00\x00": false, "\x00\x01\x00\x00\x00": false,
		"\x01" + rest: true, "\x02" + rest: false, "\x01" + rest[1:]: false,
	} {
		if got := possibleFrame([]byte(data)).exists(); got != want {
			t.Errorf("%q: got %t", data, got)
		}
	}
}

// Each row is a log with one value. The registry has a string under the id 1, and its subject is that of the topic "named".
func TestNoFramingAmongTopicsOnlyStopsTheGuess(t *testing.T) {
	registry := replay(registered("named-value", 1, 1, `"string"`, ""))
	fitting, unknown := withValues(framed(1, "\x08lamp"))[0], withValues(framed(9, "\x08lamp"))[0]
	for name, c := range map[string]struct {
		topic              string
		record             batchtest.Record
		alone, amongTopics string
	}{
		"a subject":               {"named", fitting, "raw", `"lamp"`},
		"a header":                {"t", withFrameInHeader(withValues("\x08lamp")[0], framed(1, "")), "raw", `"lamp"`},
		"a subject of plain data": {"named", withValues("lamp")[0], "raw", "in doubt"},
		"a schema that fits":      {"t", fitting, "raw", "in doubt"},
		"only a look":             {"t", unknown, "raw", "raw"},
	} {
		for isAmongTopics, want := range map[bool]string{false: c.alone, true: c.amongTopics} {
			s := Sources{Registry: registry, Values: Stated{Framing: Unframed}, IsAmongTopics: isAmongTopics}
			if _, got := outcomeInTopic(s, c.topic, []batchtest.Record{c.record}, 0); got != want {
				t.Errorf("%s, among topics %t: got %s, want %s", name, isAmongTopics, got, want)
			}
		}
	}
	withFile := Sources{Value: fileOf(t, `"string"`), Values: Stated{Framing: Unframed}, IsAmongTopics: true}
	if _, got := outcomeIn(withFile, []batchtest.Record{fitting}, 0); got != "misfit" {
		t.Errorf("with a schema file: got %s", got)
	}
	allValues := Sources{Registry: registry, Values: Stated{Framing: Unframed}, IsAmongTopics: true}.Decoder("t", true)
	if allValues.DecodeKey(storedAt(0, unknown)); allValues.DecodeValue() != nil {
		t.Error("a topic without a subject must have a schema, although the user has said that it has none")
	}
}

func TestMirrorMakersValuesAreNoFrames(t *testing.T) {
	const (
		heartbeat  = "\x00\x00" + "\x00\x00\x01\xa2\xdd\x80\x81\x7a"
		offsetSync = "\x00\x00\x00\x00\x02\x00\x00\x07" + "\x00\x00\x00\x00\x00\x00\x00\x09"
	)
	registry := replay(registered("own.heartbeats-value", 1, 1, `"long"`, ""), registered("other", 1, 7, `"string"`, ""))
	for _, c := range []struct{ topic, value, want string }{
		{"heartbeats", heartbeat, "raw"},
		{"east.heartbeats", heartbeat, "raw"},
		{"mm2-offset-syncs.west.internal", offsetSync, "raw"},
		{"readings", heartbeat, "16375617361"}, // by chance, it fits the schema with the id 1
		{"readings", offsetSync, "lacks its schema"},
		{"heartbeats", heartbeat + "x", "lacks its schema"},
		{"mm2-offset-syncs.west.internal", offsetSync + "x", "lacks its schema"},
		{"devices.heartbeats", framed(7, "\x08lamp"), `"lamp"`},
		{"own.heartbeats", framed(1, long(1<<30)), "1073741824"},
	} {
		if _, got := outcomeInTopic(Sources{Registry: registry}, c.topic, withValues(c.value), 0); got != c.want {
			t.Errorf("%x in %s: got %s, want %s", c.value, c.topic, got, c.want)
		}
	}
}
