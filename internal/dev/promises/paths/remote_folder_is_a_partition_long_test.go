//go:build long && unix

package paths

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// replicaWithOtherRolls writes the records of a remote folder as a local partition whose segments begin at other
// offsets, with all its indexes and snapshots. It returns the directory and the base offsets.
func replicaWithOtherRolls(t *testing.T, random *rand.Rand, folder string) (dir string, bases []int64) {
	t.Helper()
	var log []byte
	for _, path := range matching(t, filepath.Join(folder, "*.log")) {
		log = append(log, filetest.Content(t, path)...)
	}
	segments := map[int64][]byte{}
	for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
		if err != nil {
			t.Fatal(err)
		}
		if len(bases) == 0 || random.IntN(25) == 0 {
			bases = append(bases, b.Offset)
		}
		base := bases[len(bases)-1]
		segments[base] = append(segments[base], b.Data...)
	}
	dir = filepath.Join(t.TempDir(), "ledger-0")
	for base, data := range segments {
		filetest.Saved(t, filepath.Join(dir, logdir.FileName(base, logdir.KindLog)), data)
	}
	cmdtest.ExpectOutput(t, 0, "wrote", "rebuild-index", "--in-place", "--kinds", "offset,time,txn,snapshot", dir)
	return dir, bases
}

// committedOffsets returns each offset that a read_committed consumer gets once, sorted as text.
func committedOffsets(t *testing.T, path string) []string {
	t.Helper()
	var out, notes bytes.Buffer
	if code := cmd.Run(t.Context(), []string{"dump", "--committed", "-f", `%o\n`, path}, cmd.Streams{Out: &out, Err: &notes}); code != 0 {
		t.Errorf("%s: exit %d: %s", path, code, &notes)
	}
	return slices.Compact(slices.Sorted(strings.Lines(out.String())))
}

// uploadFrom copies a segment of a replica into a remote folder, as LocalTieredStorage does. It returns the objects in
// the order in which they are written.
func uploadFrom(t *testing.T, replica, folder string, base, end int64, id string) (objects []string) {
	t.Helper()
	stem := filepath.Join(folder, fmt.Sprintf("%020d-%s", base, strings.Repeat(id, 22)))
	for _, kind := range []logdir.Kind{logdir.KindLog, logdir.KindOffsetIndex, logdir.KindTimeIndex, logdir.KindTxnIndex, logdir.KindProducerSnapshot} {
		number := base
		if kind == logdir.KindProducerSnapshot {
			number = end
		}
		if content, err := os.ReadFile(filepath.Join(replica, logdir.FileName(number, kind))); err == nil {
			objects = append(objects, filetest.Saved(t, stem+kind.String(), content))
		}
	}
	return append(objects, filetest.Saved(t, stem+".leader_epoch_checkpoint", []byte("0\n1\n0 0\n")))
}

// uploadsOfChangingLeaders returns a remote folder with the records of another. Each leader continues with its own
// segment that has the first offset which isn't uploaded yet, and may be killed during an upload.
func uploadsOfChangingLeaders(t *testing.T, random *rand.Rand, whole string) (folder string, finishedLogs []string) {
	t.Helper()
	const end = 1457
	folder = filepath.Join(t.TempDir(), filepath.Base(whole))
	var replicas [2]string
	var rolls [2][]int64
	for i := range replicas {
		replicas[i], rolls[i] = replicaWithOtherRolls(t, random, whole)
		rolls[i] = append(rolls[i], end)
	}
	for next := int64(0); next < end; {
		leader := random.IntN(len(replicas))
		after, _ := slices.BinarySearch(rolls[leader], next+1)
		base, rolled := rolls[leader][after-1], rolls[leader][after]
		if isKilled := random.IntN(4) == 0; isKilled {
			objects := uploadFrom(t, replicas[leader], folder, base, rolled, []string{"A", "z"}[leader])
			removeAll(t, objects[1+random.IntN(len(objects)-1):]...)
			continue
		}
		finishedLogs = append(finishedLogs, uploadFrom(t, replicas[leader], folder, base, rolled, []string{"b", "c"}[leader])[0])
		next = rolled
	}
	return folder, finishedLogs
}

func TestOverlappingAndRepeatedUploadsAreNoDamage(t *testing.T) {
	whole := storedLedger(t)
	committed := committedOffsets(t, whole)
	for seed := range fixture.Seeds(t, 6) {
		random := rand.New(rand.NewPCG(seed, 0))
		folder, finishedLogs := uploadsOfChangingLeaders(t, random, whole)
		if code, said := cmdtest.WithInput(t, nil, "sanity-check", "--notes", "--fail-on", "warning", folder); code != 0 || strings.Contains(said, "gap") {
			t.Errorf("exit %d:\n%s", code, said)
		}
		cmdtest.ExpectOutput(t, 0, "", "dump", "--only-damaged", folder)
		cmdtest.ExpectOutput(t, 0, "no index is damaged", "rebuild-index", "--only-damaged", folder)
		out := filepath.Join(t.TempDir(), "out")
		cmdtest.ExpectOutput(t, 0, "kept 277 batches", "salvage", folder, "--out-dir", out)
		for _, path := range []string{folder, filepath.Join(out, "ledger-0")} {
			if got := committedOffsets(t, path); !slices.Equal(got, committed) {
				t.Errorf("%s has %d committed records instead of %d", path, len(got), len(committed))
			}
		}
		for range 10 {
			offset := strings.TrimSpace(committed[random.IntN(len(committed))])
			cmdtest.ExpectOutput(t, 0, "the record at offset "+offset, "lookup", "--offset", offset, folder)
			cmdtest.ExpectOutput(t, 0, `"offset":`+offset, "salvage", "--records", offset, folder)
		}
		// A broker may serve any finished upload, even one whose records another has too.
		for _, log := range finishedLogs {
			intact := filetest.Content(t, log)
			damaged := slices.Clone(intact)
			damaged[len(damaged)-1] ^= 1
			filetest.Put(t, log, damaged)
			cmdtest.ExpectOutput(t, 3, filepath.Base(log), "sanity-check", folder)
			filetest.Put(t, log, intact)
		}
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}
