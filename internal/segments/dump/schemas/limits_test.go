package schemas

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
)

// endless repeats a byte.
type endless byte

func (e endless) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(e)
	}
	return len(p), nil
}

func TestAnEndlessEntryIsRefused(t *testing.T) {
	for head, filler := range map[string]endless{`[{"id":1,"schema":"`: 'a', `[{"id":`: '1', `"`: 'a'} {
		if _, err := NewRegistry(t.Context()).Import(io.MultiReader(strings.NewReader(head), filler)); !errors.Is(err, limit.Error{Limit: limit.SchemaEntry}) {
			t.Errorf("%s%c…: %v", head, filler, err)
		}
	}
}

func TestAFullRegistryTakesNoMore(t *testing.T) {
	r := NewRegistry(t.Context())
	r.size = limit.Schemas.Bytes() - entryOverhead - 100
	n, err := r.Import(strings.NewReader(`[{"id":1,"schema":"\"int\""},{"id":2,"schema":"\"int\""},{"id":3,"schema":"\"int\""}]`))
	if !errors.Is(err, limit.Error{Limit: limit.Schemas}) || len(r.byID) != 1 {
		t.Errorf("%d schemas were read and %d kept: %v", n, len(r.byID), err)
	}
}

func TestDroppedSchemasAreCompiledAgain(t *testing.T) {
	const count = 3 * maxCacheBytes / (8 << 20)
	var entries []entry
	for id := range count { // each counts as 8 MiB
		entries = append(entries, registered("t-value", id, id, symbol(fmt.Sprint("S", id))+strings.Repeat(" ", 8<<20/avroGrowth), ""))
	}
	r := replay(entries...)
	d := Sources{Registry: r}.Decoder("t", false)
	for i := range count + 2 {
		id := i % count
		if got, want := shown(d, framed(uint32(id), "\x00")), fmt.Sprintf(`"S%d"`, id); got != want {
			t.Fatalf("got %s, want %s", got, want)
		}
		if r.compiledCache.size > maxCacheBytes || len(r.compiledCache.schemas) > count/3 {
			t.Fatalf("%d schemas with %d bytes are in use", len(r.compiledCache.schemas), r.compiledCache.size)
		}
	}
}

func TestEstimateOfACompiledSchema(t *testing.T) {
	var avro, proto strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&avro, `{"name":"f%d","type":["null","int"]},`, i)
		fmt.Fprintf(&proto, "message M%d { int32 a = 1; string b = 2; }\n", i)
	}
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // also frees what pools hold
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	for format, text := range map[string]string{
		formatAvro:     `{"type":"record","name":"R","fields":[` + avro.String() + `{"name":"last","type":"int"}]}`,
		formatProtobuf: `syntax = "proto3";` + proto.String(),
	} {
		r := single(format, text).value.registry
		before := heap()
		c := r.compile(r.byID[1][0])
		if used := heap() - before; c.err != nil || used > c.size {
			t.Errorf("%s of %d bytes takes %d, not %d: %v", format, len(text), used, c.size, c.err)
		}
		runtime.KeepAlive(r)
	}
}

// Each of these schemas is within the limit on size, but the libraries would need gigabytes for some of them.
func TestAComplexSchemaIsRefusedEarly(t *testing.T) {
	long := strings.Repeat("n", 1<<20)
	for want, schemas := range map[string][]string{
		"100 levels":      {strings.Repeat("message A{", 1e5), "option (a)=" + strings.Repeat("{a", 1e5)},
		"words and signs": {"message A{}" + strings.Repeat(";", maxTokens)},
		"declarations":    {"[" + strings.Repeat("1,", maxDeclarations) + "1]", sized(1, sized(1, "a.proto")+strings.Repeat(sized(4, ""), maxDeclarations))},
		"for the full names": {
			"message " + long + "{" + strings.Repeat("message A{}", 40) + "}",
			sized(1, sized(1, "a.proto")+sized(2, strings.Repeat("a.", 1e4))), // the parts of a package
			avroRecord(long, "["+strings.Repeat(`"A",`, 40)+`"A"]`),
		},
	} {
		for _, schema := range schemas {
			before := allocated()
			_, err := Files{Paths: []string{"-"}}.Load(t.Context(), strings.NewReader(schema), "--type")
			if used := allocated() - before; !errors.Is(err, errTooComplex) || !strings.Contains(err.Error(), want) || used > 256<<20 {
				t.Errorf("%.40q: %.200v, after %d bytes", schema, err, used)
			}
		}
	}
}

func TestNothingIsCompiledAfterAnInterruption(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	if _, err := (Files{Paths: []string{t.TempDir()}}).Load(ctx, nil, "--type"); !errors.Is(err, context.Canceled) {
		t.Errorf("a file: %v", err)
	}
	if _, err := NewRegistry(ctx).codecOf(&stored{Format: formatAvro, Text: `"int"`}); !errors.Is(err, context.Canceled) {
		t.Errorf("a registry: %v", err)
	}
}

func TestAFrameHasNoMoreIndexesThanLevels(t *testing.T) {
	d, err := plainOf(formatProtobuf, inPackage("p", "message M { int32 n = 1; }"))
	if err != nil {
		t.Fatal(err)
	}
	for count, want := range map[int]string{maxDepth: "a message that the schema file doesn't have", maxDepth + 1: "the message indexes are malformed"} {
		indexes := long(int64(count)) + strings.Repeat("\x00", count)
		if got := shown(d, framed(1, indexes+"\x08\x07")); !strings.Contains(got, want) {
			t.Errorf("%d indexes: got %s, want %s", count, got, want)
		}
	}
}

func TestTheLongestJSONOfAPlainValue(t *testing.T) {
	d, err := plainOf(formatAvro, `"string"`)
	if err != nil {
		t.Fatal(err)
	}
	for size, want := range map[int]string{maxText: `a"`, maxText + 1: "limit of 16 MiB"} {
		letters := size - len(`""`)
		if got := shown(d, long(int64(letters))+strings.Repeat("a", letters)); !strings.HasSuffix(got, want) {
			t.Errorf("%d bytes of JSON: got %.100s", size, got)
		}
	}
}
