package carve

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// TestFindOnFileSystem: each partition written to a real file system is
// recovered byte for byte, including the deleted one.
func TestFindOnFileSystem(t *testing.T) {
	packed, err := os.ReadFile(filepath.Join(fixture.Root(), "disks", "ext4.img.zst"))
	if err != nil {
		t.Fatal(err)
	}
	unpack, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer unpack.Close()
	image, err := unpack.DecodeAll(packed, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := make(map[string]string)
	for _, name := range []string{"codec-zstd-0", "many-0", "time-disorder-0", "txn-0"} {
		logs, err := filepath.Glob(filepath.Join(fixture.Segments(t), "kafka-4.4.0", "closed", name, "*.log"))
		if err != nil {
			t.Fatal(err)
		}
		slices.Sort(logs)
		var all []byte
		for _, log := range logs {
			data, err := os.ReadFile(log)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, data...)
		}
		want[string(all)] = name
	}
	for _, p := range find(t, image) {
		d := disk{image: image}
		log := string(bytes.Join(d.found(t, &p), nil))
		if want[log] == "" {
			t.Errorf("a partition of %d bytes is none that was written", p.Bytes)
		}
		delete(want, log)
	}
	for _, name := range want {
		t.Errorf("%s wasn't found", name)
	}
}
