//go:build unix

package logdir

import (
	"os"
	"testing"
	"testing/fstest"
)

func TestAFindingGetsThePartitionBehindALink(t *testing.T) {
	const partition, log = "__consumer_offsets-0", "/00000000000000000000.log"
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", fstest.MapFS{"data/meta.properties": {}, "data/" + partition + log: {}, "download" + log: {}}); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("data/"+partition, "link"); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"link": partition, "link" + log: partition, "download": "download", "data/meta.properties": "data"} {
		target, err := NewFS(t.Context(), FSOptions{}).Open(path)
		if err != nil {
			t.Fatal(err)
		}
		file := target.File
		if file == nil {
			file = target.Partition.Segments[0].Log
		}
		if got := file.Subject(); got.DirName != want || got.Path != file.Path {
			t.Errorf("%s: got %+v, want a file in %s", path, got, want)
		}
	}
}
