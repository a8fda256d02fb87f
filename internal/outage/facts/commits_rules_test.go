package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichReplicaConsumersWillRead(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return expectedLeader(s.replicas()) == s.Replica })
	expect("the only one, even if damaged", true, needsRepair)
	expect("a future one", false, future)
	expect("another one is unseen", false, otherReplicas(1))
	expect("it is ahead of that one", true, otherReplicas(1), peer(1, drawn("p")))
	expect("it is ahead without metadata", true, peer(1, drawn("p")))
	expect("it is behind", false, peer(1, drawn("p p p")))
}

func TestHowManyBytesOfGroupsAQuickCheckReads(t *testing.T) {
	const tooMany = FullUpTo + 1
	for name, c := range map[string]struct {
		size       int64
		partitions int
		setUp      step
		want       bool
	}{
		"a small share":      {topiclog.QuickLimit, 1, all(), true},
		"all partitions":     {FullUpTo, 50, all(), true},
		"one is elsewhere":   {FullUpTo, 49, all(), false},
		"they are too large": {tooMany, 50, all(), false},
		"after a power cut":  {tooMany, 50, lostPower, true},
		"there are peers":    {tooMany, 50, all(lostPower, func(s *scene) { s.report.options.HasPeers = true }), false},
	} {
		expect := rule(t, func(s *scene) bool { return s.report.mayReadGroups(c.size, c.partitions) })
		expect(name, c.want, c.setUp)
	}
}

func TestGroupsAreOnlyReadIfTheyMatter(t *testing.T) {
	commits := peer(0, func(s *scene) { s.Name.Topic = "__consumer_offsets" })
	expect := rule(t, func(s *scene) bool {
		s.report.findStrandedGroups(t.Context())
		return s.report.progress != nil
	}, withFile("__consumer_offsets-0/"+batchtest.FileName(0, ".log"), ""), func(s *scene) { s.Replica = s.LogDir.Replicas[1] })
	expect("there are no commits", false)
	expect("a leader", true, commits)
	expect("a follower", false, commits, otherReplicas(1))
}
