package interrupts

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

// interrupting ends a context at the first write.
type interrupting struct {
	bytes.Buffer
	end context.CancelFunc
}

func (w *interrupting) Write(b []byte) (int, error) {
	w.end()
	return w.Buffer.Write(b)
}

// Output that was interrupted ends with a whole line.
func TestInterruptedOutputEndsWithALine(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := &interrupting{end: cancel}
	var stderr bytes.Buffer
	args := []string{"salvage", "--records", "0-", fixture.Copy(t, "kafka-4.4.0/closed/many-0")}
	if got := cmd.Run(ctx, args, cmd.Streams{Out: out, Err: &stderr}); got != cmdtest.ExitInterrupted || stderr.Len() > 0 {
		t.Fatalf("exit status %d; %s", got, &stderr)
	}
	lines := strings.SplitAfter(out.String(), "\n")
	for _, line := range lines[:len(lines)-1] {
		if !json.Valid([]byte(line)) {
			t.Fatalf("no JSON: %s", line)
		}
	}
	if rest := lines[len(lines)-1]; rest != "" || len(lines) < 100 {
		t.Errorf("%d lines, and %q", len(lines), rest)
	}
}
