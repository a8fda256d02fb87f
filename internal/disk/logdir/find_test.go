package logdir_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// TestFind: log directories below a directory are found whatever their names are,
// and nothing else is.
func TestFind(t *testing.T) {
	const segment = "/00000000000000000000.log"
	root := write(t, t.TempDir(),
		"host/kafka-logs-1/meta.properties", "host/kafka-logs-1/t-0"+segment, "host/broker-2/t-0"+segment, "host/broker-3/recovery-point-offset-checkpoint",
		"shop/.git/x/t-0"+segment, "shop/README.md", "shop/deploy/kafka/data-0/t-0"+segment, "shop/fixtures/copied"+segment, "shop/logs/7.log", "shop/dbus-1/notes",
		"mixed/t-0"+segment, "mixed/u-1/", "mixed/old/data/meta.properties", "mixed/kafka-logs-1/t-0"+segment,
		"data/meta.properties", "data/old/meta.properties", "data/kafka-logs-1/meta.properties", "data/kafka-logs-1/t-0/",
		"none/notes", "none/a-0/", "links/here/meta.properties")
	for link, to := range map[string]string{"links/same": "here", "links/up": "..", "links/host": filepath.Join(root, "host", "broker-2")} {
		if err := os.Symlink(to, filepath.Join(root, link)); err != nil {
			t.Skip(err)
		}
	}
	t.Chdir(root)
	for path, want := range map[string]string{
		"host":                        "host/broker-2 host/broker-3 host/kafka-logs-1",
		"host/broker-2":               "host/broker-2",
		"host/broker-2/t-0":           "host/broker-2/t-0",
		"host/broker-2/t-0" + segment: "host/broker-2/t-0" + segment,
		"shop":                        "shop/deploy/kafka/data-0 shop/fixtures/copied",
		"shop/logs":                   "shop/logs",
		"mixed":                       "mixed mixed/old/data",
		"data":                        "data",
		"none":                        "none",
		"gone":                        "gone",
		"links":                       "links/here links/host",
	} {
		found, err := logdir.Disk.Find(filepath.FromSlash(path))
		for i := range found {
			found[i] = filepath.ToSlash(found[i])
		}
		if err != nil || !slices.Equal(found, strings.Fields(want)) {
			t.Errorf("%s: %v %v, want %s", path, found, err, want)
		}
	}
	for _, dir := range []string{"mixed", "data"} {
		d, err := openDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		inner := d.Partitions[slices.IndexFunc(d.Partitions, func(r logdir.PartitionRef) bool { return r.ParsedName.Topic == "kafka-logs" })]
		if p, err := inner.Open(); err == nil || !strings.Contains(err.Error(), "inside of another one") || len(p.Files()) > 0 {
			t.Errorf("%s: a log directory is taken for a partition: %v", inner.Path, err)
		}
	}
}

// TestFindLimits: directories that can't be read aren't ignored, and the search
// ends.
func TestFindLimits(t *testing.T) {
	root := write(t, t.TempDir(), "a/closed/", "a/open/meta.properties")
	closed := filepath.Join(root, "a", "closed")
	if err := os.Chmod(closed, 0); err != nil {
		t.Fatal(err)
	}
	defer os.Chmod(closed, 0o700)
	if _, err := os.ReadDir(closed); err != nil { // root can read everything
		if found, err := logdir.Disk.Find(root); err != nil || !slices.Contains(found, closed) || len(found) != 2 {
			t.Errorf("%v %v", found, err)
		}
	}
	deep := root
	for i := range 20 {
		deep = filepath.Join(deep, fmt.Sprint("d", i))
	}
	write(t, deep, "meta.properties")
	if found, err := logdir.Disk.Find(filepath.Join(root, "d0")); err != nil || len(found) != 1 || found[0] != filepath.Join(root, "d0") {
		t.Errorf("%v %v", found, err)
	}
}

func TestDistinct(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.MkdirAll(filepath.Join("data", "a-0"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("data", "link"); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ paths, want []string }{
		{[]string{"data", "data/", "link", "missing"}, []string{"data", "missing"}},
		{[]string{"link/a-0", "data", "missing/a-0"}, []string{"data", "missing/a-0"}},
		{[]string{"data/a-0", "link/a-0"}, []string{"data/a-0"}},
		{[]string{string(filepath.Separator)}, []string{string(filepath.Separator)}},
	} {
		if got := logdir.Disk.Distinct(c.paths); !slices.Equal(got, c.want) {
			t.Errorf("%q: %q, want %q", c.paths, got, c.want)
		}
	}
}

func TestHardLinksAreDistinctFiles(t *testing.T) {
	dir := write(t, t.TempDir(), "data/0.log", "copy/")
	paths := []string{filepath.Join(dir, "data", "0.log"), filepath.Join(dir, "copy", "0.log")}
	if err := os.Link(paths[0], paths[1]); err != nil {
		t.Skip(err)
	}
	if got := logdir.NewFS(t.Context(), logdir.FSOptions{}).Distinct(paths); !slices.Equal(got, paths) {
		t.Errorf("got %v, want %v", got, paths)
	}
}
