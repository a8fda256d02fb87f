//go:build recipes

package recipes

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func install(name string) string { return filepath.Join(fixture.Root(), "..", "docs", "install", name) }

// The script installs the latest release, and nothing if the archive isn't the one that
// was released.
func TestInstallScript(t *testing.T) {
	name := fmt.Sprintf("kafsck_1.2.3_%s_%s", runtime.GOOS, runtime.GOARCH)
	var archive bytes.Buffer
	z := gzip.NewWriter(&archive)
	w := tar.NewWriter(z)
	program := "#!/bin/sh\necho it runs\n"
	if err := w.WriteHeader(&tar.Header{Name: name + "/kafsck", Mode: 0o755, Size: int64(len(program))}); err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(w, program)
	w.Close()
	z.Close()
	sum := sha256.Sum256(archive.Bytes())
	mux := http.NewServeMux()
	mux.Handle("/latest", http.RedirectHandler("/tag/v1.2.3", http.StatusFound))
	mux.HandleFunc("/tag/v1.2.3", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/download/v1.2.3/checksums.txt", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "%x  other.tar.gz\n%x  %s.tar.gz\n", sha256.Sum256(nil), sum, name)
	})
	mux.HandleFunc("/download/v1.2.3/"+name+".tar.gz", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(archive.Bytes()) })
	mux.Handle("/none/latest", http.RedirectHandler("/none", http.StatusFound))
	mux.HandleFunc("/none", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/damaged/download/v1.2.3/", func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, ".tar.gz") {
			_, _ = w.Write(archive.Bytes()[1:])
			return
		}
		http.Redirect(w, r, "/download/v1.2.3/checksums.txt", http.StatusFound)
	})
	server := httptest.NewServer(mux)
	defer server.Close()

	script, err := filepath.Abs(install("install.sh"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name string
		// before runs in the same shell, where KAFSCK_DIR is the absolute path of bin.
		before string
		// failure is what the script says if it installs nothing.
		failure string
		// isRelative means that KAFSCK_DIR is "bin" instead, and binExists that before creates that directory.
		isRelative, binExists bool
	}{
		{name: "the latest release"},
		{name: "a version", before: "KAFSCK_VERSION=1.2.3"},
		{name: "a tag", before: "KAFSCK_VERSION=v1.2.3"},
		{name: "a relative directory", isRelative: true},
		{name: "a strict umask", before: "umask 077"},
		{name: "no release", before: "KAFSCK_RELEASES=$KAFSCK_RELEASES/none", failure: "install kafsck: no release"},
		{name: "a static mirror", before: "KAFSCK_RELEASES=$KAFSCK_RELEASES/damaged", failure: "set KAFSCK_VERSION"},
		{name: "a damaged download", before: "KAFSCK_RELEASES=$KAFSCK_RELEASES/damaged KAFSCK_VERSION=1.2.3", failure: "has a wrong checksum"},
		{name: "a copy that fails", before: "mkdir bin && ln -s gone/file bin/.kafsck.new", binExists: true, failure: "can't write to"},
	} {
		t.Run(c.name, func(t *testing.T) {
			home := t.TempDir()
			to := filepath.Join(home, "bin")
			if c.isRelative {
				to = "bin"
			}
			shell := exec.Command("sh", "-c", c.before+"\n"+`sh "$0"`, script)
			shell.Dir = home
			shell.Env = append(os.Environ(), "KAFSCK_RELEASES="+server.URL, "KAFSCK_DIR="+to, "KAFSCK_VERSION=")
			out, err := shell.CombinedOutput()
			installed, errOfStat := os.Stat(filepath.Join(home, "bin", "kafsck"))
			if c.failure != "" {
				if err == nil || errOfStat == nil || !strings.Contains(string(out), c.failure) {
					t.Errorf("want a failure that says %q, but got %v\n%s", c.failure, err, out)
				}
				if _, err := os.Stat(to); err == nil && !c.binExists {
					t.Error("the directory was created")
				}
				return
			}
			if err != nil || errOfStat != nil || !strings.HasPrefix(string(out), "kafsck 1.2.3 is in "+to) {
				t.Fatalf("%v, %v\n%s", err, errOfStat, out)
			}
			if out := output(t, home, "bin/kafsck"); out != "it runs\n" || installed.Mode().Perm() != 0o755 {
				t.Errorf("the program has the mode %v, and prints %q", installed.Mode(), out)
			}
		})
	}
}

