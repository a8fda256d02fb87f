package statusview

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/ui"
)

func TestTheNamedRowsOutrankTheEmptyLines(t *testing.T) {
	named := badIndexIn("orders-0")
	named.IsNamed = true
	seen := make(map[string]bool)
	// The advice grows line by line, until it leaves no room for the table.
	for lines := 1; lines < 24; lines++ {
		terminal := ui.Screen{Writer: io.Discard, Columns: 80, Rows: 24}
		v := statusView{
			p:      ui.New(terminal, terminal, ui.Options{}),
			Screen: &status.Screen{Problems: []status.ProblemObject{named}, Object: status.Object{State: status.Damaged, Start: facts.Later}},
			next:   status.Advice{Step: advice.Do(strings.Repeat("word ", 15*lines), advice.Kafsck("repair"))},
		}
		screen := v.fittedLayout(v.p.Room()).lines()
		hasRow := strings.Contains(strings.Join(screen, "\n"), string(named.Code))
		switch {
		case hasRow && v.p.Rows(screen) > v.p.Room():
			t.Errorf("it doesn't fit:\n%s", strings.Join(screen, "\n"))
		case hasRow && slices.Contains(screen, ""):
			seen["spacious"] = true
		case hasRow:
			seen["dense"] = true
		case !slices.Contains(screen, ""):
			t.Errorf("it is dense for nothing:\n%s", strings.Join(screen, "\n"))
		}
	}
	if !seen["spacious"] || !seen["dense"] {
		t.Errorf("the layouts with the row: %v", seen)
	}
}

func TestAnUnverifiedFindingIsToldExactlyOnce(t *testing.T) {
	v := statusView{Screen: &status.Screen{Object: status.Object{Unverified: []status.FindingObject{
		{Code: finding.DiskFull, Message: "the answer names it", IsNamed: true},
		{Code: finding.LogDirUnformatted, Message: "nothing else does"},
		{Code: finding.LogDirUnformatted, Message: "another of its kind"},
	}}}}
	if got := v.untoldDoubts(); !slices.Equal(got, []string{"nothing else does"}) {
		t.Errorf("got %q", got)
	}
}
