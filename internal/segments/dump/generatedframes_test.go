package dump

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/avro"

	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// These tests attack the rule about frames from both sides: with plain Avro that passes for framed, and with frames that pass
// for the first fields. The Avro library encodes the records.

// avroField is a kind of field, with the values that are typical for it.
type avroField struct {
	avroType string
	draw     func(*rand.Rand) any
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func drawTime(random *rand.Rand) any { return 1_799_000_000_000 + random.Int64N(1e8) }

func drawWord(random *rand.Rand) string {
	return oneOf(random, "a", "an", "order", "customer", "call", "lamp", "Ulm", "Oslo", "paid", "by")
}

func drawText(random *rand.Rand) any {
	text := drawWord(random)
	for range random.IntN(12) {
		text += " " + drawWord(random)
	}
	return text
}

// mostly returns a function that draws the usual value in two of three cases.
func mostly(usual any, other func(*rand.Rand) any) func(*rand.Rand) any {
	return func(random *rand.Rand) any { return oneOf(random, usual, usual, other(random)) }
}

var avroFields = map[string]avroField{
	"zero":   {`"int"`, mostly(0, func(r *rand.Rand) any { return r.IntN(5) })},
	"count":  {`"int"`, func(r *rand.Rand) any { return r.IntN(1000) }},
	"parent": {`"long"`, mostly(-1, func(r *rand.Rand) any { return r.IntN(1e5) })},
	"id":     {`"long"`, func(r *rand.Rand) any { return r.IntN(1e9) }},
	"time":   {`"long"`, drawTime},
	"flag":   {`"boolean"`, func(r *rand.Rand) any { return oneOf(r, false, true) }},
	"half":   {`"float"`, func(r *rand.Rand) any { return float32(r.IntN(70)-10) / 2 }},
	"tenth":  {`"float"`, func(r *rand.Rand) any { return float32(r.IntN(300)) / 10 }},
	"level":  {`"float"`, func(r *rand.Rand) any { return oneOf[float32](r, 0, 0, 0.5, 1, 2, 8) }},
	"price":  {`"double"`, func(r *rand.Rand) any { return float64(r.IntN(1e4)) / 100 }},
	"amount": {`"double"`, func(r *rand.Rand) any { return oneOf[float64](r, 0, 0, 1, 5, 20, 250) }},
	"word":   {`"string"`, func(r *rand.Rand) any { return drawWord(r) }},
	"text":   {`"string"`, drawText},
	"code":   {`"string"`, func(r *rand.Rand) any { return fmt.Sprintf("id-%03d", r.IntN(1000)) }},
	"trace":  {`"string"`, func(r *rand.Rand) any { return fmt.Sprintf("%016x%016x", r.Uint64(), r.Uint64()) }},
	"remark": {`"string"`, mostly("", drawText)},
	"note":   {`["null","string"]`, mostly(nil, drawText)},
	"ended":  {`["null","long"]`, mostly(nil, drawTime)},
}

// hardBeginnings are first fields that pass for a frame, or that take a frame for their own bytes.
var hardBeginnings = []string{
	"half time", "level time", "tenth time", "amount", "time half", "zero zero text", "zero zero trace", "parent text", "parent zero text",
	"flag text", "zero zero zero zero code", "zero zero zero zero text", "word word word word word word",
	"remark remark remark remark text", "note note text",
}

func drawFields(random *rand.Rand, isHard bool) (kinds []string) {
	more := 1 + random.IntN(9)
	if isHard {
		kinds, more = strings.Fields(oneOf(random, hardBeginnings...)), random.IntN(3)
	}
	for range more {
		kinds = append(kinds, oneOf(random, slices.Sorted(maps.Keys(avroFields))...))
	}
	return kinds
}

// producers says which records of a log are framed.
type producers string

const (
	allPlain  producers = "plain"
	withIDs   producers = "ids"
	withGUIDs producers = "GUIDs"
	migrating producers = "migrating" // the producer moves to a registry
	bothKinds producers = "mixed"     // only one of two producers uses a registry
)

// drawFrames returns what comes before each record. The schema gets up to three versions with the same fields.
func drawFrames(random *rand.Rand, kind producers, records int) (frames []string) {
	id := oneOf(random, 1+random.Uint32N(64), 1+random.Uint32N(127), 128+random.Uint32N(20_000), 100_001+random.Uint32N(500))
	versions, firstFramed := 1+random.IntN(3), 1+random.IntN(max(records-1, 1))
	for i := range records {
		version := id + uint32(i*versions/records)*4
		frame := string(binary.BigEndian.AppendUint32([]byte{0}, version))
		switch {
		case kind == withGUIDs:
			frame = "\x01" + string(batchtest.Noise(uint64(version), 16))
		case kind == allPlain, kind == migrating && i < firstFramed, kind == bothKinds && random.IntN(2) == 0:
			frame = ""
		}
		frames = append(frames, frame)
	}
	return frames
}

// avroLog is a partition with one log, and what its producers have meant.
type avroLog struct {
	description string
	dir, schema string
	values      []any // as JSON gives them
}

// drawAvroLog writes a log. Long keys make it large enough for several workers.
func drawAvroLog(t *testing.T, random *rand.Rand, kind producers, isHard bool, keySize int) *avroLog {
	kinds, records := drawFields(random, isHard), oneOf(random, 1, 2, 3, 100, 100, 100)
	var fields []string
	for i, k := range kinds {
		fields = append(fields, fmt.Sprintf(`{"name":"f%d","type":%s}`, i, avroFields[k].avroType))
	}
	l := &avroLog{
		description: fmt.Sprintf("%d records of %s, %s", records, kinds, kind),
		schema:      `{"type":"record","name":"E","fields":[` + strings.Join(fields, ",") + "]}",
	}
	encoder := avro.MustParse(l.schema)
	var rows []map[string]any
	var all []batchtest.Record
	for _, frame := range drawFrames(random, kind, records) {
		row := map[string]any{}
		for i, k := range kinds {
			row[fmt.Sprint("f", i)] = avroFields[k].draw(random)
		}
		data, err := encoder.Encode(row)
		must(t, err)
		rows, all = append(rows, row), append(all, batchtest.KV(strings.Repeat("k", keySize), frame+string(data)))
	}
	text, err := json.Marshal(rows)
	must(t, err)
	must(t, json.Unmarshal(text, &l.values))

	p, offset := partitionOf(), 0
	for some := range slices.Chunk(all, oneOf(random, 1, 7, 50)) {
		p.Segments[0].Add(batchtest.NewBatch(int64(offset), 0, some...))
		offset += len(some)
	}
	l.dir = written(t, p)
	return l
}

// withSchema returns the options for some settings, and a file for the values with this Avro schema.
func withSchema(t *testing.T, schema, settings string) *Options {
	o := optionsOf(t, settings)
	o.ValueSchema.Paths = []string{filepath.Join(t.TempDir(), "e.avsc")}
	must(t, os.WriteFile(o.ValueSchema.Paths[0], []byte(schema), 0o600))
	return o
}

type exportedValue struct {
	Offset  int
	Payload any
	Error   string `json:"payload_error"`
}

// export returns the records of -J, and whether the dump fails.
func (l *avroLog) export(t *testing.T, o *Options) (records []exportedValue, fails bool) {
	result := dumpOf(t, o, nil, l.dir)
	must(t, result.failure)
	for line := range strings.Lines(result.String()) {
		var record exportedValue
		must(t, json.Unmarshal([]byte(line), &record))
		records = append(records, record)
	}
	return records, slices.ContainsFunc(result.summaries, func(s Summary) bool { return s.Decoding.IsIncomplete })
}

// checkedExport fails the test unless each record is as it was written, or has an error that makes the dump fail.
func (l *avroLog) checkedExport(t *testing.T, o *Options) (records []exportedValue, fails bool) {
	t.Helper()
	records, fails = l.export(t, o)
	if len(records) != len(l.values) {
		t.Fatalf("%s: got %d records", l.description, len(records))
	}
	for i, r := range records {
		_, isRaw := r.Payload.(string)
		if isRefused := isRaw && r.Error != "" && fails; !isRefused && !reflect.DeepEqual(r.Payload, l.values[i]) {
			t.Errorf("%s: %v is exported as %+v", l.description, l.values[i], r)
			break
		}
	}
	return records, fails
}

func TestNoGeneratedRecordIsMisread(t *testing.T) {
	for _, kind := range []producers{allPlain, withIDs, withGUIDs, migrating, bothKinds} {
		t.Run(string(kind), func(t *testing.T) {
			random := rand.New(rand.NewPCG(7, 1))
			for range 150 {
				l := drawAvroLog(t, random, kind, true, 1)
				l.checkedExport(t, withSchema(t, l.schema, "kcat"))
			}
		})
	}
}

func TestNoSelectionChangesAGeneratedRecord(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 2))
	for range 60 {
		l := drawAvroLog(t, random, oneOf(random, allPlain, allPlain, withIDs, migrating), true, smallLog/64)
		whole, _ := l.checkedExport(t, withSchema(t, l.schema, "kcat"))
		offset := random.IntN(len(whole))
		for _, settings := range []string{"", "tail=3", "limit=2", fmt.Sprintf("from=%d to=%[1]d", offset), fmt.Sprint("from=", offset), `value="f0":0`} {
			o := withSchema(t, l.schema, "kcat "+settings)
			o.Workers = 4
			some, _ := l.export(t, o)
			if isSearch := o.Value != nil; len(some) == 0 && !isSearch {
				t.Errorf("%s: %q selects nothing", l.description, settings)
			}
			if i := slices.IndexFunc(some, func(r exportedValue) bool { return !reflect.DeepEqual(r, whole[r.Offset]) }); i >= 0 {
				t.Errorf("%s: %q changes %+v to %+v", l.description, settings, whole[some[i].Offset], some[i])
			}
		}
	}
}

func TestFewGeneratedLogsNeedTheFlagAndNoneFailsWithIt(t *testing.T) {
	const ordinaryLogs, hardLogs = 900, 300
	random := rand.New(rand.NewPCG(7, 3))
	failures := map[bool]int{} // by whether the schema is hard
	for i := range ordinaryLogs + hardLogs {
		kind, isHard := oneOf(random, allPlain, withIDs, withGUIDs), i >= ordinaryLogs
		l := drawAvroLog(t, random, kind, isHard, 1)
		o := withSchema(t, l.schema, "kcat")
		if _, fails := l.checkedExport(t, o); !fails {
			continue
		}
		failures[isHard]++
		if o.ValueFraming = schemas.Framed; kind == allPlain {
			o.ValueFraming = schemas.Unframed
		}
		if _, fails := l.checkedExport(t, o); fails {
			t.Errorf("%s: it fails with the framing %s", l.description, o.ValueFraming)
		}
	}
	t.Logf("%d of %d ordinary logs need the flag, and %d of %d hard ones", failures[false], ordinaryLogs, failures[true], hardLogs)
	if failures[false] > ordinaryLogs/100 || failures[true] == 0 {
		t.Error("too many ordinary logs need the flag, or no hard one does")
	}
}