// packaged writes the formula and PKGBUILD of release 1.2.3 and unpacks its source.
func packaged(t *testing.T) (dir string) {
	dir = t.TempDir()
	root := filepath.Join(fixture.Root(), "..")
	run(t, root, ".ci/packages", "1.2.3", strings.Repeat("0", 64), dir)
	run(t, root, "git", "archive", "--prefix=kafsck-1.2.3/", "-o", filepath.Join(dir, "source.tar"), "HEAD")
	run(t, dir, "tar", "-xf", "source.tar")
	return dir
}

func TestArchPackage(t *testing.T) {
	dir := packaged(t)
	run(t, dir, "bash", "-euc", `source aur/PKGBUILD; pkgdir=$PWD/pkg; for step in build check package; do (set -e; $step); done`)
	if out := run(t, dir, "pkg/usr/bin/kafsck", "version"); !strings.HasPrefix(out, "kafsck 1.2.3\n") {
		t.Error(out)
	}
	for _, file := range []string{"man/man1/kafsck.1", "bash-completion/completions/kafsck", "licenses/kafsck/LICENSE", "doc/kafsck/LICENSE", "doc/kafsck/docs/incidents.md", "doc/kafsck/docs/reference/paths.md"} {
		if _, err := os.Stat(filepath.Join(dir, "pkg", "usr", "share", file)); err != nil {
			t.Error(err)
		}
	}
	requireNoDesignNotes(t, filepath.Join(dir, "pkg/usr/share/doc/kafsck"))
	requireRecipes(t, filepath.Join(dir, "pkg/usr/share/doc/kafsck"))
	if info := read(t, filepath.Join(dir, "aur", ".SRCINFO")); !strings.Contains(info, "\tpkgver = 1.2.3\n") {
		t.Error(info)
	}
}

// requireNoDesignNotes checks that an installed manual has none of the pages for maintainers.
func requireNoDesignNotes(t *testing.T, installed string) {
	t.Helper()
	for _, name := range []string{"CONTRIBUTING.md", "docs/dev"} {
		if _, err := os.Stat(filepath.Join(installed, name)); err == nil {
			t.Errorf("the package contains %s", name)
		}
	}
}

// requireRecipes checks that an installed manual has every committed recipe, and that git can run kafsck-textconv.
func requireRecipes(t *testing.T, installed string) {
	t.Helper()
	committed := output(t, filepath.Join(fixture.Root(), ".."), "git", "ls-tree", "-r", "--name-only", "HEAD", "docs/recipes")
	for name := range strings.FieldsSeq(committed) {
		info, err := os.Stat(filepath.Join(installed, name))
		must(t, err)
		if info.Name() == "kafsck-textconv" && info.Mode()&0o100 == 0 {
			t.Errorf("%s has the mode %v", name, info.Mode())
		}
	}
}

// brew is as much of Homebrew as the formula uses.
const brew = `
require "pathname"
require "fileutils"
class Pathname
  def install(*files) = (mkpath; FileUtils.cp_r(files.flatten, self))
  def write(text) = (dirname.mkpath; File.write(self, text))
end
class Formula
  %w[desc homepage url sha256 license depends_on].each { |field| define_singleton_method(field) { |value| } }
  def self.test(&block) = define_method(:test, &block)
  def version = "1.2.3"
  def prefix = Pathname(ARGV[0])
  def testpath = prefix/"test"
  def bin = prefix/"bin"
  def doc = prefix/"share/doc/kafsck"
  def man1 = prefix/"share/man/man1"
  def std_go_args(ldflags:) = ["-trimpath", "-o=#{bin}/kafsck", "-ldflags=#{ldflags}"]
  def system(*command, **o) = Kernel.system(*command, exception: true, **o)
  def generate_completions_from_executable(program, command)
    %w[bash zsh fish].each { |shell| system program.to_s, command, shell, out: File::NULL }
  end
  def shell_output(command, status = 0)
    text = IO.popen(command, &:read)
    $?.exitstatus == status ? text : raise("#{command}: exit #{$?.exitstatus}")
  end
  def assert_match(text, output) = output.include?(text) || raise("no #{text} in #{output}")
end
load ARGV[1]
kafsck = Kafsck.new
kafsck.install
kafsck.testpath.mkpath
Dir.chdir(kafsck.testpath) { kafsck.test }
raise "no man page" unless (kafsck.man1/"kafsck.1").exist?
raise "no incident pages" unless (kafsck.doc/"docs/incidents.md").exist?
`

func TestFormula(t *testing.T) {
	dir := packaged(t)
	run(t, filepath.Join(dir, "kafsck-1.2.3"), "ruby", "-e", brew, filepath.Join(dir, "brew"), filepath.Join(dir, "tap", "Formula", "kafsck.rb"))
	requireNoDesignNotes(t, filepath.Join(dir, "brew/share/doc/kafsck"))
	requireRecipes(t, filepath.Join(dir, "brew/share/doc/kafsck"))
}
