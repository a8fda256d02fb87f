package compat

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

var (
	releaseName   = flag.String("release", "", "record the release of this name")
	releaseSource = flag.String("source", "", "the directory with its docs and its built program")
)

func releaseProgram() string { return filepath.Join(*releaseSource, "kafsck") }

func released(t *testing.T, line string) ([]byte, int) {
	t.Helper()
	process := exec.Command(releaseProgram(), strings.Fields(line)...)
	stdout, err := process.Output()
	if !errors.As(err, new(*exec.ExitError)) {
		check(t, err)
	}
	return stdout, process.ProcessState.ExitCode()
}

func TestRecord(t *testing.T) {
	if *releaseName == "" {
		t.Skip("the script record runs this")
	}
	if !slices.Contains(releases, *releaseName) {
		t.Fatalf("add %s to releases first", *releaseName)
	}
	EnterInputs(t)
	if *releaseName == newestRelease {
		promisesOfRelease(t).write(t)
	}
	check(t, os.MkdirAll(testdata(*releaseName), 0o755))
	for _, f := range formats {
		if !slices.Contains(f.notIn, *releaseName) {
			check(t, os.MkdirAll("stored/"+f.name, 0o755))
			f.store(t, "stored/"+f.name)
		}
	}
	check(t, fixture.Pack(testdata(*releaseName, "stored.tar.zst"), "stored"))
}

// promisesOfRelease returns the facts of the release that its user docs show.
func promisesOfRelease(t *testing.T) promises {
	completions, err := exec.Command(releaseProgram(), "__complete", "help", "").Output()
	check(t, err)
	promised, docs := promises{}, wordsOfUserDocs(t)
	for line := range strings.Lines(string(completions)) {
		command, _, ok := strings.Cut(line, "\t")
		if !ok {
			continue
		}
		all := observe(t, released, command)
		for fact := range all {
			if implied, _, typed := strings.Cut(fact, " is a "); typed {
				delete(all, implied)
			}
		}
		for fact := range all {
			if docs.show(fact) {
				promised[command] = append(promised[command], fact)
			}
		}
	}
	return promised
}

// words is the set of words in some text.
type words map[string]bool

var word = regexp.MustCompile(`\w[\w-]*`)

func wordsOfUserDocs(t *testing.T) words {
	all := words{}
	for _, pattern := range []string{"README.md", "docs/*.md", "docs/reference/*.md"} {
		pages, err := filepath.Glob(filepath.Join(*releaseSource, pattern))
		check(t, err)
		for _, page := range pages {
			for _, w := range word.FindAllString(string(read(t, page)), -1) {
				all[w] = true
			}
		}
	}
	return all
}

// show reports whether the docs have every key and value that a fact about a JSON field names. They show all other facts,
// since they list every flag, exit code, finding code and metric.
func (docs words) show(fact string) bool {
	field, isField := strings.CutPrefix(fact, "field ")
	if !isField {
		return true
	}
	field, value, _ := strings.Cut(field, " can be ")
	path, _, _ := strings.Cut(field, " is a ")
	isUndocumented := func(name string) bool { return !docs[name] }
	return !slices.ContainsFunc(word.FindAllString(path+" "+value, -1), isUndocumented)
}

func TestOnlyDocumentedFieldsArePromised(t *testing.T) {
	docs := words{"summary": true, "leftOut": true, "reason": true, "log-absent": true}
	for fact, want := range map[string]bool{
		"field summary.leftOut[].reason is a string":         true,
		`field summary.leftOut[].reason can be "log-absent"`: true,
		`field summary.leftOut[].reason can be "other"`:      false,
		"field summary.other":                                false,
		"flag --other takes a value: true":                   true,
	} {
		if got := docs.show(fact); got != want {
			t.Errorf("%s: got %t", fact, got)
		}
	}
}
