//go:build unix

package paths

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch"
)

// laggingCopy writes the first batch of a partition to another directory, with its topic id and its leader epochs.
func laggingCopy(t *testing.T, from, to string) {
	t.Helper()
	for _, name := range []string{"partition.metadata", "leader-epoch-checkpoint"} {
		filetest.Saved(t, filepath.Join(to, name), filetest.Content(t, filepath.Join(from, name)))
	}
	log := expand(from, "*.log")[0]
	data := string(filetest.Content(t, log))
	for b, err := range recordbatch.NewScanner(strings.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
		filetest.Must(t, err)
		filetest.Saved(t, filepath.Join(to, filepath.Base(log)), b.Data)
		break
	}
}

// A broker that was down during the deletion of a topic has a short copy without a suffix, or with -stray after its next startup. It
// has also missed a DeleteRecords, which only the leader epochs of the -delete directory still show.
func TestSalvageMergesAllReplicasOfADeletedTopic(t *testing.T) {
	const records, logStart = 100, 30
	for _, suffix := range []string{"", ".0123456789abcdef0123456789abcdef-stray"} {
		top := filepath.Join(fixture.State(t, "jbod", "a/moving-deleted-stopped"), "a/moving-deleted-stopped")
		deleted, lagging := expand(top, "d?/gone-0.*-delete")[0], filepath.Join(t.TempDir(), "gone-0"+suffix)
		laggingCopy(t, deleted, lagging)
		filetest.Put(t, filepath.Join(deleted, "leader-epoch-checkpoint"), []byte("0\n1\n0 30\n"))
		for _, paths := range [][]string{append(expand(top, "d?"), lagging), append([]string{lagging}, expand(top, "d?")...)} {
			out := filepath.Join(t.TempDir(), "out")
			cmdtest.ExpectOutput(t, cmdtest.ExitOK, "next: kafsck status", slices.Concat([]string{"salvage", "--partition", "gone-0", "--out-dir", out}, paths)...)
			export, _, _ := cmdtest.Run(t, "dump", "-J", "--committed", "--topic", "gone", out)
			if lines, marks := strings.Count(string(export), "\n"), strings.Count(string(export), `"deleted":null`); lines != records || marks != logStart {
				t.Errorf("%q: the export has %d records, and %d of them may be deleted", paths, lines, marks)
			}
		}
	}
}

// While a topic exists, a -delete directory is left over from a reassignment, and may have records that were removed since.
func TestSalvageKeepsALeftoverOfAnExistingTopicApart(t *testing.T) {
	top := filepath.Join(fixture.State(t, "jbod", "a/moving-deleted-stopped"), "a/moving-deleted-stopped")
	leftover, out := filepath.Join(t.TempDir(), "moving-0.0123456789abcdef0123456789abcdef-delete"), filepath.Join(t.TempDir(), "out")
	laggingCopy(t, expand(top, "d?/moving-0")[0], leftover)
	cmdtest.Run(t, slices.Concat([]string{"salvage", "--partition", "moving-0", "--out-dir", out, leftover}, expand(top, "d?"))...)
	if _, err := os.Stat(filepath.Join(out, strings.Replace(filepath.Base(leftover), "-delete", "-stray", 1))); err != nil {
		t.Error(err)
	}
}
