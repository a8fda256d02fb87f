package logdir

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnAssumedPartitionHasOtherFilesThanTheDisk(t *testing.T) {
	dir := t.TempDir()
	log := filepath.Join(dir, FileName(0, KindLog))
	index := SiblingPath(log, KindOffsetIndex)
	if err := os.WriteFile(log, []byte("on the disk"), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	contentsOf := func(p *Partition) string {
		var all []string
		for _, e := range p.Segments[0].Files() {
			f, size, err := e.Open()
			if err != nil || size != e.Size {
				t.Fatalf("%s has %d bytes, and is listed with %d: %v", e.Name, size, e.Size, err)
			}
			content, _ := io.ReadAll(io.NewSectionReader(f, 0, size))
			all = append(all, string(content))
			f.Close()
		}
		return strings.Join(all, ", ")
	}
	content := func(s string) *io.SectionReader { return io.NewSectionReader(strings.NewReader(s), 0, int64(len(s))) }
	contents := map[string]*io.SectionReader{log: content("shorter"), index: content("new")}
	var got string
	err = p.Assume(t.Context(), contents, func(assumed *Partition) error {
		return assumed.View(t.Context(), func(v *View) error {
			got = contentsOf(v.Partition)
			return nil
		})
	})
	if err != nil || got != "shorter, new" {
		t.Errorf("the assumed files are %q: %v", got, err)
	}
	if got := contentsOf(p); got != "on the disk" {
		t.Errorf("the original listing has %q", got)
	}
}
