package files

import (
	"testing"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/repair/planned"
	"github.com/kafsck/kafsck/internal/repair/repairtest"
	"github.com/kafsck/kafsck/internal/statefile"
)

func TestRemedyForATopicID(t *testing.T) {
	type f = topicIDFile
	repairtest.Rows[f, planned.StepKind]{
		"a readable id is never replaced":       {f{valid: true, idKnown: true}, ""},
		"damaged":                               {f{damaged: true, idKnown: true}, planned.WriteTopicID},
		"the records would become a stray":      {f{missing: true, idKnown: true, assigned: true, hasRecords: true}, planned.WriteTopicID},
		"restored records would become a stray": {f{missing: true, idKnown: true, assigned: true, getsRecords: true}, planned.WriteTopicID},
		"an empty stray loses nothing":          {f{missing: true, idKnown: true, assigned: true}, ""},
		"ZooKeeper needs no id":                 {f{missing: true, idKnown: true, hasRecords: true}, ""},
		"a new directory":                       {f{missing: true, idKnown: true, newDirectory: true}, planned.WriteTopicID},
		"a new directory before Kafka 2.8":      {f{missing: true, newDirectory: true, zooKeeper: true}, ""},
		"ZooKeeper has the unknown id":          {f{damaged: true, zooKeeper: true}, planned.MoveAway},
		"the metadata log has a fixed id":       {f{damaged: true, metadataLog: true}, planned.MoveAway},
		"KRaft would make it a stray":           {f{damaged: true}, ""},
	}.Check(t, f.remedy)
}

func TestContinuedHistory(t *testing.T) {
	later := leaderepoch.History{{Epoch: 2, StartOffset: 10}}
	type e = statefile.EpochEntry
	repairtest.Rows[e, string]{
		"an earlier epoch":             {e{Epoch: 1, StartOffset: 5}, "0\n2\n1 5\n2 10\n"},
		"the same epoch began earlier": {e{Epoch: 2, StartOffset: 5}, "0\n1\n2 5\n"},
		"an epoch of another history":  {e{Epoch: 3, StartOffset: 5}, "0\n1\n2 10\n"},
		"an epoch without records":     {e{Epoch: 1, StartOffset: 10}, "0\n1\n2 10\n"},
	}.Check(t, func(earlier e) string {
		return string(statefile.AppendLeaderEpochs(nil, continued(leaderepoch.History{earlier}, later)))
	})
}

func TestRemoteEpochsNeedACopyThatReachesTheLocalLog(t *testing.T) {
	local := leaderepoch.History{{Epoch: 3, StartOffset: 10}}
	repairtest.Equal(t, "the copy reaches it", withRemoteEpochs(local, 0, repairtest.Holding(0, 10))[0].Epoch, 1)
	repairtest.Equal(t, "epoch 2 may be in between", withRemoteEpochs(local, 0, repairtest.Holding(0, 9))[0].Epoch, 3)
	repairtest.Equal(t, "no local epoch", len(withRemoteEpochs(nil, 0, repairtest.Holding(0, 9))), 0)
	repairtest.Equal(t, "the start is known", withRemoteEpochs(leaderepoch.History{{}}, 5, nil)[0].StartOffset, 0)
}
