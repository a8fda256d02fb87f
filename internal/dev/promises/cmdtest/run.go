// Package cmdtest runs command lines in the process of a test, and reads their output.
package cmdtest

import (
	"bytes"
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// The documented exit codes.
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitDamage      = 3
	ExitNotFound    = 4
	ExitInterrupted = 130
)

// Run executes a command line in this process.
func Run(t *testing.T, args ...string) (stdout, stderr []byte, code int) {
	t.Helper()
	var out, errOut bytes.Buffer
	code = cmd.Run(t.Context(), args, cmd.Streams{In: bytes.NewReader(nil), Out: &out, Err: &errOut})
	return out.Bytes(), errOut.Bytes(), code
}

// WithInput runs a command line that reads its standard input.
func WithInput(t *testing.T, in []byte, args ...string) (code int, said string) {
	var out bytes.Buffer
	code = cmd.Run(t.Context(), args, cmd.Streams{In: bytes.NewReader(in), Out: &out, Err: &out})
	return code, out.String()
}

// ExpectOutput runs a command line, and checks its exit code, and that a regular expression matches its output.
func ExpectOutput(t *testing.T, wantCode int, pattern string, args ...string) {
	t.Helper()
	if code, said := WithInput(t, nil, args...); code != wantCode || !regexp.MustCompile(pattern).MatchString(said) {
		t.Errorf("%v: exit %d, want %d and %q:\n%s", args, code, wantCode, pattern, said)
	}
}

// NewPath stands for a path that a command may create.
const NewPath = "NEW"

// ExitAndOutput runs a command line, and returns its exit code and both streams. If the command waits for a running broker,
// that takes no real time.
func ExitAndOutput(t *testing.T, line string, paths ...string) (exit int, said string) {
	args := append(strings.Fields(line), paths...)
	if i := slices.Index(args, NewPath); i >= 0 {
		args[i] = filepath.Join(t.TempDir(), "new")
	}
	var out bytes.Buffer
	exit = cmd.Run(clock.WithoutSleep(t.Context()), args, cmd.Streams{Out: &out, Err: &out})
	return exit, out.String()
}

// RunOn runs a command line in which DIR is a log dir, and OUT a new path.
func RunOn(t *testing.T, dir, line string) (code int, said string) {
	t.Helper()
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.NewReplacer("DIR", dir, "OUT", filepath.Join(t.TempDir(), "out")).Replace(args[i])
	}
	var out bytes.Buffer
	code = cmd.Run(t.Context(), args, cmd.Streams{Out: &out, Err: &out})
	return code, out.String()
}

// MustDo runs a printed command, which begins with "kafsck", and ends the test unless it succeeds.
func MustDo(t *testing.T, command string) {
	t.Helper()
	var out bytes.Buffer
	if code := cmd.Run(t.Context(), strings.Fields(command)[1:], cmd.Streams{Out: &out, Err: &out}); code != 0 {
		t.Fatalf("%s: exit %d:\n%s", command, code, &out)
	}
}

// BesideIdleBroker returns the context of a run during which a broker keeps writing the same high watermarks.
func BesideIdleBroker(t *testing.T, logDir string) context.Context {
	broker := locktest.Checkpoints{LogDirs: []string{logDir}}
	return broker.Context(t.Context(), t)
}
