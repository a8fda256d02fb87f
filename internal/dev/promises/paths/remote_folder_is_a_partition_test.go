//go:build unix

package paths

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// downloadedBucket returns a copy of the folder of one topic in testdata/bucket.
func downloadedBucket(t *testing.T, topic string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/bucket")); err != nil {
		t.Fatal(err)
	}
	return matching(t, filepath.Join(dir, topic+"-*", "0"))[0]
}

// storedLedger returns a folder of LocalTieredStorage whose transactions span segments.
func storedLedger(t *testing.T) string {
	t.Helper()
	return matching(t, filepath.Join(fixture.Incident(t, "tiered"), "store", "ledger-0-*"))[0]
}

func objectOf(t *testing.T, folder string, base int64, extension string) string {
	t.Helper()
	return matching(t, filepath.Join(folder, fmt.Sprintf("%020d-*%s", base, extension)))[0]
}

func removeAll(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}

func TestARemoteFolderIsAPartition(t *testing.T) {
	for _, folder := range []string{downloadedBucket(t, "lz4"), storedLedger(t)} {
		cmdtest.ExpectOutput(t, 0, "healthy: 0 errors", "sanity-check", folder)
		cmdtest.ExpectOutput(t, 0, "healthy: 0 errors", append([]string{"sanity-check"}, matching(t, filepath.Join(folder, "*"))...)...)
		cmdtest.ExpectOutput(t, 0, "the record at offset 300", "lookup", "--offset", "300", folder)
		cmdtest.ExpectOutput(t, 0, `healthy: examined \d+ indexes`, "index", folder)
		cmdtest.ExpectOutput(t, 0, "^(lz4|ledger) 0 300\n$", "dump", "--quiet", "--committed=false", "-f", `%t %p %o\n`, "--from-offset", "300", "--to-offset", "300", folder)
		cmdtest.ExpectOutput(t, 0, "no index is damaged", "rebuild-index", folder)
		cmdtest.ExpectOutput(t, 0, `-0: kept .* offsets 0 to (599|1456), in \d segments\n  written to .*\n(Read|  transactions)`, "salvage", folder, "--out-dir", filepath.Join(t.TempDir(), "out"))
		cmdtest.ExpectOutput(t, 1, "doesn't change remote segments", "rebuild-index", "--in-place", folder)
		cmdtest.ExpectOutput(t, 1, "it has remote segments", "repair", folder)
	}
}

func TestCompressedObjectsAreRead(t *testing.T) {
	folder := downloadedBucket(t, "hole")
	cmdtest.ExpectOutput(t, 3, `(?s)records-missing.*offsets 120–239.*1 error(;|, \d+ note).* 480 records`, "sanity-check", folder)
	cmdtest.ExpectOutput(t, 0, "120 records", "sanity-check", objectOf(t, folder, 240, ".log"))
	if _, said := cmdtest.WithInput(t, nil, "salvage", folder, "--out-dir", filepath.Join(t.TempDir(), "out")); !strings.Contains(said, "with 480 records") {
		t.Error(said)
	}
}

func TestAMissingOrShortObjectIsFound(t *testing.T) {
	for _, download := range []func() string{func() string { return downloadedBucket(t, "lz4") }, func() string { return storedLedger(t) }} {
		folder := download()
		logs := matching(t, filepath.Join(folder, "*.log"))
		for i, log := range logs {
			intact := filetest.Content(t, log)
			firstBatch := intact[:batchtest.ValidBytes(intact[:len(intact)/2])]
			for _, short := range [][]byte{nil, firstBatch, intact[:len(intact)-1]} {
				filetest.Put(t, log, short)
				cmdtest.ExpectOutput(t, 3, "download the files of that segment again", "sanity-check", folder)
			}
			removeAll(t, log)
			cmdtest.ExpectOutput(t, 3, "records-missing", "sanity-check", folder)
			filetest.Put(t, log, intact)
			// Without any of its files, only the neighbours show that a segment is missing.
			if isInner := i > 0 && i < len(logs)-1; isInner {
				without := download()
				removeAll(t, matching(t, filepath.Join(without, strings.TrimSuffix(filepath.Base(log), "log")+"*"))...)
				cmdtest.ExpectOutput(t, 3, `(?s)records-missing.*damaged: 1 error(;|, \d+ note)`, "sanity-check", without)
			}
		}
	}
}

