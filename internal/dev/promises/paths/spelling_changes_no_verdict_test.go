//go:build unix

package paths

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// Links and spellings change neither the settings of a topic nor the verdict on its log dir.
func TestEverySpellingLeadsToTheLogDir(t *testing.T) {
	const log = "00000000000000000000.log"
	dir, top := fixture.Copy(t, "kafka-4.4.0/closed"), t.TempDir()
	t.Chdir(top)
	if err := errors.Join(os.Symlink(dir, "data"), os.Symlink(filepath.Join(dir, "full-index-0"), "link"),
		os.WriteFile("server.properties", []byte("log.dirs="+dir), 0o644)); err != nil {
		t.Fatal(err)
	}
	const settings = "index.interval.bytes 64 and segment.index.bytes 100 from the topic's config"
	for _, c := range []struct{ in, command, want string }{
		{".", "rebuild-index link", settings},
		{".", "rebuild-index link/" + log, settings},
		{".", "rebuild-index link/00000000000000000000.*", ": 2 are healthy"},
		{".", "rebuild-index link/../full-index-0", settings},
		{".", "rebuild-index data/*", "31 segments"},
		{"link", "rebuild-index .", settings},
		{"link", "rebuild-index " + log, settings},
		{"link", "rebuild-index *", ": 10 are healthy"},
		{".", "status link/..", "20 partitions are healthy"},
		{".", "status link data", "20 partitions are healthy"},
		{".", "status link data/many-0", "no damage found in 2 partitions"},
		{".", "status --config server.properties data/many-0", "no damage found in 1 partition"},
		{".", "status --config server.properties link/" + log, "no damage in what was read"},
		{"data", "status *", "20 partitions are healthy"},
		{"data", "usage *", "20 partition directories"},
		{"data", "groups *", "3 groups"},
	} {
		t.Chdir(filepath.Join(top, c.in))
		var args []string
		for word := range strings.FieldsSeq(c.command) {
			matches, _ := filepath.Glob(word)
			if !strings.Contains(word, "*") {
				matches = []string{word}
			}
			args = append(args, matches...)
		}
		var out bytes.Buffer
		if code := cmd.Run(t.Context(), args, cmd.Streams{Out: &out, Err: &out}); code != 0 || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), c.want) {
			t.Errorf("in %s, %s: exit %d, want %q:\n%s", c.in, c.command, code, c.want, &out)
		}
	}

	t.Chdir(top)
	indexes := []string{"link/00000000000000000000.index", "data/many-0/00000000000000000000.index"}
	for _, index := range indexes {
		if err := os.WriteFile(index, []byte("no index at all"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, command := range []string{"repair link data/many-0 --apply --keep-in kept", "sanity-check data"} {
		var out bytes.Buffer
		if code := cmd.Run(t.Context(), strings.Fields(command), cmd.Streams{Out: &out, Err: &out}); code != 0 {
			t.Errorf("%s: exit %d:\n%s", command, code, &out)
		}
	}
}
