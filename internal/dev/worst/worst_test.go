//go:build unix

// Package worst checks that every command stays within its limits for the worst
// possible inputs.
package worst

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
)

const (
	// maxMemory is 256 MiB, plus some for garbage that wasn't collected yet.
	maxMemory = 272 << 20
	// maxCPU is the limit for an input of a few megabytes. Quadratic algorithms
	// would take minutes.
	maxCPU = 20 * time.Second
)

// TestMain runs kafsck if the test started this binary for that.
func TestMain(m *testing.M) {
	if os.Getenv("KAFSCK_WORST") != "" {
		os.Exit(cmd.Main())
	}
	os.Exit(m.Run())
}

func put(t *testing.T, name string, data []byte) {
	t.Helper()
	if err := os.WriteFile(name, data, 0o600); err != nil {
		t.Fatal(err)
	}
}

// run checks that a command stays within its limits, and returns its exit code, its stderr and its peak memory in bytes.
func run(t *testing.T, command string, args []string) (code int, said string, memory int64) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	program, _ := os.Executable()
	c := exec.CommandContext(ctx, program, args...)
	c.Env = append(os.Environ(), "KAFSCK_WORST=1", "GOMAXPROCS=16")
	var stderr bytes.Buffer
	c.Stderr = &stderr
	_ = c.Run() // the exit status is checked below
	used := c.ProcessState.SysUsage().(*syscall.Rusage)
	memory = used.Maxrss
	if runtime.GOOS == "linux" {
		memory <<= 10
	}
	cpu := c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	t.Logf("%4d MiB %6.2f s, exit %d: %s", memory>>20, cpu.Seconds(), c.ProcessState.ExitCode(), command)
	if code := c.ProcessState.ExitCode(); code < 0 || code == 2 || code > 4 {
		t.Errorf("%s: exit %d\n%.2000s", command, code, &stderr)
	}
	if memory > maxMemory || cpu > maxCPU {
		t.Errorf("%s: %d MiB, %.1f s", command, memory>>20, cpu.Seconds())
	}
	return c.ProcessState.ExitCode(), stderr.String(), memory
}
