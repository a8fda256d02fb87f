package rebuild_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// Another module can name everything that a check and a rebuild need.
func TestFromAnotherModule(t *testing.T) {
	ours, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	other := t.TempDir()
	// In a workspace, go reuses the packages that it has compiled for the tests. A replace directive gives them a
	// version, so with -trimpath it would compile all of them again.
	goVersion := regexp.MustCompile(`(?m)^go .*`).Find(read(t, ours, "go.mod"))
	for file, data := range map[string][]byte{
		"go.mod":  fmt.Appendf(nil, "module example.org/other\n%s\n", goVersion),
		"go.work": fmt.Appendf(nil, "%s\nuse .\nuse %q\n", goVersion, ours),
		"main.go": read(t, "testdata", "other", "main.go"),
	} {
		if err := os.WriteFile(filepath.Join(other, file), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	program := exec.CommandContext(t.Context(), "go", "run", ".", spoiled(t))
	program.Dir = other
	program.Env = append(os.Environ(), "GOWORK=auto")
	if out, err := program.CombinedOutput(); err != nil || string(out) != "damaged: true <nil>\ndamaged: false <nil>\n" {
		t.Errorf("%v\n%s", err, out)
	}
}
