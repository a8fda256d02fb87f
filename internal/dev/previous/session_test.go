//go:build linux

package previous

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// call is one run of a program.
type call struct {
	line           string
	stdout, stderr string
	exit           int
	// files describes the directory afterwards. It is nil for a call that only reads.
	files map[string]string
	// isDiscarded means that what the call has written was removed at once.
	isDiscarded bool
}

// session is the calls of one program in one directory.
type session struct {
	*testing.T
	program, dir string
	laid         laid
	calls        []call
}

func newSession(t *testing.T, program, dir string) *session {
	return &session{T: t, program: program, dir: dir, laid: listLaid(t, dir)}
}

// ask runs a command that only reads, and returns its stdout.
func (s *session) ask(args ...string) []byte {
	var stdout, stderr bytes.Buffer
	process := exec.CommandContext(s.Context(), s.program, args...)
	process.Dir = s.dir
	process.Stdout = &stdout
	process.Stderr = &stderr
	if err := process.Run(); !errors.As(err, new(*exec.ExitError)) {
		check(s.T, err)
	}
	s.calls = append(s.calls, call{
		line:   strings.Join(args, " "),
		stdout: stdout.String(),
		stderr: stderr.String(),
		exit:   process.ProcessState.ExitCode(),
	})
	return stdout.Bytes()
}

// do runs a command that may write, and also notes the files.
func (s *session) do(args ...string) []byte {
	stdout := s.ask(args...)
	s.calls[len(s.calls)-1].files = s.describeFiles()
	return stdout
}

// scratch is the directory into which the commands of try write.
const scratch = "OUT"

// try is like do, but then removes what the command has written into scratch.
func (s *session) try(args ...string) {
	out := filepath.Join(s.dir, scratch)
	check(s.T, os.Mkdir(out, 0o755))
	s.do(args...)
	s.calls[len(s.calls)-1].isDiscarded = true
	check(s.T, os.RemoveAll(out))
}

// differences returns how two transcripts differ. It stops where the files or the commands do,
// because all later calls would then differ too.
func differences(old, now []call) (all []string) {
	for i := range min(len(old), len(now)) {
		a, b := old[i], now[i]
		if a.line != b.line {
			return append(all, fmt.Sprintf("the advice leads to other commands:\n- %s\n+ %s", a.line, b.line))
		}
		files := fileDifferences(a.files, b.files)
		found := slices.Concat(
			firstDifference("exit", fmt.Sprint(a.exit), fmt.Sprint(b.exit)),
			outputDifference("stdout", a.stdout, b.stdout),
			outputDifference("stderr", a.stderr, b.stderr),
			files)
		if len(found) > 0 {
			all = append(all, fmt.Sprintf("kafsck %s\n%s", a.line, strings.Join(found, "\n")))
		}
		if len(files) > 0 && !a.isDiscarded {
			return all
		}
	}
	if len(old) != len(now) {
		all = append(all, fmt.Sprintf("the advice ends after %d calls, and not after %d", len(now), len(old)))
	}
	return all
}

// outputDifference only masks outputs that differ, because that is slow for a long dump.
func outputDifference(what, old, now string) []string {
	if old == now {
		return nil
	}
	return firstDifference(what, comparedPart(mask(old)), comparedPart(mask(now)))
}

// fileDifferences compares two results of describeFiles. A file that isn't there has no description.
func fileDifferences(old, now map[string]string) (all []string) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(now))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		all = append(all, firstDifference(name, old[name], now[name])...)
	}
	return all
}

// firstDifference quotes two texts around the first byte in which they differ, or returns nil.
func firstDifference(what, old, now string) []string {
	if old == now {
		return nil
	}
	same := 0
	for same < min(len(old), len(now)) && old[same] == now[same] {
		same++
	}
	const context = 100
	around := func(text string) string { return text[max(0, same-context):min(len(text), same+context)] }
	line := 1 + strings.Count(old[:same], "\n")
	return []string{fmt.Sprintf("%s, line %d:\n- %q\n+ %q", what, line, around(old), around(now))}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
