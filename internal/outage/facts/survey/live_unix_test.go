//go:build unix

package survey

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// runs holds the lock of a log dir, as a running broker does.
func runs(dir string) step {
	return func(s *site) {
		_, release := locktest.Hold(s.T, s.at(dir))
		s.Cleanup(release)
	}
}

func TestARunningBrokerSuppliesNoRecords(t *testing.T) {
	checkExamples(t, spareNames, []example{
		{"as a spare", "abc abc", after(damage(0, 1), runs("1")), "lost"},
		{"with --from", "abc abc", after(runs("1"), only("0"), from("1")), "error"},
	})
}

func TestARunningBrokerDoesNotOutdateTheLeadersFile(t *testing.T) {
	checkExamples(t, leadersState, []example{
		{"it has written since", "a a", after(leaders(1, 1), savedAt(tomorrow), touch("1/t-0/*.log", tomorrow.Add(time.Hour)), runs("1")), "all current"},
	})
}
