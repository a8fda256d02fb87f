//go:build recipes

package recipes

import (
	"archive/zip"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/manual"
)

// repository returns a new git repository with the committed files, tagged with the changelog's version.
func repository(t *testing.T) string {
	dir := t.TempDir()
	t.Setenv("GIT_ALLOW_PROTOCOL", "file")
	output(t, dir, "sh", "-ec", `
		git -C "$0" archive HEAD | tar -x
		git init -q && git -c core.compression=0 add -Af
		git -c user.name=test -c user.email=test@example.com -c gc.auto=0 commit -qm test
		git tag "$1" && git remote add origin "$PWD"`, filepath.Join(fixture.Root(), ".."), manual.Version(t))
	return dir
}

// requireMainJob checks that the kafsck in a directory finds a corrupt index, and
// brings back the broker's bytes.
func requireMainJob(t *testing.T, bin string) {
	t.Helper()
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	dir := filepath.Join(fixture.State(t, "kraft", "a/clean/n1"), "a", "clean")
	index := filepath.Join(dir, "n1", "single-0", "00000000000000000000.index")
	sound := read(t, index)
	if err := os.WriteFile(index, []byte(strings.Repeat("garbage!", 5)), 0o600); err != nil {
		t.Fatal(err)
	}
	if out := output(t, dir, "sh", "-c", "kafsck n1; [ $? = 3 ]"); !strings.Contains(out, "single-0") {
		t.Fatalf("the partition isn't named:\n%s", out)
	}
	output(t, dir, "kafsck", "rebuild-index", "--in-place", "--only-damaged", "n1/single-0")
	if read(t, index) != sound {
		t.Error("the index isn't the one that the broker wrote")
	}
	output(t, dir, "kafsck", "sanity-check", "n1")
}

const module = "github.com/kafsck/kafsck"

// useMirror makes Go fetch kafsck from a git repository, in the way that docs/ci.md describes. The libraries come from this
// machine's module cache, so nothing needs a network. It returns a new module cache, which keeps the test's tag out of the real one.
func useMirror(t *testing.T, mirror string) (modules string) {
	t.Helper()
	output(t, mirror, "go", "mod", "download")
	goEnv := func(name string) string { return strings.TrimSpace(output(t, mirror, "go", "env", name)) }
	modules = t.TempDir()
	for name, value := range map[string]string{
		// Outside the module, the go on the PATH wouldn't switch to the release that go.mod asks for.
		"PATH":       filepath.Join(goEnv("GOROOT"), "bin") + string(os.PathListSeparator) + os.Getenv("PATH"),
		"GOPROXY":    "file://" + goEnv("GOMODCACHE") + "/cache/download",
		"GOSUMDB":    "off",
		"GOPRIVATE":  module,
		"GONOPROXY":  module, // the user's own setting would override GOPRIVATE
		"GOMODCACHE": modules,
		// go tool ignores build flags, so without them it shares the build of go install.
		"GOFLAGS":           "-modcacherw",
		"GIT_CONFIG_GLOBAL": filepath.Join(t.TempDir(), "gitconfig"),
	} {
		t.Setenv(name, value)
	}
	output(t, mirror, "git", "config", "--global", "url.file://"+mirror+".insteadOf", "https://"+module)
	return modules
}

var installStep = regexp.MustCompile(`(?m)^ *- (?:run: )?(go install .*)$`)

// installAsJobsDo runs the step that installs kafsck for each job of docs/ci.md, and returns the directory of the program.
func installAsJobsDo(t *testing.T) (bin string) {
	t.Helper()
	for _, job := range manual.Blocks(t, "docs/ci.md") {
		if job.Language != "yaml" {
			continue
		}
		step := installStep.FindStringSubmatch(job.Text)
		if step == nil {
			t.Fatalf("%s doesn't install kafsck", job.Section())
		}
		bin = t.TempDir()
		output(t, bin, "env", "GOBIN="+bin, "sh", "-ec", step[1])
		if out := output(t, bin, "./kafsck", "version"); !strings.HasPrefix(out, "kafsck "+manual.Version(t)+"\n") {
			t.Errorf("%s installs %s", job.Section(), out)
		}
	}
	if bin == "" {
		t.Fatal("docs/ci.md has no job")
	}
	return bin
}

