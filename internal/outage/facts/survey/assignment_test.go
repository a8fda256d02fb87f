package survey

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

func TestWhetherAnotherBrokerMayLead(t *testing.T) {
	digest := []*inventory.Broker{{Node: 2, Replicas: []*inventory.Replica{{Topic: "t"}}}}
	for _, c := range []struct {
		name, line string
		remote     []*inventory.Broker
		want       bool
	}{
		{"it leads", "Topic: t Partition: 0 Leader: 2 Replicas: 1,2 Isr: 2", nil, true},
		{"the partition waits for this broker", "Topic: t Partition: 0 Leader: none Replicas: 1,2 Isr: 1", digest, false},
		{"it has a digest", "Topic: u Partition: 0 Leader: 2 Replicas: 2 Isr: 2", digest, true},
		{"nothing shows another replica", "Topic: u Partition: 0 Leader: 2 Replicas: 2 Isr: 2", nil, false},
	} {
		leaders, err := described.Read(strings.NewReader(c.line + "\n"))
		if err != nil {
			t.Fatal(err)
		}
		cluster := &Cluster{Leaders: leaders, Remote: c.remote}
		if got := cluster.mayBeLedElsewhere(logdir.PartitionDir{Topic: "t"}, []int32{1}); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
