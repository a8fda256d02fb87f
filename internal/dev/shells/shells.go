// Package shells runs the commands that kafsck prints as its users would: with the system's sh and programs, and with
// nothing but BusyBox, as in Apache's image. Its tests check that every such command works with both, and that
// those which write are safe to repeat.
package shells

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Shell is a POSIX shell together with the programs that it finds.
type Shell struct {
	Program string
	Path    string // the value of PATH
}

// System returns the shell of this machine.
func System() Shell { return Shell{Program: "sh", Path: os.Getenv("PATH")} }

// BusyBox returns a shell that finds only the programs of BusyBox. It skips the test if BusyBox isn't installed.
func BusyBox(t *testing.T) Shell {
	t.Helper()
	busybox, err := exec.LookPath("busybox")
	if err != nil {
		t.Skip("BusyBox isn't installed")
	}
	list, err := exec.CommandContext(t.Context(), busybox, "--list").Output()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name := range strings.FieldsSeq(string(list)) {
		if err := os.Symlink(busybox, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return Shell{Program: filepath.Join(dir, "sh"), Path: dir}
}

// Each runs a test with both shells, in parallel.
func Each(t *testing.T, test func(*testing.T, Shell)) {
	t.Helper()
	t.Run("system", func(t *testing.T) {
		t.Parallel()
		test(t, System())
	})
	t.Run("BusyBox", func(t *testing.T) {
		t.Parallel()
		test(t, BusyBox(t))
	})
}

// Command returns the process for a script.
func (s Shell) Command(t *testing.T, script string) *exec.Cmd {
	c := exec.CommandContext(t.Context(), s.Program, "-c", script)
	c.Env = append(os.Environ(), "PATH="+s.Path)
	return c
}
