//go:build unix

package main

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var writePages = flag.Bool("write-pages", false, "put the real output into the console blocks of the pages")

// walkThroughs are the pages that open with a command and its real output.
var walkThroughs = []string{
	"README.md",
	"docs/dump.md",
	"docs/index.md",
	"docs/sanity-check.md",
	"docs/ci.md",
	"docs/lookup.md",
	"docs/rebuild-index.md",
	"docs/status.md",
	"docs/first-check.md",
}

// The console blocks of these pages show what their commands print in a clone.
func TestWalkThroughs(t *testing.T) {
	for _, page := range walkThroughs {
		dir := t.TempDir()
		shown, err := os.ReadFile(page)
		if err := errors.Join(err, os.CopyFS(filepath.Join(dir, "testdata/example"), os.DirFS("testdata/example"))); err != nil {
			t.Fatal(err)
		}
		blocks := regexp.MustCompile("(?s)```console\n.*?```")
		if !blocks.Match(shown) {
			t.Errorf("%s has no console block", page)
		}
		printed := blocks.ReplaceAllStringFunc(string(shown), func(block string) string { return "```console\n" + transcript(t, dir, block) + "```" })
		if *writePages {
			if err := os.WriteFile(page, []byte(printed), 0o644); err != nil {
				t.Fatal(err)
			}
		} else if diff := cmp.Diff(string(shown), printed); diff != "" {
			t.Errorf("%s (-shown +printed); run go test . -run WalkThroughs -write-pages:\n%s", page, diff)
		}
	}
}

// Each command of a block that begins with "cd testdata/example" works there.
func TestOneLiners(t *testing.T) {
	pages, err := filepath.Glob("docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/example")); err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```sh\ncd testdata/example\n(.*?)```")
	ran := 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, block := range blocks.FindAllStringSubmatch(string(text), -1) {
			for line := range strings.Lines(block[1]) {
				runExample(t, "bash", dir, line)
				ran++
			}
		}
	}
	if ran < 10 {
		t.Errorf("only %d one-liners were found", ran)
	}
}

// transcript runs the commands of a block, and returns each with its output.
func transcript(t *testing.T, dir, block string) string {
	t.Helper()
	var all strings.Builder
	for line := range strings.Lines(block) {
		command, ok := strings.CutPrefix(line, "$ ")
		if !ok {
			continue
		}
		shell := exec.CommandContext(t.Context(), "sh", "-c", command)
		shell.Dir = dir
		out, err := shell.CombinedOutput()
		if err != nil && shell.ProcessState.ExitCode() != 3 {
			t.Errorf("%s%v: %s", line, err, out)
		}
		all.WriteString(line + string(out))
	}
	return all.String()
}
