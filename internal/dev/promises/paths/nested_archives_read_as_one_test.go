//go:build unix

package paths

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// packInPlace replaces a directory by an archive of a random format, and returns its path.
func packInPlace(t *testing.T, random *rand.Rand, dir string) string {
	t.Helper()
	extension := []string{".tar", ".tgz", ".zip", ".bin"}[random.IntN(4)]
	archive := dir + extension
	filetest.PackLogDir(t, archive, dir)
	var packed bytes.Buffer
	var err error
	switch extension {
	case ".zip":
		w := zip.NewWriter(&packed)
		err = errors.Join(w.AddFS(os.DirFS(dir)), w.Close())
	case ".tgz":
		w := gzip.NewWriter(&packed)
		_, err = w.Write(filetest.Content(t, archive))
		err = errors.Join(err, w.Close())
	default:
		packed.Write(filetest.Content(t, archive))
	}
	if err := errors.Join(err, os.RemoveAll(dir)); err != nil {
		t.Fatal(err)
	}
	return filetest.Saved(t, archive, packed.Bytes())
}

// smallLogDir writes a log dir with the partitions a-0 and b-0, of which the second has a damaged batch.
func smallLogDir(t *testing.T, dir string) {
	t.Helper()
	filetest.Saved(t, filepath.Join(dir, "meta.properties"), batchtest.MetaProperties(1, "c", [16]byte{9}))
	for _, topic := range []string{"a", "b"} {
		log := batchtest.NewSegment(0, batchtest.NewBatch(0, 1000, batchtest.KV("k", topic)), batchtest.NewBatch(1, 1000, batchtest.KV("k", "v")))
		if topic == "b" {
			log.Data[65] ^= 1
		}
		if _, err := (&batchtest.Partition{Topic: topic, Segments: []*batchtest.Segment{log}}).Write(dir); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNestedArchivesReadLikeOneArchive(t *testing.T) {
	facts := regexp.MustCompile(`"(?:type|code|position|offset|value)":[^,]*`)
	printedPath := regexp.MustCompile(`"file":"([^"]+\.log)"`)
	outcome := func(line, path string) string {
		code, said := cmdtest.RunOn(t, path, line+" -f json DIR")
		return fmt.Sprintln(code, facts.FindAllString(said, -1))
	}
	for seed := range uint64(8) {
		t.Chdir(t.TempDir())
		random := rand.New(rand.NewPCG(seed, 0))
		smallLogDir(t, "flat/data")
		flat := packInPlace(t, random, "flat")
		levels := "outer" + strings.Repeat("/folder/inner", 1+random.IntN(3))
		smallLogDir(t, levels+"/data")
		nested := packInPlace(t, random, levels)
		for dir := filepath.Dir(filepath.Dir(levels)); dir != "."; dir = filepath.Dir(filepath.Dir(dir)) {
			filetest.Saved(t, dir+"/README.txt", []byte("Here is the broker's disk.\n"))
			nested = packInPlace(t, random, dir)
		}
		for _, line := range []string{
			"dump --print-data-log", "dump --topic a", "dump --committed --topic a", "sanity-check", "sanity-check --topic a", "sanity-check --topic typo",
			"index --partition b-0", "lookup --topic a --offset 1", "rebuild-index --topic a", "status", "recovery", "usage", "salvage --out-dir OUT",
		} {
			if got, want := outcome(line, nested), outcome(line, flat); got != want {
				t.Errorf("seed %d, %s %s: got %swant %s", seed, line, nested, got, want)
			}
		}
		_, said := cmdtest.RunOn(t, nested, "dump -f json DIR")
		log := printedPath.FindStringSubmatch(said)[1]
		for path := log; path != "."; path = filepath.Dir(path) {
			if _, said := cmdtest.RunOn(t, path, "dump -f json DIR"); !strings.Contains(said, log) {
				t.Errorf("seed %d: dump %s doesn't read %s:\n%s", seed, path, log, said)
			}
		}
	}
}

// An archive beside a log dir may be its backup, which says nothing about the broker's startup.
func TestAnInnerArchiveBesideALogDir(t *testing.T) {
	t.Chdir(t.TempDir())
	smallLogDir(t, "outer/data")
	smallLogDir(t, "backup/data")
	if err := os.RemoveAll("outer/data/b-0"); err != nil {
		t.Fatal(err)
	}
	filetest.PackLogDir(t, "outer/backup.tar", "backup")
	filetest.PackLogDir(t, "outer.tar", "outer")
	cmdtest.ExpectOutput(t, 1, `(?s)skipped \(backup.tar\).*Don.t start a broker`, "recovery", "outer.tar")
	cmdtest.ExpectOutput(t, 3, "b-0", "status", "outer.tar/backup.tar")
	cmdtest.ExpectOutput(t, 3, "batch-crc-mismatch", "sanity-check", "--topic", "b", "outer.tar")
	cmdtest.ExpectOutput(t, 0, "healthy", "sanity-check", "--topic", "a", "outer.tar")
}

func TestInnerArchivesThatAreNoLogDirs(t *testing.T) {
	t.Chdir(t.TempDir())
	smallLogDir(t, "data")
	filetest.Saved(t, "outer/README.txt", nil)
	cmdtest.ExpectOutput(t, 0, "", "report", "--topic", "a", "data", "--out", "outer/report.tar.gz")
	filetest.PackLogDir(t, "outer.tar", "outer")
	cmdtest.ExpectOutput(t, 0, "is a support bundle", "sanity-check", "outer.tar")

	filetest.PackLogDir(t, "outer/data.tar", "data")
	filetest.PackLogDir(t, "outer.tar", "outer")
	cmdtest.ExpectOutput(t, 1, "report.tar.gz.kafsck-report is a support bundle", "status", "outer.tar")

	filetest.Put(t, "outer/report.tar.gz", filetest.Content(t, "outer/report.tar.gz")[:100])
	filetest.PackLogDir(t, "outer.tar", "outer")
	for _, command := range []string{"sanity-check", "recovery"} {
		cmdtest.ExpectOutput(t, 1, "cut short", command, "--topic", "a", "outer.tar")
	}
}

func TestAPrintedPathOfACompressedLogCanBeGiven(t *testing.T) {
	t.Chdir(t.TempDir())
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(batchtest.NewBatch(0, 1000, batchtest.KV("k", "v")).Encode())
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	log := "t-0/" + logdir.FileName(0, logdir.KindLog)
	filetest.Saved(t, log+".gz", packed.Bytes())
	for _, path := range []string{"t-0", log} {
		cmdtest.ExpectOutput(t, 0, "(?s)Dumping "+log+"\n.*count: 1", "dump", path)
	}
}

func TestAListOfLogDirsIsSeveralPaths(t *testing.T) {
	t.Chdir(t.TempDir())
	for dir, value := range map[string]string{"top/d1": "first", "top/d2": "second", "top/d1,d3": "comma"} {
		filetest.Saved(t, dir+"/"+value+"-0/"+logdir.FileName(0, logdir.KindLog), batchtest.NewBatch(0, 1000, batchtest.KV("k", value)).Encode())
	}
	filetest.PackLogDir(t, "top.tar", "top")
	for list, want := range map[string]string{
		"top/d1,top/d2": "first second ", "top/d1, top/d2,": "first second ", "top.tar/d2,top.tar/d1": "second first ",
		"top/d1,d3": "comma ", "top.tar/d1,d3": "comma ",
	} {
		cmdtest.ExpectOutput(t, 0, "^"+want+"$", "dump", "-f", "%s ", list)
	}
	cmdtest.ExpectOutput(t, 1, "top/d4: no such file", "sanity-check", "top/d1,top/d4")
	cmdtest.ExpectOutput(t, 1, "needs one PATH", "cluster", "top/d1,top/d2")
	cmdtest.ExpectOutput(t, 1, "x,y: no such file", "sanity-check", "x,y")
}

func TestFiltersChooseWithinAFolderOfArchives(t *testing.T) {
	t.Chdir(t.TempDir())
	smallLogDir(t, "data")
	filetest.Saved(t, "whole/README.txt", nil)
	filetest.Saved(t, "single/README.txt", nil)
	filetest.PackLogDir(t, "whole/data.tar", "data")
	filetest.PackLogDir(t, "single/a-0.tar", "data/a-0")
	filetest.PackLogDir(t, "single/b-0.tar", "data/b-0")
	for _, folder := range []string{"whole", "single"} {
		for _, filter := range []string{"--topic=a", "--topic=a-0", "--partition=a-0"} {
			cmdtest.ExpectOutput(t, 0, "healthy within your selection", "sanity-check", filter, folder)
		}
		cmdtest.ExpectOutput(t, 3, "batch-crc-mismatch", "sanity-check", "--topic=b", folder)
		cmdtest.ExpectOutput(t, 1, "no partition in it matches", "sanity-check", "--topic=typo", folder)
	}
}
