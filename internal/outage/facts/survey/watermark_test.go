package survey

import (
	"fmt"
	"testing"
)

func TestWhenKafkaMayOmitAHighWatermark(t *testing.T) {
	for _, c := range []struct {
		name string
		file watermarkFile
		want bool
	}{
		{"with ZooKeeper, the broker may not host the partition", watermarkFile{intact: true, written: true, loaded: true}, true},
		{"the recovery points lack the replica too", watermarkFile{intact: true, written: true}, false},
		{"with KRaft, it hosts what is assigned to it", watermarkFile{intact: true, written: true, loaded: true, assigned: true}, false},
		{"the replica has just arrived", watermarkFile{intact: true, written: true, loaded: true, assigned: true, justArrived: true}, true},
		{"it has just arrived on a new disk", watermarkFile{intact: true, justArrived: true}, true},
		{"the file was emptied", watermarkFile{intact: true, loaded: true}, false},
		{"the file is damaged", watermarkFile{written: true, loaded: true}, false},
		{"the file is gone", watermarkFile{justArrived: true}, false},
	} {
		if got := c.file.mayOmit(); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

func TestWhichCheckpointsMayLackAHighWatermark(t *testing.T) {
	optional := func(c *Cluster) string { return fmt.Sprint(drawnPartition(c).OnBroker(0).WatermarkOptional) }
	empty, arrived := write("0/"+watermarks, ""), checkpoint(0, recoveryPoints, 0)
	checkExamples(t, optional, []example{
		{"an empty file", "a", after(empty), "false"},
		{"a crash just after the replica arrived", "a", after(empty, arrived), "true"},
		{"a clean shutdown writes the file", "a", after(empty, arrived, clean(0)), "false"},
		{"the recovery point is gone too", "a", after(empty, remove("0/"+recoveryPoints)), "false"},
	})
}
