package dumps

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The stage race of .ci/run runs the tests of this file with the race detector.

// enterWorkForSeveral changes to a new directory. Its folder "data" has several partitions, of which many-0 has several
// segments. The log of large-0 is large enough to be read ahead and by several workers, and has a damaged batch.
// The folder "other" has replicas to compare with.
func enterWorkForSeveral(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	for _, partition := range []string{"data/many-0", "data/txn-0", "data/compacted-0", "data/codec-zstd-0", "other/many-0", "other/txn-0"} {
		if err := fixture.CopyTo(filepath.Join(dir, partition), "kafka-4.4.0/closed/"+filepath.Base(partition)); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	var large bytes.Buffer
	if _, err := batchtest.Uniform(4<<20+256<<10, 16<<10, batchtest.None).WriteTo(&large); err != nil {
		t.Fatal(err)
	}
	large.Bytes()[3<<20+1000] ^= 1
	if err := os.Mkdir("data/large-0", 0o755); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{
		"large-0/00000000000000000000.log":       large.Bytes(),
		"large-0/00000000000000000000.index":     nil,
		"large-0/00000000000000000000.timeindex": nil,
		"many-0/00000000000000000450.index":      bytes.Repeat([]byte{1}, 80),
	} {
		if err := os.WriteFile(filepath.Join("data", name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSeveralWorkersGiveTheOutputOfOne(t *testing.T) {
	enterWorkForSeveral(t)
	for _, line := range []string{
		"dump data",
		"dump --print-data-log --format json data/large-0",
		"dump --committed --deep-iteration data/large-0 data/txn-0",
		"index data",
		"sanity-check data",
		"sanity-check data/large-0", // alone, it gets all workers
		"lookup --offset 100 --verify data/large-0",
		"lookup --timestamp 1700000000000 data",
		"rebuild-index --damaged prefix data",
		"rebuild-index data/many-0", // alone, its segments are read in parallel
		"compare data other",
	} {
		args := strings.Fields(line)
		want, _, wantExit := cmdtest.Run(t, append(args, "--workers", "1")...)
		got, stderr, exit := cmdtest.Run(t, append(args, "--workers", "4")...)
		hasResult := len(got) > 0 && (exit == cmdtest.ExitOK || exit == cmdtest.ExitDamage)
		if !hasResult || exit != wantExit {
			t.Errorf("%s: exit status %d with four workers, and %d with one\n%s", line, exit, wantExit, stderr)
		}
		got = bytes.ReplaceAll(got, []byte("--workers 4"), []byte("--workers 1")) // a suggested command repeats the flag
		if !bytes.Equal(got, want) {
			g, w := firstDifference(got, want)
			t.Errorf("%s: four workers print\n%s\nand one prints\n%s", line, g, w)
		}
	}
}

func TestSeveralWorkersRebuildInPlace(t *testing.T) {
	enterWorkForSeveral(t)
	if _, stderr, exit := cmdtest.Run(t, "rebuild-index", "--in-place", "--verify", "--workers", "4", "data/many-0", "data/txn-0", "data/codec-zstd-0"); exit != cmdtest.ExitOK {
		t.Errorf("exit status %d\n%s", exit, stderr)
	}
	if stdout, stderr, exit := cmdtest.Run(t, "sanity-check", "data/many-0"); exit != cmdtest.ExitOK {
		t.Errorf("exit status %d after the rebuild\n%s%s", exit, stdout, stderr)
	}
}

// explain waits for the pipe in one goroutine, and reads it in another.
func TestSeveralGoroutinesExplainAPipe(t *testing.T) {
	in := strings.NewReader("java.io.IOException: No space left on device\n")
	var out bytes.Buffer
	cmd.Run(t.Context(), []string{"explain"}, cmd.Streams{In: in, Out: &out, Err: &out})
	if !strings.Contains(out.String(), "kafsck usage") {
		t.Errorf("the full disk isn't explained:\n%s", &out)
	}
}