func TestTheIndexesOfAivensPluginAreChecked(t *testing.T) {
	folder := downloadedBucket(t, "lz4")
	bundle := objectOf(t, folder, 230, ".indexes")
	intact := filetest.Content(t, bundle)
	filetest.Put(t, bundle, slices.Concat(batchtest.Noise(1, 32), intact[32:]))
	cmdtest.ExpectOutput(t, 3, "next: kafsck rebuild-index --only-damaged --out-dir OUT", "sanity-check", folder)
	out := filepath.Join(t.TempDir(), "out")
	cmdtest.ExpectOutput(t, 0, "replace the damaged indexes in remote storage", "rebuild-index", "--only-damaged", "--out-dir", out, folder)
	if rebuilt := filetest.Content(t, objectOf(t, filepath.Join(out, "lz4-*", "0"), 230, ".index")); !bytes.Equal(rebuilt, intact[:32]) {
		t.Errorf("rebuilt %x", rebuilt)
	}
}

func TestMissingRemoteIndexesAreWrittenElsewhere(t *testing.T) {
	folder := storedLedger(t)
	removeAll(t, matching(t, filepath.Join(folder, "*index"))...)
	cmdtest.ExpectOutput(t, 1, "next: kafsck rebuild-index --only-damaged --out-dir OUT", "index", folder)
}

func TestOneStepCoversAllRemoteFolders(t *testing.T) {
	first, second := storedLedger(t), downloadedBucket(t, "lz4")
	filetest.Put(t, objectOf(t, first, 546, ".index"), batchtest.Noise(1, 32))
	bundle := objectOf(t, second, 230, ".indexes")
	filetest.Put(t, bundle, slices.Concat(batchtest.Noise(1, 32), filetest.Content(t, bundle)[32:]))
	cmdtest.ExpectOutput(t, 3, `next: kafsck rebuild-index --only-damaged --out-dir OUT \S+ \S+\n`, "sanity-check", first, second)
}

// Whichever segments were downloaded, a .txnindex is either the uploaded one or refused.
func TestATxnIndexOfRemoteSegmentsIsNeverGuessed(t *testing.T) {
	whole := storedLedger(t)
	logs := matching(t, filepath.Join(whole, "*.log"))
	rebuilt, refused := 0, 0
	for seed := range uint64(16) {
		random := rand.New(rand.NewPCG(seed, 0))
		folder := filepath.Join(t.TempDir(), filepath.Base(whole))
		extensions := [][]string{{".log"}, {".log", ".snapshot"}}[seed%2]
		for _, log := range logs {
			if isSkipped := seed > 1 && random.IntN(4) == 0; isSkipped {
				continue
			}
			for _, extension := range extensions {
				file := strings.TrimSuffix(log, ".log") + extension
				filetest.Saved(t, filepath.Join(folder, filepath.Base(file)), filetest.Content(t, file))
			}
		}
		out := filepath.Join(t.TempDir(), "out")
		code, said := cmdtest.WithInput(t, nil, "rebuild-index", "--out-dir", out, folder)
		written, _ := filepath.Glob(filepath.Join(out, filepath.Base(whole), "*.txnindex"))
		for _, file := range written {
			if !bytes.Equal(filetest.Content(t, file), filetest.Content(t, filepath.Join(whole, filepath.Base(file)))) {
				t.Errorf("seed %d: %s isn't the uploaded one:\n%s", seed, filepath.Base(file), said)
			}
		}
		absent := len(matching(t, filepath.Join(folder, "*.log"))) - len(written)
		if absent > 0 && (code == 0 || seed <= 1) {
			t.Errorf("seed %d: %d files are absent, and the exit code is %d:\n%s", seed, absent, code, said)
		}
		rebuilt += len(written)
		refused += absent
	}
	if rebuilt == 0 || refused == 0 {
		t.Errorf("%d rebuilt, %d refused", rebuilt, refused)
	}
}

// People also rename downloaded segments, so that they look like local ones.
func TestATxnIndexIsNotBuiltAcrossAnUnexplainedGap(t *testing.T) {
	whole := storedLedger(t)
	dir := filepath.Join(t.TempDir(), "ledger-0")
	for _, base := range []int64{546, 911} {
		filetest.Saved(t, filepath.Join(dir, logdir.FileName(base, logdir.KindLog)), filetest.Content(t, objectOf(t, whole, base, ".log")))
	}
	cmdtest.ExpectOutput(t, 1, "911.log: .* the offsets 730 to 910, which aren't in this copy", "rebuild-index", "--in-place", dir)
	if written := matching(t, filepath.Join(dir, "*911.*index")); len(written) != 2 {
		t.Errorf("want only the .index and the .timeindex: %v", written)
	}
}

