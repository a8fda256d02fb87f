package sanity

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestAnInterruptEndsTheWait(t *testing.T) {
	b := newLiveBroker(t, newLockedLogDir(t).path, "pp", highWatermark(4))
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	b.checkpoints.Before = func(int) { interrupt() }
	requireParts(t, b.check(ctx), "warning records-uncertain|!error |!unconfirmed")
}

// A command that checks one partition after the other would otherwise wait for each of them.
func TestAStoreOfOnePartitionConfirmsNothing(t *testing.T) {
	b := newLiveBroker(t, newLockedLogDir(t).path, "pp", highWatermark(4))
	all := storetest.Open(t, filepath.Join(b.logDir, b.scene.dir))
	one := all.Only(all.Targets()[0].Partition)
	summary, err := In(one).Check(b.checkpoints.Context(t.Context(), t), Options{}, func(*finding.Finding) error { return nil })
	if err != nil || summary.Errors > 0 || b.checkpoints.Slept > 0 {
		t.Errorf("%d errors after waiting %v: %v", summary.Errors, b.checkpoints.Slept, err)
	}
}
