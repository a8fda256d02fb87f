//go:build long && unix

package indexes

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// indexFault returns another content for an index, or nil for no file. other is an index
// of the same kind.
type indexFault func(random *rand.Rand, own, other []byte) []byte

var indexFaults = map[string]indexFault{
	"deleted": func(*rand.Rand, []byte, []byte) []byte { return nil },
	"foreign": func(_ *rand.Rand, _, other []byte) []byte { return other },
	"twice":   func(_ *rand.Rand, own, _ []byte) []byte { return slices.Concat(own, own) },
	"cut":     func(r *rand.Rand, own, _ []byte) []byte { return own[:r.IntN(len(own))] },
	"padded":  func(r *rand.Rand, own, _ []byte) []byte { return append(own, make([]byte, 1+r.IntN(200))...) },
	"zeros": func(r *rand.Rand, own, _ []byte) []byte {
		from := r.IntN(len(own))
		clear(own[from : from+1+r.IntN(len(own)-from)])
		return own
	},
	"bit": func(r *rand.Rand, own, _ []byte) []byte {
		own[r.IntN(len(own))] ^= 1 << r.IntN(8)
		return own
	},
	"garbage": func(r *rand.Rand, _, _ []byte) []byte { return batchtest.Noise(r.Uint64(), 1+r.IntN(2000)) },
}

// indexesIn returns the indexes of the topics in a log dir that have entries.
func indexesIn(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "*", "*index"))
	indexes := map[string][]byte{}
	for _, path := range paths {
		if strings.Contains(path, logdir.MetadataTopic) { // preallocated, and rebuilt at every start
			continue
		}
		if data := filetest.Content(t, path); len(data) > 0 {
			indexes[path] = data
		}
	}
	return indexes
}

// spoilIndex gives one index of a log dir a random fault.
func spoilIndex(t *testing.T, random *rand.Rand, dir string) (victim, fault string) {
	t.Helper()
	indexes := indexesIn(t, dir)
	pick := func(kind string) string {
		paths := slices.DeleteFunc(slices.Sorted(maps.Keys(indexes)), func(path string) bool { return filepath.Ext(path) != kind })
		return paths[random.IntN(len(paths))]
	}
	kind := []string{".index", ".index", ".timeindex", ".timeindex", ".txnindex"}[random.IntN(5)]
	victim, fault = pick(kind), slices.Sorted(maps.Keys(indexFaults))[random.IntN(len(indexFaults))]
	if data := indexFaults[fault](random, indexes[victim], indexes[pick(kind)]); data != nil {
		filetest.Put(t, victim, data)
	} else if err := os.Remove(victim); err != nil {
		t.Fatal(err)
	}
	return victim, fault
}

// adviceOn returns the command that changes files among those that an adviser prints, or "".
func adviceOn(t *testing.T, adviser, partition string, codes []finding.Code) string {
	t.Helper()
	if adviser != "explain" {
		return nextCommand(t, adviser, partition)
	}
	for _, code := range codes[:min(1, len(codes))] {
		about, _ := finding.Explain(code)
		for _, step := range about.Next {
			if strings.Contains(step.Command, "--in-place") {
				return strings.ReplaceAll(step.Command, "DIR", partition)
			}
		}
	}
	return ""
}

// Whoever advises on a faulty index: no other file is blamed, and one command replaces
// that index and no other.
func TestAdviceOnAnIndexReplacesOnlyThatIndex(t *testing.T) {
	for state, dir := range map[string]string{"deleterecords": "a/stopped/d1", "groups": "a/after-compaction/d1"} {
		t.Run(state, func(t *testing.T) {
			dir := filepath.Join(fixture.State(t, state, dir), dir)
			t.Chdir(filepath.Dir(dir))
			if err := os.Rename(dir, "data"); err != nil {
				t.Fatal(err)
			}
			followIndexAdvice(t)
		})
	}
	t.Chdir(t.TempDir())
	for _, name := range []string{"__cluster_metadata-0", "meta.properties", ".kafka_cleanshutdown", "recovery-point-offset-checkpoint",
		"cleaner-offset-checkpoint", "many-0", "compacted-0", "full-index-0", "txn-0", "time-disorder-0"} {
		if err := errors.Join(os.MkdirAll("data", 0o755), fixture.CopyTo(filepath.Join("data", name), "kafka-4.4.0/closed/"+name)); err != nil {
			t.Fatal(err)
		}
	}
	// Sound indexes that differ from rebuilt ones, as after a change of the setting.
	cmdtest.MustDo(t, "kafsck rebuild-index --in-place --interval 300 data/many-0 data/txn-0 data/full-index-0")
	followIndexAdvice(t)
}

// followIndexAdvice spoils one index of the log dir "data" after the other.
func followIndexAdvice(t *testing.T) {
	sound, others := indexesIn(t, "data"), faultsIn(t, "data")

	advisers := []string{"status", "sanity-check", "rebuild-index", "explain"}
	seeds := int(fixture.Seeds(t, 60))
	repaired := 0
	for seed := range seeds {
		victim, fault := spoilIndex(t, rand.New(rand.NewPCG(uint64(seed), 27)), "data")
		adviser, partition := advisers[seed%len(advisers)], filepath.Dir(victim)
		what := fmt.Sprintf("seed %d, %s %s, %s", seed, victim, fault, adviser)
		faults := faultsIn(t, "data")
		codes := faults[victim] // none for an .index that only lacks its last entries
		if delete(faults, victim); !maps.EqualFunc(faults, others, slices.Equal) {
			t.Fatalf("%s: other files are blamed: %v", what, faults)
		}
		switch command := adviceOn(t, adviser, partition, codes); {
		case codes != nil && command != "":
			cmdtest.MustDo(t, command)
			if left := faultsIn(t, "data"); !maps.EqualFunc(left, others, slices.Equal) {
				t.Fatalf("%s: after %s: %v", what, command, left)
			}
			repaired++
		case codes != nil && (adviser != "status" || cmdtest.VerdictOn(t, partition).Start != "yes"):
			t.Errorf("%s: no advice on %v", what, codes)
		}
		for path, data := range indexesIn(t, "data") {
			if path != victim && !bytes.Equal(data, sound[path]) {
				t.Fatalf("%s: %s has changed", what, path)
			}
		}
		filetest.Put(t, victim, sound[victim])
		backups, _ := filepath.Glob(filepath.Join("data", "*", "*.bak-*"))
		for _, backup := range backups {
			if err := os.Remove(backup); err != nil {
				t.Fatal(err)
			}
		}
	}
	if repaired < seeds/2 {
		t.Errorf("only %d of %d faults were repaired", repaired, seeds)
	}
}
