package interrupts

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

// fullDisk fails like a file on a full disk, or a pipe without a reader.
type fullDisk struct{ err error }

func (f fullDisk) Write([]byte) (int, error) { return 0, f.err }

// Lost output is a failure for every command, unless the reader went away.
func TestLostOutput(t *testing.T) {
	partition := fixture.Copy(t, "seed/log-demo-0")
	for _, line := range []string{
		"--help", "dump --help", "help lookup", "version", "version -f json", "explain", "explain -f table", "completion bash",
		"dump", "dump -f json", "dump -f table", "dump --hex", "index", "index -f table", "lookup --offset 3", "lookup --offset 3 --map",
		"sanity-check", "sanity-check -f table", "sanity-check -f sarif", "recovery", "recovery -f table", "rebuild-index",
		"transactions --all", "transactions -f table",
	} {
		args := strings.Fields(line)
		switch args[0] {
		case "--help", "help", "version", "explain", "completion":
		default:
			args = append(args, partition)
		}
		for want, lost := range map[int]error{cmdtest.ExitFailed: syscall.ENOSPC, cmdtest.ExitOK: syscall.EPIPE} {
			var stderr bytes.Buffer
			if got := cmd.Run(context.Background(), args, cmd.Streams{Out: fullDisk{lost}, Err: &stderr}); got != want {
				t.Errorf("%s, %v: exit status %d, want %d; %s", line, lost, got, want, &stderr)
			}
			if said := strings.Contains(stderr.String(), lost.Error()); said != (want == cmdtest.ExitFailed) {
				t.Errorf("%s, %v: said %q", line, lost, &stderr)
			}
		}
	}
}

// The work on files is completed even if nobody reads the output, and the exit code
// describes its outcome.
func TestExitCodesWithoutAReader(t *testing.T) {
	// The clock of synctest stands still while a command works, so only one that waits can reach unreadFor.
	synctest.Test(t, exitCodesWithoutAReader)
}

func exitCodesWithoutAReader(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"many-0", "eight-0", "txn-0"} {
		if err := fixture.CopyTo(filepath.Join(dir, name), "kafka-4.4.0/closed/"+name); err != nil {
			t.Fatal(err)
		}
	}
	log := filepath.Join(dir, "many-0", "00000000000000000900.log")
	data, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	data[30000] ^= 1
	if err := os.WriteFile(log, data, 0o600); err != nil {
		t.Fatal(err)
	}
	saved := filepath.Join(t.TempDir(), "saved")
	for _, line := range []string{"sanity-check -f json", "dump -f json", "recovery -f json", "transactions -f json", "index -f json", "salvage -f json --out-dir " + saved} {
		args := append(strings.Fields(line), dir)
		want := cmd.Run(t.Context(), args, cmd.Streams{Out: io.Discard, Err: io.Discard})
		if err := os.RemoveAll(saved); err != nil {
			t.Fatal(err)
		}
		var stderr bytes.Buffer
		if got := cmd.Run(t.Context(), args, cmd.Streams{Out: fullDisk{syscall.EPIPE}, Err: &stderr}); got != want || got != cmdtest.ExitDamage && args[0] != "index" {
			t.Errorf("%s: exit status %d, with a reader %d; %s", line, got, want, &stderr)
		}
	}
	if there, err := os.ReadDir(saved); err != nil || len(there) < 3 {
		t.Errorf("salvaged: %v %v", there, err)
	}

	// Work that would take long is skipped, but not reported as clean.
	begin := time.Now()
	args := []string{"dump", "--rate-limit", "1kB/s", filepath.Join(dir, "eight-0"), filepath.Join(dir, "many-0")}
	if got := cmd.Run(t.Context(), args, cmd.Streams{Out: fullDisk{syscall.EPIPE}, Err: io.Discard}); got != cmdtest.ExitFailed || time.Since(begin) > stuck {
		t.Errorf("exit status %d after %v", got, time.Since(begin))
	}
}
