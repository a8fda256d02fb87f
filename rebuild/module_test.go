package rebuild_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// Another module can name everything that a check and a rebuild need.
func TestFromAnotherModule(t *testing.T) {
	fixture.SkipIfShort(t)
	const name = "github.com/kafsck/kafsck"
	ours, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	// With our requirements, go needs no network.
	mod := strings.Replace(string(read(t, ours, "go.mod")), name, "example.org/other", 1)
	other := t.TempDir()
	for file, data := range map[string][]byte{
		"go.mod":  fmt.Appendf(nil, "%s\nrequire %s v0.0.0\nreplace %[2]s => %q\n", mod, name, ours),
		"go.sum":  read(t, ours, "go.sum"),
		"main.go": read(t, "testdata", "other", "main.go"),
	} {
		if err := os.WriteFile(filepath.Join(other, file), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	program := exec.CommandContext(t.Context(), "go", "run", ".", spoiled(t))
	program.Dir, program.Env = other, append(os.Environ(), "GOWORK=off")
	if out, err := program.CombinedOutput(); err != nil || string(out) != "damaged: true <nil>\ndamaged: false <nil>\n" {
		t.Errorf("%v\n%s", err, out)
	}
}
