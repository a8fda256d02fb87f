//go:build unix

package interruptible

import (
	"context"
	"errors"
	"path/filepath"
	"syscall"
	"testing"
)

func TestTheWaitForAWriterEndsWithTheRun(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Open(ctx, pipe); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
