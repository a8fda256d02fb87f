package dump

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/secret"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump/pattern"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// optionsOf returns the options for space-separated settings, such as "json data limit=2". A
// word with a percent sign is a format string.
func optionsOf(t testing.TB, settings string) *Options {
	o := DefaultOptions()
	o.redactedText = redactedText(secret.Key{})
	formats := map[string]Format{"json": JSON, "kcat": Envelope, "hex": Hex, "table": Overview}
	valueFormats := map[string]ValueFormat{"as-hex": ValueHex, "as-utf8": ValueUTF8, "as-base64": ValueBase64, "redacted": ValueRedacted}
	switches := map[string]*bool{
		"data": &o.PrintData, "deep": &o.Deep, "terminal": &o.Terminal, "no-metadata": &o.SkipRecordMetadata,
		"verify-index": &o.VerifyIndexOnly, "index-sanity": &o.IndexSanityCheck, "only-damaged": &o.OnlyDamaged,
		"auto": &o.DecodeAuto, "use-schemas": &o.UseSchemas, "undecodable": &o.OnlyUndecodable, "committed": &o.Committed,
		"uncommitted": &o.Uncommitted, "skip-damaged": &o.SkipDamaged, "search-decoded": &o.SearchDecoded,
	}
	numbers := map[string]*int64{
		"from": &o.FromOffset, "to": &o.ToOffset, "since": &o.FromTime, "until": &o.ToTime,
		"limit": &o.Limit, "tail": &o.Tail, "max-bytes": &o.MaxBytes,
	}
	patterns := map[string]**pattern.Pattern{"key": &o.Key, "value": &o.Value, "grep": &o.Grep}
	for word := range strings.FieldsSeq(settings) {
		var err error
		switch name, value, _ := strings.Cut(word, "="); {
		case IsTemplate(word):
			o.Format = Formatted
			o.PrintData = true
			o.Template, err = ParseTemplate(word)
		case formats[name] != Text:
			o.Format = formats[name]
		case valueFormats[name] != ValueDecoded:
			o.ValueFormat = valueFormats[name]
		case switches[name] != nil:
			*switches[name] = true
		case numbers[name] != nil:
			*numbers[name], err = strconv.ParseInt(value, 10, 64)
		case patterns[name] != nil:
			*patterns[name], err = pattern.Compile(value)
		case name == "header":
			var header Header
			header, err = ParseHeader(value)
			o.Headers = append(o.Headers, header)
		case name == "ignore-case":
			err = o.IgnoreCase()
		case name == "class":
			o.ValueText, err = DecoderByName(value)
		case name == "key-class":
			o.KeyText, err = DecoderByName(value)
		case name == "decode":
			o.Decode = topics.ForDirectory(value + "-0")
		default:
			t.Fatalf("unknown setting %q", word)
		}
		must(t, err)
	}
	return &o
}

func patternOf(expression string) *pattern.Pattern {
	p, err := pattern.Compile(expression)
	if err != nil {
		panic(err)
	}
	return p
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// batchBytes is the size of a batch from batchAt.
const batchBytes = 70

// batchAt returns a batch with one record, whose timestamp is ten times its offset.
func batchAt(offset int64) batchtest.Batch {
	return batchtest.NewBatch(offset, 10*offset, batchtest.KV("k", "v"))
}

func inTransaction(b batchtest.Batch) batchtest.Batch {
	return b.WithProducer(1, 0, 0).WithAttributes(batchtest.AttrTransactional)
}

func withWrongChecksum(b batchtest.Batch) batchtest.Batch {
	b.CRC = new(uint32(1))
	return b
}

func wrapperOf(messages ...batchtest.Message) batchtest.Wrapper {
	return batchtest.NewWrapper(1, batchtest.Snappy, batchtest.Compression{}, messages...)
}

func messageAt(offset int64) batchtest.Message {
	return batchtest.V1(offset, 10*offset, nil, []byte("v"))
}

func logOf(entries ...batchtest.Entry) []byte { return batchtest.NewSegment(0, entries...).Data }

// changes replace files, by their paths from the partition t-0. The names of segment files are
// shortened like "4.index", and nil removes a file.
type changes map[string][]byte

const (
	cleanShutdown = "../.kafka_cleanshutdown"
	logStarts     = "../log-start-offset-checkpoint"
	leadingZeros  = "0000000000000000000"
)

// sample writes a log dir after a clean shutdown, and returns its partition t-0. That has the
// segments 0 and 4, of four batches each. Offset 2 is aborted by the marker at offset 3.
func sample(t *testing.T, changed changes) string {
	p := &batchtest.Partition{Topic: "t", IndexInterval: 1, Segments: []*batchtest.Segment{
		batchtest.NewSegment(0, batchAt(0), batchAt(1), inTransaction(batchAt(2)), batchtest.Marker(3, 30, 1, 0, false, 0)),
		batchtest.NewSegment(4, batchAt(4), batchAt(5), batchAt(6), batchAt(7)),
	}}
	root := t.TempDir()
	must(t, (&batchtest.LogDir{Partitions: []*batchtest.Partition{p}, ClusterID: "sample", Clean: true}).Write(root))
	dir := filepath.Join(root, p.Dir())
	for name, content := range changed {
		if path := fileIn(dir, name); content == nil {
			must(t, os.Remove(path))
		} else {
			must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)))
		}
	}
	return dir
}

func fileIn(dir, name string) string {
	parent, base := filepath.Split(name)
	if base[0] >= '0' && base[0] <= '9' {
		base = leadingZeros + base
	}
	return filepath.Join(dir, parent, base)
}

// dumpIn dumps space-separated paths from a partition.
func dumpIn(t *testing.T, dir, names, settings string) *recorder {
	t.Helper()
	var paths []string
	for name := range strings.FieldsSeq(names) {
		paths = append(paths, fileIn(dir, name))
	}
	return dumpOf(t, optionsOf(t, settings), nil, paths...)
}

func dumpLog(t *testing.T, log []byte, settings string) *recorder {
	t.Helper()
	dir := t.TempDir()
	must(t, os.WriteFile(fileIn(dir, "0.log"), log, 0o600))
	return dumpIn(t, dir, "0.log", settings)
}

// counts says how often each text must be in the data, the messages and the errors of a dump.
type counts map[string]int

// expect checks the counts. A dump that failed has the text "failed:", which is unexpected
// unless the counts have it.
func (r *recorder) expect(t *testing.T, situation string, want counts) {
	t.Helper()
	all := r.String() + string(r.messages)
	if r.failure != nil {
		all += "failed: " + r.failure.Error()
	}
	expected := counts{"failed:": 0}
	maps.Copy(expected, want)
	for text, n := range expected {
		if got := strings.Count(all, text); got != n {
			t.Errorf("%s: %q appears %d times, want %d, in:\n%.1500s", situation, text, got, n, all)
		}
	}
}

// logCases are dumps of single logs.
type logCases []struct {
	name     string
	log      []byte
	settings string
	want     counts
}

func (cases logCases) run(t *testing.T) {
	t.Helper()
	for _, c := range cases {
		dumpLog(t, c.log, c.settings).expect(t, c.name, c.want)
	}
}

// sampleCases are dumps of paths in the sample.
type sampleCases []struct {
	name            string
	changed         changes
	paths, settings string
	want            counts
}

func (cases sampleCases) run(t *testing.T) {
	t.Helper()
	for _, c := range cases {
		dumpIn(t, sample(t, c.changed), c.paths, c.settings).expect(t, c.name, c.want)
	}
}
