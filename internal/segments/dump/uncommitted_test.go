package dump

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// exported returns the payloads of dump -J. One with "aborted":null ends with "?", and an aborted one with "-".
func exported(t *testing.T, settings string, paths ...string) (payloads []string, counts Transactions) {
	t.Helper()
	r := dumpOf(t, optionsOf(t, "kcat "+settings), nil, paths...)
	for line := range strings.Lines(r.String()) {
		var e struct {
			Payload string
			Aborted json.RawMessage
		}
		must(t, json.Unmarshal([]byte(line), &e))
		marks := map[string]string{"null": "?", "true": "-"}
		payloads = append(payloads, e.Payload+marks[string(e.Aborted)])
	}
	return payloads, TransactionsIn(r.summaries)
}

// drawnPartition writes a partition outside a log dir. The value of each record is its offset.
func drawnPartition(t *testing.T, drawing string) (dir string) {
	t.Helper()
	segments := notation.Parse(drawing).Encode(func(b notation.Batch) batchtest.Batch {
		return b.Build(1000, batchtest.KV("k", fmt.Sprint(b.Offset)))
	})
	dir, err := (&batchtest.Partition{Topic: "t", Segments: segments}).Write(t.TempDir())
	must(t, err)
	return dir
}

// placeInLogDir makes a log dir of the directory around a partition.
func placeInLogDir(t *testing.T, partition string) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(partition, "..", "recovery-point-offset-checkpoint"), []byte("0\n1\nt 0 0\n"), 0o600))
}

func TestEachFormatOmitsOrMarksUncommittedRecords(t *testing.T) {
	const aborted, undecided = `"aborted":true`, `"aborted":null`
	dir := drawnPartition(t, "A-bC")
	placeInLogDir(t, dir)
	both := Transactions{Aborted: 1, Open: 1}
	for _, c := range []struct {
		settings string
		want     counts
		counted  Transactions
	}{
		{"kcat", counts{`"offset"`: 1, "aborted": 0}, both},
		{"kcat uncommitted", counts{`"offset"`: 3, aborted: 1, undecided: 1}, both},
		{"kcat committed", counts{`"offset"`: 1, "aborted": 0}, Transactions{}},
		{"<%o>", counts{"<": 1, "<2>": 1}, both},
		{"<%o> uncommitted", counts{"<": 3}, both},
		{"%s;", counts{";": 1, "2;": 1}, both},
		{"%s; uncommitted", counts{"0;2;3;": 1}, both},
		{"%s; value=0", counts{";": 0, "only records of aborted or open transactions match": 1, "no record matches": 0}, Transactions{Aborted: 1}},
		{"%s; value=9", counts{"no record matches": 1}, Transactions{}},
		{"json key=k", counts{`"type":"record"`: 3, aborted: 1, undecided: 1}, both},
		{"json tail=1", counts{`"type":"record"`: 1, undecided: 1}, Transactions{Open: 1}},
		{"json data uncommitted", counts{aborted: 1, undecided: 1}, both},
		{"json data", counts{`"type":"record"`: 3, "aborted": 0}, Transactions{}},
		{"data to=1", counts{"payload: 0\n": 1, "ABORT": 1}, Transactions{Aborted: 1}},
		{"data", counts{"payload: ": 3}, Transactions{}},
	} {
		r := dumpIn(t, dir, ".", c.settings)
		r.expect(t, c.settings, c.want)
		if got := TransactionsIn(r.summaries); got != c.counted {
			t.Errorf("%s: counted %+v, want %+v", c.settings, got, c.counted)
		}
	}
}

