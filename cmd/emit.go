package cmd

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/dump"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text"
)

// emitter writes the output of a command: data to stdout, findings as JSON objects
// among the data, or as lines on stderr in other formats. It keeps the first write
// error and carries on.
type emitter struct {
	global  *globalOptions
	format  string
	out     *bufio.Writer
	code    int // the exit code, from the findings so far
	err     error
	printed string // the last failure that was printed
	beside  logdir.Beside
}

func newEmitter(global *globalOptions, format string) *emitter {
	return &emitter{global: global, format: format, out: bufio.NewWriterSize(global.streams.Out, 64<<10)}
}

// object writes one JSON object.
func (e *emitter) object(v any) {
	encoder := json.NewEncoder(e.out)
	encoder.SetEscapeHTML(false)
	e.keep(encoder.Encode(v))
}

// line writes one line of text; the caller quotes paths and names.
func (e *emitter) line(format string, args ...any) {
	_, err := fmt.Fprintf(e.out, format+"\n", args...)
	e.keep(err)
}

// table writes a summary with few rows.
func (e *emitter) table(header []string, rows [][]string) {
	e.keep(e.global.writeTable(e.out, header, rows))
}

// findings writes findings and takes them into account for the exit code.
func (e *emitter) findings(list []finding.Finding) {
	for i := range list {
		f := &list[i]
		e.beside.Judge(f)
		switch {
		case f.Code.Unchecked():
			e.code = worseExit(e.code, exitFailed)
		case f.Severity == finding.Error:
			e.code = worseExit(e.code, exitDamage)
		}
		e.show(list[i : i+1])
	}
}

// show writes findings that don't affect the exit code.
func (e *emitter) show(list []finding.Finding) {
	for i := range list {
		f := &list[i]
		switch {
		case e.format == formatJSON:
			_, err := e.out.Write(append(f.AppendJSON(nil), '\n'))
			e.keep(err)
		case f.Severity != finding.Info || !e.global.quiet:
			e.flush() // both may go to one terminal: keep their order
			_, err := e.global.streams.Err.Write(dump.AppendFindingLine(nil, f))
			e.keep(err)
		}
	}
}

// finding is findings for a single one.
func (e *emitter) finding(f finding.Finding) { e.findings([]finding.Finding{f}) }

// failedParts calls failed for each error that errors.Join combined. It returns the
// error that ends the command, which only an interrupt does.
func (e *emitter) failedParts(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if parts := joinedParts(err); parts != nil {
		for _, part := range parts {
			if err := e.failedParts(ctx, part); err != nil {
				return err
			}
		}
	} else if err != nil {
		e.failed(err)
	}
	return nil
}

// note writes a line to stderr that doesn't affect the exit code.
func (e *emitter) note(format string, args ...any) {
	if !e.global.quiet {
		e.flush()
		_, err := fmt.Fprintf(e.global.streams.Err, "kafsck: "+format+"\n", args...)
		e.keep(err)
	}
}

// noteBroker notes that a broker is changing a path, so the output describes one
// moment.
func noteBroker(e *emitter, path string) {
	if logdir.HeldNear(path) {
		e.note("note: %s: a broker is running on it; this is its state when kafsck opened it", quoted(path))
	}
}

// failed reports that something could not be done; the command goes on.
func (e *emitter) failed(err error) {
	if err.Error() == e.printed {
		return // such as a file that all partitions of a log dir need
	}
	e.printed = err.Error()
	e.flush()
	if e.global.tell(err) {
		e.code = worseExit(e.code, exitFailed)
	}
}

func (e *emitter) keep(err error) {
	if e.err == nil {
		e.err = err
	}
}

// flush writes all buffered output. Commands defer it, so that their output ends
// with a whole line however they end.
func (e *emitter) flush() { e.keep(e.out.Flush()) }

// end returns the error with which the command ends.
func (e *emitter) end() error {
	e.flush()
	if e.err != nil {
		return e.err
	}
	return exitWith(e.code)
}

// quoted makes text from names and files safe for a terminal.
func quoted(s string) string { return string(text.AppendQuoted(nil, s)) }

// timeText formats a timestamp for people.
func timeText(ms int64) string {
	if ms < 0 {
		return fmt.Sprintf("%d (none)", ms)
	}
	return fmt.Sprintf("%d (%s)", ms, time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z07:00"))
}

// counted returns a number with the right form of a noun.
func counted(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	for _, suffix := range []string{"ch", "s"} {
		if strings.HasSuffix(noun, suffix) {
			return text.Number(n) + " " + noun + "es"
		}
	}
	if stem, ok := strings.CutSuffix(noun, "ry"); ok {
		return text.Number(n) + " " + stem + "ries"
	}
	return text.Number(n) + " " + noun + "s"
}
