//go:build unix

package worst

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// hole writes a file that begins with head, and has 8 GiB.
func hole(head string) func(*testing.T, string) {
	return func(t *testing.T, path string) {
		put(t, path, []byte(head))
		if err := os.Truncate(path, 8<<30); err != nil {
			t.Skip(err)
		}
	}
}

func repeated(head, part string, megabytes int) func(*testing.T, string) {
	return func(t *testing.T, path string) {
		put(t, path, []byte(head+strings.Repeat(part, megabytes<<20/len(part))))
	}
}

func longSchema(t *testing.T, path string) {
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	_, _ = w.Write([]byte(`[{"id":1,"schema":"` + strings.Repeat("a", 16<<20) + `"}]`))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	put(t, path, packed.Bytes())
}

// A file above its limit is refused by name, whatever is in it. The commands run beside a
// copy of the example, data.
func TestOversizedFiles(t *testing.T) {
	example, _ := filepath.Abs("../../../testdata/example")
	for _, c := range []struct {
		file    string
		write   func(*testing.T, string)
		command string
	}{
		{"kept/journal.jsonl", hole(""), "repair --undo kept"},
		{"kept/journal.jsonl", hole(""), "repair --apply --keep-in kept data"},
		{"state/scrub.state", hole(""), "scrub --state state data"},
		{"out/carve.searched", hole(""), "salvage --resume --out-dir out --carve data/orders-1"},
		{"digest.kfd", hole("kfd\x01"), "compare data digest.kfd"},
		{"known.ndjson", hole(""), "sanity-check --baseline known.ndjson data"},
		{"known.ndjson", repeated("{", " ", 2), "sanity-check --baseline known.ndjson data"},
		{"schemas.json.gz", longSchema, "dump --schemas schemas.json.gz data/orders-1"},
		{"server.properties", hole(""), "status --config server.properties data"},
		{"data/meta.properties", hole(""), "dump data/meta.properties"},
		{"data/orders-1/leader-epoch-checkpoint", repeated("0\n1\n", "\n", 4), "status data/orders-1"},
		{"data/replication-offset-checkpoint", repeated("0\n1\n", "a ", 5), "dump data/replication-offset-checkpoint"},
		{"data/__cluster_metadata-0/quorum-state", repeated(`{"currentVoters":[`, "0,", 5), "cluster data"},
	} {
		t.Run(c.command, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if err := errors.Join(os.CopyFS("data", os.DirFS(example)), os.MkdirAll(filepath.Dir(c.file), 0o700)); err != nil {
				t.Fatal(err)
			}
			c.write(t, c.file)
			code, said, _ := run(t, c.command, strings.Fields(c.command))
			if code != 1 || !strings.Contains(said, filepath.Base(c.file)) || !strings.Contains(said, "exceeds kafsck's limit") {
				t.Errorf("exit %d\n%.2000s", code, said)
			}
		})
	}
}
