//go:build unix

package verdicts

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/sanity"
)

// copiedPartitions are real partitions with timestamps, transactions, compaction, and preallocated indexes.
var copiedPartitions = []string{
	"kafka-4.4.0/closed/many-0",
	"kafka-4.4.0/closed/txn-0",
	"kafka-4.4.0/closed/eight-0",
	"kafka-4.4.0/closed/compacted-0",
	"kafka-4.4.0/closed/time-disorder-0",
	"kafka-4.4.0/live/txn-0",
}

// copyOfPartition copies a random one of copiedPartitions to repo/testdata below a new directory.
func copyOfPartition(t *testing.T, random *rand.Rand) (repo, partition string) {
	t.Helper()
	source := copiedPartitions[random.IntN(len(copiedPartitions))]
	repo = filepath.Join(t.TempDir(), "repo")
	partition = filepath.Join(repo, "testdata", path.Base(source))
	if err := fixture.CopyTo(partition, source); err != nil {
		t.Fatal(err)
	}
	// Shorten the preallocated indexes, so that packing them doesn't take most of the time.
	const smallIndexSize = 2400
	for _, index := range filesWithContent(t, partition, "*index") {
		if info, err := os.Stat(index); err == nil && info.Size() > 1<<20 {
			if err := os.Truncate(index, smallIndexSize); err != nil {
				t.Fatal(err)
			}
		}
	}
	return repo, partition
}

func filesWithContent(t *testing.T, dir, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(files, func(file string) bool {
		info, err := os.Stat(file)
		return err != nil || info.Size() == 0
	})
}

// damageOneFile changes or removes a segment file, more often one of the newest segment, and says what it did.
func damageOneFile(t *testing.T, random *rand.Rand, partition string) string {
	t.Helper()
	files := filesWithContent(t, partition, []string{"*.log", "*.index", "*.timeindex", "*.timeindex", "*.txnindex"}[random.IntN(5)])
	if len(files) == 0 {
		return "no damage"
	}
	file := files[min(random.IntN(2*len(files)), len(files)-1)]
	content := filetest.Content(t, file)
	at := random.IntN(len(content))
	how := []string{"cut", "emptied", "zeroed", "flipped", "removed"}[random.IntN(5)]
	switch how {
	case "cut":
		content = content[:at]
	case "emptied":
		content = nil
	case "zeroed":
		clear(content)
	case "flipped":
		content[at] ^= 1 << random.IntN(8)
	}
	err := os.WriteFile(file, content, 0o644)
	if how == "removed" {
		err = os.Remove(file)
	}
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%s %s at %d", filepath.Base(file), how, at)
}

func exitAndOutputOn(t *testing.T, command []string, path string) (int, string) {
	var out bytes.Buffer
	code := cmd.Run(t.Context(), append(slices.Clip(command), path), cmd.Streams{Out: &out, Err: &out})
	return code, out.String()
}

// redate gives each file below dir a random date between 1990 and 2090.
func redate(t *testing.T, random *rand.Rand, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		date := time.Date(1990+random.IntN(100), 1, 1, 0, 0, 0, 0, time.UTC)
		return errors.Join(err, os.Chtimes(path, date, date))
	})
	if err != nil {
		t.Fatal(err)
	}
}

// git doesn't keep dates. A log that lacks its first segments has no batch that says when they were written.
func TestFileDatesDoNotDecideWhetherALogDirPasses(t *testing.T) {
	for seed := range fixture.Seeds(t, 10) {
		random := rand.New(rand.NewPCG(seed, 0))
		_, partition := copyOfPartition(t, random)
		logDir := filepath.Dir(partition)
		filetest.Put(t, filepath.Join(logDir, "recovery-point-offset-checkpoint"), []byte("0\n0\n"))
		logs := filesWithContent(t, partition, "*.log")
		last := logs[random.IntN(len(logs))]
		for _, file := range filesWithContent(t, partition, "0*") {
			if file[:len(partition)+21] < last[:len(partition)+21] {
				if err := os.Remove(file); err != nil {
					t.Fatal(err)
				}
			} else {
				filetest.Put(t, file, nil)
			}
		}
		want, _ := exitAndOutputOn(t, []string{"sanity-check", "--only", "records-missing"}, logDir)
		for range 4 {
			redate(t, random, logDir)
			if got, out := exitAndOutputOn(t, []string{"sanity-check", "--only", "records-missing"}, logDir); got != want {
				t.Errorf("seed %d: exit %d, but %d with other dates:\n%s", seed, got, want, out)
			}
		}
	}
}

