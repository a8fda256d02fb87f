package facts_test

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichTransactionHangs(t *testing.T) {
	const longestTransaction = 15 * 60_000
	open := inTransaction(0, producerID)
	wentOn := func(log []byte, period int64) [][]byte {
		return [][]byte{slices.Concat(log, plainAt(1, writtenAt+period))}
	}
	young, old := wentOn(open, longestTransaction), wentOn(open, longestTransaction+2)
	ofStranger := wentOn(inTransaction(0, producerID+1), 2*longestTransaction)
	complete := endedWith("Commit", writtenAt, 0)
	nextEpoch := func(began uint64) []batchtest.Record {
		state := storedAs("Empty", began)
		state.Value[11]++ // the lower byte of the epoch
		return []batchtest.Record{state}
	}
	ongoing := func(epochsLater byte) []batchtest.Record {
		state := storedAs("Ongoing", writtenAt, 0)
		state.Value[11] += epochsLater
		return []batchtest.Record{state}
	}
	follower := func(logs [][]byte, states []batchtest.Record) producerScene {
		return producerScene{brokers: 2, onlyFirst: true, logs: logs, laterStates: states}
	}
	emptied := batchtest.EmptyBatch(0, 0, writtenAt).WithProducer(producerID, 5, 0).WithAttributes(batchtest.AttrTransactional).Encode()
	for name, c := range map[string]struct {
		scene producerScene
		want  bool
	}{
		"the coordinator has completed it":  {producerScene{logs: young, laterStates: complete}, true},
		"the coordinator isn't chosen":      {producerScene{logs: young, laterStates: complete, chosen: "t-0"}, true},
		"it is pending":                     {producerScene{logs: old, laterStates: complete[:1]}, false},
		"it is ongoing":                     {producerScene{logs: young, laterStates: ongoing(0)}, false},
		"the next one is ongoing":           {producerScene{logs: young, laterStates: ongoing(1)}, true},
		"the leader may have its marker":    {follower(young, ongoing(1)), false},
		"the broker is running":             {producerScene{logs: old, laterStates: complete, running: true}, false},
		"a repair comes first":              {producerScene{logs: old, laterStates: complete, lostEnd: true}, false},
		"no coordinator knows the producer": {producerScene{logs: ofStranger}, true},
		"another broker may know it":        {follower(ofStranger, nil), false},
		"the coordinator's replica may lag": {follower(old, complete), false},
		"it has a later epoch":              {follower(old, nextEpoch(writtenAt)), true},
		"the marker may be on its way":      {follower(old, nextEpoch(writtenAt+1)), false},
		"the transaction is young":          {follower(young, nextEpoch(writtenAt-10)), false},
		"only empty batches are left of it": {producerScene{brokers: 2, onlyFirst: true, crashed: true, logs: [][]byte{emptied}}, true},
		"records follow the empty batch":    {producerScene{brokers: 2, onlyFirst: true, crashed: true, logs: [][]byte{slices.Concat(emptied, inTransaction(1, producerID))}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			depth := facts.Full
			if c.scene.crashed {
				depth = facts.Quick // which predicts the startup of every partition
			}
			if got := c.scene.read(t, depth).Hanging(); (len(got) > 0) != c.want {
				t.Errorf("hanging are %+v", got)
			}
		})
	}
}