// The manual's commands install the tagged release, although the repository has a later commit, and download no fixtures.
func TestInstalledFromGit(t *testing.T) {
	source := repository(t)
	output(t, source, "git", "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "gc.auto=0", "commit", "--allow-empty", "-qm", "later")
	later := strings.TrimSpace(output(t, source, "git", "rev-parse", "--short=12", "HEAD"))
	modules := useMirror(t, source)
	bin := installAsJobsDo(t)
	requireNoFixtures(t, filepath.Join(modules, "cache", "download", module, "@v", manual.Version(t)+".zip"))
	if out := output(t, bin, "go", "list", "-m", module+"@"+later); !strings.HasSuffix(out, "-"+later+"\n") {
		t.Errorf("the commit %s is %s", later, out)
	}
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Run("go tool", func(t *testing.T) { tryGo(newProject(t)) })
	if err := os.RemoveAll(source); err != nil {
		t.Fatal(err)
	}
	requireMainJob(t, bin)
}

// requireNoFixtures checks the archive of a module. A go.mod in each testdata directory keeps that out of it.
func requireNoFixtures(t *testing.T, path string) {
	t.Helper()
	archive, err := zip.OpenReader(path)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	for _, file := range archive.File {
		if strings.Contains(file.Name, "/testdata/") {
			t.Errorf("the module contains the fixture %s", file.Name)
		}
	}
}

// The deb of a snapshot works, and its archive has the recipes too. Only this machine's target is built.
func TestInstalledFromSnapshot(t *testing.T) {
	source, root, unpacked := repository(t), t.TempDir(), t.TempDir()
	path := filepath.Join(source, "goreleaser.yaml")
	config := regexp.MustCompile(`goos: \[.*\n\s+goarch: .*`).ReplaceAllString(read(t, path), "targets: [linux_"+runtime.GOARCH+"]")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	goreleaser := filepath.Join(t.TempDir(), "goreleaser")
	output(t, filepath.Join(fixture.Root(), ".."), quickBuild, "build", "-modfile=.ci/tools/goreleaser.mod", "-o", goreleaser, "tool")
	// With these settings the generator of the man pages shares the build of the program.
	flags := "GOFLAGS=-trimpath " + os.Getenv("GOFLAGS")
	output(t, source, "env", "CGO_ENABLED=0", flags, goreleaser, "release", "--snapshot", "--skip=sbom")
	if fields := output(t, source, "sh", "-ec", "dpkg-deb --field dist/kafsck_*.deb"); strings.Contains(fields, "Architecture-Variant") {
		t.Errorf("apt may reinstall this package endlessly:\n%s", fields)
	}
	deb := filepath.Join(t.TempDir(), "kafsck.deb")
	output(t, source, "sh", "-ec", `mv dist/kafsck_*.deb "$0"`, deb)
	output(t, source, "dpkg-deb", "--extract", deb, root)
	output(t, source, "sh", "-ec", `tar -xzf dist/kafsck_*.tar.gz --strip-components=1 -C "$0"`, unpacked)
	if err := os.RemoveAll(source); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"usr/lib/systemd/system/kafsck-scrub.timer", "usr/share/man/man1/kafsck.1.gz", "etc/default/kafsck"} {
		read(t, filepath.Join(root, file))
	}
	for _, page := range []string{"README.md", "SECURITY.md", "LICENSE", "docs/incidents.md", "docs/recipes/rescue-pod.yaml", "docs/reference/paths.md"} {
		read(t, filepath.Join(root, "usr/share/doc/kafsck", page))
	}
	requireNoDesignNotes(t, filepath.Join(root, "usr/share/doc/kafsck"))
	requireRecipes(t, filepath.Join(root, "usr/share/doc/kafsck"))
	requireRecipes(t, unpacked)
	output(t, root, "diff", "-r", filepath.Join(fixture.Root(), "example"), "usr/share/doc/kafsck/testdata/example")
	requireMainJob(t, filepath.Join(root, "usr", "bin"))
	t.Run("under systemd", func(t *testing.T) { tryUnit(t, deb) })
}
