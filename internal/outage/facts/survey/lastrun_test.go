package survey

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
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
	earlierEpoch, laterEpoch := earlier.Brokers[2].Epoch, later.Brokers[2].Epoch
	damaged, unregistered := metadataOf("cold-snapshot"), metadataOf("cold-snapshot")
	damaged.Undamaged = false
	delete(unregistered.Brokers, 2)

	showing := func(line string) func(*runSigns) {
		leaders, err := described.Read(strings.NewReader("\tTopic: orders Partition: " + line + "\n"))
		if err != nil {
			t.Fatal(line, err)
		}
		return func(s *runSigns) { s.leaders = leaders }
	}
	waitsForBroker := showing("0 Leader: none Replicas: 2,1,3 Isr: 2")

	stoppedLast := runSigns{node: 2, markerEpoch: laterEpoch, epochsOfDisks: []int64{laterEpoch}, own: later, newest: later}
	waitsForBroker(&stoppedLast)
	checkRule(t, runSigns.ranSince, stoppedLast, []row[runSigns, bool]{
		{"it stopped last", nil, false},
		{"there is no --leaders file", func(s *runSigns) { s.leaders = nil }, false},
		{"its marker has no epoch", func(s *runSigns) { s.markerEpoch = -1 }, false},
		{"this disk is older than the metadata log", func(s *runSigns) { s.markerEpoch, s.epochsOfDisks = earlierEpoch, nil }, true},
		{"another disk is newer", func(s *runSigns) { s.epochsOfDisks = []int64{laterEpoch + 1} }, true},
		{"another disk is older", func(s *runSigns) { s.epochsOfDisks = []int64{earlierEpoch} }, false},
		{"it has led a newer partition", showing("7 Leader: none Replicas: 2,1 Isr: 2"), true},
		{"it has only got a replica", showing("7 Leader: 1 Replicas: 2,1 Isr: 1"), false},
		{"another broker has caught up with it", showing("0 Leader: none Replicas: 2,1,3 Isr: Elr: 1,2 LastKnownElr: 2"), true},
		{"another broker was elected uncleanly", showing("0 Leader: 1 Replicas: 2,1,3 Isr: 1"), false},
	})

	stoppedFirst := runSigns{node: 2, markerEpoch: -1, own: earlier, newest: earlier}
	waitsForBroker(&stoppedFirst)
	checkRule(t, runSigns.ranSince, stoppedFirst, []row[runSigns, bool]{
		{"it has joined the ISR", nil, true},
		{"it has joined the ELR", showing("0 Leader: 1 Replicas: 2,1,3 Isr: 1 Elr: 2 LastKnownElr:"), true},
		{"it was the last leader", showing("0 Leader: none Replicas: 2,1,3 Isr: Elr: LastKnownElr: 2"), true},
		{"it is still out of sync", showing("0 Leader: 1 Replicas: 2,1,3 Isr: 1,3"), false},
		{"the output is from its run", showing("0 Leader: 1 Replicas: 2,1,3 Isr: 1,2,3"), false},
		{"it has registered again", func(s *runSigns) { s.newest, s.leaders = later, nil }, true},
		{"its metadata log may have lost the change", func(s *runSigns) { s.own = damaged }, false},
		{"its metadata log lacks its registration", func(s *runSigns) { s.own = unregistered }, false},
		{"ZooKeeper has no metadata log", func(s *runSigns) { s.own, s.newest = nil, nil }, false},
	})
}

func TestWentOnWithout(t *testing.T) {
	// Broker 2 ends at offset 10 in epoch 3. The other copy has offsets 10 to 19 from epoch 5.
	type copies struct {
		eligible               []int32
		ownEpochs, otherEpochs leaderepoch.History
		otherNode              int32
	}
	wentOn := func(c copies) bool {
		replica := func(node int32, end int64, epochs leaderepoch.History) *Replica {
			segment := inventory.Segment{End: end}
			return &Replica{Node: node, Replica: &inventory.Replica{Epochs: epochs, Segments: []inventory.Segment{segment}}}
		}
		own := replica(2, 10, c.ownEpochs)
		p := Partition{Eligible: c.eligible, Replicas: []*Replica{own, replica(c.otherNode, 20, c.otherEpochs)}}
		return p.wentOnWithout(own)
	}
	restored := copies{[]int32{2}, leaderepoch.History{{Epoch: 3}}, leaderepoch.History{{Epoch: 3}, {Epoch: 5, StartOffset: 10}}, 1}
	checkRule(t, wentOn, restored, []row[copies, bool]{
		{"the other copy has records of a later epoch", nil, true},
		{"its later epoch has no record", func(c *copies) { c.otherEpochs = leaderepoch.History{{Epoch: 3}, {Epoch: 5, StartOffset: 20}} }, false},
		{"the other broker may have led without it", func(c *copies) { c.eligible = []int32{1, 2} }, false},
		{"its own epochs are unknown", func(c *copies) { c.ownEpochs = nil }, false},
		{"the other copy is on the same broker", func(c *copies) { c.otherNode = 2 }, false},
	})
}
