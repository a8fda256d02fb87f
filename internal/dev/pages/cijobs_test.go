//go:build unix

package pages

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/manual"
)

const ciPage = "docs/ci.md"

// cloneWithSegments commits real segments as the manual says, and returns a clone. The repository ignores *.log, and
// the clone converts line endings, so the segments only arrive if the manual's precautions work.
func cloneWithSegments(t *testing.T) string {
	t.Helper()
	origin := t.TempDir()
	for name, source := range map[string]string{
		"txn-0":                          "kafka-4.4.0/closed/txn-0",
		"compacted-0":                    "kafka-4.4.0/closed/compacted-0",
		"running/eight-0":                "kafka-4.4.0/live/eight-0",
		"orders.log":                     "kafka-4.4.0/closed/many-0/00000000000000000900.log",
		"alone/00000000000000000450.log": "kafka-4.4.0/closed/many-0/00000000000000000450.log",
	} {
		to := filepath.Join(origin, "testdata/segments", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), fixture.CopyTo(to, source)); err != nil {
			t.Fatal(err)
		}
	}
	lines := []string{"git init -q", "echo '*.log' > .gitignore", "echo '* text eol=crlf' > .gitattributes"}
	for _, b := range manual.Blocks(t, ciPage) {
		if b.Section() == "Keep segments in git" {
			lines = append(lines, commandsOf(b)...)
		}
	}
	clone := filepath.Join(t.TempDir(), "clone")
	lines = append(lines, "git add .", "git -c user.name=test -c user.email=test@example.com commit -qm segments", "git clone -q . "+clone)
	for _, line := range lines {
		if out, err := manual.RunStep(t, origin, line); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	return clone
}

// runJob runs the kafsck steps of a job, and returns the output of the first one that fails.
func runJob(t *testing.T, dir string, job manual.Block) (out string, passed bool) {
	t.Helper()
	for _, step := range commandsOf(job) {
		if out, err := manual.RunStep(t, dir, step); err != nil {
			return step + "\n" + out, false
		}
	}
	return "", true
}

func TestCIJobsPassACloneAndFailForEachCutLog(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	clone := cloneWithSegments(t)
	logs := map[string][]byte{}
	err := filepath.WalkDir(filepath.Join(clone, "testdata"), func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, ".log") {
			logs[path], err = os.ReadFile(path)
		}
		return err
	})
	if err != nil || len(logs) < 5 {
		t.Fatalf("the clone has %d logs: %v", len(logs), err)
	}
	jobs := 0
	for _, job := range manual.Blocks(t, ciPage) {
		if job.Language != "yaml" {
			continue
		}
		jobs++
		if out, passed := runJob(t, clone, job); !passed {
			t.Fatalf("%s: intact segments fail:\n%s", job.Section(), out)
		}
		for path, content := range logs {
			if len(content) == 0 {
				continue
			}
			if err := os.WriteFile(path, content[:len(content)-1], 0o644); err != nil {
				t.Fatal(err)
			}
			if _, passed := runJob(t, clone, job); passed {
				t.Errorf("%s: passes although %s is cut", job.Section(), path)
			}
			if err := os.WriteFile(path, content, 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	if jobs < 2 {
		t.Errorf("%s has only %d jobs", ciPage, jobs)
	}
}
