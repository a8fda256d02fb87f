package ui

import (
	"io"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestOnlyProblemsGetEntries(t *testing.T) {
	for code, wantsOutput := range map[finding.Code]bool{finding.TransactionOpen: false, finding.BatchCRCMismatch: true} {
		var stderr strings.Builder
		p := New(io.Discard, &stderr, Options{Quiet: true})
		p.ShowEntries([]finding.Finding{finding.At(code, "t-0/00000000000000000000.log")}, 10)
		if p.Flush(); (stderr.Len() > 0) != wantsOutput {
			t.Errorf("%s: got %q", code, stderr.String())
		}
	}
}