func TestAnExportOmitsAbortedAndOpenTransactions(t *testing.T) {
	const epochs = "leader-epoch-checkpoint"
	remove := func(names ...string) func(string) {
		return func(dir string) {
			for _, name := range names {
				must(t, os.Remove(filepath.Join(dir, name)))
			}
		}
	}
	rename := func(dir string) { must(t, os.Rename(fileIn(dir, "0.log"), filepath.Join(dir, "copy.log"))) }
	damageEnd := func(dir string) {
		log, err := os.ReadFile(fileIn(dir, "0.log"))
		must(t, err)
		log[len(log)-2] ^= 1
		must(t, os.WriteFile(fileIn(dir, "0.log"), log, 0o600))
	}
	purge := func(dir string) { must(t, os.WriteFile(fileIn(dir, logStarts), []byte("0\n1\nt 0 4\n"), 0o600)) }
	preallocate := func(dir string) { must(t, os.Truncate(fileIn(dir, "0.index"), 800)) }
	addCheckpoint := func(dir string) { placeInLogDir(t, dir) }
	lastSnapshot := batchtest.FileName(4, ".snapshot")
	second := []string{batchtest.FileName(3, ".snapshot")} // the files that came with the segment at offset 2
	for _, extension := range []string{".log", ".index", ".timeindex", ".snapshot"} {
		second = append(second, batchtest.FileName(2, extension))
	}
	for _, c := range []struct {
		name, drawing  string
		change         func(dir string)
		path, settings string
		want           string
		counts         Transactions
	}{
		{"two producers", "AB'|-+'c", nil, ".", "", "1 4", Transactions{Aborted: 1}},
		{"a hanging transaction", "AB'+'c", addCheckpoint, ".", "", "1 3", Transactions{Open: 1}},
		{"the marker is in the next file", "AB'|-+'c", nil, "0.log", "", "1", Transactions{Aborted: 1}},
		{"only selected records count", "AB-c", nil, ".", "grep=1|3", "3", Transactions{Aborted: 1}},
		{"a limit", "A-bcD-", nil, ".", "limit=1", "2", Transactions{Aborted: 1}},
		{"the tail", "aB-cD-", nil, ".", "tail=1", "3", Transactions{Aborted: 1}},
		{"everything", "A-bC", nil, ".", "uncommitted", "0- 2 3?", Transactions{Aborted: 1, Unknown: 1}},
		{"as a consumer", "aBc", nil, ".", "committed", "0", Transactions{}},
		{"logs that were copied into a log dir", "A-bC", func(dir string) { addCheckpoint(dir); remove(epochs)(dir) }, ".", "", "2 3?", Transactions{Aborted: 1, Unknown: 1}},
		{"a copy of the first segment", "aB|+", remove(second...), ".", "", "0 1?", Transactions{Unknown: 1}},
		{"the same with the next index", "aB|+", remove(second[:2]...), ".", "", "0 1?", Transactions{Unknown: 1}},
		{"the same with the snapshot of the roll", "aB|+", remove(second[:4]...), ".", "", "0 1?", Transactions{Unknown: 1}},
		{"a copy from a stopped broker", "abcD", nil, ".", "", "0 1 2 3?", Transactions{Unknown: 1}},
		{"a copy from a running broker", "abcD", func(dir string) { preallocate(dir); remove(lastSnapshot)(dir) }, ".", "", "0 1 2 3?", Transactions{Unknown: 1}},
		{"in its log dir", "abcD", func(dir string) { addCheckpoint(dir); remove(lastSnapshot)(dir) }, ".", "", "0 1 2", Transactions{Open: 1}},
		{"a renamed log", "A-B+C|+", rename, "copy.log", "", "2 4?", Transactions{Aborted: 1, Unknown: 1}},
		{"the last segment is gone", "aB|c+", func(dir string) { addCheckpoint(dir); remove(batchtest.FileName(2, ".log"))(dir) }, ".", "", "0 1?", Transactions{Unknown: 1}},
		{"the last marker is damaged", "abC+", func(dir string) { addCheckpoint(dir); damageEnd(dir); remove(lastSnapshot)(dir) }, ".", "", "0 1 2?", Transactions{Unknown: 1}},
		{"a damaged batch", "abcD", damageEnd, ".", "to=2", "0 1 2", Transactions{}},
		{"deleted records", "A-B+", purge, ".", "", "2", Transactions{Aborted: 1}},
	} {
		dir := drawnPartition(t, c.drawing)
		if c.change != nil {
			c.change(dir)
		}
		if got, counts := exported(t, c.settings, fileIn(dir, c.path)); strings.Join(got, " ") != c.want || counts != c.counts {
			t.Errorf("%s: got %v with %+v, want %s with %+v", c.name, got, counts, c.want, c.counts)
		}
	}
}

