package status_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

func TestEveryCommandHasTheSameStepForABadSector(t *testing.T) {
	dir := filepath.Join(fixture.Root(), "example")
	for suffix, want := range map[string]string{".log": "kafsck salvage ", ".index": "kafsck rebuild-index "} {
		s := storetest.WithFailingFile(t, filepath.Join(dir, "orders-1", "00000000000000000132"+suffix), dir)
		report, err := status.Read(t.Context(), s, unasked, facts.Options{Depth: facts.Full})
		if err != nil {
			t.Fatal(err)
		}
		plan, err := repair.Read(t.Context(), s, repair.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for command, step := range map[string]advice.Step{"status": report.Next, "repair": plan.Next(), "sanity-check": triage.Next(s, nil)} {
			if line := step.Line(); !strings.HasPrefix(line, want) || !strings.Contains(line, "orders-1") {
				t.Errorf("for a %s, %s advises %q", suffix, command, line)
			}
		}
	}
}
