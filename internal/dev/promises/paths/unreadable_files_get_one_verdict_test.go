//go:build unix

package paths

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// obstacles take a file's name, and have no content that can be read.
var obstacles = map[string]func(path string) error{
	"a directory":   func(path string) error { return os.Mkdir(path, 0o755) },
	"a pipe":        func(path string) error { return syscall.Mkfifo(path, 0o644) },
	"a broken link": func(path string) error { return os.Symlink("gone", path) },
	"a loop":        func(path string) error { return os.Symlink(filepath.Base(path), path) },
	"a closed file": func(path string) error { return os.WriteFile(path, []byte("0\n0\n"), 0) },
}

// If a small file can't be read, a partition fails or passes as its log dir does.
func TestUnreadableFilesDoNotDependOnTheName(t *testing.T) {
	const starts = "log-start-offset-checkpoint"
	files := []string{starts, "recovery-point-offset-checkpoint", "replication-offset-checkpoint", "cleaner-offset-checkpoint",
		"meta.properties", "eight-0/partition.metadata", "eight-0/leader-epoch-checkpoint"}
	for name, obstruct := range obstacles {
		if name == "a closed file" && os.Getuid() == 0 {
			continue
		}
		for _, file := range files {
			t.Chdir(t.TempDir())
			if err := errors.Join(fixture.CopyTo("data/eight-0", "kafka-4.4.0/closed/eight-0"), os.RemoveAll("data/"+file), obstruct("data/"+file)); err != nil {
				t.Fatal(err)
			}
			for _, command := range []string{"salvage --out-dir out", "rebuild-index --all", "lookup --offset 0 --topic eight --partition 0", "status", "repair"} {
				whole, _ := outcomeOf(t, command+" data")
				// Only the whole log dir shows that meta.properties is missing, which repair leaves to a decision.
				leavesDecision := command == "repair" && whole == cmdtest.ExitDamage
				if part, _ := outcomeOf(t, command+" data/eight-0"); part != whole && !(leavesDecision && part == cmdtest.ExitOK) {
					t.Errorf("%s is %s: %s exits with %d for the log dir, and %d for the partition", file, name, command, whole, part)
				}
				if file == starts && whole != 1 {
					t.Errorf("%s is %s: %s exits with %d", file, name, command, whole)
				}
			}
		}
	}
}

func outcomeOf(t *testing.T, line string) (exit int, notes string) {
	t.Helper()
	if err := os.RemoveAll("out"); err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	exit = cmd.Run(t.Context(), strings.Fields(line), cmd.Streams{Out: io.Discard, Err: &stderr})
	return exit, stderr.String()
}

// If log-start-offset-checkpoint doesn't parse and there are no leader epochs, salvage and lookup fail: they may show
// deleted records. An index is right without it, so rebuild-index only names the file.
func TestMalformedLogStartsDoNotDependOnTheName(t *testing.T) {
	const starts = "log-start-offset-checkpoint"
	exits := map[string]int{"salvage --out-dir out": 1, "lookup --offset 0 --topic eight --partition 0": 1, "rebuild-index --all": 0, "rebuild-index --only-damaged --quick": 0}
	for _, content := range []string{"garbage", "0\n2\neight 0 3\n", "0\n1\neight 0 x\n", "\x00\x00\x00\x00"} {
		t.Chdir(t.TempDir())
		if err := errors.Join(fixture.CopyTo("data/eight-0", "kafka-4.4.0/closed/eight-0"), os.Symlink("data/eight-0", "link")); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove("data/eight-0/leader-epoch-checkpoint"); err != nil {
			t.Fatal(err)
		}
		filetest.Put(t, "data/"+starts, []byte(content))
		filetest.PackLogDir(t, "data.tar", "data")
		for command, want := range exits {
			for _, name := range []string{"data", "data/eight-0", "data/eight-0/00000000000000000000.log", "link", "data.tar", "data.tar/eight-0"} {
				if exit, notes := outcomeOf(t, command+" "+name); exit != want || !strings.Contains(notes, starts) {
					t.Errorf("%q: %s %s exits with %d, want %d: %s", content, command, name, exit, want, notes)
				}
			}
		}
	}
}
