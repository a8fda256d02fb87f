package ask

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
	"github.com/kafsck/kafsck/internal/segments/salvage"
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
	const other = 7
	type completion = txnstate.Completion
	for name, c := range map[string]struct {
		open facts.Unfinished
		want salvage.Outcome
	}{
		"a completed commit":            {facts.Unfinished{Completion: &completion{Committed: true}}, salvage.Commit},
		"a completed abort":             {facts.Unfinished{Completion: &completion{}}, salvage.Abort},
		"a prepared commit":             {facts.Unfinished{Completion: &completion{Committed: true, OnlyPrepared: true}}, salvage.Commit},
		"another producer's commit":     {facts.Unfinished{ProducerID: other, Completion: &completion{Committed: true}}, ""},
		"the commit may be a later one": {facts.Unfinished{Completion: &completion{Committed: true, MayBeLater: true}}, ""},
		"the marker was in a hole":      {facts.Unfinished{LastRunOffset: 9, Completion: &completion{Committed: true}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			replica := &survey.Replica{LogDir: &facts.LogDir{}}
			replica.Replica = &inventory.Replica{}
			log := &rewrite.Log{Replica: replica, Partition: &survey.Partition{Replicas: []*survey.Replica{replica}}}
			questions := transactions{log: log, atLostEnd: true, commands: suggest.Commands{Unwritable: true}}
			questions.unfinished = map[int64][]*facts.Unfinished{c.open.ProducerID: {&c.open}}
			d := questions.about(salvage.Undecided{})
			repairtest.Equal(t, "committed", d.Transaction.CommittedElsewhere, c.want == salvage.Commit)
			repairtest.Equal(t, "aborted", d.Transaction.AbortedByCoordinator, c.want == salvage.Abort)
			repairtest.Mentions(t, d.Advice, string(c.want)+" it, because", c.want != "")
			repairtest.Mentions(t, d.Situation, "__transaction_state shows", c.want != "")
		})
	}
}

func TestOnlyAProofIsCalledOne(t *testing.T) {
	type open = facts.Unfinished
	repairtest.Rows[*open, bool]{
		"a completion":                 {&open{Completion: &txnstate.Completion{}}, true},
		"it may be an earlier one":     {&open{Completion: &txnstate.Completion{MayBeEarlier: true}}, false},
		"a marker with the next epoch": {&open{Witness: &facts.Witness{ByEpoch: true}}, true},
		"a marker at the same time":    {&open{Witness: &facts.Witness{}}, false},
	}.Check(t, func(transaction *open) bool {
		d := &decision.Decision{Transaction: &decision.OpenTransaction{}}
		recommend(d, transaction)
		repairtest.Mentions(t, d.Advice, "Only timestamps", !d.Transaction.IsProven())
		return d.Transaction.IsProven()
	})
}
