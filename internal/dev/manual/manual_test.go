package manual

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParse(t *testing.T) {
	const page = "# Title\n## A\n### B\n1. Run:\n\n   ```sh\n   # no heading\n   ```\n2. A line\n    that continues.\n" +
		"## C\n\n    one\n    two\n\n```\n\n    output\n```\n"
	want := []Block{
		{[]string{"Title", "A", "B"}, "sh", "   # no heading\n"},
		{[]string{"Title", "C"}, "", "    one\n    two\n"},
		{[]string{"Title", "C"}, "text", "\n    output\n"},
	}
	if diff := cmp.Diff(want, parse(page)); diff != "" {
		t.Error(diff)
	}
}
