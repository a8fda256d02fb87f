package cmd

import (
	"context"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"syscall"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/stream/interruptible"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// untilSignalled returns the exit code of run. The first signal cancels its context, so that it can clean up. After a
// second SIGINT or SIGTERM, untilSignalled only removes the unpacked archives, and doesn't wait for run.
func untilSignalled(run func(context.Context) int) int {
	// If the reader goes away (| head), the signal must not kill the process.
	signal.Ignore(syscall.SIGPIPE)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if underNohup := signal.Ignored(syscall.SIGHUP); !underNohup {
		signal.Notify(signals, syscall.SIGHUP)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	exitCode := make(chan int, 1)
	go func() { exitCode <- run(ctx) }()
	for {
		select {
		case code := <-exitCode:
			return code
		case received := <-signals:
			// A terminal that closes can send two hang-ups, one from the kernel and one from the shell.
			if insists := ctx.Err() != nil && received != syscall.SIGHUP; insists {
				place.RemoveScratches()
				return outcome.Interrupted.ExitCode()
			}
			cancel()
		}
	}
}

// outputTo returns a writer to stdout or stderr that doesn't keep an interrupted run from ending.
func outputTo(ctx context.Context, f *os.File) io.Writer {
	if info, err := f.Stat(); err == nil && hasNoReader(info) {
		return f
	}
	return interruptible.Writer(ctx, f)
}

// hasNoReader reports whether a write to a file never waits for another program.
func hasNoReader(info fs.FileInfo) bool {
	null, err := os.Stat(os.DevNull)
	return info.Mode().IsRegular() || err == nil && os.SameFile(info, null)
}
