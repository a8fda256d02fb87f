package lookup

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// logDirWith writes a log dir whose partitions have one record each, at offset 0.
func logDirWith(t *testing.T, dirs ...string) (root string) {
	t.Helper()
	root = t.TempDir()
	must(t, new(batchtest.LogDir).Write(root))
	for _, dir := range dirs {
		must(t, os.Mkdir(filepath.Join(root, dir), 0o700))
		must(t, os.WriteFile(fileIn(filepath.Join(root, dir), "0.log"), logOf(batchAt(0)), 0o600))
	}
	return root
}

func TestSourcesOfALogDir(t *testing.T) {
	const deleted = "t-0.0123456789abcdef0123456789abcdef-delete"
	for _, c := range []struct {
		name  string
		dirs  []string
		topic string
		want  []string
	}{
		{name: "no filter", dirs: []string{"t-0", "u-0"}, want: []string{"t-0", "u-0"}},
		{name: "one match", dirs: []string{"t-0", "u-0"}, topic: "t", want: []string{"t-0"}},
		{name: "matches in the order of their numbers", dirs: []string{"t-10", "t-2"}, topic: "t", want: []string{"t-2", "t-10"}},
		{name: "a deleted copy beside the partition", dirs: []string{"t-0", deleted}, topic: "t", want: []string{"t-0"}},
		{name: "only a deleted copy", dirs: []string{deleted}, topic: "t", want: []string{deleted}},
	} {
		s := storetest.With(t, store.Options{Filter: logdir.Filter{Topic: c.topic}}, logDirWith(t, c.dirs...))
		var got []string
		for _, source := range Sources(s) {
			got = append(got, filepath.Base(source.Path))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}

// A lost or renamed log makes the answer uncertain in its own partition, and in no other.
func TestPartitionsDoNotAffectEachOther(t *testing.T) {
	var options store.Options
	Options{}.Configure(&options)
	dirs := []string{"t-0", "t-1", "t-2"}
	suffixes := []string{".log", ".log", ".index", " (1).log"}
	outcomes := map[bool]int{}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		root := logDirWith(t, dirs...)
		for _, dir := range dirs {
			for tens := range int64(3) {
				base := 10*tens + 1 + random.Int64N(9)
				name := fmt.Sprintf("%020d%s", base, suffixes[random.IntN(len(suffixes))])
				must(t, os.WriteFile(filepath.Join(root, dir, name), logOf(batchAt(base)), 0o600))
			}
		}
		target := Target{Offset: random.Int64N(20)}
		together := storetest.With(t, options, root)
		anyFails := false
		for _, source := range Sources(together) {
			_, got, err := At(t.Context(), together, source, target, Options{})
			must(t, err)
			alone := storetest.With(t, options, source.Path)
			_, want, err := At(t.Context(), alone, Sources(alone)[0], target, Options{})
			must(t, err)
			if !slices.Equal(got.Unread, want.Unread) {
				t.Errorf("seed %d, %s: the unread files are %q, but alone they are %q", seed, source.Path, got.Unread, want.Unread)
			}
			anyFails = anyFails || alone.Coverage().Outcome() != outcome.Fine
		}
		if (together.Coverage().Outcome() != outcome.Fine) != anyFails {
			t.Errorf("seed %d: the run must fail exactly if a partition fails alone, which is %t", seed, anyFails)
		}
		outcomes[anyFails]++
	}
	if len(outcomes) != 2 {
		t.Errorf("all seeds have the same outcome: %v", outcomes)
	}
}
