//go:build unix

package advice_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
)

func TestPathsAreSpelledAsTyped(t *testing.T) {
	step := advice.Do("", advice.Run("ls", "").Paths("-d/a b", "/-dx").Flag("--group", "-g").With(advice.AnyExtension("-d/0"), advice.Out))
	if got, want := step.Line("-d/"), "ls '' './-d/a b' /-dx --group=-g ./-d/0.* OUT"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCommandsShareNoWords(t *testing.T) {
	base := advice.Run("a", "b", "c")
	first, _ := base.Args("d"), base.Args("e")
	if got := first.Line(); got != "a b c d" {
		t.Errorf("got %s", got)
	}
}

func TestReplaceDirKeepsTheOldOne(t *testing.T) {
	t.Chdir(t.TempDir())
	const dir, source, keep = "-it's-0", "$(new) *", "kept\there"
	for _, path := range []string{filepath.Join(dir, "old"), filepath.Join(source, "new")} {
		if err := os.MkdirAll(path, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	line := advice.ReplaceDir(dir, source, keep).Line(dir)
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", line).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", line, err, out)
	}
	for _, path := range []string{filepath.Join(dir, "new"), filepath.Join(keep, "old"), filepath.Join(source, "new")} {
		if _, err := os.Stat(path); err != nil {
			t.Error(err)
		}
	}
}

func TestStandardInputBecomesAPlaceholder(t *testing.T) {
	if got := advice.Path("-"); got != advice.Placeholder("FILE") {
		t.Errorf("got %+v", got)
	}
}
