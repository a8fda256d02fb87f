package facts_test

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/store/storetest"
)

func TestLockedOutProducersAfterRealPowerCuts(t *testing.T) {
	unchanged := func(*testing.T, string) {}
	// The high watermarks are the only proof that these logs have lost their ends.
	withoutProofOfLoss := func(t *testing.T, dir string) { remove(t, filepath.Join(dir, "replication-offset-checkpoint")) }
	for _, c := range []struct {
		name, image string
		change      func(t *testing.T, logDir string)
		want        int
	}{
		{"the next epoch is refused", "xfs-load3", unchanged, 1},
		{"the marker is refused", "xfs-load5", unchanged, 1},
		{"the logs end in zeros", "ext4-load3", unchanged, 1},
		{"the epochs are equal", "ext4-load4", unchanged, 0},
		{"the coordinator has other replicas", "follower", unchanged, 0},
		{"it may be a copy of a running broker", "xfs-load5", withoutProofOfLoss, 0},
		{"the broker was shut down since", "xfs-load5", func(t *testing.T, dir string) {
			withoutProofOfLoss(t, dir)
			writeFile(t, filepath.Join(dir, ".kafka_cleanshutdown"), "")
		}, 1},
		{"damage may hide a state", "xfs-load5", func(t *testing.T, dir string) { spoil(t, filepath.Join(dir, "__transaction_state-0")) }, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(fixture.Incident(t, "power/"+c.image), "data")
			c.change(t, dir)
			for _, depth := range []facts.Depth{facts.Quick, facts.Full} {
				report, err := facts.Read(t.Context(), storetest.Open(t, dir), facts.Options{Depth: depth})
				if err != nil {
					t.Fatal(err)
				}
				if len(report.LockedOut) != c.want {
					t.Errorf("depth %v: locked out are %+v", depth, report.LockedOut)
				}
			}
		})
	}
}
