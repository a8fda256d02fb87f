package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/repair/repairtest"
)

func TestALostMarkerShowsItsRecordsInACopyThatHasThem(t *testing.T) {
	s := zooKeeper(t, "AB+c|d", "AB+c|d").zero(0, 0, 2).zero(1, 2).acceptLoss()
	d := s.plans("transaction? 0/t-0").offers("repair --abort", "repair --commit").recommends("").decision()
	repairtest.Equal(t, "records", d.RecordsAtStake, 2)
	repairtest.Equal(t, "abort", d.Choices[0].Instruction, "if the transaction was aborted, hide its records from read_committed consumers")
	repairtest.Equal(t, "commit", d.Choices[1].Instruction, "if it was committed, make its records visible to read_committed consumers")
	repairtest.Mentions(t, d.Look.Line(), s.Replica(1), true)
	s.options.Commit = []decision.TransactionID{{Partition: "t-0", FirstOffset: 0}}
	repairtest.Mentions(t, firstOf(t, s.plan().Steps).Text, "1 COMMIT marker", true)
}
