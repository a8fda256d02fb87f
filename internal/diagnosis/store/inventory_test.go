package store

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// files are the contents of a directory tree, by path.
type files map[string][]byte

const (
	base0  = "00000000000000000000"
	base50 = "00000000000000000050"
	base90 = "00000000000000000090"
)

var (
	someText  = []byte("[2026-01-05 03:12:45,120] INFO started (kafka.server.KafkaRaftServer)\n")
	someIndex = []byte{0, 0, 0, 1, 0, 0, 0, 70}
)

func logAt(base int64) []byte { return batchtest.NewBatch(base, 1, batchtest.KV("k", "v")).Encode() }

func gzipped(data []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	w.Write(data)
	w.Close()
	return out.Bytes()
}

func zipped(t *testing.T, content files) []byte {
	t.Helper()
	tree := fstest.MapFS{}
	for path, data := range content {
		tree[path] = &fstest.MapFile{Data: data}
	}
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	if err := errors.Join(w.AddFS(tree), w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// openFixtures writes the files beside two segments of top/t-0, and opens one path.
func openFixtures(t *testing.T, scope Scope, path string, more files) *Store {
	t.Helper()
	t.Chdir(t.TempDir())
	all := files{"t-0/" + base0 + ".log": logAt(0), "t-0/" + base90 + ".log": logAt(90)}
	maps.Copy(all, more)
	for name, data := range all {
		name = filepath.Join("top", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, data, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	s, err := Open(t.Context(), []string{path}, Options{Scope: scope, Archives: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	if err := errors.Join(s.PathErrors()...); err != nil {
		t.Fatal(err)
	}
	return s
}

// readAll opens every file of the targets as a command would, and returns the strays among these.
func readAll(t *testing.T, s *Store) (strays []string) {
	t.Helper()
	var entries []logdir.Entry
	for _, target := range s.Targets() {
		if target.File != nil {
			entries = append(entries, *target.File)
		}
		if target.FoundBySearch {
			strays = append(strays, strings.TrimPrefix(filepath.ToSlash(target.Path), "top/"))
		}
	}
	for p := range s.Partitions() {
		entries = append(entries, p.Files()...)
	}
	for _, e := range entries {
		f, _, err := e.Open()
		if err != nil {
			t.Fatal(err)
		}
		f.Close()
	}
	slices.Sort(strays)
	return strays
}

func describe(c Coverage) string {
	var words []string
	for _, tally := range c.LeftOut() {
		words = append(words, fmt.Sprintf("%d %s", tally.Count, tally.Reading))
	}
	if c.Outcome() != outcome.Fine {
		words = append(words, "fails")
	}
	return strings.Join(words, ", ")
}

// A command can't pass over a file: the store counts each one until it is opened.
func TestAFileCountsUntilItIsOpened(t *testing.T) {
	for _, path := range []string{"top", "top/t-0"} {
		s := openFixtures(t, checking, path, files{"t-0/" + base0 + ".index": nil, "t-0/bad.log": logAt(7)})
		if got := describe(s.Coverage()); got != "4 not-read, fails" {
			t.Errorf("%s before reading: %s", path, got)
		}
		readAll(t, s)
		if got := s.Coverage(); got != (Coverage{}) {
			t.Errorf("%s after reading: %s", path, describe(got))
		}
	}
}

func TestStraysBelowAPath(t *testing.T) {
	meta := []byte("version=1\n")
	nested := files{"a.zip": zipped(t, files{"b.log": logAt(7)})}
	tooDeep := files{"b.log": logAt(7)}
	for range deepestArchive + 1 {
		tooDeep = files{"a.zip": zipped(t, tooDeep)}
	}
	for _, c := range []struct {
		name    string
		files   files
		strays  string
		leftOut string
	}{
		{"texts", files{"server.log": someText, "expected/a.txt": someText, "notes.index": someText, base0 + ".log.json": someText}, "", ""},
		{"a rotated server.log", files{"server.log": append(make([]byte, 5000), someText...), "server.log.1.gz": gzipped(someText)}, "", ""},
		{"a server.log in UTF-16", files{"server.log": []byte("\xff\xfeI\x00N\x00F\x00O\x00")}, "", ""},
		{"the log of a database", files{"db/000003.log": {0, 1, 2}, "db/a.sst": {0, 1, 2}}, "", ""},
		{"a leftover of a broker", files{base0 + ".log.deleted": logAt(0)}, "", ""},
		{"an archive of other files", files{"docs.zip": zipped(t, files{"a.txt": someText})}, "", ""},
		{"a log under any name", files{"seg.bin": logAt(7), "2.log": logAt(7)}, "2.log seg.bin", ""},
		{"a log of zeros or garbage", files{"zeros.log": make([]byte, 99), "garbage.log": {0x9f, 3, 0xee}}, "garbage.log zeros.log", ""},
		{"text under a segment's name", files{"x/" + base0 + " (1).log": someText}, "x/" + base0 + " (1).log", ""},
		{"a plain log beside partitions", files{base50 + ".log": logAt(50)}, base50 + ".log", ""},
		{"a renamed log with its empty index", files{"a.log": logAt(0), "a.index": nil}, "a.index a.log", ""},
		{"a compressed log with its plain index", files{"a.log.gz": gzipped(logAt(0)), "a.index": someIndex}, "a.index a.log.gz", ""},
		{"a plain log with its compressed index", files{"a.log": logAt(0), "a.index.gz": gzipped(someIndex)}, "a.index.gz a.log", ""},
		{"an index alone", files{"x/a.index": someIndex, "x/" + base0 + ".index.old": someIndex}, "x/" + base0 + ".index.old x/a.index", "2 log-absent, fails"},
		{"the backup of an index", files{"t-0/" + base0 + ".index.old": someIndex}, "", ""},
		{"a partition in a partition", files{"t-0/u-0/" + base0 + ".log": logAt(0)}, "t-0/u-0", ""},
		{"an archive", files{"x/a.zip": zipped(t, files{"u-0/" + base0 + ".log": logAt(0)})}, "x/a.zip", ""},
		{"an archive in an archive", files{"c.zip": zipped(t, nested)}, "c.zip/a.zip/b.log", ""},
		{"too many archives in each other", tooDeep, "", "1 not-read, fails"},
		{"a damaged archive", files{"a.tgz": someText}, "", "1 not-read, fails"},
		{"a compressed segment takes its place", files{"t-0/" + base50 + ".log.gz": gzipped(logAt(50)), "t-0/" + base50 + ".index": nil}, "", ""},
		{"a compressed segment whose place is taken", files{"t-0/" + base0 + ".log.gz": gzipped(logAt(0))}, "t-0/" + base0 + ".log.gz", ""},
		{
			"a compressed segment in a log dir",
			files{"meta.properties": meta, "t-0/" + base50 + ".log.gz": gzipped(logAt(50)), "t-0/" + base50 + ".index.gz": gzipped(someIndex)},
			"t-0/" + base50 + ".index.gz t-0/" + base50 + ".log.gz", "",
		},
		{"the backup of a broker's log", files{"meta.properties": meta, "t-0/" + base0 + ".log.orig": logAt(0)}, "", "1 not-unpacked"},
		{"small files without segments", files{"u-0/leader-epoch-checkpoint": nil}, "", "1 no-log, fails"},
		{"an index that is older than all logs", files{"u-0/" + base0 + ".index": nil, "u-0/" + base50 + ".log": nil}, "", "1 index-alone"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := openFixtures(t, checking, "top", c.files)
			strays := strings.Join(readAll(t, s), " ")
			if leftOut := describe(s.Coverage()); strays != c.strays || leftOut != c.leftOut {
				t.Errorf("strays %q, left out %q; want %q, %q", strays, leftOut, c.strays, c.leftOut)
			}
		})
	}
}

func TestAFolderWithOnlyStraysIsAPath(t *testing.T) {
	s := openFixtures(t, checking, "top/cases", files{"cases/bad-crc.log": logAt(7)})
	if got := readAll(t, s); !slices.Equal(got, []string{"cases/bad-crc.log"}) {
		t.Errorf("strays: %v", got)
	}
}

func TestASecondLogOfOneOffsetIsLeftOut(t *testing.T) {
	s := openFixtures(t, selects, "top", files{"t-0/90.log": logAt(90)})
	if got := describe(s.Coverage()); got != "" {
		t.Errorf("a selection has left out %s", got)
	}
	s = openFixtures(t, checking, "top", files{"t-0/90.log": logAt(90)})
	if got := describe(s.Coverage()); got != "2 not-read, 1 not-unpacked, fails" {
		t.Errorf("before reading: %s", got)
	}
}

func TestOnePathBelowAnother(t *testing.T) {
	openFixtures(t, checking, "top", files{"cases/a.log.gz": gzipped(logAt(7)), "cases/b.tgz": someText})
	for _, paths := range [][]string{{"top", "top/cases"}, {"./top/cases/", "top"}} {
		s, err := Open(t.Context(), paths, Options{Scope: checking, Archives: true})
		if err != nil {
			t.Fatal(err)
		}
		if strays := readAll(t, s); len(strays) != 1 || len(s.Unread()) != 1 || len(s.PathErrors()) > 0 {
			t.Errorf("%v: read %v, unread %v, failed %v", paths, strays, s.Unread(), s.PathErrors())
		}
		s.Close()
	}
}

func TestTheQuotaHoldsForAllFilesTogether(t *testing.T) {
	defer func(quota int64) { unnamedQuota = quota }(unnamedQuota)
	log := bytes.Repeat(logAt(7), 100)
	unnamedQuota = 2*int64(len(log)) - 1
	s := openFixtures(t, checking, "top", files{"a.log.gz": gzipped(log), "b.log.gz": gzipped(log)})
	strays, unread := readAll(t, s), s.Unread()
	if !slices.Equal(strays, []string{"a.log.gz"}) || len(unread) != 1 || s.Coverage().Outcome() == outcome.Fine {
		t.Fatalf("read %v, unread %v", strays, unread)
	}
	s.Accept(unread[0].Path)
	if got := describe(s.Coverage()); got != "1 not-read" {
		t.Errorf("after it was accepted: %s", got)
	}
}

// The partition has the segments 0 and 90.
func TestNarrow(t *testing.T) {
	renamed := files{"t-0/" + base50 + " (1).log": logAt(50)}
	for _, c := range []struct {
		name        string
		files       files
		first, last int64
		unread      bool
	}{
		{"the first offset of a renamed log", renamed, 50, 50, true},
		{"the last offset that it may have", renamed, 89, 95, true},
		{"before it", renamed, 10, 49, false},
		{"after it", renamed, 90, 95, false},
		{"a log without an offset in its name", files{"t-0/copy.log": logAt(50)}, 60, 89, true},
		{"a copy of a log that was read", files{"t-0/copy.log": logAt(0)}, 0, 95, false},
		{"an archive may have any offset", files{"t-0/old.zip": someText}, 95, 99, true},
		{"a lost log", files{"t-0/" + base50 + ".index": nil}, 60, 89, true},
		{"the last offset of a lost log", files{"t-0/" + base50 + ".index": nil}, 89, 89, true},
		{"no offset matters", files{"t-0/" + base50 + ".index": nil}, 60, 59, false},
		{"after a lost log", files{"t-0/" + base50 + ".index": nil}, 90, 95, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := openFixtures(t, Scope{Logs: true, Selects: true, AsBroker: true}, "top/t-0", c.files)
			unread := s.Narrow(s.Targets()[0], offsets.Span{First: c.first, Last: c.last})
			if (len(unread) > 0) != c.unread || (s.Coverage().Outcome() != outcome.Fine) != c.unread {
				t.Errorf("unread: %v; left out: %s", unread, describe(s.Coverage()))
			}
		})
	}
}

func TestPartitionsWithoutLog(t *testing.T) {
	isNeeded := func(name logdir.PartitionDir) bool { return name.Topic != "unneeded" }
	withoutLogs := files{"u-0/" + base0 + ".index": someIndex, "unneeded-0/" + base0 + ".index": someIndex}
	for path, want := range map[string]string{
		"top":                       "u-0",
		"top/unneeded-0":            "unneeded-0",
		"top/t-0":                   "",
		"top/t-0/" + base0 + ".log": "",
	} {
		var names []string
		for p := range openFixtures(t, checking, path, withoutLogs).PartitionsWithoutLog(isNeeded) {
			names = append(names, p.ParsedName.String())
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
