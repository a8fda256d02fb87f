package ui

import (
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/text"
)

// This file has output helpers for the commands that replay one of Kafka's internal topics to show its state: cluster,
// groups and transactions.

// Finding writes one finding, and counts it for the exit code. It is the callback for damage found during a replay.
func (p *Printer) Finding(f finding.Finding) { p.Findings(f) }

// complain prints errors that don't mean that kafsck has failed, and so have their own exit code, such as ExitNotFound
// for a group that doesn't exist. Without errors, it leaves the exit code alone.
func (p *Printer) complain(code int, errs ...error) {
	for _, err := range errs {
		p.RaiseExitCode(code)
		for _, part := range errorParts(err) {
			p.stderrWrapped("kafsck: ", part.Error())
		}
	}
}

func (p *Printer) noteSkipped(records int64) {
	if records > 0 {
		p.Note("skipped %s that kafsck could not decode, or whose type is newer than it knows", text.Count(records, "record"))
	}
}

// cellOf returns a value for a column, or a dash for none.
func cellOf[T any](value *T) string {
	if value == nil {
		return "-"
	}
	return fmt.Sprint(*value)
}

// numberOrNone formats a node id or an epoch, for which Kafka stores -1 if there is none.
func numberOrNone[T text.Integer](n T) string {
	if n < 0 {
		return "none"
	}
	return text.Int(n)
}

// commaList returns text such as "1,2,3".
func commaList(numbers []int32) string {
	parts := make([]string, len(numbers))
	for i, n := range numbers {
		parts[i] = text.Int(n)
	}
	return strings.Join(parts, ",")
}
