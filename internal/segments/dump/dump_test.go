package dump

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const logName = "00000000000000000000.log"

// recorder keeps all that a dump gives.
type recorder struct {
	io.Writer
	fmt.Stringer
	json      bool
	messages  []byte
	failure   error
	summaries []Summary
	read      int64                 // bytes
	absent    func() assess.Absence // nil if the test needs none
}

func (r *recorder) ReportIfError(err error) { r.failure = errors.Join(r.failure, err) }

func (r *recorder) Note(format string, args ...any) {
	r.messages = fmt.Appendf(r.messages, format+"\n", args...)
}

func (r *recorder) Warn(format string, args ...any) { r.Note("warning: "+format, args...) }

func (r *recorder) Stderr(lines ...string) {
	for _, line := range lines {
		r.Note("%s", line)
	}
}

func (r *recorder) ReportOmissions(all ...store.Omission) {
	for _, o := range all {
		r.Note("incomplete (%s): %s: %s", o.Reason, o.Path, o.Message)
	}
}

func (r *recorder) TakeMissingPartitions() ([]finding.Finding, []store.Omission) {
	if r.absent == nil {
		return nil, nil
	}
	absence := r.absent()
	return absence.Lost, absence.Unproven
}

func (r *recorder) Flush() {}

func (r *recorder) Findings(list ...finding.Finding) {
	for _, f := range list {
		if r.json {
			_, _ = r.Write(append(f.AppendJSON(nil), '\n'))
		} else {
			r.messages = fmt.Appendf(r.messages, "%s: position %d: %s: %s\n", f.File, f.Position, f.Code, f.Message)
		}
	}
}

// dumpOf dumps paths. reading may be nil.
func dumpOf(t testing.TB, o *Options, reading ratelimit.Reading, paths ...string) *recorder {
	t.Helper()
	var out bytes.Buffer
	r, s := &recorder{Writer: &out, Stringer: &out, json: o.Format == JSON}, storetest.With(t, store.Options{Reading: reading, Archives: true}, paths...)
	r.absent = func() assess.Absence { return assess.In(s).Absent(o.Needs()) }
	rows, err := Run(t.Context(), s, r, o)
	if err != nil {
		t.Fatal(err)
	}
	r.summaries, r.read = rows, s.FS().Counts().Bytes
	return r
}

// dumped returns what the dump of a log writes to its two streams, and its counts.
func dumped(t testing.TB, data []byte, set func(*Options)) (out, errOut string, s Summary) {
	t.Helper()
	path := filepath.Join(t.TempDir(), logName)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	o := DefaultOptions()
	set(&o)
	r := dumpOf(t, &o, nil, path)
	if r.failure != nil {
		t.Fatal(r.failure)
	}
	// The path differs between runs.
	r.summaries[0].File, r.summaries[0].Partition = logName, ""
	return strings.ReplaceAll(r.String(), path, logName), strings.ReplaceAll(string(r.messages), path, logName),
		r.summaries[0]
}

// mixed returns a log with batches of all codecs, legacy messages and markers,
// large enough for several workers, and damaged in some places.
func mixed(t testing.TB) []byte {
	var data []byte
	for _, name := range []string{"many-0", "codec-none-0", "codec-zstd-0", "codec-gzip-0", "codec-lz4-0", "codec-snappy-0", "txn-0", "odd-0"} {
		data = append(data, fixture.ReadFile(t, "kafka-4.4.0/closed/"+name+"/"+logName)...)
	}
	data = append(data, fixture.ReadFile(t, "seed/log-demo-0/"+logName)...)
	rng := rand.New(rand.NewPCG(1, 2))
	for range 12 {
		data[rng.IntN(len(data))] ^= 1 << rng.IntN(8)
	}
	return append(data, make([]byte, 5000)...)
}

