package cmd

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// cancelling interrupts a run at its nth read.
type cancelling struct {
	io.ReaderAt
	reads  *int
	cancel func()
}

func (c cancelling) ReadAt(p []byte, position int64) (int, error) {
	if *c.reads--; *c.reads < 0 {
		c.cancel()
	}
	return c.ReaderAt.ReadAt(p, position)
}

// interruptedAt runs a command on one core, and interrupts it after so many reads.
func interruptedAt(t *testing.T, reads int, construct func(*globalOptions) *cobra.Command, args ...string) (said string, code int) {
	var out bytes.Buffer
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	global := &globalOptions{streams: Streams{Out: &out, Err: io.Discard}}
	construct(global)
	c := global.commands[0]
	check := c.check
	c.check = func(r *request) error {
		r.Reading = func(file io.ReaderAt) io.ReaderAt { return cancelling{file, &reads, cancel} }
		return check(r)
	}
	built := c.build(global)
	global.declare(&flagSet{command: built, set: built.PersistentFlags()})
	built.SilenceErrors, built.SilenceUsage = true, true
	built.SetArgs(append(args, "--workers", "1"))
	code = report(ctx, built.ExecuteContext(ctx), io.Discard).ExitCode()
	return out.String(), code
}

// Wherever a check is interrupted, it gives no all-clear, and keeps the damage it has seen.
func TestInterruptedCheckPrintsWhatItFound(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	if err := os.WriteFile(filepath.Join(dir, "00000000000000000000.index"), bytes.Repeat([]byte{0x9b}, 43), 0o644); err != nil {
		t.Fatal(err)
	}
	allClear, found := regexp.MustCompile(`healthy|no damage|nothing to repair|start\? +yes`), regexp.MustCompile(`damaged; the check was interrupted(?s:.*)many-0 +wrong \.index`)
	for name, c := range map[string]struct {
		construct func(*globalOptions) *cobra.Command
		flags     []string
	}{
		"status --full": {newStatusCommand, []string{"--full"}}, "status --quick": {newStatusCommand, []string{"--quick"}},
		"repair": {newRepairCommand, nil}, "repair --quick": {newRepairCommand, []string{"--quick"}}, "recovery": {newRecoveryCommand, nil},
	} {
		shown := false
		for reads := 0; ; reads += 7 {
			said, code := interruptedAt(t, reads, c.construct, append(c.flags, dir)...)
			if code != outcome.Interrupted.ExitCode() {
				break
			}
			if shown = shown || found.MatchString(said); allClear.MatchString(said) {
				t.Errorf("%s, after %d reads:\n%s", name, reads, said)
			}
		}
		if !shown {
			t.Errorf("%s never shows the damage that it has found", name)
		}
	}
}
