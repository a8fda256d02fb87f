package ask

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/repair/repairtest"
	"github.com/kafsck/kafsck/internal/repair/rewrite"
	"github.com/kafsck/kafsck/internal/repair/suggest"
	"github.com/kafsck/kafsck/internal/replicas/inventory"
	"github.com/kafsck/kafsck/internal/salvage"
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

func TestWhichOutcomeTheCoordinatorSuggestsAtALostEnd(t *testing.T) {
	const producer, other = 7, 8
	lost := func(id int64, c txnstate.Completion) []facts.LostMarker {
		return []facts.LostMarker{{ProducerID: id, Completion: c}}
	}
	commit := txnstate.Completion{Committed: true}
	for name, c := range map[string]struct {
		markers  []facts.LostMarker
		prepared []int64
		inHole   bool
		want     salvage.Outcome
	}{
		"a completed commit":            {markers: lost(producer, commit), want: salvage.Commit},
		"a completed abort":             {markers: lost(producer, txnstate.Completion{}), want: salvage.Abort},
		"a prepared commit":             {prepared: []int64{producer}, want: salvage.Commit},
		"another producer's commit":     {markers: lost(other, commit), prepared: []int64{other}},
		"the commit may be a later one": {markers: lost(producer, txnstate.Completion{Committed: true, MayBeLater: true})},
		"the marker was in a hole":      {markers: lost(producer, commit), inHole: true},
	} {
		t.Run(name, func(t *testing.T) {
			checked := &facts.Replica{LostEnd: true, LostMarkers: c.markers, PreparedCommits: c.prepared}
			replica := &survey.Replica{LogDir: &facts.LogDir{}, CheckResult: checked}
			replica.Replica = &inventory.Replica{}
			log := &rewrite.Log{Replica: replica, Partition: &survey.Partition{Replicas: []*survey.Replica{replica}}}
			questions := transactions{log: log, atLostEnd: !c.inHole, commands: suggest.Commands{Unwritable: true}}
			d := questions.about(salvage.Undecided{Transaction: salvage.Transaction{ProducerID: producer}})
			repairtest.Equal(t, "committed", d.Transaction.CommittedElsewhere, c.want == salvage.Commit)
			repairtest.Equal(t, "aborted", d.Transaction.AbortedByCoordinator, c.want == salvage.Abort)
			repairtest.Mentions(t, d.Advice, string(c.want)+" it, because", c.want != "")
			repairtest.Mentions(t, d.Situation, "__transaction_state shows", c.want != "")
		})
	}
}
