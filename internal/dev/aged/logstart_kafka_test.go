//go:build kafka

package aged_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// A leader forgets the epochs below its log start offset. So a former leader that comes back only truncates its log to
// that offset, and keeps its own records below it for as long as their segment exists.
func TestAFormerLeaderKeepsItsRecordsBelowTheLogStart(t *testing.T) {
	root := filepath.Join(chaos.TempDir(t), "cluster")
	up := oracle.Open(t).ClusterUp(oracle.BrokerOpts{Format: true},
		filepath.Join(root, "1", "data"), filepath.Join(root, "2", "data"), filepath.Join(root, "3", "data"))
	// The brokers 2 and 3 will have different records at the offsets 10 to 29.
	logStarts := map[string]int64{"between-batches": 20, "at-the-end": 30, "compacted": 20}
	placement := oracle.Placement{}
	for topic := range logStarts {
		placement[topic] = []int32{2, 3}
	}
	produce := func(counts ...int) {
		var list []oracle.Produce
		for _, count := range counts {
			for _, topic := range placement.Topics() {
				list = append(list, oracle.Produce{Topic: topic, Count: count, Codec: "none"})
			}
		}
		oracle.Wait(t, "a leader for each topic", func() bool { return up.Leaderless() == nil })
		up.ProduceWhileDown(list...)
	}
	up.CreateOn(placement, map[string]string{"unclean.leader.election.enable": "true"})
	up.Configure("compacted", "cleanup.policy", "compact,delete")
	produce(10)
	up.StopNode(2)
	produce(10, 10)
	up.StopNode(1)
	up.LaunchNode(2)
	produce(4, 6, 10, 10)
	up.DeleteRecords(logStarts)
	up.StartNode(1)
	up.Stop()

	cluster := aged.Open(t, root)
	for topic := range logStarts {
		logOn := func(node int32) []byte {
			return raw.Read(cluster.Replica(node, topic+"-0").File("00000000000000000000.log"))
		}
		if len(logOn(2)) == 0 || bytes.Equal(logOn(2), logOn(3)) {
			t.Errorf("%s: the former leader hasn't kept its own records", topic)
		}
	}
	checkLaws(t, cluster)

	// Each of the two can still be repaired from the other.
	o := operator{t, cluster}
	for _, node := range []int32{2, 3} {
		replica := cluster.Replica(node, "between-batches-0")
		want := replica.Load().Served(false, 0)
		replica.ZeroBatch(20)
		o.on(o.Dirs(), "repair", "--apply", "--keep-in", filepath.Join(filepath.Dir(root), fmt.Sprint("kept-", node)))
		if got := replica.Load().Served(false, 0); !slices.Equal(got, want) {
			t.Errorf("after its repair, broker %d serves the offsets %v instead of %v", node, got, want)
		}
	}
}
