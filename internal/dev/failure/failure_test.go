package failure

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// pretended is a test whose failure doesn't count.
type pretended struct {
	testing.TB
	fails    bool
	cleanups []func()
	output   strings.Builder
}

func (p *pretended) Name() string           { return `TestBroker/a: "b"` }
func (p *pretended) Failed() bool           { return p.fails }
func (p *pretended) Cleanup(cleanup func()) { p.cleanups = append(p.cleanups, cleanup) }
func (p *pretended) Log(args ...any)        { fmt.Fprintln(&p.output, args...) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var written = time.Date(2026, 1, 2, 3, 4, 5, 6_000_000, time.UTC)

// runBrokerTest plays a test that starts a broker twice on a temporary log dir. It returns the test's output,
// and the directories that are left.
func runBrokerTest(t *testing.T, fails bool) (output string, left []string) {
	before := root
	root = filepath.Join(t.TempDir(), "new")
	defer func() { root = before }()
	test := &pretended{TB: t, fails: fails}
	work := t.TempDir()
	test.Cleanup(func() { check(t, os.RemoveAll(work)) })
	logDir := filepath.Join(work, "data")
	segment := filepath.Join(logDir, "orders-0", "0.log")
	check(t, os.MkdirAll(filepath.Dir(segment), 0o755))
	Seed(test, 17)
	for _, start := range []string{"first", "second"} {
		serverLog := filepath.Join(work, start+".log")
		Keep(test, logDir, serverLog, filepath.Join(work, "missing"))
		check(t, os.WriteFile(serverLog, []byte(start), 0o600))
		check(t, os.WriteFile(segment, []byte(start), 0o600))
		check(t, os.Chtimes(segment, written, written))
	}
	for _, cleanup := range slices.Backward(test.cleanups) {
		cleanup()
	}
	left, err := filepath.Glob(filepath.Join(root, "*"))
	check(t, err)
	return test.output.String(), left
}

func TestATestThatPassesLeavesNothing(t *testing.T) {
	if output, left := runBrokerTest(t, false); output != "" || len(left) != 0 {
		t.Errorf("it prints %q, and leaves %q", output, left)
	}
}

func TestAFailedTestKeepsItsFiles(t *testing.T) {
	output, left := runBrokerTest(t, true)
	if len(left) != 1 || !strings.HasPrefix(filepath.Base(left[0]), "kafsck-failed-TestBroker_a_b_-") {
		t.Fatalf("it leaves %q", left)
	}
	if want := "the files of this failure are in " + left[0] + "\nseed: 17\n"; output != want {
		t.Errorf("it prints %q, want %q", output, want)
	}
	files := map[string]string{}
	entries, err := os.ReadDir(left[0])
	check(t, err)
	for _, entry := range entries {
		content, err := os.ReadFile(filepath.Join(left[0], entry.Name()))
		check(t, err)
		files[entry.Name()] = string(content)
	}
	names := slices.Sorted(maps.Keys(files))
	if !slices.Equal(names, []string{"01-data.tar.gz", "02-second.log", "03-first.log", "test.txt"}) {
		t.Fatalf("it keeps %q", names)
	}
	if files["03-first.log"] != "first" {
		t.Errorf("the first server log is %q", files["03-first.log"])
	}
	for _, line := range []string{"test: TestBroker/a: \"b\"\n", "\nseed: 17\n", "\n01-data.tar.gz: "} {
		if !strings.Contains(files["test.txt"], line) {
			t.Errorf("test.txt lacks %q:\n%s", line, files["test.txt"])
		}
	}
	header, content := findEntry(t, files["01-data.tar.gz"], "data/orders-0/0.log")
	if content != "second" || !header.ModTime.Equal(written) {
		t.Errorf("the segment has %q and the time %v", content, header.ModTime)
	}
}

func findEntry(t *testing.T, archive, name string) (*tar.Header, string) {
	t.Helper()
	unpacked, err := gzip.NewReader(strings.NewReader(archive))
	check(t, err)
	for entries := tar.NewReader(unpacked); ; {
		header, err := entries.Next()
		check(t, err)
		if header.Name == name {
			content, err := io.ReadAll(entries)
			check(t, err)
			return header, string(content)
		}
	}
}
