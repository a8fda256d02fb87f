package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

func TestALostMarkerShowsItsRecordsInACopyThatHasThem(t *testing.T) {
	s := zooKeeper(t, "AB+c|d", "AB+c|d").zero(0, 0, 2).zero(1, 2).acceptLoss()
	d := s.plans("transaction? 0/t-0").offers("repair --abort", "repair --commit").recommends("").decision()
	equal(t, "records", d.RecordsAtStake, 2)
	equal(t, "abort", d.Choices[0].Instruction, "if the transaction was aborted, hide its records from read_committed consumers")
	equal(t, "commit", d.Choices[1].Instruction, "if it was committed, make its records visible to read_committed consumers")
	mentions(t, d.Look.Line(), s.Replica(1), true)
	s.options.Commit = []TransactionID{{"t-0", 0}}
	mentions(t, firstOf(t, s.plan().Steps).Text, "1 COMMIT marker", true)
}

func TestTheCoordinatorsNewestStateCounts(t *testing.T) {
	newest := coordinatorStates{}
	newest.add([]txnstate.State{{ProducerID: 5, LastUpdate: 1}, {ProducerID: 5, LastUpdate: 3}, {ProducerID: 5, LastUpdate: 2}})
	equal(t, "time", newest[5].LastUpdate, 3)
}

func TestTheCoordinatorsStateIsNotPresentedAsTheOutcome(t *testing.T) {
	q := questions{newest: coordinatorStates{5: {ID: "billing", State: "CompleteCommit"}}}
	mentions(t, q.lastState(5), "CompleteCommit", true)
	mentions(t, q.lastState(5), "may belong to another transaction", true)
	mentions(t, q.lastState(6), "no record of this producer", true)
}
