//go:build unix

package disks

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
)

// withEmptiedDisk has the log dir "data" of a broker with ZooKeeper, and a log dir "emptied" whose checkpoints have some lines.
func withEmptiedDisk(t *testing.T, lines string) (*scenes.Scene, operator) {
	s := scenes.New(t)
	s.OfZooKeeper()
	s.Write("emptied/meta.properties", s.Read("data/meta.properties"))
	s.Write("emptied/.kafka_cleanshutdown", "")
	s.Write("emptied/recovery-point-offset-checkpoint", lines)
	s.Write("emptied/replication-offset-checkpoint", lines)
	t.Chdir(s.Root)
	return s, operator{T: t, context: s.Context}
}

func TestTheLastLineOfAnEmptiedDiskProvesNoLoss(t *testing.T) {
	const one, two = "0\n1\nleft 0 70\n", "0\n2\nleft 0 70\nleft 1 70\n"
	const described = "Topic: left\tPartitionCount: 1\tReplicationFactor: 1\tConfigs: \n\tTopic: left\tPartition: 0\t"
	for name, c := range map[string]struct {
		lines, args         string
		isDamaged, mayStart bool
	}{
		"an unknown release":       {lines: one},
		"Kafka 2.6":                {lines: one, args: "--kafka-version 2.6"},
		"Kafka 2.7":                {lines: one, args: "--kafka-version 2.7", isDamaged: true},
		"topic ids on a disk":      {lines: one, args: "data", isDamaged: true},
		"two lines":                {lines: two, isDamaged: true},
		"two lines with Kafka 1.0": {lines: two, args: "--kafka-version 1.0"},
		"still assigned":           {lines: one, args: "--leaders assigned.txt", isDamaged: true},
		"reassigned":               {lines: one, args: "--leaders reassigned.txt", mayStart: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, o := withEmptiedDisk(t, c.lines)
			s.Write("assigned.txt", described+"Leader: none\tReplicas: 1\tIsr: 1\n")
			s.Write("reassigned.txt", described+"Leader: 2\tReplicas: 2\tIsr: 2\n")
			a := o.status(strings.Fields("emptied " + c.args)...)
			if (a.State == "damaged") != c.isDamaged || (a.Start == "yes") != c.mayStart {
				t.Errorf("%+v", a)
			}
		})
	}
}

func TestAStaleLineIsNoEvidenceAgainstARecreatedTopic(t *testing.T) {
	s, o := withEmptiedDisk(t, "0\n1\norders 0 70\n")
	s.Remove("data/orders-0/partition.metadata")
	o.expectNoAlarm("data", "emptied")
}

func TestADrainedBrokerGetsNothingBack(t *testing.T) {
	s, o := withEmptiedDisk(t, "0\n1\norders 0 4\n")
	s.Remove("data/orders-0/partition.metadata")
	s.EditMeta("emptied", "broker.id=1", "broker.id=2")
	o.kafsck("repair --apply --keep-in out data emptied")
	if copied := s.Glob("emptied/orders*"); len(copied) > 0 {
		t.Errorf("the repair has created %v", copied)
	}
	o.expectNoAlarm("data", "emptied")
	// With --from, the operator says that the partition is lost.
	if output, _ := o.kafsck("repair --apply --keep-in kept --from data emptied"); len(s.Glob("emptied/orders-0/*.log")) == 0 {
		t.Errorf("the backup wasn't used: %s", output)
	}
}

func TestWithZooKeeperALossComesWithAReminderOfOtherDisks(t *testing.T) {
	_, o := withEmptiedDisk(t, "0\n2\nleft 0 70\nleft 1 70\n")
	if output, _ := o.kafsck("status emptied"); strings.Count(output, "no other brokers or log dirs") != 1 {
		t.Error(output)
	}
}
