package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

func TestNeitherOfTwoIntactBatchesIsRecommended(t *testing.T) {
	s := zooKeeper(t, "abc", "axc", "")
	s.plans("conflict? 0/t-0").offers(prefer0, prefer1).recommends("").objects(finding.NeedsNoShortLeader)
	s.prefer(0).plans("write-log 1/t-0")
}

func TestABackupWithOtherRecordsIsNoSource(t *testing.T) {
	zooKeeper(t, "abc|d", "xbc|d").zero(0, 1).from("1").plans("conflict? 0/t-0").offers(prefer1, prefer0)
}

func TestARemoteCopyIsPreferredByItsBroker(t *testing.T) {
	s := zooKeeper(t, "ab", "abcd").write("0"+leaderEpochs, "0\n2\n0 0\n1 2\n").digest(1)
	o := s.plans("other-broker? 1:t-0", "conflict? 1/t-0")
	o.runs(o.Decisions[1].Recommended, "repair --prefer 1:t-0")
}

func TestCommittedRecordsAreOnlyDroppedOnRequest(t *testing.T) {
	s := zooKeeper(t, "abcd", "ab").write("1"+leaderEpochs, "0\n2\n0 0\n1 2\n")
	s.plans("conflict? 0/t-0").offers(prefer0, giveUp).recommends(prefer0)
	o := s.acceptLoss().repair().logs("ab").leaves("0"+watermarks, entry(2)).leaves("0"+leaderEpochs, "0\n2\n0 0\n1 2\n")
	repairtest.Mentions(t, firstOf(t, o.Steps).Text, "2-3", true)
	repairtest.Equal(t, "the snapshot past the end exists", s.exists(segmentFile(0, 4, ".snapshot")), false)
}

// afterLostElection returns a leader that has lost offsets 2 to 4 and its epochs, and a former
// leader that has uncommitted records at 2 and 3.
func afterLostElection(t *testing.T) *scene {
	s := kraft(t, "ab/cde", "abxy")
	s.state.LeaderEpoch = 1
	return s.inSync(0).zero(0, 2, 3, 4).cleanShutdown(0).remove("0"+leaderEpochs, "0/t-0/*index").write("1"+watermarks, entry(2))
}

func TestRecordsOfAFormerLeaderNeedADecision(t *testing.T) {
	o := afterLostElection(t).plan().offers(prefer1, fromBackup, giveUp).recommends("")
	repairtest.Equal(t, "kind", o.decision().Kind, decision.Conflict)
}

func TestAFormerLeaderDropsWhatIsGivenUp(t *testing.T) {
	afterLostElection(t).acceptLoss().repair().logs("ab.._", "ab")
}

func TestAFormerLeadersRecordsAreTakenOnRequest(t *testing.T) {
	afterLostElection(t).prefer(1).acceptLoss().repair().logs("abxy_", "abxy")
}

func TestOneCommandTakesUnconfirmedRecordsAndGivesUpTheRest(t *testing.T) {
	s := afterLostElection(t).remove("0/t-0/*.log")
	s.plan().offers(prefer1+" --accept-loss", fromBackup, giveUp)
}

func TestAPreferredCopyReplacesMalformedRecords(t *testing.T) {
	s := zooKeeper(t, "ab", "", "ab").malformed(0)
	o := s.plans("record-undecodable? 0/t-0")
	choices := o.decision().Choices
	o.runs(choices[len(choices)-1], prefer2)
	s.prefer(2).plans("write-log 0/t-0")
}

func TestSalvageGetsOnlyWhatExists(t *testing.T) {
	s := zooKeeper(t, "a", "a").remove("1/t-0", "0/t-0/partition.metadata")
	o := s.prefer(0).plan()
	r := o.replica(0)
	o.runs(o.ask().Salvage(r.Seen), "salvage")
	repairtest.Mentions(t, o.ask().Refused(r.Seen, &rewrite.Refusal{Kind: decision.CheckFailed}).Advice, "--prefer", true)
	repairtest.Equal(t, "other copies to prefer", len(ask.Preferable(r.Partition.Seen)), 0)
}

func TestACopyThatEndsInTheCompactedPartIsListedLast(t *testing.T) {
	for best, pictures := range [][]string{{".12|", ".1|"}, {".1|", ".12|"}} {
		p := zooKeeper(t, pictures...).remove("*" + watermarks).plan().partitions[0]
		repairtest.Equal(t, "the first copy", ask.Preferable(p.Seen)[0].Node, int32(best))
	}
}

func TestARemoteFormerLeaderIsNotExpectedToDropRecords(t *testing.T) {
	r := afterLostElection(t).digest(1).acceptLoss().plan().replica(1)
	repairtest.Equal(t, "it drops records", r.Log.Terms.RecordsInAcceptedHoles(r.Seen) != nil, false)
}

func TestThePlanNamesATailThatThePreferredCopyLacks(t *testing.T) {
	s := zooKeeper(t, "abc", "axcde").prefer(0)
	repairtest.Mentions(t, firstOf(t, s.plan().Steps).Text, "keep its own offsets 3-4", true)
	s.repair().logs("abc", "abcde")
	repairtest.Mentions(t, firstOf(t, zooKeeper(t, "abc", "axc").prefer(0).plan().Steps).Text, "keep", false)
}
