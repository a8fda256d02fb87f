package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/ui"
)

// Exit codes. They are part of the contract (docs/cli.md): scripts and CI
// jobs branch on them.
const (
	exitOK          = 0   // did it; nothing wrong found
	exitFailed      = 1   // could not do it, or could not check part of it
	exitUsage       = 2   // unknown command or flag, bad flag value, wrong number of arguments
	exitDamage      = 3   // did it, and found damage
	exitNotFound    = 4   // did it; what was asked for doesn't exist
	exitInterrupted = 130 // Ctrl-C or SIGTERM
)

// exitError carries an exit code up to Main. A nil err means that everything was
// printed already.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit status %d", e.code)
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

// exitWith returns the error that makes the process end with code without a
// further message, or nil for exitOK.
func exitWith(code int) error {
	if code == exitOK {
		return nil
	}
	return &exitError{code: code}
}

// usageErrorf returns an error in the command line itself: exit 2.
func usageErrorf(format string, args ...any) error {
	return &exitError{code: exitUsage, err: fmt.Errorf(format, args...)}
}

// worseExit combines the outcomes of two parts of a run: 130, then 1, then 3,
// then 4, then 0.
func worseExit(a, b int) int {
	rank := func(c int) int {
		switch c {
		case exitInterrupted:
			return 5
		case exitUsage:
			return 4
		case exitFailed:
			return 3
		case exitDamage:
			return 2
		case exitNotFound:
			return 1
		}
		return 0
	}
	if rank(b) > rank(a) {
		return b
	}
	return a
}

// Main runs the command line of the process and returns its exit code.
func Main() int {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(softMemory)
	}
	// If the reader goes away (| head), the signal must not kill the process.
	signal.Ignore(syscall.SIGPIPE)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// After the first signal the context is cancelled; a second one kills.
	context.AfterFunc(ctx, stop)
	return Run(ctx, os.Args[1:], Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr})
}

// printing lists the commands that have nothing left to do once nobody reads their
// output. They get a moment to determine their exit code.
var printing = []string{"dump", "index", "transactions", "groups", "cluster"}

const unreadFor = time.Second

// errUnread ends a command whose output nobody reads.
var errUnread = errors.New("nobody reads the output")

// softMemory is the size from which on garbage is collected sooner than at twice the
// memory in use. What needs more gets it.
const softMemory = 224 << 20

// Run executes one command line against the given streams and returns the exit
// code. Main and the tests use it.
func Run(ctx context.Context, args []string, streams Streams) int {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	var root *cobra.Command
	out, errOut := &output{Stream: ui.NewStream(streams.Out)}, &output{Stream: ui.NewStream(streams.Err)}
	out.Lost = func() {
		if command, _, err := root.Find(args); err == nil && slices.Contains(printing, command.Name()) {
			time.AfterFunc(unreadFor, func() { end(errUnread) })
		}
	}
	root = NewRootCommand(Streams{streams.In, out, errOut})
	root.SetArgs(asKafkasTool(root, withStatus(root, args)))
	code := report(ctx, root.ExecuteContext(ctx), errOut)
	out.end()
	errOut.end()
	if out.Err() != nil {
		complain(errOut, fmt.Errorf("the output is incomplete: %w", out.Err()))
		code = worseExit(code, exitFailed)
	}
	return code
}

// report turns an error into a message and an exit code. Nothing else does.
func report(ctx context.Context, err error, w io.Writer) int {
	var coded *exitError
	switch {
	case err == nil:
		return exitOK
	case errors.Is(context.Cause(ctx), errUnread):
		return exitFailed // the rest was not checked
	case ctx.Err() != nil:
		return exitInterrupted
	case !errors.As(err, &coded):
		complain(w, err)
		return exitFailed
	case coded.err != nil:
		complain(w, coded.err)
	}
	return coded.code
}

// exitFor returns the exit code of work that could not be done or checked
// completely, or that found damage.
func exitFor(unchecked, damage bool) int {
	switch {
	case unchecked:
		return exitFailed
	case damage:
		return exitDamage
	}
	return exitOK
}
