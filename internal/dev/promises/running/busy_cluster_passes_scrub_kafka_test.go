//go:build kafka && unix

package running

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

// Brokers that write and delete are scrubbed one after the other. Comparing
// their digests raises no false alarm, also after one of them was down.
func TestScrubsOfARunningCluster(t *testing.T) {
	o := oracle.BusyOpts()
	for i := range o.Create {
		o.Create[i].Replicas = 3
	}
	o.Properties["log.cleaner.backoff.ms"] = "86400000" // what it removes can't be compared
	roots := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	cluster := oracle.Open(t).ClusterUp(o, roots...)
	defer cluster.Busy()()
	for _, topic := range []string{"__consumer_offsets-0", "__transaction_state-0"} {
		oracle.Wait(t, topic, func() bool {
			found, _ := filepath.Glob(filepath.Join(filepath.Dir(roots[0]), "*", topic))
			return found != nil
		})
	}
	states := t.TempDir()
	for round := range 8 {
		switch round {
		case 3:
			cluster.StopNode(2)
		case 4:
			cluster.StartNode(2)
		}
		compare := []string{"compare"}
		for _, root := range roots {
			state, share := filepath.Join(states, filepath.Base(root)), []string{"1MB", "1GB"}[round%2]
			if stdout, stderr, code := cmdtest.Run(t, "scrub", "--state", state, "--bytes", share, root); code != cmdtest.ExitOK {
				t.Errorf("round %d: exit %d\n%s%s", round, code, stdout, stderr)
			}
			compare = append(compare, filepath.Join(state, "digest.kfd"))
		}
		// A broker that was stopped may have records that it will truncate.
		if stdout, stderr, code := cmdtest.Run(t, compare...); code != cmdtest.ExitOK && round != 3 {
			t.Errorf("round %d: exit %d\n%s%s", round, code, stdout, stderr)
		}
	}
}
