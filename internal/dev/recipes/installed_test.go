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
)

// repository returns a new git repository with the committed files, tagged v0.0.1.
func repository(t *testing.T) string {
	dir := t.TempDir()
	t.Setenv("GIT_ALLOW_PROTOCOL", "file")
	output(t, dir, "sh", "-ec", `
		git -C "$0" archive HEAD | tar -x
		git init -q && git -c core.compression=0 add -Af
		git -c user.name=test -c user.email=test@example.com -c gc.auto=0 commit -qm test
		git tag v0.0.1 && git remote add origin "$PWD"`, filepath.Join(fixture.Root(), ".."))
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

// go install works from a git URL, and downloads no fixtures.
func TestInstalledFromGit(t *testing.T) {
	// The module has a version here, so Go compiles all its packages again.
	const unoptimised = "-gcflags=github.com/kafsck/kafsck/...=-N -l -dwarf=false"
	source, dir := repository(t), t.TempDir()
	output(t, source, "go", "mod", "download")
	cache := strings.TrimSpace(output(t, dir, "go", "env", "GOMODCACHE"))
	output(t, dir, "env", "CGO_ENABLED=0", "GOBIN="+dir, "GOMODCACHE="+filepath.Join(dir, "modules"),
		"GOPROXY=file://"+cache+"/cache/download", "GOSUMDB=off", "GONOPROXY=github.com/kafsck/kafsck",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+source+".insteadOf", "GIT_CONFIG_VALUE_0=https://github.com/kafsck/kafsck",
		filepath.Join(strings.TrimSpace(output(t, source, "go", "env", "GOROOT")), "bin", "go"),
		"install", "-trimpath", "-modcacherw", unoptimised, "github.com/kafsck/kafsck@v0.0.1")
	requireNoFixtures(t, filepath.Join(dir, "modules", "cache", "download", "github.com", "kafsck", "kafsck", "@v", "v0.0.1.zip"))
	if err := os.RemoveAll(source); err != nil {
		t.Fatal(err)
	}
	requireMainJob(t, dir)
}

// requireNoFixtures checks the archive of a module. A go.mod in each testdata directory keeps that out of it.
func requireNoFixtures(t *testing.T, module string) {
	t.Helper()
	archive, err := zip.OpenReader(module)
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

// The deb of a snapshot works. Only this machine's target is built.
func TestInstalledFromSnapshot(t *testing.T) {
	source, root := repository(t), t.TempDir()
	path := filepath.Join(source, "goreleaser.yaml")
	config := regexp.MustCompile(`goos: \[.*\n\s+goarch: .*`).ReplaceAllString(read(t, path), "targets: [linux_"+runtime.GOARCH+"]")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	goreleaser := filepath.Join(t.TempDir(), "goreleaser")
	output(t, filepath.Join(fixture.Root(), ".."), quickBuild, "build", "-modfile=.ci/tools/goreleaser.mod", "-o", goreleaser, "tool")
	// With these settings the generator of the man pages shares the build of the program.
	flags := "GOFLAGS=-trimpath " + os.Getenv("GOFLAGS")
	output(t, source, "env", "CGO_ENABLED=0", flags, goreleaser, "release", "--snapshot", "--skip=sbom,archive")
	if fields := output(t, source, "sh", "-ec", "dpkg-deb --field dist/kafsck_*.deb"); strings.Contains(fields, "Architecture-Variant") {
		t.Errorf("apt may reinstall this package endlessly:\n%s", fields)
	}
	deb := filepath.Join(t.TempDir(), "kafsck.deb")
	output(t, source, "sh", "-ec", `mv dist/kafsck_*.deb "$0"`, deb)
	output(t, source, "dpkg-deb", "--extract", deb, root)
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
	output(t, root, "diff", "-r", filepath.Join(fixture.Root(), "example"), "usr/share/doc/kafsck/testdata/example")
	requireMainJob(t, filepath.Join(root, "usr", "bin"))
	t.Run("under systemd", func(t *testing.T) { tryUnit(t, deb) })
}
