package lookup

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// batchBytes is the size of each batch that timed writes.
const batchBytes = 70

// files replaces files of a partition. Names of segment files are shortened like "4.index", and
// nil removes a file.
type files map[string][]byte

// twoSegments writes a log dir after a clean shutdown, and returns its partition. That has the
// segments 0 and 4 with four records each. Offset n has the timestamp 10 n, and every batch
// but the first of a segment has index entries.
func twoSegments(t *testing.T, changed files) string {
	p := timed([]int64{0, 10, 20, 30}, []int64{40, 50, 60, 70})
	p.IndexInterval = 1
	root := t.TempDir()
	must(t, (&batchtest.LogDir{Partitions: []*batchtest.Partition{p}, Clean: true}).Write(root))
	dir := filepath.Join(root, p.Dir())
	for name, content := range changed {
		if content == nil {
			must(t, os.Remove(fileIn(dir, name)))
		} else {
			must(t, os.WriteFile(fileIn(dir, name), content, 0o600))
		}
	}
	return dir
}

func fileIn(dir, name string) string {
	if strings.IndexByte(name, '.') == 1 {
		name = strings.Repeat("0", 19) + name
	}
	return filepath.Join(dir, name)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func find(t *testing.T, path string, target Target, o Options) (*Partition, *Result) {
	t.Helper()
	s := storetest.Open(t, path)
	p, r, err := At(t.Context(), s, Sources(s)[0], target, o)
	must(t, err)
	return p, r
}

func byTime(timestamp int64) Target { return Target{ByTime: true, Timestamp: timestamp} }

// offsetEntries encodes pairs of a relative offset and the number of a batch.
func offsetEntries(pairs ...int64) (encoded []byte) {
	for pair := range slices.Chunk(pairs, 2) {
		encoded = batchtest.AppendIndex(encoded, 0, batchtest.IndexEntry{Offset: pair[0], Position: pair[1] * batchBytes})
	}
	return encoded
}

// timeEntries encodes pairs of a timestamp and a relative offset.
func timeEntries(pairs ...int64) (encoded []byte) {
	for pair := range slices.Chunk(pairs, 2) {
		encoded = batchtest.AppendTimeIndex(encoded, 0, batchtest.TimeEntry{Timestamp: pair[0], Offset: pair[1]})
	}
	return encoded
}

func logOf(entries ...batchtest.Entry) []byte { return batchtest.NewSegment(0, entries...).Data }

func batchAt(offset int64) batchtest.Batch {
	return batchtest.NewBatch(offset, 10*offset, batchtest.KV("k", "v"))
}

func codesOf(r *Result) string {
	var codes []string
	for _, f := range r.Findings {
		codes = append(codes, string(f.Code))
	}
	return strings.Join(codes, " ")
}

func TestHowAnOffsetIndexIsUsed(t *testing.T) {
	for _, c := range []struct {
		name       string
		index      []byte
		state      IndexState
		startBatch int64
		reported   bool
	}{
		{"a valid index", offsetEntries(1, 1, 2, 2, 3, 3), IndexUsed, 2, false},
		{"the first entry", offsetEntries(1, 1), IndexUsed, 1, false},
		{"only later entries", offsetEntries(3, 3), IndexUsed, 0, false},
		{"no entries", []byte{}, IndexEmpty, 0, false},
		{"only zeros", make([]byte, 80), IndexEmpty, 0, true},
		{"no file", nil, IndexMissing, 0, true},
		{"an incomplete entry", append(offsetEntries(1, 1), 0), IndexUsed, 1, true},
		{"an entry that skips the record", offsetEntries(2, 3), IndexLies, 0, true},
		{"an entry twice", offsetEntries(1, 1, 1, 1), IndexUsed, 1, true},
	} {
		_, r := find(t, twoSegments(t, files{"0.index": c.index}), Target{Offset: 2}, Options{})
		w := r.Walks[0]
		if r.Found.Offset != 2 || w.Offset.State != c.state || w.StartPosition != c.startBatch*batchBytes {
			t.Errorf("%s: got %+v", c.name, w)
		}
		if w.Offset.Used() != (c.startBatch > 0) || (w.Offset.File == "") != (c.index == nil) {
			t.Errorf("%s: got %+v", c.name, w.Offset)
		}
		if reported := len(r.Findings) > 0; reported != c.reported || r.IndexesMatchLog != nil {
			t.Errorf("%s: reported %q", c.name, codesOf(r))
		}
	}
}

func TestMissingIndexIsReportedOnlyIfABrokerWouldHaveOne(t *testing.T) {
	for _, c := range []struct {
		name    string
		changed files
		target  Target
		want    string
	}{
		{"an empty log", files{"8.log": {}}, Target{Offset: 8}, ""},
		{"a log with timestamps", files{"0.timeindex": nil}, byTime(0), "timeindex-missing"},
		{"a log without timestamps", files{"0.timeindex": nil, "0.index": {}, "0.log": logOf(batchtest.V0(0, nil, nil), batchtest.V0(3, nil, nil))}, byTime(0), ""},
		{"a log that the cleaner is renaming", files{"0.log.swap": logOf(batchAt(3)), "0.log": nil, "0.index": nil, "0.timeindex": nil}, Target{Offset: 3}, ""},
	} {
		if _, r := find(t, twoSegments(t, c.changed), c.target, Options{}); codesOf(r) != c.want {
			t.Errorf("%s: got %q", c.name, codesOf(r))
		}
	}
}

// A truncation doesn't erase the entries of a preallocated index.
func TestIndexWithOnlyStaleEntriesIsEmpty(t *testing.T) {
	dir := twoSegments(t, files{
		"../.kafka_cleanshutdown": nil,
		"4.log":                   logOf(batchAt(4)),
		"4.index":                 batchtest.Preallocate(offsetEntries(2, 2, 3, 3), batchtest.IndexEntrySize, 800),
	})
	if _, r := find(t, dir, Target{Offset: 4}, Options{}); r.Walks[0].Offset.State != IndexEmpty || r.Walks[0].Offset.Stale != 2 {
		t.Errorf("got %+v", r.Walks[0].Offset)
	}
}

func TestLookupInValidPreallocatedIndexesOpensEachFileOnce(t *testing.T) {
	m := inMemory(0, logOf(batchAt(0), batchAt(1), batchAt(2)), offsetEntries(1, 1, 0, 0), timeEntries(10, 1, 0, 0))
	var opened []string
	m.wrap = func(path string, r io.ReaderAt) io.ReaderAt {
		opened = append(opened, path)
		return r
	}
	if _, err := m.Lookup(t.Context(), byTime(20), Options{}); err != nil || len(opened) != 3 {
		t.Errorf("opened %q: %v", opened, err)
	}
}

func TestImpossibleEntryIsReportedEvenIfUnused(t *testing.T) {
	for name, entry := range map[string][]byte{
		"negative position":          {0, 0, 0, 2, 0xff, 0, 0, 0},
		"offset of the next segment": {0, 0, 0, 5, 0, 0, 0, batchBytes},
	} {
		_, r := find(t, twoSegments(t, files{"0.index": entry}), Target{Offset: 1}, Options{})
		if !r.HasError() || r.Found == nil || r.Found.Offset != 1 || r.BrokerDiffers() {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestAnIncompleteEntryIsExplainedAsByACheck(t *testing.T) {
	dir := twoSegments(t, crashed(files{"4.index": append(offsetEntries(1, 1, 2, 2, 3, 3), 0)}))
	_, r := find(t, dir, Target{Offset: 5}, Options{})
	if len(r.Findings) != 1 || !r.Findings[0].Does(finding.RecoveryAtStartup) {
		t.Errorf("got %+v", r.Findings)
	}
}
