package recipes

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// temporary is the directory of the installed tools, if it is removed at the end.
var temporary string

func TestMain(m *testing.M) {
	code := m.Run()
	_ = os.RemoveAll(temporary)
	os.Exit(code)
}

func recipe(name string) string {
	return filepath.Join(fixture.Root(), "..", "docs", "recipes", name)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	return string(data)
}

func write(t *testing.T, path string, data []byte) {
	t.Helper()
	must(t, os.WriteFile(path, data, 0o600))
}

// runKafsck runs kafsck in this process.
func runKafsck(t *testing.T, args []string) (stdout, stderr string, exit int) {
	var out, messages bytes.Buffer
	exit = cmd.Run(t.Context(), args, cmd.Streams{In: strings.NewReader(""), Out: &out, Err: &messages})
	return out.String(), messages.String(), exit
}
