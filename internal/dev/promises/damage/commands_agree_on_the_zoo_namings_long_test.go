//go:build long

package damage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// faithfulNamings change nothing that a command may care about.
var faithfulNamings = []arrangement{
	{"compressed", func(t *testing.T, partition string) string {
		for _, path := range filesIn(t, partition) {
			if logdir.ParseName(filepath.Base(path)).Canonical {
				compress(t, path)
			}
		}
		return partition
	}},
	{"only logs compressed", func(t *testing.T, partition string) string {
		for _, log := range logsIn(t, partition) {
			compress(t, log)
		}
		return partition
	}},
	{"in another partition", func(t *testing.T, partition string) string {
		outer := intactPartitionBeside(t, partition)
		nested := filepath.Join(outer, "old", filepath.Base(partition))
		filetest.Must(t, os.Mkdir(filepath.Dir(nested), 0o755), os.Rename(partition, nested))
		return nested
	}},
	{"archived", func(t *testing.T, partition string) string {
		var packed bytes.Buffer
		w := tar.NewWriter(&packed)
		filetest.Must(t, w.AddFS(os.DirFS(filepath.Dir(partition))), w.Close())
		intactPartitionBeside(t, partition)
		archive := filepath.Join(filepath.Dir(partition), "cases", "case.tar")
		filetest.Must(t, os.RemoveAll(partition), os.Mkdir(filepath.Dir(archive), 0o755), os.WriteFile(archive, packed.Bytes(), 0o644))
		return archive
	}},
}

// renamings give each file of a segment another name.
var renamings = []func(offset, extension string) string{
	func(offset, extension string) string { return offset + " (1)" + extension },
	func(offset, extension string) string { return "broker2-" + offset + extension },
	func(offset, extension string) string { return offset + " - Copy" + extension + ".gz" },
}

// renameSegments moves the logs and indexes into a folder of cases beside an intact partition.
func renameSegments(t *testing.T, partition string, rename func(offset, extension string) string) {
	cases := filepath.Join(filepath.Dir(partition), "cases")
	filetest.Must(t, os.Mkdir(cases, 0o755))
	for _, path := range filesIn(t, partition) {
		name := logdir.ParseName(filepath.Base(path))
		if !name.Kind.IsSegment() || !name.Canonical || name.Suffix != logdir.NoSuffix {
			continue
		}
		offset, _, _ := strings.Cut(filepath.Base(path), ".")
		renamed, compressed := strings.CutSuffix(filepath.Join(cases, rename(offset, name.Kind.String())), ".gz")
		filetest.Must(t, os.Rename(path, renamed))
		if compressed {
			compress(t, renamed)
		}
	}
	intactPartitionBeside(t, partition)
	filetest.Must(t, os.RemoveAll(partition))
}

func intactPartitionBeside(t *testing.T, partition string) string {
	intact := filepath.Join(filepath.Dir(partition), "eight-0")
	filetest.Must(t, os.CopyFS(intact, os.DirFS(filepath.Join(fixture.Segments(t), "kafka-4.4.0/closed/eight-0"))))
	return intact
}

func compress(t *testing.T, path string) {
	data, err := os.ReadFile(path)
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.HuffmanOnly)
	w.Write(data)
	filetest.Must(t, err, w.Close(), os.WriteFile(path+".gz", packed.Bytes(), 0o644), os.Remove(path))
}
