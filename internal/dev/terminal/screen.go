package terminal

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
)

// The size of a terminal that nobody has resized. Its last row is for the prompt.
const (
	Columns = 80
	Rows    = 23
)

// CheckFits fails the test if a screen is wider than [Columns], or has more than the given rows. With 0 rows, it may have any height.
func CheckFits(t *testing.T, name, screen string, rows int) {
	t.Helper()
	lines := strings.Split(strings.TrimSuffix(screen, "\n"), "\n")
	if rows > 0 && len(lines) > rows {
		t.Errorf("%s has %d lines, and room for %d:\n%s", name, len(lines), rows, screen)
	}
	for _, line := range lines {
		if text.Width(line) > Columns {
			t.Errorf("%s has a line of %d columns: %s", name, text.Width(line), line)
		}
	}
}
