package dump

import (
	"errors"
	"io"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	offsetsLog = "../__consumer_offsets-0/0.log"
	schemasLog = "../_schemas-0/0.log"
)

// offsetCommit returns a log in which a group commits offset 42 of t-0. The name of the group is
// an invisible character. missing bytes are cut off the value.
func offsetCommit(missing int) []byte {
	const key = "\x00\x01" + "\x00\x03\u202e" + "\x00\x01t" + "\x00\x00\x00\x00"
	value := make([]byte, 20) // version 0, offset, empty metadata, timestamp
	value[9] = 42
	return oneRecord(batchtest.Record{Key: []byte(key), Value: value[:len(value)-missing]})
}

func TestWhenKafkasOwnTopicsAreDecoded(t *testing.T) {
	logs := changes{offsetsLog: offsetCommit(0), "0.log": offsetCommit(0)}
	decoded, raw := counts{`"topic":"t"`: 1, `"offset":42`: 1}, counts{`"topic"`: 0}
	sampleCases{
		{"by the name of the directory", logs, offsetsLog, "data auto", decoded},
		{"in JSON", logs, offsetsLog, "data auto json", decoded},
		{"in a format string", logs, offsetsLog, "auto %k%s", decoded},
		{"on a terminal", logs, offsetsLog, "data auto terminal", counts{"\u202e": 0}},
		{"on request in another topic", logs, "0.log", "data auto decode=__consumer_offsets", decoded},
		{"not unasked", logs, offsetsLog, "data", raw},
		{"not without data", logs, offsetsLog, "deep auto", raw},
		{"only to search, with a value format", logs, offsetsLog, "data auto as-hex key=topic value=:42", counts{"| offset": 1, `"topic"`: 0}},
		{"a search without a match", logs, offsetsLog, "data auto value=:43", counts{"| offset": 0}},
	}.run(t)
}

const otherLog = "../other-0/0.log"

func TestUndecodableRecordIsDamageOnlyInKafkasOwnTopic(t *testing.T) {
	cut := changes{offsetsLog: offsetCommit(3), otherLog: offsetCommit(3)}
	const findings, records = `"type":"finding"`, `"type":"record"`
	sampleCases{
		{"its own topic", cut, offsetsLog, "json data auto", counts{findings: 1}},
		{"a valid record", changes{offsetsLog: offsetCommit(0)}, offsetsLog, "json data auto", counts{findings: 0}},
		{"another topic", cut, otherLog, "json data decode=__consumer_offsets use-schemas undecodable", counts{findings: 0, records: 1}},
		{"with a value format", cut, offsetsLog, "json data auto undecodable redacted", counts{records: 1, "decoded": 0}},
		{"a record that isn't decoded", cut, offsetsLog, "json data use-schemas undecodable", counts{records: 0}},
	}.run(t)
}

func TestOnlyDamagedFindsUndecodableRecords(t *testing.T) {
	cut := changes{offsetsLog: offsetCommit(3), otherLog: offsetCommit(3)}
	const findings, batches = `"type":"finding"`, `"type":"batch"`
	sampleCases{
		{"headers", cut, offsetsLog, "json only-damaged", counts{findings: 1, batches: 1}},
		{"raw records", cut, offsetsLog, "json only-damaged data", counts{findings: 1, batches: 1}},
		{"decoded records", cut, offsetsLog, "json only-damaged data auto", counts{findings: 1, batches: 1}},
		{"a valid record", changes{offsetsLog: offsetCommit(0)}, offsetsLog, "json only-damaged", counts{findings: 0, batches: 0}},
		{"another topic", cut, otherLog, "json only-damaged", counts{findings: 0, batches: 0}},
	}.run(t)
}

// stringSchema is the Avro schema "string" with the id 1, for the values of the topic t.
const stringSchema = `{"subject":"t-value","version":1,"id":1,"schema":"\"string\""}`

func registryLog() []byte {
	return oneRecord(batchtest.KV(`{"keytype":"SCHEMA","subject":"t-value","version":1,"magic":1}`, stringSchema))
}

// framedLog has a record whose value is the string "hi" with an invisible character, and one that is cut short.
func framedLog() []byte {
	const frame = "\x00\x00\x00\x00\x01"
	return logOf(batchtest.NewBatch(0, 0, batchtest.KV("k", frame+"\x0ahi\u202e"), batchtest.KV("k", frame+"\x06")))
}

const decodedValue = `"hi`

func TestRecordsWithSchemas(t *testing.T) {
	both := changes{schemasLog: registryLog(), "0.log": framedLog()}
	alone := changes{"0.log": framedLog()}
	sampleCases{
		{"text", both, "0.log", "data use-schemas", counts{decodedValue: 1, "\u202e": 1, " error: ": 1}},
		{"a terminal", both, "0.log", "data use-schemas terminal", counts{decodedValue: 1, "\u202e": 0, "key: k ": 2}},
		{"JSON", both, "0.log", "data use-schemas json", counts{decodedValue: 1}},
		{"not unasked", both, "0.log", "data", counts{decodedValue: 0}},
		{"only failures", both, "0.log", "use-schemas undecodable <%o>", counts{"<": 1, "<1>": 1}},
		{"a redacted search", both, "0.log", "data use-schemas redacted key=k", counts{decodedValue: 0, " error: ": 0}},
		{"no registry", alone, "0.log", "data use-schemas", counts{"| offset": 2, " error: ": 2}},
		{"failures need a registry", alone, "0.log", "data use-schemas undecodable", counts{"failed:": 1}},
		{"the registry's own records need none", changes{schemasLog: framedLog()}, schemasLog, "data use-schemas undecodable", counts{"| offset": 0}},
	}.run(t)
}

