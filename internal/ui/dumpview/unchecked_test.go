package dumpview

import (
	"bytes"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/segments/dump/pattern"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// recordFormat is a format of dump in which each record has one line.
type recordFormat struct {
	name   string
	format dump.Format
	offset *regexp.Regexp // matches the lines of records
	mark   *regexp.Regexp // nil if the format has no mark
}

var recordFormats = []recordFormat{
	{"text", dump.Text, regexp.MustCompile(`^\| offset: (\d+)`), nil},
	{"format string", dump.Formatted, regexp.MustCompile(`^(\d+)`), nil},
	{"table", dump.Table, regexp.MustCompile(`^ *(\d+)\?? `), regexp.MustCompile(`^\d+\? `)},
	{"JSON", dump.JSON, regexp.MustCompile(`^\{"type":"(?:record|control)".*?"offset":(\d+)`), regexp.MustCompile(`,"checked":false}$`)},
}

// printed is what a dump has written.
type printed struct {
	stdout    string
	announced int // records
	offsets   offsets.Spans
}

var warning = regexp.MustCompile(`warning: ([\d,]+) printed records? \((?:among )?offsets? ([^)]+)\) may be wrong`)

func number(t *testing.T, s string) int64 {
	t.Helper()
	n, err := strconv.ParseInt(strings.ReplaceAll(s, ",", ""), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// dumpQuietly dumps a log dir with --quiet, which must not hide the warnings.
func dumpQuietly(t *testing.T, dir string, o dump.Options) (result printed) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	p := ui.New(&stdout, &stderr, ui.Options{Color: ui.Never, Quiet: true})
	s := storetest.Open(t, dir)
	o.Rows = NewRecordTable(p, s)
	files, err := dump.Run(t.Context(), s, p, &o)
	if err != nil {
		t.Fatal(err)
	}
	WarnUnchecked(p, o.Format, files)
	p.Flush()
	result.stdout = stdout.String()
	for _, m := range warning.FindAllStringSubmatch(stderr.String(), -1) {
		result.announced += int(number(t, m[1]))
		for span := range strings.SplitSeq(m[2], ", ") {
			ends := strings.Split(span, "-")
			result.offsets.Add(offsets.Span{First: number(t, ends[0]), Last: number(t, ends[len(ends)-1])})
		}
	}
	return result
}

func optionsWith(t *testing.T, format dump.Format, template string) dump.Options {
	t.Helper()
	o := dump.DefaultOptions()
	o.Format = format
	o.PrintData = true
	o.HasFromOffset = true // leaves out the indexes
	o.Uncommitted = true   // damage can make the outcome of an intact record unknown, and an export would then gain it
	if format == dump.Formatted {
		var err error
		if o.Template, err = dump.ParseTemplate(template); err != nil {
			t.Fatal(err)
		}
	}
	return o
}

// abortedMark matches what a dump says about the transaction of a record.
var abortedMark = regexp.MustCompile(`,"aborted":\w+| aborted: unknown|\((aborted|maybe aborted|not yet committed)\)`)

// recordsOf returns the lines of the records, without the padding of a table, the path and the outcome.
func (f *recordFormat) recordsOf(p printed) (lines []string) {
	for line := range strings.Lines(p.stdout) {
		if _, afterFile, ok := strings.Cut(line, `.log",`); ok && f.offset.MatchString(line) {
			line = `{"type":"record",` + afterFile
		}
		line = abortedMark.ReplaceAllString(line, "")
		if f.offset.MatchString(line) {
			lines = append(lines, strings.Join(strings.Fields(line), " "))
		}
	}
	return lines
}

// alter changes a byte in some batches of each log. No checksum covers a base offset, so a change there is only tried
// where the neighbouring batches can show it: in a log without gaps, and not in its last batch.
func alter(random *rand.Rand, p *batchtest.Partition, hasGaps bool) {
	const offsetBytes = 8
	for _, s := range p.Segments {
		for range 1 + random.IntN(2) {
			i := random.IntN(len(s.Layout.Batches))
			b := &s.Layout.Batches[i]
			position := offsetBytes + random.IntN(b.Size-offsetBytes)
			if canShowOffset := !hasGaps && i+1 < len(s.Layout.Batches); canShowOffset && random.IntN(4) == 0 {
				position = random.IntN(offsetBytes)
			}
			s.Data[int(b.Position)+position] ^= 1 << random.IntN(8)
		}
	}
}

// written writes the files of a partition, and returns their log dir.
func written(t *testing.T, p *batchtest.Partition) string {
	t.Helper()
	dir := t.TempDir()
	if err := (&batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Clean: true}).Write(dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// In every format and with any selection, a printed record either equals the original, or is announced and, if the
// format allows that, marked. With --skip-damaged, all others remain.
func TestAlteredRecordNeverLooksIntact(t *testing.T) {
	profiles := []func() batchtest.Profile{batchtest.Plain, batchtest.Legacy, batchtest.Compressed, batchtest.Transactional, batchtest.Compacted}
	selections := []func(*dump.Options){
		func(o *dump.Options) { o.Tail = 30 },
		func(o *dump.Options) { o.Value, _ = pattern.Compile("[0-4]") },
		func(o *dump.Options) { o.FromOffset = 15 },
		func(o *dump.Options) { o.Committed = true },
	}
	alteredRecords := 0
	for seed := range fixture.Seeds(t, 10) {
		profile := profiles[seed%uint64(len(profiles))]()
		profile.Batches, profile.MaxValue, profile.Huge = 10, 20, 0
		partition := batchtest.GeneratePartition(seed, profile, 2)
		intact := written(t, partition)
		alter(rand.New(rand.NewPCG(seed, 1)), partition, profile.Compacted)
		damaged := written(t, partition)
		for _, f := range recordFormats {
			all := optionsWith(t, f.format, `%o %T %k %s %h\n`)
			all.ValueFormat = dump.ValueHex
			original := dumpQuietly(t, intact, all)
			if original.announced > 0 || len(f.recordsOf(original)) == 0 {
				t.Fatalf("seed %d, %s: an intact log gives %+v", seed, f.name, original)
			}
			selected := all
			selections[seed%uint64(len(selections))](&selected)
			for _, o := range []dump.Options{all, selected} {
				alteredRecords += f.check(t, seed, f.recordsOf(original), damaged, o)
			}
		}
		// A format string with nothing but the value has a fast path of its own.
		values := dumpQuietly(t, damaged, optionsWith(t, dump.Formatted, `%s\n`))
		if want := dumpQuietly(t, damaged, optionsWith(t, dump.Formatted, `%o\n`)); values.announced != want.announced {
			t.Errorf("seed %d: %d values are announced, want %d", seed, values.announced, want.announced)
		}
	}
	if alteredRecords == 0 {
		t.Error("no altered record was printed, so the test shows nothing")
	}
}

// check dumps a damaged log dir with and without --skip-damaged, and returns how many altered records were printed.
func (f *recordFormat) check(t *testing.T, seed uint64, original []string, dir string, o dump.Options) (altered int) {
	t.Helper()
	got := dumpQuietly(t, dir, o)
	lines := f.recordsOf(got)
	marked := 0
	for _, line := range lines {
		isMarked := f.mark != nil && f.mark.MatchString(line)
		if isMarked {
			marked++
		}
		if slices.Contains(original, line) {
			continue
		}
		altered++
		offset := number(t, f.offset.FindStringSubmatch(line)[1])
		if !got.offsets.Touches(offsets.Span{First: offset, Last: offset}) || f.mark != nil && !isMarked {
			t.Errorf("seed %d, %s: this record looks intact, with a warning about %v: %.200s", seed, f.name, got.offsets, line)
		}
	}
	if got.announced < altered || f.mark != nil && got.announced != marked {
		t.Errorf("seed %d, %s: %d records are announced, %d marked and %d altered", seed, f.name, got.announced, marked, altered)
	}

	o.SkipDamaged = true
	skipping := dumpQuietly(t, dir, o)
	kept := f.recordsOf(skipping)
	isAltered := func(line string) bool { return !slices.Contains(original, line) }
	if skipping.announced > 0 || slices.ContainsFunc(kept, isAltered) {
		t.Errorf("seed %d, %s: --skip-damaged prints records that may be wrong", seed, f.name)
	}
	switch {
	case o.Tail == 0 && len(kept) != len(lines)-got.announced:
		t.Errorf("seed %d, %s: --skip-damaged keeps %d of %d records, of which %d were announced", seed, f.name, len(kept), len(lines), got.announced)
	case o.Tail > 0 && f.format == dump.Formatted: // earlier records take the places of those that are left out
		wanted := int(o.Tail)
		o.Tail = 0
		whole := f.recordsOf(dumpQuietly(t, dir, o))
		if !slices.Equal(kept, whole[max(0, len(whole)-wanted):]) {
			t.Errorf("seed %d: with --skip-damaged, --tail gives %d records that aren't the last ones", seed, len(kept))
		}
	}
	return altered
}
