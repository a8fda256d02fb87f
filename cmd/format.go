package cmd

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text"
)

// The output formats that every command has; sanity-check adds its own.
const (
	formatText  = "text"
	formatTable = "table"
	formatJSON  = "json"
)

// textTableJSON returns the value of --format if it is one of the three common
// formats.
func (g *globalOptions) textTableJSON() (string, error) {
	switch g.format {
	case formatText, formatTable, formatJSON:
		return g.format, nil
	}
	return "", usageErrorf("--format %q: text, table or json", g.format)
}

// parseTimeFlag reads a time as epoch milliseconds or RFC 3339; an empty value
// returns fallback.
func parseTimeFlag(flag, value string, fallback int64) (int64, error) {
	if value == "" {
		return fallback, nil
	}
	if ms, err := strconv.ParseInt(value, 10, 64); err == nil {
		return ms, nil
	}
	t, err := time.Parse(time.RFC3339Nano, value)
	if err != nil {
		return 0, usageErrorf("--%s %q: epoch milliseconds, or RFC 3339 as in 2026-01-31T09:00:00Z", flag, value)
	}
	return t.UnixMilli(), nil
}

// complain writes one line for each thing that could not be done. Text from names
// and files is quoted.
func complain(w io.Writer, err error) {
	if parts := joinedParts(err); parts != nil {
		for _, part := range parts {
			complain(w, part)
		}
		return
	}
	_, _ = fmt.Fprintf(w, "kafsck: %s\n", text.AppendQuoted(nil, err.Error()))
}

// tell reports on stderr that something could not be done. A file that a running
// broker deleted after it was listed is no failure, and only gets a note.
func (g *globalOptions) tell(err error) (failed bool) {
	if parts := joinedParts(err); parts != nil {
		for _, part := range parts {
			failed = g.tell(part) || failed
		}
		return failed
	}
	if _, gone := errors.AsType[*logdir.GoneError](err); !gone {
		complain(g.streams.Err, err)
		return true
	}
	if !g.quiet {
		complain(g.streams.Err, fmt.Errorf("note: %w", err))
	}
	return false
}

// joinedParts returns the errors that errors.Join combined. It returns nil for any
// other error, also for one that wraps several and adds text.
func joinedParts(err error) []error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok || errors.Join(joined.Unwrap()...).Error() != err.Error() {
		return nil
	}
	return joined.Unwrap()
}
