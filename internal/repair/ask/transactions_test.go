package ask

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/repair/repairtest"
	"github.com/kafsck/kafsck/internal/topics/txnstate"
)

func TestTheCoordinatorsStateIsNotPresentedAsTheOutcome(t *testing.T) {
	state := &txnstate.State{ID: "billing", State: "CompleteCommit"}
	repairtest.Mentions(t, lastState(state), "CompleteCommit", true)
	repairtest.Mentions(t, lastState(state), "may belong to another transaction", true)
	repairtest.Mentions(t, lastState(nil), "no record of this producer", true)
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
