package cmd

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/internal/ui"
)

// Paths are replaced in the output, however it is split into writes.
func TestOutputShowsOtherPaths(t *testing.T) {
	text := "/tmp/kafsck-12/data: /tmp/kafsck-1, /tmp/kafsck-12/tmp /tmp/kafsck-"
	want := "a.tar/data: /tmp/kafsck-1, a.tar/tmp /tmp/kafsck-"
	for size := 1; size <= len(text); size++ {
		var b bytes.Buffer
		o := output{Stream: ui.NewStream(&b), shown: [][2]string{{"/tmp/kafsck-12", "a.tar"}}}
		for rest := []byte(text); len(rest) > 0; rest = rest[min(size, len(rest)):] {
			if n, err := o.Write(rest[:min(size, len(rest))]); n != min(size, len(rest)) || err != nil {
				t.Fatal(n, err)
			}
		}
		o.end()
		if b.String() != want {
			t.Errorf("in pieces of %d: %s", size, &b)
		}
	}
}
