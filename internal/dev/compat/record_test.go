package compat

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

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
	if !slices.Contains(releases, *releaseName) {
		t.Fatalf("add %s to releases first", *releaseName)
	}
	EnterInputs(t)
	check(t, os.MkdirAll(testdata(*releaseName), 0o755))
	promised := readPromises(t)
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
			for fact := range all {
				promised.add(command, fact, *releaseName)
			}
		}
	}
	promised.write(t)
	for _, f := range formats {
		if !slices.Contains(f.notIn, *releaseName) {
			check(t, os.MkdirAll("stored/"+f.name, 0o755))
			f.store(t, "stored/"+f.name)
		}
	}
	check(t, fixture.Pack(testdata(*releaseName, "stored.tar.zst"), "stored"))
}
