package interrupts

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/sanityview"
	"github.com/kafsck/kafsck/sanity"
)

// Findings are shown even if an interrupt left their partition unfinished.
func TestSanityCheckShowsWhatAnInterruptLeft(t *testing.T) {
	f := finding.At(finding.BatchCRCMismatch, "data/orders-3/00000000000000000000.log")
	f.Position, f.Message = 4321, "stored 1, computed 2"
	for _, format := range []ui.Format{ui.Text, ui.Table, ui.JSON, ui.HTML, ui.JUnit, ui.SARIF, ui.GitHub} {
		var out bytes.Buffer
		rules := triage.Rules{FailOn: finding.Error}
		p := ui.New(&out, io.Discard, ui.Options{Format: format})
		view := sanityview.New(p, nil, &rules, false)
		if err := view.Finding(&f); err != nil {
			t.Fatal(err)
		}
		view.End(triage.Result{Summary: sanity.Summary{Paths: 1, Files: 1, Errors: 1}, Interrupted: true})
		p.Flush()
		if !strings.Contains(out.String(), string(f.Code)) || !strings.Contains(out.String(), "orders-3") {
			t.Errorf("%s: the finding is missing:\n%s", format, &out)
		}
	}
}

// stuck is far less than the work at 1 kB/s that a command must leave undone. The tests measure it with the clock of
// synctest, which stands still while a command works.
const stuck = 30 * time.Second

// interrupter interrupts a command when it first shows its progress.
type interrupter context.CancelFunc

func (cancel interrupter) Write(p []byte) (int, error) {
	cancel()
	return len(p), nil
}

// An interrupt ends a long check. The summary covers what was checked, and the
// output is a complete document in every format.
func TestSanityCheckInterrupted(t *testing.T) { synctest.Test(t, sanityCheckInterrupted) }

func sanityCheckInterrupted(t *testing.T) {
	dir := fixture.CaptureDir(t, "kafka-4.4.0") + "/closed"
	for format, end := range map[string]string{
		"json":   `"exit":130}` + "\n",
		"text":   " records\n",
		"table":  " records\n",
		"junit":  "</testsuites>\n",
		"sarif":  "}]}\n",
		"github": ": interrupted: not everything was checked\n",
	} {
		ctx, cancel := context.WithCancel(t.Context())
		var out bytes.Buffer
		start := time.Now()
		code := cmd.Run(ctx, []string{"sanity-check", "--rate-limit", "1kB/s", "--progress", "always", "--format", format, dir},
			cmd.Streams{Out: &out, Err: interrupter(cancel)})
		if took := time.Since(start); code != cmdtest.ExitInterrupted || took > stuck {
			t.Errorf("%s: exit %d after %v", format, code, took)
		}
		if !strings.HasSuffix(out.String(), end) {
			t.Errorf("%s: ends with %q, want %q", format, out.String()[max(0, out.Len()-200):], end)
		}
	}
}
