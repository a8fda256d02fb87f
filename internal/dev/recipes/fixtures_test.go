//go:build recipes

package recipes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/manual"
)

const (
	preCommit  = "pre-commit==4.7.0"
	fixtureLog = "testdata/segments/orders-1/00000000000000000100.log"
)

// project is a user's git repository with one fixture.
type project struct {
	*testing.T
	dir string
}

// newProject cuts the fixture with the kafsck on the PATH, and commits it.
func newProject(t *testing.T) project {
	t.Helper()
	p := project{T: t, dir: t.TempDir()}
	output(t, fixture.Root(), "kafsck", "salvage", "example/orders-1", "--records", "100-200", "--out-dir", p.dir+"/testdata/segments")
	p.sh("rm testdata/segments/*.ndjson && git init -q && git config user.name test && git config user.email test@example.com && git add . && git commit -qm first")
	return p
}

// block returns the code in a section of docs/fixtures.md.
func (p project) block(section string) string {
	for _, b := range manual.Blocks(p, "docs/fixtures.md") {
		if b.Section() == section {
			return b.Text
		}
	}
	p.Fatalf("no code under %q", section)
	return ""
}

func (p project) sh(script string) string {
	p.Helper()
	return output(p.T, p.dir, "sh", "-ec", script)
}

// failing runs a script that must exit with a code, and returns what it prints.
func (p project) failing(code int, script string) string {
	p.Helper()
	c := exec.Command("sh", "-c", script)
	c.Dir = p.dir
	out, _ := c.CombinedOutput()
	if got := c.ProcessState.ExitCode(); got != code {
		p.Fatalf("%s: exit %d, want %d\n%s", script, got, code, out)
	}
	return string(out)
}

func (p project) write(name, content string) {
	p.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(content), 0o644); err != nil {
		p.Fatal(err)
	}
}

func (p project) damage() {
	log := []byte(read(p.T, filepath.Join(p.dir, fixtureLog)))
	log[100] ^= 1
	p.write(fixtureLog, string(log))
}

func TestRecipesForFixtures(t *testing.T) {
	root, bin := filepath.Join(fixture.Root(), ".."), t.TempDir()
	output(t, root, "go", "build", "-o", bin, ".")
	output(t, root, "cp", recipe("kafsck-textconv"), bin)
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Run("git diff", func(t *testing.T) { tryGitDiff(newProject(t)) })
	t.Run("pre-commit", func(t *testing.T) { tryPreCommit(newProject(t)) })
}

func tryGitDiff(p project) {
	p.sh(p.block("See changes in git diff"))
	p.damage()
	working := p.sh("git diff")
	committed := p.sh("git commit -qam damaged && git show --format=")
	const mostLines = 40 // the intact batches must look the same in both versions
	if working != committed || strings.Count(working, "\n") > mostLines || !strings.Contains(working, "isvalid: false") {
		p.Errorf("the working tree:\n%s\nthe commit:\n%s", working, committed)
	}
	history := p.sh("git log -p")
	for _, unwanted := range []string{os.TempDir(), "git-blob", "Binary files"} {
		if strings.Contains(history, unwanted) {
			p.Errorf("git log shows %q", unwanted)
		}
	}
	// The name begins like the random prefix of older versions of git, but only that prefix is removed.
	added := p.sh("cp " + fixtureLog + " testdata/segments/broken_crc.log && git add . && git diff --cached")
	asOldGit := p.sh("export TMPDIR=$PWD && cp " + fixtureLog + " Ab3dEf_broken_crc.log && kafsck-textconv $TMPDIR/Ab3dEf_broken_crc.log")
	for _, out := range []string{added, asOldGit} {
		if !strings.Contains(out, "Dumping broken_crc.log") {
			p.Errorf("the dump doesn't name broken_crc.log:\n%.500s", out)
		}
	}
}

func tryPreCommit(p project) {
	tools := p.TempDir()
	output(p.T, tools, "python3", "-m", "venv", ".")
	if err := setUp(filepath.Join(tools, "bin", "pip"), "install", "-q", preCommit); err != nil {
		p.Fatal(err)
	}
	p.Setenv("PRE_COMMIT_HOME", p.TempDir())
	p.write(".pre-commit-config.yaml", p.block("Check before each commit"))
	p.sh(tools + "/bin/pre-commit install && git add . && git commit -qm hook")
	p.damage()
	if out := p.failing(1, "git commit -qam damaged"); !strings.Contains(out, "batch-crc-mismatch") {
		p.Errorf("with a damaged log:\n%s", out)
	}
	p.sh("git rm -qf " + fixtureLog)
	if out := p.failing(1, "git commit -qm deleted"); !strings.Contains(out, filepath.Base(strings.TrimSuffix(fixtureLog, ".log"))) {
		p.Errorf("with a deleted log:\n%s", out)
	}
}

// tryGo needs a place from which Go can download kafsck.
func tryGo(p project) {
	p.sh("go mod init example.com/project")
	p.sh(p.block("Run kafsck with go tool"))
	p.write("fixtures_test.go", "package project\nimport (\n\"embed\"\n\"testing\"\n\"github.com/kafsck/kafsck/sanity\"\n)\n"+p.block("In a Go test"))
	p.sh("go test")
	p.damage()
	p.failing(3, "go tool kafsck sanity-check testdata/segments")
	if out := p.failing(1, "go test"); !strings.Contains(out, fixtureLog+": position 0, offsets 100 to 103: error batch-crc-mismatch: ") {
		p.Errorf("go test prints:\n%s", out)
	}
}
