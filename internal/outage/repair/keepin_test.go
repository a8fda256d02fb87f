package repair_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

func TestOnlyAPlanWithStepsNeedsRoomForItsJournal(t *testing.T) {
	dirs := generatedBrokers(t, 1, 1, 1, 5)
	apply := func() error {
		full := journal.Options{Fault: func(_, _ string) error { return syscall.ENOSPC }}
		_, err := repair.Apply(t.Context(), storetest.Open(t, dirs...), repair.Options{}, t.TempDir(), full)
		return err
	}
	if err := apply(); err != nil {
		t.Errorf("without a step: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dirs[0], "t-0", "leader-epoch-checkpoint"), []byte("garbage"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := apply(); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("with a step: %v", err)
	}
}
