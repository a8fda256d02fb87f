package compat

import (
	"errors"
	"flag"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

var (
	releaseName = flag.String("release", "", "record the release of this name")
	releaseFile = flag.String("program", "", "the program of the release to record")
)

func released(t *testing.T, line string) ([]byte, int) {
	t.Helper()
	process := exec.Command(*releaseFile, strings.Fields(line)...)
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
	EnterInputs(t)
	check(t, os.MkdirAll(testdata(*releaseName), 0o755))
	archive := txtar.Archive{Comment: []byte("Written by internal/dev/compat/record. DO NOT EDIT.\n")}
	completions, err := exec.Command(*releaseFile, "__complete", "help", "").Output()
	check(t, err)
	for line := range strings.Lines(string(completions)) {
		if command, _, ok := strings.Cut(line, "\t"); ok {
			all := observe(t, released, command)
			for fact := range all {
				if implied, _, typed := strings.Cut(fact, " is a "); typed {
					delete(all, implied)
				}
			}
			text := strings.Join(slices.Sorted(maps.Keys(all)), "\n")
			archive.Files = append(archive.Files, txtar.File{Name: command, Data: []byte(text)})
		}
	}
	write(t, testdata(*releaseName, "facts.txtar"), txtar.Format(&archive))
	for _, f := range formats {
		if !slices.Contains(f.notIn, *releaseName) {
			check(t, os.MkdirAll("stored/"+f.name, 0o755))
			f.store(t, "stored/"+f.name)
		}
	}
	check(t, fixture.Pack(testdata(*releaseName, "stored.tar.zst"), "stored"))
}
