package ask

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/repair/repairtest"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

func TestTheCoordinatorsNewestStateCounts(t *testing.T) {
	newest := coordinatorStates{}
	newest.add([]txnstate.State{{ProducerID: 5, LastUpdate: 1}, {ProducerID: 5, LastUpdate: 3}, {ProducerID: 5, LastUpdate: 2}})
	repairtest.Equal(t, "time", newest[5].LastUpdate, 3)
}

func TestTheCoordinatorsStateIsNotPresentedAsTheOutcome(t *testing.T) {
	newest := coordinatorStates{5: {ID: "billing", State: "CompleteCommit"}}
	repairtest.Mentions(t, newest.lastState(5), "CompleteCommit", true)
	repairtest.Mentions(t, newest.lastState(5), "may belong to another transaction", true)
	repairtest.Mentions(t, newest.lastState(6), "no record of this producer", true)
}

func TestWhichTransactionMayStillCommit(t *testing.T) {
	type s = txnstate.State
	repairtest.Rows[*s, bool]{
		"within its timeout": {&s{State: "Ongoing", Start: 50, TimeoutMs: 60}, true},
		"timed out":          {&s{State: "Ongoing", Start: 40, TimeoutMs: 60}, false},
		"another epoch":      {&s{State: "Ongoing", Start: 50, TimeoutMs: 60, ProducerEpoch: 1}, false},
		"ended":              {&s{State: "CompleteAbort", Start: 50, TimeoutMs: 60}, false},
		"unknown":            {nil, false},
	}.Check(t, func(state *s) bool { return mayStillCommit(state, 0, time.UnixMilli(100)) })
}