func TestTheRegistrysLogGetsTheUsualVerdict(t *testing.T) {
	const marker, errorLine = "../.kafka_cleanshutdown", `"severity":"error"`
	torn := append(registryLog(), registryLog()[:40]...)
	broker := func(cleanShutdown []byte) changes {
		return changes{"../meta.properties": []byte("version=0\nbroker.id=1\n"), marker: cleanShutdown, schemasLog: torn, "0.log": framedLog()}
	}
	sampleCases{
		{"an unfinished write at a crash", broker(nil), "0.log", "data use-schemas json", counts{decodedValue: 1, errorLine: 0}},
		{"damage after a clean shutdown", broker([]byte{}), "0.log", "data use-schemas json", counts{decodedValue: 1, errorLine: 1}},
	}.run(t)
}

func TestSchemasFromANamedPath(t *testing.T) {
	registry := sample(t, changes{schemasLog: registryLog(), "export.json": []byte("[" + stringSchema + "]")})
	log := fileIn(sample(t, changes{"0.log": framedLog()}), "0.log")
	o := optionsOf(t, "data use-schemas")
	for _, name := range []string{"..", "../_schemas-0", schemasLog, "export.json"} {
		o.Schemas = []string{fileIn(registry, name)}
		dumpOf(t, o, nil, log).expect(t, name, counts{decodedValue: 1})
	}
	o.Schemas = []string{log}
	if _, err := Run(t.Context(), storetest.Open(t, log), &recorder{Writer: io.Discard}, o); !errors.Is(err, errNoSchemas) {
		t.Errorf("a log without schemas: %v", err)
	}
}

// The same id means different schemas in two clusters.
func TestSchemasComeOnlyFromTheSameCluster(t *testing.T) {
	const meta = "../meta.properties"
	cluster := func(id string) []byte { return batchtest.MetaProperties(1, id, [16]byte{9, 9}) }
	for _, c := range []struct {
		name       string
		own, other []byte
		want       int
	}{
		{"the same cluster", cluster("a"), cluster("a"), 1},
		{"another cluster", cluster("a"), cluster("b"), 0},
		{"records of an unknown cluster", nil, cluster("a"), 0},
		{"schemas of an unknown cluster", cluster("a"), nil, 0},
	} {
		own := sample(t, changes{meta: c.own, "0.log": framedLog()})
		other := sample(t, changes{meta: c.other, schemasLog: registryLog()})
		dumpOf(t, optionsOf(t, "use-schemas %s"), nil, own, filepath.Dir(other)).expect(t, c.name, counts{decodedValue: c.want})
	}
	sameDir := changes{meta: nil, schemasLog: registryLog(), "0.log": framedLog()}
	sampleCases{{"the same directory", sameDir, "0.log", "use-schemas %s", counts{decodedValue: 1}}}.run(t)
}

func TestRegistryWithAnotherNameIsNotDecodedWithItsOwnSchemas(t *testing.T) {
	log := fileIn(sample(t, changes{"0.log": registryLog()}), "0.log")
	o := optionsOf(t, "data use-schemas")
	o.Schemas = []string{log}
	dumpOf(t, o, nil, log).expect(t, "the topic t", counts{"| offset": 1, " error: ": 0})
}

func TestWhenARecordCountsAsDecoded(t *testing.T) {
	side := schemas.Side{JSON: []byte("1")}
	for name, d := range map[string]decoded{
		"internal": {internal: new(topics.Decoded)},
		"a key":    {schema: &schemas.Record{Key: side}},
		"a value":  {schema: &schemas.Record{Value: side}},
		"nothing":  {schema: new(schemas.Record)},
	} {
		if got := d.hasContents(); got != (name != "nothing") {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestASummarySaysWhetherAShownRecordWasDecoded(t *testing.T) {
	framedThenTombstone := append(framedLog(), logOf(batchtest.NewBatch(2, 0, batchtest.Record{Key: []byte("gone")}))...)
	dir := sample(t, changes{schemasLog: registryLog(), "0.log": framedThenTombstone})
	for settings, want := range map[string]bool{"": true, "from=1 to=1": true, "from=2": false, "key=gone": false} {
		if got := dumpIn(t, dir, "0.log", "use-schemas "+settings).summaries[0].Decoding.HasContents; got != want {
			t.Errorf("%q: Decoded is %v", settings, got)
		}
	}
}

func TestOnlyAnotherInternalTopicsDecoderGetsANote(t *testing.T) {
	const note, offsets = "another internal topic", "../__consumer_offsets-0/0.log"
	changed := changes{offsets: logOf(batchtest.EmptyBatch(0, 0, 0))}
	sampleCases{
		{"the wrong one", changed, offsets, "data decode=__transaction_state", counts{note: 1}},
		{"the right one", changed, offsets, "data decode=__consumer_offsets", counts{note: 0}},
		{"none", changed, offsets, "data", counts{note: 0}},
		{"an ordinary topic", changed, "4.log", "data decode=__transaction_state", counts{note: 0}},
	}.run(t)
}
