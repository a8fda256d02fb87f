//go:build unix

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

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// The writer sends one byte, interrupts the run, and then hangs.
func TestAnInterruptEndsTheWaitForAPipe(t *testing.T) {
	for _, line := range []string{
		"status --leaders PIPE", "status --leaders -", "status --quorum PIPE", "status --config PIPE", "status --config -",
		"sanity-check --baseline PIPE", "sanity-check --baseline -", "dump --schemas PIPE", "dump --value-schema PIPE", "dump --value-schema -",
		"dump PIPE", "dump -",
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			pipe := filepath.Join(t.TempDir(), "pipe")
			filetest.Must(t, syscall.Mkfifo(pipe, 0o600))
			stdin, toStdin := io.Pipe()
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			writers := make(chan io.Closer, 1)
			go func() {
				var writer io.WriteCloser = toStdin
				if strings.HasSuffix(line, "PIPE") {
					writer, _ = os.OpenFile(pipe, os.O_WRONLY, 0) // waits for the reader
				}
				_, _ = writer.Write([]byte("\n"))
				interrupt()
				writers <- writer
			}()
			var out bytes.Buffer
			args := append(strings.Fields(strings.Replace(line, "PIPE", pipe, 1)), filepath.Join(fixture.Root(), "example"))
			if exit := cmd.Run(ctx, args, cmd.Streams{In: stdin, Out: &out, Err: &out}); exit != outcome.Interrupted.ExitCode() {
				t.Fatalf("exit code %d:\n%s", exit, &out)
			}
			filetest.Must(t, (<-writers).Close())
		})
	}
}
