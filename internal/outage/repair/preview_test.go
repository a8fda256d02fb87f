package repair

import (
	"context"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// applyAsPreviewed repairs, and requires the steps and the checkpoints that a plan without --apply has shown. A later round
// may add steps, and the check of the new files may withdraw those of a partition.
func applyAsPreviewed(ctx context.Context, t testing.TB, open func() *store.Store, o Options) *Applied {
	t.Helper()
	preview, err := Read(ctx, open(), o)
	if err != nil {
		t.Fatal(err)
	}
	checkpoints := preview.checkpointChanges()
	applied, err := Apply(ctx, open(), o, t.TempDir(), journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	isRefusal := func(d *decision.Decision) bool { return d.Kind == decision.CheckFailed }
	if slices.ContainsFunc(applied.Decisions, isRefusal) && !slices.ContainsFunc(preview.Decisions, isRefusal) {
		return applied
	}
	for _, want := range preview.Steps {
		isSame := func(got *planned.Step) bool {
			return got.Kind == want.Kind && got.Path == want.Path && got.Text == want.Text && slices.Equal(got.Files, want.Files)
		}
		if !want.Postponed && !slices.ContainsFunc(applied.Steps, isSame) && !slices.ContainsFunc(applied.InVain, isSame) {
			t.Errorf("the preview has %s, but the repair has %s", describe(preview), describe(applied.Plan))
		}
	}
	if hadOneRound := len(applied.Steps) == len(preview.Steps); !hadOneRound {
		return applied
	}
	for _, want := range checkpoints {
		if content, _ := os.ReadFile(want.Path); !reflect.DeepEqual(journal.Write(want.Path, content), want) {
			t.Errorf("%s has %q, which differs from the preview", want.Path, content)
		}
	}
	return applied
}
