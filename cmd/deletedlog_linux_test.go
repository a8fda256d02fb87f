package cmd_test

import (
	"bytes"
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/ui"
)

// The example also has a corrupt index, for which the advice would be to stop the broker.
func TestADeletedLogIsCopiedBackBeforeTheBrokerStops(t *testing.T) {
	for _, command := range []string{"status", "sanity-check"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			logDir := filepath.Join(t.TempDir(), "my data")
			must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
			locktest.Hold(t, logDir)
			log := filepath.Join(logDir, "orders-1", "00000000000000000132.log")
			want, err := os.ReadFile(log)
			must(t, err)
			pid := holdOpen(t, log)
			must(t, os.Remove(log))

			var out bytes.Buffer
			cmd.Run(besideIdleBroker(t, logDir), []string{command, logDir}, cmd.Streams{Out: &out, Err: &out})
			_, next, _ := strings.Cut(out.String(), "\nnext: ")
			next, _, _ = strings.Cut(next, "\n")
			if !strings.HasPrefix(next, "sh -c ") || strings.Contains(out.String(), "stop the broker, and check again") {
				t.Fatalf("the advice doesn't save the log:\n%s", &out)
			}
			var screen strings.Builder
			terminal := ui.Screen{Writer: &screen, Columns: 80, Rows: 24}
			cmd.Run(besideIdleBroker(t, logDir), []string{command, "--progress=never", logDir}, cmd.Streams{Out: terminal, Err: terminal})
			if strings.Count(screen.String(), "next: ") != 1 {
				t.Errorf("the command doesn't fit the screen:\n%s", &screen)
			}
			said, err := exec.CommandContext(t.Context(), "sh", "-c", strings.Replace(next, "PID", strconv.Itoa(pid), 1)).CombinedOutput()
			if got, _ := os.ReadFile(log); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s has restored %d of %d bytes: %v %s", next, len(got), len(want), err, said)
			}
		})
	}
}

func TestWhatIsDeletedBesideARunningBroker(t *testing.T) {
	const newest = "orders-1/00000000000000000264"
	for _, c := range []struct {
		name    string
		deleted []string // patterns
		created string   // a directory
		want    string   // "" if nothing is wrong with orders-1
	}{
		{name: "all files", deleted: []string{"orders-1/*"}, want: "orders-1 records-missing"},
		{name: "the directory", deleted: []string{"orders-1"}, want: "orders-1 records-missing"},
		{name: "a directory without a recovery point", deleted: []string{"orders-1", "recovery-point-*"}, want: "orders-1 records-missing"},
		{name: "a directory without a high watermark", deleted: []string{"orders-1", "replication-*"}},
		{name: "a directory that the broker has renamed", deleted: []string{"orders-1", "recovery-point-*"}, created: "orders-1.6d49ddf612364f4f83b8b57166637647-delete"},
		{name: "the metadata log", deleted: []string{"__cluster_metadata-0/*"}, want: "metadata-log-missing"},
		{name: "a log whose offsets no file names", want: "orders-1 file-orphan",
			deleted: []string{newest + ".log", newest + ".timeindex", "orders-1/*300.snapshot", "re*-checkpoint"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			logDir := filepath.Join(t.TempDir(), "data")
			must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
			must(t, os.Truncate(filepath.Join(logDir, newest+".index"), 0))
			locktest.Hold(t, logDir)
			for _, pattern := range c.deleted {
				paths, err := filepath.Glob(filepath.Join(logDir, pattern))
				must(t, err)
				for _, path := range paths {
					must(t, os.RemoveAll(path))
				}
			}
			must(t, os.MkdirAll(filepath.Join(logDir, c.created), 0o755))

			var out bytes.Buffer
			cmd.Run(besideIdleBroker(t, logDir), []string{"status", logDir}, cmd.Streams{Out: &out, Err: &out})
			said := strings.Join(strings.Fields(out.String()), " ")
			advisesCopy := strings.Contains(said, "next: sh -c ")
			if !strings.Contains(said, c.want) || advisesCopy != (c.want != "") {
				t.Errorf("want %q:\n%s", c.want, &out)
			}
		})
	}
}

// Only a copy can hide that the broker writes to a deleted file. If the log itself was shortened, there is none.
func TestAShortLogIsOnlyRescuedIfTheBrokerMayHaveAnother(t *testing.T) {
	for _, isCopy := range []bool{false, true} {
		logDir := filepath.Join(t.TempDir(), "data")
		must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
		log := filepath.Join(logDir, "orders-1", "00000000000000000132.log")
		// The process with the lock inherits a descriptor that isn't closed on exec.
		descriptor, err := syscall.Open(log, syscall.O_RDONLY, 0)
		must(t, err)
		locktest.Hold(t, logDir)
		must(t, syscall.Close(descriptor))
		content, err := os.ReadFile(log)
		must(t, err)
		if isCopy {
			must(t, os.Remove(log))
		}
		const lengthField, beforeRecords = 8, 12
		firstBatch := content[:beforeRecords+binary.BigEndian.Uint32(content[lengthField:])]
		must(t, os.WriteFile(log, firstBatch, 0o644))

		var out bytes.Buffer
		cmd.Run(besideIdleBroker(t, logDir), []string{"status", logDir}, cmd.Streams{Out: &out, Err: &out})
		if !strings.Contains(out.String(), "records-missing") || strings.Contains(out.String(), "next: sh -c ") != isCopy {
			t.Errorf("a copy: %t\n%s", isCopy, &out)
		}
	}
}

// holdOpen starts a process that has a file open until the test ends.
func holdOpen(t *testing.T, path string) (pid int) {
	f, err := os.Open(path)
	must(t, err)
	defer f.Close()
	holder := exec.CommandContext(t.Context(), "sleep", "600")
	holder.ExtraFiles = []*os.File{f}
	must(t, holder.Start())
	t.Cleanup(func() { _ = holder.Wait() }) // the end of the test has killed it
	return holder.Process.Pid
}
