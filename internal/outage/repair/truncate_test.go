//go:build unix

package repair_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestOnlyTheTailOfALargeLogIsRemovedInPlace(t *testing.T) {
	garbage := bytes.Repeat([]byte("garbage"), 20)
	for name, c := range map[string]struct {
		batches       int
		before, after []byte
		inPlace       bool
	}{
		"a large log":                {2000, nil, garbage, true},
		"a small log":                {5, nil, garbage, false},
		"garbage before its batches": {2000, garbage, garbage, false},
	} {
		dirs := generatedBrokers(t, 1, 1, 1, c.batches)
		log := filepath.Join(dirs[0], "t-0", batchtest.FileName(0, ".log"))
		intact, _ := os.ReadFile(log)
		if err := os.WriteFile(log, slices.Concat(c.before, intact, c.after), 0o644); err != nil {
			t.Fatal(err)
		}
		oldFile, _ := os.Stat(log)
		if _, err := repair.Apply(t.Context(), storetest.Open(t, dirs...), repair.Options{}, t.TempDir(), journal.Options{}); err != nil {
			t.Fatal(err)
		}
		newFile, _ := os.Stat(log)
		now, _ := os.ReadFile(log)
		if inPlace := os.SameFile(oldFile, newFile); inPlace != c.inPlace || !bytes.Equal(now, intact) {
			t.Errorf("%s: in place: %t; %d bytes, want %d", name, inPlace, len(now), len(intact))
		}
	}
}