func TestNamedCompressedLogsShareTheirMarkers(t *testing.T) {
	for names, want := range map[string]string{
		"0.log.gz 1.log.gz 3.log.gz":       "2 4?",
		"3.log.gz 1.log.gz 0.log.gz":       "4? 2",
		"0.log.gz 1.log.gz 3.log":          "2 4?",
		"0.log.gz 0.log.gz 1.log.gz":       "2?",
		"0.log.gz":                         "0?",
		"0.log.gz 3.log.gz":                "0? 4?", // the commit at offset 3 belongs to a later transaction
		"0.log.gz 1.log.gz 1.log 3.log.gz": "0? 2? 2 4?",
	} {
		dir := drawnPartition(t, "A|-B|+C")
		var paths []string
		for name := range strings.FieldsSeq(names) {
			plain, isCompressed := strings.CutSuffix(name, ".gz")
			path := fileIn(dir, plain)
			if isCompressed {
				path = compress(t, path)
			}
			paths = append(paths, path)
		}
		if got, _ := exported(t, "", paths...); strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", names, got, want)
		}
	}
}

// compress writes a compressed copy next to a file, and returns its path.
func compress(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, err = w.Write(data)
	must(t, errors.Join(err, w.Close()))
	must(t, os.WriteFile(path+".gz", compressed.Bytes(), 0o600))
	return path + ".gz"
}

func TestAnExportOfDamageHasAbortedRecords(t *testing.T) {
	aborted := inTransaction(batchAt(0))
	abort := batchtest.Marker(1, 0, 1, 0, false, 0)
	logCases{
		{"an export", logOf(withWrongChecksum(aborted), abort), "kcat", counts{`"aborted":null,"checked":false`: 1}},
		{"only damage", logOf(withWrongChecksum(aborted), abort), "kcat only-damaged", counts{`"offset":0`: 1, `"aborted":null`: 1}},
	}.run(t)
}

// Without damage, every selection has exactly its committed records. With any damage, an export still has each committed
// record that is readable, and no other record without a mark. A format string has the same records.
func TestAnExportOfAnyHistory(t *testing.T) {
	for seed := range fixture.Seeds(t, 150) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 33))
			h, dir := newHistory(random), filepath.Join(chaos.TempDir(t), "t-0")
			h.IndexInterval = 1
			files, damage := h.Build(), ""
			if random.IntN(2) == 0 {
				damage = h.damage(random, files, random.IntN(len(h.Segments)))
			}
			lacks := []string{"nothing", ".txnindex", ".index"}[random.IntN(3)]
			maps.DeleteFunc(files, func(name string, _ []byte) bool { return filepath.Ext(name) == lacks })
			must(t, os.Mkdir(dir, 0o700))
			placeInLogDir(t, dir)
			for name, data := range files {
				must(t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
			}
			t.Log(damage, "without", lacks)

			logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
			slices.Reverse(logs)
			from := random.Int64N(h.NextOffset())
			span := fmt.Sprintf("from=%d to=%d", from, from+random.Int64N(10))
			check := func(settings string, paths ...string) (committed []string) {
				all := strings.Fields(dumpOf(t, optionsOf(t, settings+` %s\n uncommitted skip-damaged`), nil, paths...).String())
				got, counts := exported(t, settings+" skip-damaged", paths...)
				values := dumpOf(t, optionsOf(t, settings+` %s\n skip-damaged`), nil, paths...)
				if want := strings.ReplaceAll(strings.Join(got, " "), "?", ""); strings.Join(strings.Fields(values.String()), " ") != want {
					t.Errorf("%q: a format string has %q, and -J %s", settings, values, want)
				}
				committed = slices.DeleteFunc(slices.Clone(all), func(value string) bool { return !h.committed[value] })
				isCertain := func(value string) bool { _, err := strconv.Atoi(value); return err == nil }
				isInvented := func(value string) bool { return isCertain(value) && !h.committed[value] }
				isMissing := func(value string) bool { return !slices.Contains(got, value) && !slices.Contains(got, value+"?") }
				if slices.ContainsFunc(got, isInvented) || slices.ContainsFunc(committed, isMissing) || damage == "" && !slices.Equal(got, committed) {
					t.Errorf("%q of %d paths: got %v, want %v", settings, len(paths), got, committed)
				}
				if omitted := len(all) - len(got); counts.Uncommitted() != int64(omitted) {
					t.Errorf("%q: %+v for %d omitted records", settings, counts, omitted)
				}
				return committed
			}
			committed := check("", dir)
			check("", logs...)
			check(span, dir)
			n := 1 + random.IntN(12)
			if got, _ := exported(t, fmt.Sprint("tail=", n), dir); damage == "" && !slices.Equal(got, committed[max(0, len(committed)-n):]) {
				t.Errorf("the last %d of %v are %v", n, committed, got)
			}
		})
	}
}