// modes are the output formats of a log.
var modes = map[string]func(*Options){
	"text":         func(*Options) {},
	"deep":         func(o *Options) { o.Deep = true },
	"data":         func(o *Options) { o.PrintData = true },
	"hex":          func(o *Options) { o.Format = Hex },
	"json":         func(o *Options) { o.Format = JSON },
	"json data":    func(o *Options) { o.Format, o.PrintData = JSON, true },
	"key":          func(o *Options) { o.Format, o.Key = JSON, patternOf("1") },
	"damaged":      func(o *Options) { o.OnlyDamaged = true },
	"damaged data": func(o *Options) { o.Format, o.PrintData, o.OnlyDamaged = JSON, true, true },
	"overview":     func(o *Options) { o.Format, o.Deep = Overview, true },
}

// The output doesn't depend on the number of workers.
func TestWorkersDoNotShow(t *testing.T) {
	data := mixed(t)
	if len(data) < 256<<10 {
		t.Fatalf("%d bytes are worked on by one", len(data))
	}
	for _, name := range slices.Sorted(maps.Keys(modes)) {
		set := modes[name]
		t.Run(name, func(t *testing.T) {
			out, errOut, summary := dumped(t, data, set)
			if summary.Findings == 0 || !summary.Read {
				t.Errorf("%+v", summary)
			}
			for _, workers := range []int{2, 5} {
				out2, errOut2, summary2 := dumped(t, data, func(o *Options) { set(o); o.Workers = workers })
				if out2 != out || errOut2 != errOut || !reflect.DeepEqual(summary2, summary) {
					t.Errorf("%d workers write %d and %d bytes, one %d and %d; %+v, %+v",
						workers, len(out2), len(errOut2), len(out), len(errOut), summary2, summary)
				}
			}
		})
	}
}

// jsonRecord has the fields of an object that the test reads.
type jsonRecord struct {
	Type                  string
	Offset, BatchPosition int64
	Timestamp             int64
	KeySize, ValueSize    int
	Key, Value            *string
	KeyEncoding           string
	ValueEncoding         string
	Position, Size        int64
	CRC                   uint32
	Valid                 bool
}

// The objects match the batches and records of the decoder, in order.
func TestJSONTellsWhatIsThere(t *testing.T) {
	data := mixed(t)
	out, _, summary := dumped(t, data, func(o *Options) { o.Format, o.PrintData, o.Workers, o.ValueFormat = JSON, true, 3, ValueHex })
	var want, got []string
	var decoder recordbatch.Decoder
	findings := int64(0)
	for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
		if err != nil {
			findings++
		}
		if b == nil {
			continue
		}
		want = append(want, fmt.Sprintf("batch at %d, %d bytes, %d %t", b.Position, b.Size, b.CRC, b.Valid()))
		decoder.Reset(b)
		for decoder.Next() {
			r := decoder.Record()
			if b.IsControl() {
				want = append(want, fmt.Sprintf("control %d", r.Offset))
				continue
			}
			want = append(want, fmt.Sprintf("record %d at %d: %d %d %x %d %x", r.Offset, b.Position, r.Timestamp, r.KeySize(), r.Key, r.ValueSize(), r.Value))
		}
	}
	text := func(s *string) string {
		if s == nil {
			return ""
		}
		return *s
	}
	for line := range strings.Lines(out) {
		var r jsonRecord
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		switch r.Type {
		case "batch":
			got = append(got, fmt.Sprintf("batch at %d, %d bytes, %d %t", r.Position, r.Size, r.CRC, r.Valid))
		case "control":
			got = append(got, fmt.Sprintf("control %d", r.Offset))
		case "record":
			got = append(got, fmt.Sprintf("record %d at %d: %d %d %s %d %s", r.Offset, r.BatchPosition, r.Timestamp, r.KeySize, text(r.Key), r.ValueSize, text(r.Value)))
			if (r.KeySize < 0) != (r.Key == nil) || (r.ValueSize < 0) != (r.Value == nil) {
				t.Fatalf("null and its size: %s", line)
			}
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("%d objects, want %d", len(got), len(want))
	}
	if summary.Findings < findings {
		t.Errorf("%d findings, the scan had %d", summary.Findings, findings)
	}
}

