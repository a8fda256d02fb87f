//go:build unix

package indexes

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/finding"
)

// faultsIn returns the codes of the warnings and errors in a log dir, by file.
func faultsIn(t *testing.T, dir string) map[string][]finding.Code {
	t.Helper()
	faults := map[string][]finding.Code{}
	for _, line := range cmdtest.SaidAbout(t, "", dir, "sanity-check", dir) {
		var f struct {
			Code           finding.Code
			File, Severity string
		}
		if err := json.Unmarshal([]byte(strings.ReplaceAll(line, "DIR", dir)), &f); err != nil {
			t.Fatal(line, err)
		}
		if f.Severity != "info" {
			faults[f.File] = append(faults[f.File], f.Code)
		}
	}
	return faults
}

// nextCommand returns the command that a run recommends, or "". Its text must fit 24 rows
// of 100 columns.
func nextCommand(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	cmd.Run(t.Context(), args, cmd.Streams{Out: &out, Err: &out})
	rows := 0
	for line := range strings.SplitSeq(strings.TrimSpace(out.String()), "\n") {
		rows += max(1, (utf8.RuneCountInString(line)+99)/100)
	}
	if rows > 24 {
		t.Errorf("%v needs %d rows:\n%s", args, rows, &out)
	}
	if _, command, ok := strings.Cut(out.String(), "\nnext: kafsck "); ok {
		command, _, _ = strings.Cut(command, "\n") // later steps may follow
		return "kafsck " + command
	}
	return ""
}
