package rebuild_test

import (
	"maps"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The copy begins with the second segment, from whose middle compaction has removed the marker of the first transaction.
func TestANewSnapshotDoesNotReopenAVanishedTransaction(t *testing.T) {
	const end = 7
	for _, lastSegment := range []string{"aa", "aA", "A+"} {
		original := draw(t, "aA|a-a|"+lastSegment)
		snapshotAt := func(offset int64) []byte {
			return read(t, filepath.Join(original.root, "t-0", batchtest.FileName(offset, ".snapshot")))
		}
		copied := files{}
		copied.set(2, ".snapshot", snapshotAt(2))
		copied.set(2, ".log", read(t, draw(t, "a.|a.a").file(1, ".log")))
		copied.set(5, ".snapshot", snapshotAt(5))
		copied.set(5, ".log", read(t, original.file(2, ".log")))
		dir := writeAll(t, filepath.Join(t.TempDir(), "t-0"), copied)

		original.mustRebuild(rebuild.Options{InPlace: true, Snapshots: true}, dir)
		got := openIn(read(t, filepath.Join(dir, batchtest.FileName(end, ".snapshot"))))
		if want := openIn(snapshotAt(end)); !maps.Equal(got, want) {
			t.Errorf("%s: the open transactions are %v, want %v", lastSegment, got, want)
		}
	}
}