// Filtered output equals the same part of the whole dump.
func TestFiltersChoose(t *testing.T) {
	data := fixture.ReadFile(t, "kafka-4.4.0/closed/many-0/"+logName)
	all, _, _ := dumped(t, data, func(o *Options) { o.Format, o.PrintData = JSON, true })
	lines := slices.Collect(strings.Lines(all))
	records := slices.DeleteFunc(slices.Clone(lines), func(l string) bool { return !strings.Contains(l, `"type":"record"`) })
	offset := func(line string) int64 {
		var r jsonRecord
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		return r.Offset
	}
	first, last := offset(records[len(records)/3]), offset(records[len(records)/2])
	for _, workers := range []int{1, 3} {
		some, _, _ := dumped(t, data, func(o *Options) {
			o.Format, o.Deep, o.Workers, o.FromOffset, o.ToOffset = JSON, true, workers, first, last
		})
		var got []string
		for line := range strings.Lines(some) {
			if strings.Contains(line, `"type":"record"`) {
				got = append(got, line)
			}
		}
		if want := records[len(records)/3 : len(records)/2+1]; !slices.Equal(got, want) {
			t.Errorf("%d workers: %d records from %d to %d, want %d", workers, len(got), first, last, len(want))
		}
	}
	few, _, _ := dumped(t, data, func(o *Options) { o.Format, o.PrintData, o.Limit, o.Workers = JSON, true, 7, 4 })
	if n := strings.Count(few, `"type":"record"`); n != 7 || !strings.HasPrefix(all, few) {
		t.Errorf("%d records with a limit of 7", n)
	}
	batches, _, _ := dumped(t, data, func(o *Options) {})
	head, _, _ := dumped(t, data, func(o *Options) { o.Limit = 5 })
	if strings.Count(head, "baseOffset: ") != 5 || !strings.HasPrefix(batches, head) {
		t.Errorf("with a limit of 5:\n%s", head)
	}
}

// For a log with one bad batch, only that batch is shown.
func TestOnlyDamaged(t *testing.T) {
	data := fixture.ReadFile(t, "kafka-4.4.0/closed/codec-lz4-0/"+logName)
	set := func(o *Options) { o.Format, o.OnlyDamaged = JSON, true }
	if out, _, _ := dumped(t, data, set); out != "" {
		t.Errorf("of a sound log:\n%s", out)
	}
	var position, n int64
	for b := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
		if n++; n == 3 {
			position = b.Position
		}
	}
	data[position+recordbatch.HeaderSize+4] ^= 1
	out, _, _ := dumped(t, data, set)
	if lines := strings.Split(strings.TrimSpace(out), "\n"); len(lines) != 2 ||
		!strings.Contains(lines[0], fmt.Sprintf(`"position":%d,`, position)) || !strings.Contains(lines[1], "batch-crc-mismatch") {
		t.Errorf("%s", out)
	}
}

// render renders all of a log.
func render(t *testing.T, d *logDump, w *renderer, data []byte, emit func(*rendered) bool) {
	t.Helper()
	for chunk, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Chunks() {
		if err != nil {
			t.Fatal(err)
		}
		w.render(d, work{&sharedChunk{chunk: chunk}, 0, len(chunk.Items)}, emit)
		chunk.Release()
	}
}

