//go:build unix

package shells

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/finding/advice/shell"
)

// trials has a script for each form in which advice uses a program. A form is the program and its options. The script
// must succeed among the files of newFiles.
var trials = map[string]string{
	"cat":              `test "$(cat d/a)" = one`,
	"chmod -R":         `chmod 0 d/a && chmod -R u+rwX d && test -w d/a && test ! -x d/a`,
	"chown -R":         `chown -R "$(id -u):$(id -g)" d`,
	"cp -Rp":           `touch -t 200001010000 d/a && chmod 750 d && mkdir e && cp -Rp d/. e && test d/b -nt e/a && ls -ld e | grep -q ^drwxr-x---`,
	"cp -p":            `touch -t 200001010000 d/a && cp -p d/a c && test d/b -nt c`,
	"dd":               `dd if=/dev/null of=d/a bs=1 seek=2 && test "$(cat d/a)" = on`,
	"df -h":            `df -h d`,
	"echo":             `test "$(echo '{"a":1}')" = '{"a":1}'`,
	"find -name -size": `head -c 1048577 /dev/zero >d/c && test "$(find d -name '[ac]' -size +1024k)" = d/c`,
	"ls -ldn":          `ls -ldn d | grep -q "^d.* $(id -u) "`,
	"mkdir":            `mkdir e && test -d e`,
	"mkdir -p":         `mkdir -p d e/f && test -d e/f`,
	"mv":               `mv d/a d/b . && test -f a && test -f b`,
	"mv -n":            `mv -n d/a d/b; test "$(cat d/b)" = two && mv -n d/a c && test -f c`,
	"printf":           `test "$(printf '%s\n' a b | wc -l)" -eq 2`,
	"rm --":            `rm -- d/a && test ! -e d/a`,
	"rm -r --":         `rm -r -- d && test ! -e d`,
	"rmdir":            `! rmdir d && mkdir e && rmdir e && test ! -e e`,
	"tar -xzOf":        `test "$(tar -xzOf report.tar.gz manifest.json)" = {}`,
	"test -e":          `test ! -e c && test -e d && test -e d/a`,
	"test -eq":         `test " 4" -eq 4`,
	"wc -c":            `test "$(wc -c <d/a)" -eq 4`,
}

// notOfTheShell are the programs that don't come with a shell, and those of Windows. Kafka's own end in .sh.
var notOfTheShell = []string{"kafsck", "ssh", "scp", "icacls", "Remove-Item", "Set-Content", "Move-Item"}

func TestEachFormWorks(t *testing.T) {
	Each(t, func(t *testing.T, sh Shell) {
		for form, script := range trials {
			mustSucceed(t, sh, newFiles(t), form, script)
		}
	})
}

func TestEachFormInTheSourceHasATrial(t *testing.T) {
	forms := formsInSource(t)
	for _, explanation := range finding.Explanations() {
		for _, step := range explanation.Next {
			if form := formOf(strings.Fields(step.Command)); form != "" {
				forms[form] = "the explanation of " + string(explanation.Code)
			}
		}
	}
	for form, place := range forms {
		if trials[form] == "" {
			t.Errorf("%s uses %q. Add a trial that shows that this works with BusyBox", place, form)
		}
	}
	for form := range trials {
		if forms[form] == "" {
			t.Errorf("no advice uses %q", form)
		}
	}
}

// Package advice is the only one that can add operators of the shell to a command.
func TestCommandsWithOperatorsWork(t *testing.T) {
	Each(t, func(t *testing.T, sh Shell) {
		for _, hardLinked := range []bool{false, true} {
			dir := newFiles(t)
			at := func(name string) string { return filepath.Join(dir, "d", name) }
			change := advice.IfUnchanged("it's changed", at("a"), 4, advice.TextFile{Path: at("b"), Lines: []string{"two"}}).
				With(advice.RemoveSegments([]string{at("0.log"), at("0.index")})...).
				ThenWrite(advice.TextFile{Path: at("b"), Lines: []string{"2"}}, hardLinked).InScript().Line()
			mustSucceed(t, sh, dir, "a change", change+` && test "$(cat d/b)" = 2 && test ! -e d/0.log && test ! -e d/0.index`)
			mustSucceed(t, sh, dir, "a refusal", `! (`+change+`) 2>said && test "$(cat said)" = "it's changed"`)
		}
	})
}

func TestQuotedWordsArrive(t *testing.T) {
	Each(t, func(t *testing.T, sh Shell) {
		for _, word := range []string{"", "a b", "it's", `$HOME "x" \n`, "a\nb", "a\n", "\n\n", "-a\tb", "\x1b[2J%s", "\xff\x80", "käse", "a;b&c|d>e<f(g)h{i}!#"} {
			if got, err := sh.Command(t, "printf %s "+shell.Word(word)).Output(); err != nil || string(got) != word {
				t.Errorf("%s is %q instead of %q: %v", shell.Word(word), got, word, err)
			}
		}
	})
}

func mustSucceed(t *testing.T, sh Shell, dir, name, script string) {
	t.Helper()
	c := sh.Command(t, script)
	c.Dir = dir
	if said, err := c.CombinedOutput(); err != nil {
		t.Errorf("%s: %v: %s\n%s", name, err, said, script)
	}
}

// newFiles returns a directory with small files in d, and a report.tar.gz.
func newFiles(t *testing.T) string {
	t.Helper()
	var report bytes.Buffer
	compressed := gzip.NewWriter(&report)
	archive := tar.NewWriter(compressed)
	err := errors.Join(archive.AddFS(fstest.MapFS{"manifest.json": {Data: []byte("{}")}}), archive.Close(), compressed.Close())
	files := fstest.MapFS{
		"d/a": {Data: []byte("one\n")}, "d/b": {Data: []byte("two\n")}, "d/0.log": {}, "d/0.index": {},
		"report.tar.gz": {Data: report.Bytes()},
	}
	dir := t.TempDir()
	if err = errors.Join(err, os.CopyFS(dir, files)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// formOf returns the form of a command, or "" if it has no program that comes with a shell.
func formOf(words []string) string {
	if len(words) == 0 || slices.Contains(notOfTheShell, words[0]) || strings.HasSuffix(words[0], ".sh") || isOption(words[0]) {
		return ""
	}
	return programWithOptions(words)
}

func programWithOptions(words []string) string {
	options := slices.DeleteFunc(slices.Clone(words[1:]), func(word string) bool { return !isOption(word) })
	return strings.Join(append(words[:1:1], options...), " ")
}

func isOption(word string) bool { return strings.HasPrefix(word, "-") }

// formsInSource returns the forms of all commands that the product begins with advice.Run, each with one of its places.
func formsInSource(t *testing.T) map[string]string {
	t.Helper()
	forms := map[string]string{}
	for _, source := range productSources(t) {
		for _, c := range source.commandsIn(source.file) {
			if form := formOf(c.words); form != "" {
				forms[form] = c.place
			}
		}
	}
	return forms
}
