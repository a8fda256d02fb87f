package dump

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// consumed is what a real consumer and its deserializer made of a record.
type consumed struct {
	Offset     int64
	Committed  bool
	Key, Value struct {
		Format, Error string
		Is            any
	}
}

// printed is a record in JSON.
type printed struct {
	Type    string
	Offset  int64
	Value   string
	Aborted *bool
	Decoded struct {
		Key, Value             any
		KeySchema, ValueSchema struct{ Format string }
		Error                  string
	}
}

func exactJSON(text string) *json.Decoder {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	return d
}

func capture(t testing.TB) (root string, truth map[string][]consumed) {
	t.Helper()
	root = filepath.Join(fixture.State(t, "schemas"), "a")
	data, _ := os.ReadFile(filepath.Join(root, "consumed.json"))
	if err := exactJSON(string(data)).Decode(&truth); err != nil {
		t.Fatal(err)
	}
	return root, truth
}

// recordsOf returns the records that a dump prints, by offset.
func recordsOf(t *testing.T, set func(*Options), paths ...string) map[int64]printed {
	t.Helper()
	o := DefaultOptions()
	o.Format, o.PrintData = JSON, true
	set(&o)
	r, records := dumpOf(t, &o, nil, paths...), map[int64]printed{}
	for lines := exactJSON(r.String()); lines.More() || r.failure != nil; {
		var p printed
		if err := errors.Join(r.failure, lines.Decode(&p)); err != nil {
			t.Fatal(err)
		}
		if p.Type == "record" {
			records[p.Offset] = p
		}
	}
	return records
}

// equivalent compares a value with Python's, which spells numbers and times otherwise
// and marks them as {"$": kind, "v": text}.
func equivalent(want, got any) bool {
	number := func(v any) float64 { x, _ := strconv.ParseFloat(fmt.Sprint(v), 64); return x }
	switch w := want.(type) {
	case map[string]any:
		switch w["$"] {
		case "decimal":
			return w["v"] == got
		case "float":
			return fmt.Sprint(float32(number(w["v"]))) == fmt.Sprint(float32(number(got)))
		case "time":
			return plainTime(w["v"]) == plainTime(got)
		}
		g, ok := got.(map[string]any)
		return ok && maps.EqualFunc(w, g, equivalent)
	case []any:
		g, ok := got.([]any)
		return ok && slices.EqualFunc(w, g, equivalent)
	case json.Number:
		return json.Number(strings.TrimSuffix(string(w), ".0")) == got
	}
	return want == got
}

var trailingZeros = regexp.MustCompile(`(?:(\.\d*[1-9])|\.)0*(Z?)$`)

func plainTime(v any) string {
	return trailingZeros.ReplaceAllString(strings.Replace(fmt.Sprint(v), "+00:00", "Z", 1), "$1$2")
}

// Records decode as they do for Confluent's deserializers, and the same ones fail.
func TestRecordsAsTheDeserializersReadThem(t *testing.T) {
	root, truth := capture(t)
	pills := 0
	for name, all := range truth {
		path := filepath.Join(root, "data", name)
		records := recordsOf(t, func(o *Options) { o.UseSchemas = true }, path)
		failed := recordsOf(t, func(o *Options) {
			o.UseSchemas, o.OnlyUndecodable, o.Schemas = true, true, []string{filepath.Join(root, "schemas.json")}
		}, path)
		for _, want := range all {
			fails := want.Key.Error+want.Value.Error != ""
			got := records[want.Offset].Decoded
			if !equivalent(want.Key.Is, got.Key) || !equivalent(want.Value.Is, got.Value) ||
				!fails && (got.Error != "" || got.KeySchema.Format != want.Key.Format || got.ValueSchema.Format != want.Value.Format) {
				t.Fatalf("%s:\n got %+v\nwant %+v", name, got, want)
			}
			if (failed[want.Offset].Decoded.Error != "") != fails && name != "counters-0" { // which has no schemas
				t.Errorf("%s: %+v is reported as %q", name, want, failed[want.Offset].Decoded.Error)
			}
			if fails {
				pills++
			}
		}
	}
	if pills != 25 {
		t.Errorf("%d records fail, want 15 spoiled ones and 10 of a deleted schema", pills)
	}
}

// In any range, and however the logs are named, the records are those of a real
// read_committed consumer.
func TestCommittedIsWhatAConsumerGot(t *testing.T) {
	root, truth := capture(t)
	random := rand.New(rand.NewPCG(3, 4))
	for _, name := range []string{"orders-0", "orders-1", "customers-0"} {
		dir := filepath.Join(root, "data", name)
		logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
		first, last := int64(0), int64(math.MaxInt64)
		for i := range 12 {
			var want []int64
			for _, r := range truth[name] {
				if r.Committed && first <= r.Offset && r.Offset <= last {
					want = append(want, r.Offset)
				}
			}
			records := recordsOf(t, func(o *Options) { o.Committed, o.FromOffset, o.ToOffset = true, first, last }, [][]string{{dir}, logs}[i%2]...)
			if got := slices.Sorted(maps.Keys(records)); !slices.Equal(got, want) {
				t.Fatalf("%s, %d to %d:\n got %v\nwant %v", name, first, last, got, want)
			}
			first = 280 + random.Int64N(200)
			last = first + random.Int64N(100)
		}
	}
}

// An open transaction stops a consumer even after retention has removed its records.
func TestTransactionThatBeganBeforeTheLog(t *testing.T) {
	for want := range 2 {
		old := batchtest.NewSegment(0, batchtest.NewBatch(0, 1, batchtest.KV("k", "v")).WithProducer(7, 0, 0).WithAttributes(batchtest.AttrTransactional))
		kept := batchtest.NewSegment(1, batchtest.NewBatch(1, 1, batchtest.KV("k", "v")))
		if want > 0 {
			kept.Add(batchtest.Marker(2, 1, 7, 0, false, 0))
		}
		dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{old, kept}, Files: map[string][]byte{logName: nil}}).Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		if got := recordsOf(t, func(o *Options) { o.Committed = true }, dir); len(got) != want {
			t.Errorf("got %v, want %d records", got, want)
		}
	}
}