// The text of a batch that decompresses to far more than its size is written in
// pieces.
func TestTextComesInPieces(t *testing.T) {
	var records []batchtest.Record
	for range 20_000 {
		records = append(records, batchtest.Record{Value: bytes.Repeat([]byte("kafka"), 200)})
	}
	data := batchtest.NewSegment(0, batchtest.NewBatch(0, 1_600_000_000_000, records...).WithCodec(batchtest.Gzip, batchtest.Compression{})).Data
	if len(data) > pieceSize/2 {
		t.Fatalf("the batch has %d bytes", len(data))
	}
	o := DefaultOptions()
	o.PrintData = true
	d := logDump{Options: &o, keyText: StringText, valueText: StringText, headerText: StringText}
	pieces, size := 0, 0
	var w renderer
	emit := func(r *rendered) bool {
		defer r.release()
		if len(r.text) > pieceSize+2000 {
			t.Errorf("a piece of %d bytes", len(r.text))
		}
		size += len(r.text)
		pieces++
		return true
	}
	render(t, &d, &w, data, emit)
	if size < 20_000_000 || pieces < 20 {
		t.Errorf("%d bytes in %d pieces", size, pieces)
	}
	// If nobody wants more, rendering ends with the current piece.
	pieces = 0
	render(t, &d, &w, data, func(r *rendered) bool { emit(r); return false })
	if pieces > 2 {
		t.Errorf("%d pieces that nobody wants", pieces)
	}
}

// failing is a pipe that somebody closes.
type failing struct{ left int }

var errClosed = errors.New("closed")

func (f *failing) Write(p []byte) (int, error) {
	if f.left -= len(p); f.left < 0 {
		return 0, errClosed
	}
	return len(p), nil
}

func TestDumpEnds(t *testing.T) {
	path := filepath.Join(t.TempDir(), logName)
	data := mixed(t)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, workers := range []int{1, 4} {
		o := DefaultOptions()
		o.PrintData, o.Workers = true, workers
		if _, err := Run(t.Context(), storetest.Open(t, path), &recorder{Writer: &failing{left: 300_000}}, &o); !errors.Is(err, errClosed) {
			t.Errorf("%d workers into a closed pipe: %v", workers, err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := Run(ctx, storetest.Open(t, path), &recorder{Writer: &failing{left: 1 << 30}}, &o); !errors.Is(err, context.Canceled) {
			t.Errorf("%d workers after the end of the context: %v", workers, err)
		}
	}
}

// Rendering a batch or a record allocates nothing once the buffers are warm.
func TestRenderingAllocatesNothing(t *testing.T) {
	for name, set := range modes {
		if strings.Contains(name, "hex") {
			continue // only for debugging
		}
		for _, codec := range []string{"none", "zstd", "lz4", "snappy", "gzip"} {
			data := fixture.ReadFile(t, "kafka-4.4.0/closed/codec-"+codec+"-0/"+logName)
			o := DefaultOptions()
			set(&o)
			d := logDump{Options: &o, keyText: StringText, valueText: StringText, headerText: StringText}
			var w renderer
			for chunk, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Chunks() {
				if err != nil {
					t.Fatal(err)
				}
				in := work{&sharedChunk{chunk: chunk}, 0, len(chunk.Items)}
				emit := func(r *rendered) bool { r.release(); return true }
				got := testing.AllocsPerRun(5, func() { w.render(&d, in, emit) })
				// The garbage collector may empty some pools meanwhile.
				if got > float64(len(chunk.Items))/4 {
					t.Errorf("%s, %s: %.0f allocations for %d batches", name, codec, got, len(chunk.Items))
				}
				chunk.Release()
			}
		}
	}
}

func TestRunRefusesOptionsThatContradictEachOther(t *testing.T) {
	for name, change := range map[string]func(*Options){
		"a negative offset":  func(o *Options) { o.FromOffset = -1 },
		"an empty range":     func(o *Options) { o.ToOffset = -1 },
		"an overview":        func(o *Options) { o.Format = Overview },
		"the start of a log": func(o *Options) { o.MaxBytes = 100 },
		"only damage":        func(o *Options) { o.OnlyDamaged = true },
	} {
		o := DefaultOptions()
		o.Tail = 1
		change(&o)
		if _, err := Run(t.Context(), nil, nil, &o); err == nil {
			t.Errorf("the last record of %s was accepted", name)
		}
	}
}
