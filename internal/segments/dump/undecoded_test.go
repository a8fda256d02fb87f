package dump

import (
	"errors"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestUndecodedRecordsAreCountedIfTheOutputMayHideThem(t *testing.T) {
	const known, unknown = "\x00\x00\x00\x00\x01\x04hi", "\x00\x00\x00\x00\x02\x04hi"
	log := logOf(
		batchtest.NewBatch(0, 0, batchtest.KV("a", known), batchtest.KV("b", unknown)),
		batchtest.NewBatch(2, 0, batchtest.KV("c", known[:6]), batchtest.Record{Key: []byte("d")}),
	)
	dir := sample(t, changes{schemasLog: registryLog(), "0.log": log, offsetsLog: offsetCommit(3)})
	for _, c := range []struct {
		path, settings string
		count, offset  int64
		reason         string
	}{
		{"0.log", "value=absent", 2, 1, "schema 2 is not among the schemas"},
		{"0.log", "value=absent json", 2, 1, "schema 2"},
		{"0.log", "value=absent tail=1", 2, 1, "schema 2"},
		{"0.log", "value=absent redacted", 2, 1, ""},
		{"0.log", "value=absent from=2", 1, 2, "value, byte"},
		{"0.log", "value=absent key=c", 1, 2, "value, byte"},
		{"0.log", "value=.", 0, 0, ""}, // no match is missed, and the errors are printed
		{"0.log", "key=b", 0, 0, ""},
		{"0.log", "%k%o%S", 0, 0, ""},
		{"0.log", "%o key=b", 0, 0, ""},
		{"0.log", "%s key=b", 1, 1, "schema 2"},
		{"0.log", "%s key=b as-hex", 0, 0, ""},
		{"0.log", "%s", 2, 1, "schema 2"},
		{"0.log", "%s limit=1", 0, 0, ""},
		{"0.log", "%s limit=2", 1, 1, "schema 2"},
		{"0.log", "%s key=a", 0, 0, ""}, // the other values aren't decoded
		{"0.log", "%s header=absent", 0, 0, ""},
		{"0.log", "%s undecodable", 0, 0, ""},
		{"0.log", "data", 0, 0, ""},
		{"0.log", "data json", 0, 0, ""},
		{"0.log", "data json from=2", 1, 2, "value, byte"},
		{"0.log", "data json key=b", 1, 1, "schema 2"},
		{"0.log", "data json key=a", 0, 0, ""},
		{"0.log", "kcat", 2, 1, "schema 2"},
		{"0.log", "kcat as-hex", 0, 0, ""},
		{"0.log", "%o grep=absent", 2, 1, "schema 2"},
		{"0.log", "%o grep=^b$", 1, 2, "value, byte"},
		{"0.log", "kcat grep=absent redacted", 2, 1, ""},
		{offsetsLog, "auto value=absent", 1, 0, "value: "},
		{offsetsLog, "auto kcat", 1, 0, "value: "},
		{offsetsLog, "auto %o", 0, 0, ""},
		{offsetsLog, "auto data", 0, 0, ""},
	} {
		got := dumpIn(t, dir, c.path, "use-schemas "+c.settings).summaries[0].Decoding
		hasReason := strings.Contains(got.FirstReason, c.reason) && (got.FirstReason == "") == (c.reason == "")
		if got.Undecoded != c.count || got.IsIncomplete != (c.count > 0) || got.FirstOffset != c.offset || !hasReason {
			t.Errorf("%s: %+v", c.settings, got)
		}
	}
}

func TestAnAbortedRecordOnlyCountsAsUndecodedIfTheExportIncludesIt(t *testing.T) {
	const unknown = "\x00\x00\x00\x00\x02\x04hi"
	aborted := inTransaction(batchtest.NewBatch(2, 20, batchtest.KV("k", unknown)))
	log := logOf(aborted, batchtest.Marker(3, 30, 1, 0, false, 0))
	dir := sample(t, changes{schemasLog: registryLog(), "0.log": log})
	for settings, want := range map[string]int64{"kcat": 0, "kcat value=absent": 0, "kcat uncommitted": 1} {
		got := dumpIn(t, dir, "0.log", "use-schemas "+settings).summaries[0].Decoding
		if got.Undecoded != want || got.IsIncomplete != (want > 0) {
			t.Errorf("%s: %+v", settings, got)
		}
	}
}

func TestUnknownSchemasAreCountedWithoutASubject(t *testing.T) {
	const unknown = "\x00\x00\x00\x00\x02\x04hi!"
	registry := oneRecord(batchtest.KV(`{"keytype":"SCHEMA","subject":"other-value","version":1,"magic":1}`, stringSchema))
	log := logOf(batchtest.NewBatch(0, 0, batchtest.KV("a", unknown), batchtest.KV(unknown, "b")))
	dir := sample(t, changes{schemasLog: registry, "0.log": log})
	const reason = ", byte 1: schema 2 is not among the schemas"
	looks := Causes{schemas.LooksLikeFrame: true}
	for settings, want := range map[string]Decoding{
		"value=absent": {SearchedValues: true, Undecoded: 1, FirstReason: "value" + reason, MayMissMatches: true, ValueCauses: looks},
		"key=absent":   {Undecoded: 1, FirstOffset: 1, FirstReason: "key" + reason, MayMissMatches: true, KeyCauses: looks},
		"%s":           {Undecoded: 1, FirstReason: "value" + reason, PrintsRawBytes: true, ValueCauses: looks},
		"%s key=a":     {Undecoded: 2, FirstReason: "value" + reason, PrintsRawBytes: true, MayMissMatches: true, KeyCauses: looks, ValueCauses: looks},
		"%o":           {},
		"data json":    {},
		"grep=absent":  {SearchedValues: true, Undecoded: 2, FirstReason: "value" + reason, MayMissMatches: true, KeyCauses: looks, ValueCauses: looks},
	} {
		want.HasContents, want.IsIncomplete = true, want.Undecoded > 0
		if got := dumpIn(t, dir, "0.log", "use-schemas "+settings).summaries[0].Decoding; got != want {
			t.Errorf("%s: got %+v, want %+v", settings, got, want)
		}
	}
	dumpIn(t, dir, "0.log", "use-schemas kcat").expect(t, "an export", counts{`"key_error"`: 1, `"payload_error"`: 1})
}

func TestNothingIsCountedIfNoDecoderIsNeeded(t *testing.T) {
	dir := sample(t, changes{offsetsLog: offsetCommit(3)})
	for path, settings := range map[string]string{"0.log": "value=v", offsetsLog: "auto data as-hex"} {
		if got := dumpIn(t, dir, path, settings).summaries[0].Decoding; got != (Decoding{}) {
			t.Errorf("%s: got %+v", settings, got)
		}
	}
}

func TestASearchOfRawBytesNoticesFrames(t *testing.T) {
	const framed, long = "\x00\x00\x00\x00\x01\x06abc", "\x00\x00\x01\x9b\x00\x00\x00\x00"
	tombstone := batchtest.NewBatch(0, 0, batchtest.Record{Key: []byte("k")})
	for _, c := range []struct {
		key, value, settings string
		want                 bool
	}{
		{"k", framed, "value=absent", true},
		{"k", framed, "grep=absent kcat", true},
		{"k", framed, "value=absent use-schemas", false}, // it lacks the schemas instead
		{"k", framed, "key=absent", false},
		{"k", framed, "header=absent", false},
		{framed, "v", "key=absent", true},
		{framed, "v", "value=absent", false},
		{long, long, "grep=absent", false},
	} {
		log := logOf(tombstone, batchtest.NewBatch(1, 0, batchtest.KV(c.key, c.value)))
		if got := dumpLog(t, log, "data "+c.settings).summaries[0].Decoding.SearchedFrames; got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestLaterRecordsResetNothing(t *testing.T) {
	want := Decoding{SearchedValues: true, SearchedFrames: true, IsIncomplete: true, Undecoded: 2, FirstOffset: 7, MayMissMatches: true, PrintsRawBytes: true}
	got := want
	got.Add(new(Decoding))
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestWhichSideOfARecordIsCounted(t *testing.T) {
	var (
		plain   = schemas.Side{}
		failed  = schemas.Side{Err: new(schemas.Error)}
		deleted = schemas.Side{JSON: []byte("1"), Err: new(schemas.Error)}
	)
	for _, c := range []struct {
		name       string
		key, value schemas.Side
		want       side
	}{
		{"a key that fails", failed, plain, keySide},
		{"the value comes first", failed, failed, valueSide},
		{"a schema that was deleted permanently", plain, deleted, noSide},
	} {
		w := renderer{logDump: &logDump{Options: optionsOf(t, "%k%s")}, out: new(rendered)}
		r := &recordbatch.Record{HasKey: true, HasValue: true}
		w.countDecoding(r, decoded{schema: &schemas.Record{Key: c.key, Value: c.value}}, true)
		if got, _, _ := strings.Cut(w.out.decoding.FirstReason, ","); side(got) != c.want {
			t.Errorf("%s: %+v", c.name, w.out.decoding)
		}
	}
}

func TestANullSideIsNeverUndecoded(t *testing.T) {
	d := decoded{internal: &topics.Decoded{Err: errors.New("the record is cut short")}}
	if d.isUndecoded(&recordbatch.Record{HasValue: true}, keySide) {
		t.Error("a null key is undecoded")
	}
	if d.isUndecoded(&recordbatch.Record{HasKey: true}, valueSide) {
		t.Error("a tombstone has an undecoded value")
	}
}

func TestASearchIsIncompleteIfItCannotLookIntoAnAny(t *testing.T) {
	const schema = `import "google/protobuf/any.proto"; message M { optional google.protobuf.Any any = 1; optional int32 n = 2; }`
	const known, unknown = "\x0a\x09\x0a\x03x/M\x12\x02\x10\x07", "\x0a\x09\x0a\x03x/U\x12\x02\x10\x07"
	log := logOf(
		batchtest.NewBatch(0, 0, batchtest.KV("a", known), batchtest.KV("b", unknown)),
		batchtest.NewBatch(2, 0, batchtest.KV("c", unknown)),
	)
	dir := sample(t, changes{"0.log": log, "m.proto": []byte(schema)})
	const reason = `value, byte 9: an Any of the type "U" can't be unpacked: the schema doesn't define it`
	for settings, want := range map[string]PackedAnys{
		"value=absent":          {2, 1, reason},
		"grep=absent":           {2, 1, reason},
		"value=absent redacted": {2, 1, ""},
		"value=absent key=c":    {1, 2, reason},
		"value=x/":              {}, // no match is missed
		"key=a":                 {},
		"%s":                    {},
	} {
		o := optionsOf(t, settings)
		o.ValueSchema.Paths = []string{fileIn(dir, "m.proto")}
		got := dumpOf(t, o, nil, fileIn(dir, "0.log")).summaries[0].Decoding
		if got.PackedAnys != want || got.IsIncomplete != (want.Records > 0) {
			t.Errorf("%s: got %+v", settings, got)
		}
	}
}

func TestAResultIsIncompleteIfItDependsOnFieldsThatTheSchemaLacks(t *testing.T) {
	const schema = `message M { optional int32 n = 1; }`
	const older, newer = "\x08\x01", "\x08\x02\x10\xe7\x24" // the newer one has 4711 in field 2
	log := logOf(batchtest.NewBatch(0, 0, batchtest.KV("a", older), batchtest.KV("b", newer)))
	dir := sample(t, changes{"0.log": log, "m.proto": []byte(schema)})
	for settings, want := range map[string]bool{
		"%o value=4711":        true,
		"%o grep=4711":         true,
		"%o value=4711 tail=1": true,
		"value=4711 redacted":  true,
		"%s":                   true,
		"kcat":                 true,
		"data":                 true,
		"%o value=n":           false, // no match is missed
		"%k key=b":             false,
		"%s key=a":             false,
		"%s limit=1":           false,
		"kcat value=n as-hex":  false,
		"undecodable":          false, // a consumer skips such fields
	} {
		o := optionsOf(t, settings)
		o.ValueSchema.Paths = []string{fileIn(dir, "m.proto")}
		if got := dumpOf(t, o, nil, fileIn(dir, "0.log")).summaries[0].Decoding; got.IsIncomplete != want {
			t.Errorf("%s: got %+v", settings, got)
		}
	}
}