// cutInsideBatch cuts a log at a random position at which no batch begins.
func cutInsideBatch(t *testing.T, random *rand.Rand, log string) {
	t.Helper()
	content := filetest.Content(t, log)
	var cuts []int64
	for b, err := range recordbatch.Headers(bytes.NewReader(content), int64(len(content)), 0) {
		if err != nil {
			t.Fatal(err)
		}
		// The first bytes of a header are zeros, and so the hardest to tell from preallocated space.
		cuts = append(cuts, b.Position+1+random.Int64N(12), b.Position+1+random.Int64N(b.EndPosition()-b.Position-1))
	}
	filetest.Put(t, log, content[:cuts[random.IntN(len(cuts))]])
}

func TestACopyThatEndsInsideABatchFailsEveryCommand(t *testing.T) {
	commands := [][]string{{"sanity-check"}, {"index"}, {"dump"}, {"lookup", "--offset", "latest"}, {"rebuild-index"}, {"rebuild-index", "--only-damaged"}}
	for seed := range fixture.Seeds(t, 20) {
		random := rand.New(rand.NewPCG(seed, 0))
		repo, partition := copyOfPartition(t, random)
		logs := filesWithContent(t, partition, "*.log")
		log := logs[random.IntN(len(logs))]
		cutInsideBatch(t, random, log)
		// Keep the log alone, or with its indexes, so that no later file shows what is missing.
		keepsIndexes := random.IntN(2) == 0
		others, err := filepath.Glob(filepath.Join(partition, "*"))
		for _, file := range others {
			isIndex, _ := filepath.Match(filepath.Base(log)[:20]+".*index", filepath.Base(file))
			if isKept := file == log || isIndex && keepsIndexes; !isKept {
				err = errors.Join(err, os.Remove(file))
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, command := range commands {
			for _, name := range []string{log, partition} {
				if code, out := exitAndOutputOn(t, command, name); code == 0 {
					t.Errorf("seed %d: %v %s exits with 0:\n%s", seed, command, name, out)
				}
			}
		}
		if summary, err := sanity.CheckPaths(t.Context(), []string{repo}, sanity.Options{}, nil); err != nil || summary.Healthy() {
			t.Errorf("seed %d: CheckPaths finds %s healthy: %v", seed, log, err)
		}
	}
}

func TestCopiesOfRealPartitionsPass(t *testing.T) {
	for p := range fixture.Partitions(t, "kafka-4.4.0") {
		partition := p.Copy(t)
		if p.Kind == fixture.Live && filepath.Base(partition) != "__cluster_metadata-0" { // as with log.preallocate
			logs, _ := filepath.Glob(filepath.Join(partition, "*.log"))
			newest := logs[len(logs)-1]
			if err := os.Truncate(newest, 2<<20); err != nil {
				t.Fatal(err)
			}
		}
		for _, command := range [][]string{{"sanity-check"}, {"rebuild-index", "--only-damaged"}} {
			if code, out := exitAndOutputOn(t, command, filepath.Dir(partition)); code != 0 {
				t.Errorf("%v of %s exits with %d:\n%s", command, p, code, out)
			}
		}
	}
}

// Beside a trimmed .index, the preallocated zeros of a .timeindex could look like lost entries.
func TestRebuildLeavesNoHalfTrimmedSegmentInACopy(t *testing.T) {
	partition := fixture.Copy(t, "kafka-4.4.0/live/many-0")
	indexes := filesWithContent(t, partition, "*.index")
	newest := indexes[len(indexes)-1]
	if err := os.Remove(newest); err != nil {
		t.Fatal(err)
	}
	for _, command := range [][]string{{"rebuild-index", "--only-damaged", "--in-place"}, {"sanity-check"}} {
		if code, out := exitAndOutputOn(t, command, partition); code != 0 {
			t.Fatalf("%v exits with %d:\n%s", command, code, out)
		}
	}
	if size := len(filetest.Content(t, strings.TrimSuffix(newest, ".index")+".timeindex")); size == 0 || size > 1<<20 {
		t.Errorf("the .timeindex has %d bytes", size)
	}
}

func TestWhatACopyProvesDecidesTheExitCode(t *testing.T) {
	const newest = "00000000000000001800"
	remove := func(t *testing.T, partition string, patterns ...string) {
		for _, pattern := range patterns {
			files, _ := filepath.Glob(filepath.Join(partition, pattern))
			for _, file := range files {
				if err := os.Remove(file); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	zeroFrom := func(t *testing.T, partition string, position int) {
		log := filepath.Join(partition, newest+".log")
		content := filetest.Content(t, log)
		clear(content[position:])
		filetest.Put(t, log, content)
	}
	type exits map[string]int
	for _, c := range []struct {
		name, source string
		change       func(t *testing.T, partition string)
		want         exits
		says, never  string
	}{
		{"only logs with aborts", "txn-0", func(t *testing.T, p string) { remove(t, p, "*index", "*.snapshot") },
			exits{"sanity-check": 0, "rebuild-index": 0}, "", "error "},
		{"a lost .txnindex", "txn-0", func(t *testing.T, p string) { remove(t, p, "*.txnindex") },
			exits{"sanity-check": 3}, "txnindex-entry-missing", "broker is stopped"},
		{"zeros where the .index has entries", "many-0", func(t *testing.T, p string) { zeroFrom(t, p, 0); remove(t, p, "*.snapshot") },
			exits{"sanity-check": 3, "index": 3, "rebuild-index": 3}, "", "nothing, if"},
		{"zeros where a preallocated .index has entries", "many-0", func(t *testing.T, p string) {
			zeroFrom(t, p, 51532)
			remove(t, p, "*2250.snapshot")
			index := filepath.Join(p, newest+".index")
			filetest.Put(t, index, append(filetest.Content(t, index), make([]byte, 800)...))
		}, exits{"sanity-check": 3, "index": 3, "rebuild-index": 3}, "there were batches", "nothing, if"},
		{"zeros after the last entry, before a snapshot", "many-0", func(t *testing.T, p string) { zeroFrom(t, p, 54617) },
			exits{"sanity-check": 3, "index": 3}, "apture these files again", "the broker appends"},
		{"a preallocated log", "many-0", func(t *testing.T, p string) {
			if err := os.Truncate(filepath.Join(p, newest+".log"), 1<<20); err != nil {
				t.Fatal(err)
			}
		}, exits{"sanity-check": 0, "index": 0, "rebuild-index": 0, "dump": 0}, "preallocate", "apture the"},
		{"zeros up to an odd size", "many-0", func(t *testing.T, p string) {
			if err := os.Truncate(filepath.Join(p, newest+".log"), 60_014); err != nil {
				t.Fatal(err)
			}
		}, exits{"sanity-check": 1, "index": 1, "rebuild-index": 1, "dump": 1}, "without the zeros", "error "},
		{"a missing segment of an uncompacted topic", "many-0", func(t *testing.T, p string) { remove(t, p, "*900.*") },
			exits{"sanity-check --cleanup-policy delete": 3}, "records-missing", "broker is stopped"},
	} {
		t.Run(c.name, func(t *testing.T) {
			partition := fixture.Copy(t, "kafka-4.4.0/closed/"+c.source)
			c.change(t, partition)
			var said strings.Builder
			for command, want := range c.want {
				for _, name := range []string{partition, filepath.Dir(partition)} {
					code, out := exitAndOutputOn(t, strings.Fields(command), name)
					if code != want {
						t.Errorf("%s %s exits with %d, want %d:\n%s", command, name, code, want, out[max(0, len(out)-900):])
					}
					said.WriteString(out)
				}
			}
			if !strings.Contains(said.String(), c.says) || strings.Contains(said.String(), c.never) {
				t.Errorf("the output must have %q, and not %q", c.says, c.never)
			}
		})
	}
}

func TestAdviceForASingleBadBatch(t *testing.T) {
	log := filetest.Content(t, filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed/many-0"), "00000000000000000450.log"))
	const batchSize, inLength, inChecksum = 1960, 11, 18
	for position, want := range map[int]string{inLength: "batch-bad-size", inChecksum: "has no intact batch to save"} {
		batch := slices.Clone(log[:batchSize])
		batch[position] += 12
		file := filepath.Join(t.TempDir(), "batch.bin")
		filetest.Put(t, file, batch)
		code, out := exitAndOutputOn(t, []string{"sanity-check"}, file)
		if code != 3 || !strings.Contains(out, want) || !strings.Contains(out, "--baseline") || strings.Contains(out, "salvage") {
			t.Errorf("byte %d: exit %d:\n%s", position, code, out)
		}
	}
}
