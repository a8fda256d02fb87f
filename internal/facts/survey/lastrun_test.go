package survey

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile/described"
)

func TestRanSince(t *testing.T) {
	metadataOf := func(incident string) *evidence.Cluster {
		path := filepath.Join(fixture.Incident(t, incident), "b2", evidence.MetadataDir)
		p, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Partition(path)
		if err != nil {
			t.Fatal(err)
		}
		c, err := evidence.Replay(t.Context(), p)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	// Broker 2 is in no ISR at the end of the earlier copy, and alone in every ISR at the end of the later one.
	earlier, later := metadataOf("cold-snapshot"), metadataOf("stopped-last")
	for name, c := range map[string]struct {
		own, newest *evidence.Cluster
		line        string
		want        bool
	}{
		"it stopped last":               {later, later, "orders Partition: 0 Leader: none Replicas: 2,1,3 Isr: 2", false},
		"it has joined the ISR":         {earlier, earlier, "orders Partition: 0 Leader: none Replicas: 2,1,3 Isr: 2", true},
		"it has joined the ELR":         {earlier, earlier, "orders Partition: 0 Leader: 1 Replicas: 2,1,3 Isr: 1 Elr: 2 LastKnownElr:", true},
		"it has led a newer partition":  {later, later, "orders Partition: 7 Leader: none Replicas: 2,1 Isr: 2", true},
		"it has only got a replica":     {later, later, "orders Partition: 7 Leader: 1 Replicas: 2,1 Isr: 1", false},
		"the output is from its run":    {earlier, earlier, "orders Partition: 0 Leader: 1 Replicas: 2,1,3 Isr: 1,2,3", false},
		"it has registered again":       {earlier, later, "orders Partition: 0 Leader: 1 Replicas: 2,1,3 Isr: 1", true},
		"ZooKeeper has no metadata log": {nil, nil, "orders Partition: 0 Leader: none Replicas: 2,1,3 Isr: 2", false},
	} {
		leaders, err := described.Read(strings.NewReader("\tTopic: " + c.line + "\n"))
		if err != nil {
			t.Fatal(name, err)
		}
		if got := ranSince(2, c.own, c.newest, leaders); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