func TestEachMissingOrShortCompanionIsNamed(t *testing.T) {
	for _, folder := range []string{downloadedBucket(t, "lz4"), storedLedger(t)} {
		for _, object := range matching(t, filepath.Join(folder, "*")) {
			extension := filepath.Ext(object)
			if extension == ".log" || strings.HasSuffix(extension, "index") {
				continue
			}
			named := `"code":"remote-incomplete".*` + regexp.QuoteMeta(filepath.Base(object)) + `(?s).*("errors":1,"warnings":0|"errors":0,"warnings":1)`
			intact := filetest.Content(t, object)
			removeAll(t, object)
			cmdtest.ExpectOutput(t, 3, named, "sanity-check", "-f", "json", "--fail-on", "warning", folder)
			if extension == ".indexes" {
				filetest.Put(t, object, intact[:len(intact)-1])
				cmdtest.ExpectOutput(t, 3, named, "sanity-check", "-f", "json", folder)
			}
			filetest.Put(t, object, intact)
		}
	}
}

func TestAShortCompressedObjectIsDamaged(t *testing.T) {
	folder := downloadedBucket(t, "hole")
	object := objectOf(t, folder, 240, ".log")
	intact := filetest.Content(t, object)
	for _, size := range []int{10, len(intact) / 2, len(intact) - 1} {
		filetest.Put(t, object, intact[:size])
		for _, path := range []string{folder, object} {
			cmdtest.ExpectOutput(t, 3, "the compressed object is cut short", "sanity-check", path)
		}
	}
	cmdtest.ExpectOutput(t, 0, `"offset":240`, "salvage", "--records", "240", folder)
}

// No broker loads or recovers a remote segment.
func TestRemoteSegmentsHaveTheirOwnConsequences(t *testing.T) {
	folder := storedLedger(t)
	ofLocalLogs := []string{
		"startup", "shutdown",
		"recovery truncates", "recovery keeps", "recovery accepts", "recovery empties", "in a recovery",
		"not start", "n't start", "not load", "n't load",
	}
	for _, extension := range []string{".log", ".index", ".timeindex", ".txnindex", ".snapshot"} {
		object := objectOf(t, folder, 184, extension)
		intact, err := os.ReadFile(object)
		if err != nil {
			t.Fatal(err)
		}
		damaged := [][]byte{{}, intact[:len(intact)-5], slices.Concat(intact, make([]byte, 408)), slices.Concat(intact, intact)}
		for _, position := range []int{0, 7, 9, 15, 16, 22, len(intact) - 1} {
			flipped := slices.Clone(intact)
			flipped[position] ^= 0x41
			damaged = append(damaged, flipped)
		}
		check := func() {
			for _, command := range []string{"sanity-check", "index", "rebuild-index"} {
				_, said := cmdtest.WithInput(t, nil, command, "-f", "json", folder)
				for line := range strings.Lines(strings.ToLower(said)) {
					if slices.ContainsFunc(ofLocalLogs, func(phrase string) bool { return strings.Contains(line, phrase) }) {
						t.Errorf("%s, damaged %s: %s", command, extension, line)
					}
				}
			}
		}
		removeAll(t, object)
		check()
		for _, content := range append(damaged, intact) {
			if err := os.WriteFile(object, content, 0o644); err != nil {
				t.Fatal(err)
			}
			check()
		}
	}
}

// Consumers stop at a remote segment without its index. But people often download only the logs.
func TestAMissingRemoteIndexIsAnError(t *testing.T) {
	for _, extension := range []string{".index", ".timeindex"} {
		folder := storedLedger(t)
		removeAll(t, objectOf(t, folder, 184, extension))
		cmdtest.ExpectOutput(t, 3, `error (time)?index-missing`, "sanity-check", folder)

		removeAll(t, matching(t, filepath.Join(folder, "*index"))...)
		cmdtest.ExpectOutput(t, 0, `healthy`, "sanity-check", folder)
	}
}
