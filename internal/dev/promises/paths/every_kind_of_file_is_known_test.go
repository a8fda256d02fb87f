package paths

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Every command that takes all kinds of files knows each kind.
func TestCommandsKnowAllKinds(t *testing.T) {
	dir := t.TempDir()
	for _, kind := range logdir.Kinds() {
		name := kind.String()
		switch {
		case kind == logdir.KindKRaftCheckpoint:
			name = "00000000000000000000-0000000000" + name
		case kind.Numbered():
			name = "00000000000000000000" + name
		}
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte("0\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		refusal := logdir.Disk.Head(path).Unreadable() // what commands say about this content in an unknown file
		for _, args := range [][]string{{"dump"}, {"sanity-check"}, {"report", "--out", filepath.Join(t.TempDir(), "report.tar.gz")}} {
			var out bytes.Buffer
			code := cmd.Run(t.Context(), append(args, path), cmd.Streams{Out: &out, Err: &out})
			said := out.String()
			isUnknown := strings.Contains(said, refusal) || strings.Contains(said, "no decoder")
			if code == cmdtest.ExitUsage || isUnknown {
				t.Errorf("%s: %s doesn't know it: exit %d\n%s", kind, args[0], code, said)
			}
		}
	}
}
