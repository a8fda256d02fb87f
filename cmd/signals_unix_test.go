//go:build unix

package cmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/disk/place"
)

const signalledRole = "KAFSCK_TEST_SIGNALLED"

// playSignalled is the child process of TestSignals. It prints a line whenever it is ready for the next signal.
func playSignalled(role string) int {
	if role == "nohup" {
		signal.Ignore(syscall.SIGHUP)
	} else {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // the tests themselves may run under nohup
	}
	return untilSignalled(func(ctx context.Context) int {
		scratch, err := place.NewScratch()
		if err != nil {
			return outcome.Failed.ExitCode()
		}
		defer scratch.Close()
		fmt.Fprintln(os.Stdout, "ready")
		switch role {
		case "blocked output":
			_, _ = io.WriteString(outputTo(ctx, os.Stdout), strings.Repeat("x", 8<<20))
		case "stuck":
			<-ctx.Done()
			fmt.Fprintln(os.Stdout, "ready")
			select {}
		case "nohup":
			if !signal.Ignored(syscall.SIGHUP) {
				return outcome.Failed.ExitCode()
			}
		}
		<-ctx.Done()
		return outcome.Interrupted.ExitCode()
	})
}

func TestSignals(t *testing.T) {
	if role := os.Getenv(signalledRole); role != "" {
		os.Exit(playSignalled(role))
	}
	for _, c := range []struct {
		role    string
		signals []os.Signal
	}{
		{"waiting", []os.Signal{syscall.SIGHUP}},
		{"blocked output", []os.Signal{syscall.SIGINT}},
		{"blocked output", []os.Signal{syscall.SIGTERM}},
		{"stuck", []os.Signal{syscall.SIGINT, syscall.SIGINT}},
		{"stuck", []os.Signal{syscall.SIGHUP, syscall.SIGTERM}},
		{"nohup", []os.Signal{syscall.SIGTERM}},
	} {
		t.Run(fmt.Sprint(c.role, c.signals), func(t *testing.T) {
			program, err := os.Executable()
			if err != nil {
				t.Fatal(err)
			}
			scratchParent := t.TempDir()
			child := exec.CommandContext(t.Context(), program, "-test.run=^TestSignals$")
			child.Env = append(os.Environ(), signalledRole+"="+c.role, "TMPDIR="+scratchParent)
			stdout, err := child.StdoutPipe()
			if err == nil {
				err = child.Start()
			}
			if err != nil {
				t.Fatal(err)
			}
			lines := bufio.NewReader(stdout)
			for _, s := range c.signals {
				if _, err := lines.ReadString('\n'); err != nil {
					t.Fatal(err)
				}
				child.Process.Signal(s)
			}
			if err := child.Wait(); child.ProcessState.ExitCode() != outcome.Interrupted.ExitCode() {
				t.Errorf("the process ends with %v", err)
			}
			if left, _ := filepath.Glob(filepath.Join(scratchParent, "kafsck-[0-9]*")); len(left) > 0 {
				t.Errorf("it leaves %v", left)
			}
		})
	}
}
