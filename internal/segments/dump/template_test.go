package dump

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// formatting returns the options for a format string.
func formatting(t testing.TB, format string) *Options {
	t.Helper()
	template, err := ParseTemplate(format)
	if err != nil {
		t.Fatal(err)
	}
	o := DefaultOptions()
	o.Format, o.Template, o.PrintData = Formatted, template, true
	return &o
}

// written writes a partition to a new directory, and returns its path.
func written(t testing.TB, p *batchtest.Partition) string {
	t.Helper()
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// partitionOf returns the partition orders-7 with one segment.
func partitionOf(entries ...batchtest.Entry) *batchtest.Partition {
	return &batchtest.Partition{Topic: "orders", Number: 7, Segments: []*batchtest.Segment{batchtest.NewSegment(0, entries...)}}
}

// dataRecords returns the records of a partition without those of control batches.
func dataRecords(p *batchtest.Partition) (records []batchtest.ContentRecord) {
	for _, s := range p.Segments {
		for b := range s.Layout.All() {
			if !b.Control() {
				records = append(records, b.Records...)
			}
		}
	}
	return records
}

// The expected bytes are those of kcat 1.7.1, except where a row says otherwise.
func TestTokensAndEscapes(t *testing.T) {
	full := batchtest.Record{Key: []byte("k\xff"), Value: []byte("a\x00\n\xc3"), Headers: []batchtest.Header{
		{Key: "a", Value: []byte("1")}, {Key: "null"}, {Key: "empty", Value: []byte{}}, {Key: "cut", Value: []byte("x\x00y")},
	}}
	records := map[string]batchtest.Record{"full": full, "null": {}, "empty": {Key: []byte{}, Value: []byte{}}}
	for _, c := range []struct{ record, format, want string }{
		{"full", "%t[%p]@%o %T", "orders[7]@0 1700000000000"},
		{"full", "%k|%s", "k\xff|a\x00\n\xc3"},
		{"full", "%K %S %R", "2 4 \x00\x00\x00\x04"},
		{"full", "%h", "a=1,null=NULL,empty=,cut=x"},
		{"null", "<%k|%s|%h> %K %S %R", "<||> -1 -1 \xff\xff\xff\xff"},
		{"empty", "<%k|%s|%h> %K %S %R", "<||> 0 0 \x00\x00\x00\x00"},
		{"null", "%%o 100%% %o", "%o 100% 0"},
		{"null", `%o\n\r\t\\\q`, "0\n\r\t\\q"},
		{"null", `\x41 \x041 \101 \65 \0101%o`, "A A e A A0"},
		{"null", `\%o\`, `\0\`},
		{"null", `%o\xz`, "0xz"},                 // kcat drops the x
		{"null", `%o\0\xff\x41B`, "0\x00\xffAB"}, // kcat can't write these
	} {
		dir := written(t, partitionOf(batchtest.NewBatch(0, 1_700_000_000_000, records[c.record])))
		if got := dumpOf(t, formatting(t, c.format), nil, dir).String(); got != c.want {
			t.Errorf("%s of the %s record: %q, want %q", c.format, c.record, got, c.want)
		}
	}
}

func TestUnknownTokenNamesTheValidOnes(t *testing.T) {
	for _, format := range []string{"%v", "%s %", "%5s", "%ū", "%\x00"} {
		_, err := ParseTemplate(format)
		for _, letter := range "oTkKsSRhtp%" {
			if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("%%%c (", letter)) {
				t.Errorf("%q: the error lacks %%%c: %v", format, letter, err)
			}
		}
	}
}

func TestFormatStringFollowsTheOptions(t *testing.T) {
	record := batchtest.Record{Key: []byte("\x00\x00\x00\x07"), Value: []byte("é\x1b[2J\xff"), Headers: []batchtest.Header{{Key: "h\n", Value: []byte("x\x00y")}}}
	dir := written(t, partitionOf(batchtest.NewBatch(0, 1, record)))
	for name, c := range map[string]struct {
		set  func(*Options)
		want string
	}{
		"terminal": {func(o *Options) { o.Terminal = true }, `\x00\x00\x00\x07 é\x1b[2J\xff h\n=x\x00y \x00\x00\x00\x07` + "\n"},
		"hex":      {func(o *Options) { o.ValueFormat = ValueHex }, "00000007 c3a91b5b324aff h\n=780079 \x00\x00\x00\x07\n"},
		"class":    {func(o *Options) { o.KeyText = decoders["integer"] }, "7 é\x1b[2J\xff h\n=x \x00\x00\x00\x07\n"},
	} {
		o := formatting(t, `%k %s %h %R\n`)
		c.set(o)
		if got := dumpOf(t, o, nil, dir).String(); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestTopicNeedsTheNameOfAPartition(t *testing.T) {
	dir := t.TempDir()
	if err := fixture.CopyTo(filepath.Join(dir, logName), "seed/log-demo-0/"+logName); err != nil {
		t.Fatal(err)
	}
	for format, fails := range map[string]bool{"%t": true, "%p": true, "%o": false} {
		if r := dumpOf(t, formatting(t, format), nil, filepath.Join(dir, logName)); (r.failure != nil) != fails || (r.String() == "") != fails {
			t.Errorf("%s: %q, %v", format, r, r.failure)
		}
	}
}

// In any partition, a format string prints each record but the markers, with its exact bytes.
func TestFormatStringPrintsEveryRecord(t *testing.T) {
	for seed := range fixture.Seeds(t, 12) {
		p := batchtest.GeneratePartition(seed, batchtest.Wild(), 3)
		var want strings.Builder
		for _, r := range dataRecords(p) {
			fmt.Fprintf(&want, "%d %d %s %s\n", r.Offset, r.Timestamp, r.Key, r.Value)
		}
		o := formatting(t, `%o %T %k %s\n`)
		o.Workers, o.Uncommitted = 3, true
		if got := dumpOf(t, o, nil, written(t, p)).String(); got != want.String() {
			t.Errorf("seed %d: %d bytes differ from the expected %d", seed, len(got), want.Len())
		}
	}
}

// A format string with only values takes a short cut, which must not change what is selected.
func TestOnlyValuesEqualsTheGeneralCase(t *testing.T) {
	for seed := range fixture.Seeds(t, 4) {
		p := batchtest.GeneratePartition(seed, batchtest.Transactional(), 2)
		dir, records := written(t, p), dataRecords(p)
		middle := records[len(records)/2]
		for name, set := range map[string]func(*Options){
			"all":       func(*Options) {},
			"from":      func(o *Options) { o.FromOffset = middle.Offset },
			"to":        func(o *Options) { o.ToOffset = middle.Offset },
			"time":      func(o *Options) { o.FromTime = middle.Timestamp },
			"limit":     func(o *Options) { o.Limit = 13 },
			"tail":      func(o *Options) { o.Tail = 13 },
			"key":       func(o *Options) { o.Key = patternOf("[a-c]") },
			"committed": func(o *Options) { o.Committed = true },
			"hex":       func(o *Options) { o.ValueFormat = ValueHex },
		} {
			printed := func(format string) string {
				o := formatting(t, format)
				set(o)
				return dumpOf(t, o, nil, dir).String()
			}
			const mark = "<record>"
			for _, after := range []string{"", `\n`, " %o"} {
				if got, want := printed("%s"+after), strings.ReplaceAll(printed(mark+"%s"+after), mark, ""); got != want {
					t.Errorf("seed %d, %s, %%s%s: %d bytes, want %d", seed, name, after, len(got), len(want))
				}
			}
		}
	}
}

func TestFormatStringThatEndsInAPartitionOrAnEscape(t *testing.T) {
	dir := sample(t, nil)
	for format, want := range map[string]string{"%o%p": "40", `%o\97`: "4a", `%o\-`: "4-"} {
		if got := dumpIn(t, dir, "4.log", format+" limit=1").String(); got != want {
			t.Errorf("%s: got %q, want %q", format, got, want)
		}
	}
}