func TestAnExportOnlyReadsAheadToTheMarkers(t *testing.T) {
	const segments, each = 10, 400
	write := func(isTransactional bool) (dir string, size int64) {
		p := &batchtest.Partition{Topic: "t"}
		for offset := range int64(segments * each) {
			if offset%each == 0 {
				p.Segments = append(p.Segments, batchtest.NewSegment(offset))
			}
			b := batchtest.NewBatch(offset, 1000, batchtest.KV("k", strings.Repeat("v", 1000)))
			if isTransactional && offset%4 == 3 {
				b = batchtest.Marker(offset, 1000, 1, 0, offset%8 == 3, 0)
			} else if isTransactional {
				b = b.WithProducer(1, 0, int32(offset-offset/4)).WithAttributes(batchtest.AttrTransactional)
			}
			p.Segments[len(p.Segments)-1].Add(b)
		}
		dir, err := p.Write(t.TempDir())
		must(t, err)
		return dir, int64(segments * len(p.Segments[0].Data))
	}
	dir, size := write(true)
	for _, settings := range []string{"tail=10", "from=2000 to=2010", "to=10"} {
		if read := dumpIn(t, dir, ".", "kcat "+settings).read; read > size/3 {
			t.Errorf("%s reads %d of %d bytes", settings, read, size)
		}
	}
	for _, format := range []string{"kcat", "%o", "json", "data"} {
		if read := dumpIn(t, dir, ".", format+" grep=absent").read; read > size+size/100 {
			t.Errorf("%s: a search without matches reads %d bytes of a log with %d", format, read, size)
		}
	}
	dir, size = write(false)
	if read := dumpIn(t, dir, ".", "kcat").read; read > size+size/100 {
		t.Errorf("an export without transactions reads %d bytes of a log with %d", read, size)
	}
}

// The lookahead begins at the first match, so several workers must ask in the order of the log.
func TestASearchHasTheSameOutcomesWithAnyNumberOfWorkers(t *testing.T) {
	segment := batchtest.NewSegment(0)
	var want []string
	for offset := int64(0); len(segment.Data) < 2*smallLog; offset += 2 {
		value, commits := strings.Repeat("v", 4000), offset%6 != 0
		if offset%50 == 0 && offset > 0 {
			value = fmt.Sprint("match", offset)
			if commits {
				want = append(want, value)
			}
		}
		batch := batchtest.NewBatch(offset, 0, batchtest.KV("k", value)).WithProducer(1, 0, int32(offset/2))
		segment.Add(batch.WithAttributes(batchtest.AttrTransactional), batchtest.Marker(offset+1, 0, 1, 0, commits, 0))
	}
	dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment}}).Write(t.TempDir())
	must(t, err)
	for _, workers := range []int{1, 2, 8} {
		o := optionsOf(t, `%s\n value=match`)
		o.Workers = workers
		if got := strings.Fields(dumpOf(t, o, nil, dir).String()); !slices.Equal(got, want) {
			t.Errorf("%d workers: got %v, want %v", workers, got, want)
		}
	}
}

// Compaction keeps the last batch of a producer even if none of its records is left.
func TestAnExportDoesNotReadAheadForAnEmptyBatch(t *testing.T) {
	log := logOf(inTransaction(batchtest.EmptyBatch(0, 0, 0)), batchAt(1))
	if read, without := dumpLog(t, log, "kcat").read, dumpLog(t, log, "json data").read; read != without {
		t.Errorf("the export reads %d bytes instead of %d", read, without)
	}
}
