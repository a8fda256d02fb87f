package triage

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// d1 and d2 are the log dirs of one broker, and the run has --topic a, which selects nothing on d2. If the user has given paths on both,
// a suggested status for d1/a-0 still gets both, because the other disk may change its advice. A copy outside the log dirs is named by
// its own path.
func TestAStepAboutAPartitionKeepsTheOtherDisks(t *testing.T) {
	tree := fstest.MapFS{}
	for _, disk := range []string{"d1", "d2"} {
		tree[disk+"/meta.properties"] = &fstest.MapFile{Data: batchtest.MetaProperties(1, "c", [16]byte{disk[1]})}
	}
	for _, dir := range []string{"d1/a-0", "d2/b-0", "copies/a-0"} {
		tree[dir+"/"+batchtest.FileName(0, ".log")] = &fstest.MapFile{Data: batchtest.OneRecord(0)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", tree); err != nil {
		t.Fatal(err)
	}
	status := advice.Kafsck("status")
	own, other, copied := filepath.Join("d1", "a-0"), filepath.Join("d2", "b-0"), filepath.Join("copies", "a-0")
	withBothDisks := status.Flag("--partition", "a-0").Paths("d1", "d2")
	for _, c := range []struct {
		given     []string
		partition string
		want      advice.Command
	}{
		{[]string{"d1"}, own, status.Paths(own)},                     // the run hasn't seen d2
		{[]string{"d1", "d2"}, own, withBothDisks},                   // both log dirs were given
		{[]string{own, other}, own, withBothDisks},                   // a partition of each was given
		{[]string{"d1", "d2", copied}, copied, status.Paths(copied)}, // the command is about the copy
	} {
		s, err := store.Open(t.Context(), c.given, store.Options{Filter: logdir.Filter{Topic: "a"}})
		if err != nil {
			t.Fatal(err)
		}
		if got := AboutPartitions(s, status, c.partition); !slices.Equal(got, c.want) {
			t.Errorf("%q: got %v, want %v", c.given, got, c.want)
		}
	}
}
