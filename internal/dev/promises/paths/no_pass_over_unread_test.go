//go:build unix

package paths

import (
	"archive/tar"
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// A fileMishap changes one file. The random numbers choose where.
type fileMishap struct {
	name  string
	apply func(t *testing.T, random *rand.Rand, path string)
}

// scene is a partition in a log dir, and one of its segments.
type scene struct {
	logDir, partition string
	stem              string // the path of the segment's files without the extension
}

// A naming returns the PATHs for a scene, and the standard input.
type naming struct {
	name  string
	paths func(t *testing.T, s scene) (paths []string, stdin []byte)
	// sees are the extensions of the files that the PATHs name or contain; "" means all.
	sees string
	// several means that it may give several PATHs, or a log dir.
	several bool
}

var segmentExtensions = []string{".log", ".index", ".timeindex"}

func matching(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func packedTree(t *testing.T, dir string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	if err := w.AddFS(os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// renamedCopy copies the files of the segment to names without an offset, and returns their stem.
func renamedCopy(t *testing.T, s scene) string {
	stem := filepath.Join(t.TempDir(), "capture")
	for _, extension := range segmentExtensions {
		if data, err := os.ReadFile(s.stem + extension); err == nil {
			filetest.Put(t, stem+extension, data)
		}
	}
	return stem
}

func only(paths ...string) ([]string, []byte) { return paths, nil }

var namings = []naming{
	{name: "log", sees: ".log", paths: func(_ *testing.T, s scene) ([]string, []byte) { return only(s.stem + ".log") }},
	{name: "index", sees: ".index", paths: func(_ *testing.T, s scene) ([]string, []byte) { return only(s.stem + ".index") }},
	{name: "segment.*", several: true, paths: func(t *testing.T, s scene) ([]string, []byte) { return only(matching(t, s.stem+".*")...) }},
	{name: "partition", paths: func(_ *testing.T, s scene) ([]string, []byte) { return only(s.partition) }},
	{name: "partition/*", several: true, paths: func(t *testing.T, s scene) ([]string, []byte) { return only(matching(t, s.partition+"/*")...) }},
	{name: "log dir", several: true, paths: func(_ *testing.T, s scene) ([]string, []byte) { return only(s.logDir) }},
	{name: "beside a README", several: true, paths: func(t *testing.T, s scene) ([]string, []byte) {
		return only(s.partition, filetest.Saved(t, s.logDir+"/README.md", []byte("# Where these come from\n")))
	}},
	{name: "archive", paths: func(t *testing.T, s scene) ([]string, []byte) {
		return only(filetest.Saved(t, t.TempDir()+"/capture.tar", packedTree(t, s.logDir)))
	}},
	{name: "stdin", paths: func(t *testing.T, s scene) ([]string, []byte) { return []string{"-"}, packedTree(t, s.logDir) }},
	{name: "renamed log", sees: ".log", paths: func(t *testing.T, s scene) ([]string, []byte) { return only(renamedCopy(t, s) + ".log") }},
	{name: "renamed index", sees: ".index", paths: func(t *testing.T, s scene) ([]string, []byte) { return only(renamedCopy(t, s) + ".index") }},
	{name: "renamed.*", several: true, paths: func(t *testing.T, s scene) ([]string, []byte) { return only(matching(t, renamedCopy(t, s)+".*")...) }},
}

// A reader is a command that gives a verdict. One that only prints what is there says
// nothing about an absent index, and nothing about those beside a log.
type reader struct {
	line       string
	onePath    bool
	onlyPrints bool
}

var readers = []reader{
	{line: "sanity-check"},
	{line: "sanity-check --depth headers"},
	{line: "sanity-check -f table"},
	{line: "sanity-check -f github"},
	{line: "index"},
	{line: "index -f json"},
	{line: "lookup --verify --offset 600", onePath: true},
	{line: "rebuild-index --only-damaged"},
	{line: "dump --only-damaged", onlyPrints: true},
	{line: "dump --verify-index-only", onlyPrints: true},
	{line: "dump -f json --index-sanity-check", onlyPrints: true},
}

var (
	// allClear matches a verdict without a limit.
	allClear = regexp.MustCompile(`(?m)^(healthy:|no index is damaged$)`)
	// admits matches a finding, or words that limit the verdict.
	admits = regexp.MustCompile(`not checked|checked in part|no other index was checked|could be checked|-missing|is missing|file-orphan|is damaged:`)
)

// owes reports whether a command must speak of a harmed file.
func (r reader) owes(n naming, m fileMishap, extension string) bool {
	named := n.sees == "" || n.sees == extension
	singleFiles := n.sees != "" || strings.HasSuffix(n.name, ".*")
	switch {
	case m.name == "absent" && extension != ".log":
		// Nobody can tell an absent index from one that wasn't copied along with its log.
		return !r.onlyPrints && !singleFiles
	case r.onlyPrints:
		return named || extension == ".log" && r.line != "dump --only-damaged"
	}
	return named || extension == ".log" || n.sees == ".log"
}

func newScene(t *testing.T) scene {
	logDir := t.TempDir()
	partition := filepath.Join(logDir, "many-0")
	if err := fixture.CopyTo(partition, "kafka-4.4.0/closed/many-0"); err != nil {
		t.Fatal(err)
	}
	return scene{logDir, partition, partition + "/00000000000000000450"}
}

func (r reader) read(t *testing.T, paths []string, stdin []byte) (code int, said string) {
	return cmdtest.WithInput(t, stdin, slices.Concat(strings.Fields(r.line), paths)...)
}

// What one command takes, all take, and intact files pass.
func TestEveryCommandTakesEveryNaming(t *testing.T) {
	s := newScene(t)
	for _, n := range namings {
		paths, stdin := n.paths(t, s)
		for _, r := range readers {
			if n.several && r.onePath {
				continue
			}
			if code, said := r.read(t, paths, stdin); code != cmdtest.ExitOK || strings.Contains(said, "not checked") {
				t.Errorf("named as %s: %s: exit %d\n%s", n.name, r.line, code, lastLines(said))
			}
		}
	}
}

func lastLines(said string) string {
	lines := strings.Split(strings.TrimSpace(said), "\n")
	return fmt.Sprintf("%.600s", strings.Join(lines[max(0, len(lines)-3):], "\n"))
}

// A compacted segment begins after its base offset, which only its indexes show.
func TestRenamedSegmentThatBeginsAfterItsBase(t *testing.T) {
	s := newScene(t)
	log := filetest.Content(t, s.stem+".log")
	const firstBatch = 1960
	filetest.Put(t, s.stem+".log", log[firstBatch:])
	if code, said := cmdtest.WithInput(t, nil, "rebuild-index", "--in-place", s.stem+".log"); code != cmdtest.ExitOK {
		t.Fatalf("exit %d\n%s", code, said)
	}
	stem := renamedCopy(t, s)
	_, want := cmdtest.WithInput(t, nil, "dump", s.stem+".index")
	code, got := cmdtest.WithInput(t, nil, "dump", stem+".index")
	_, entries, _ := strings.Cut(want, "\n")
	if code != cmdtest.ExitOK || !strings.Contains(got, entries) || !strings.Contains(got, "inferred") {
		t.Errorf("exit %d\n%s\nwant\n%s", code, got, want)
	}
}
