package triage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestFormerCodesAcceptOnlyTheSameLoss(t *testing.T) {
	const (
		log  = "a-0/00000000000000000010.log"
		torn = `{"type":"finding","code":"log-torn-tail","severity":"warning","file":"` + log + `","offset":15}` + "\n"
		gap  = `{"type":"finding","code":"offset-gap","severity":"info","file":"a-0/00000000000000000020.log","offset":10,"lastOffset":19}` + "\n"
	)
	for name, c := range map[string]struct {
		baseline, file string
		from           int64
		known          bool
	}{
		"torn":              {torn, log, 15, true},
		"torn further":      {torn, log, 12, false},
		"with a version":    {torn + `{"type":"summary","version":1}`, log, 15, false},
		"gap":               {gap, log, 10, true},
		"wider gap":         {gap, log, 0, false},
		"another partition": {gap, "b" + log, 10, false},
	} {
		b, err := readBaseline(strings.NewReader(c.baseline))
		f := finding.At(finding.RecordsMissing, c.file)
		f.Offset, f.LastOffset = c.from, 19
		if err != nil || b.Has(&f) != c.known {
			t.Errorf("%s: known: %t, %v", name, b.Has(&f), err)
		}
	}
}

func TestBaselineOfAReleaseAcceptsATornCopy(t *testing.T) {
	const log = "a-0/00000000000000000010.log"
	for name, c := range map[string]struct {
		code, severity string // in the baseline
		end            int64
		raisedInCopy   bool
		known          bool
	}{
		"a warning then":         {"log-torn-tail", "warning", 105, true, true},
		"an error then":          {"log-torn-tail", "error", 105, true, true},
		"being written then":     {"log-torn-tail", "info", 105, true, false},
		"longer now":             {"log-torn-tail", "warning", 106, true, false},
		"rolled or closed since": {"log-torn-tail", "warning", 105, false, false},
		"taken for zeros":        {"log-zero-tail", "warning", 105, true, true},
		"zeros that were cut":    {"log-zero-tail", "warning", 104, true, false},
	} {
		const format = `{"type":"finding","code":%q,"severity":%q,"file":%q,"position":100,"endPosition":105}`
		b, err := readBaseline(strings.NewReader(fmt.Sprintf(format, c.code, c.severity, log)))
		f := finding.At(finding.LogTornTail, log)
		f.Severity = finding.Error
		f.Position, f.EndPosition = 100, c.end
		f.Internal.RaisedInCopy = c.raisedInCopy
		if err != nil || b.Has(&f) != c.known {
			t.Errorf("%s: known: %t, %v", name, b.Has(&f), err)
		}
	}
}

func TestNewerBaselineIsRefused(t *testing.T) {
	if _, err := readBaseline(strings.NewReader(`{"type":"summary","version":2}`)); err == nil || !strings.Contains(err.Error(), "version 2") {
		t.Error(err)
	}
}
