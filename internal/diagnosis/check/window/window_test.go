package window_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const picture = "~~ab|cd|Ef|gh|ij" // the segments begin at 2, 4, 6, 8 and 10

func list(c *drawn.Cluster, node int) *logdir.Partition {
	p, err := logdir.Disk.Partition(c.Replica(node))
	c.Must(err)
	return p
}

func file(c *drawn.Cluster, base int64, extension string) string {
	return filepath.Join(c.Replica(0), batchtest.FileName(base, extension))
}

func TestAWindowBeginsAtAValidSnapshot(t *testing.T) {
	c := drawn.New(t, picture)
	c.Must(os.Remove(file(c, 6, ".snapshot")))
	c.Must(os.Truncate(file(c, 8, ".snapshot"), 0))
	for offset, want := range map[int64]offsets.Spans{
		0:  offsets.Between(0, 4),
		4:  offsets.Between(4, 6),
		7:  offsets.Between(4, 8),
		9:  offsets.Between(4, 10),
		99: window.From(10),
	} {
		if got := window.Around(list(c, 0).Segments, offsets.Spans{window.At(offset)}); !slices.Equal(got, want) {
			t.Errorf("around %d: %v, want %v", offset, got, want)
		}
	}
}

func TestOnlyTheVerySameFilesAreUntouched(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*drawn.Cluster) error
		want   offsets.Spans
	}{
		"nothing":      {func(*drawn.Cluster) error { return nil }, nil},
		"another kind": {func(c *drawn.Cluster) error { return os.Remove(file(c, 4, ".index")) }, nil},
		"shorter":      {func(c *drawn.Cluster) error { return os.Truncate(file(c, 4, ".log"), 1) }, offsets.Between(4, 6)},
		"written":      {func(c *drawn.Cluster) error { return os.Chtimes(file(c, 4, ".log"), time.Time{}, time.Unix(1, 0)) }, offsets.Between(4, 6)},
		"removed":      {func(c *drawn.Cluster) error { c.Remove(0, "*6.*"); return nil }, offsets.Between(6, 8)},
		"added":        {func(c *drawn.Cluster) error { return os.WriteFile(file(c, 7, ".log"), nil, 0o644) }, offsets.Between(6, 8)},
	} {
		c := drawn.New(t, picture)
		before := list(c, 0)
		c.Must(row.change(c))
		if got := window.Changed(before.Segments, list(c, 0).Segments, logdir.KindLog); !slices.Equal(got, row.want) {
			t.Errorf("%s: %v, want %v", name, got, row.want)
		}
	}
}

func TestACopyOfALogIsReadButOneOfASnapshotIsCompared(t *testing.T) {
	c := drawn.New(t, picture, picture, "~~ab|cd|ef|gh|ij")
	for _, path := range slices.Concat(c.Files(0, "*"), c.Files(1, "*")) {
		c.Must(os.Chtimes(path, time.Time{}, time.Unix(1, 0)))
	}
	original, copied, other := list(c, 0), list(c, 1), list(c, 2)
	if got := window.Changed(original.Segments, copied.Segments, logdir.KindLog); !slices.Equal(got, window.Whole()) {
		t.Errorf("only %v count as changed", got)
	}
	if window.HasNewSnapshot(original.Snapshots, copied.Snapshots) || !window.HasNewSnapshot(original.Snapshots, other.Snapshots) {
		t.Error("snapshots aren't compared by their content")
	}
}
