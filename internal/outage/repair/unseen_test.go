package repair

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

const unseenReplica = "unseen-replica? 0/t-0"

func TestOneBrokerAloneAsksWhoLeads(t *testing.T) {
	o := zooKeeper(t, "ab|c").zero(0, 0).plans(unseenReplica).asks(whoLeads)
	o.offers(whoLeads, makeDigest, moveOut, giveUp).recommends("").advises(advice.ToRestore, nobody, byHand)
	o.runs(firstOf(t, o.NextStep(o.decision()).More), "plan")
	repairtest.Equal(t, "asks the controllers", o.decision().AsksQuorum(), false)
}

func TestABrokerThatMayBeAloneGetsOneCommandForAllPartitions(t *testing.T) {
	s := zooKeeper(t, "ab|c").zero(0, 0).copyDir("0/t-0", "0/t-1")
	repairtest.Mentions(t, s.plan().Question().OnlyBroker.Line(), "--accept-loss t-0 --accept-loss t-1", true)

	withKnownPeer := kraft(t, "ab|c", "ab|c").zero(0, 0).only("0").plan()
	repairtest.Equal(t, "has no such command", withKnownPeer.Question().OnlyBroker.IsZero(), true)
}

func TestWhenStartupLosesNoMore(t *testing.T) {
	for name, c := range map[string]struct {
		scene *scene
		want  bool
	}{
		"a lost beginning":                {zooKeeper(t, "ab|cd|ef").remove(segmentFile(0, 0, ".*")), true},
		"a lost middle":                   {kraft(t, "ab|cd|ef").remove(segmentFile(0, 2, ".*")), true},
		"a lost end":                      {kraft(t, "ab|cd|ef").remove(segmentFile(0, 4, ".*")), false},
		"damaged bytes too":               {kraft(t, "ab|cd|ef").zero(0, 4).remove(segmentFile(0, 2, ".*")), false},
		"a gap that may have had markers": {kraft(t, "AB|+c|D+").remove(segmentFile(0, 2, ".*")), false},
		"transactions far from the gap":   {kraft(t, "A|b|+|d|e").remove(segmentFile(0, 2, ".*")), false},
		"another replica may lose them":   {kraft(t, "ab|cd|ef", "ab|cd|ef").remove(segmentFile(0, 2, ".*")).only("0"), false},
	} {
		t.Run(name, func(t *testing.T) {
			repairtest.Equal(t, "startup loses no more", firstOf(t, c.scene.plan().Decisions).StartupLosesNoMore, c.want)
		})
	}
}

func TestStartingIsAChoiceIfItTruncatesTheDamage(t *testing.T) {
	zooKeeper(t, "abc").zero(0, 1).plans(unseenReplica).offers(whoLeads, makeDigest, byHand, moveOut, giveUp)
}

func TestAMissingDirectoryCannotBeMovedAway(t *testing.T) {
	s := zooKeeper(t, "abc")
	s.AddNeighbor(0)
	s.remove("0/t-0").plans(unseenReplica).offers(whoLeads, makeDigest, byHand, giveUp)
}

func TestSeveralZooKeeperBrokersMayNotBeAll(t *testing.T) {
	s := zooKeeper(t, "abc|d", "abc|d").zero(0, 0, 1).zero(1, 0)
	o := s.plans(unseenReplica).offers(whoLeads, makeDigest, giveUp).recommends("").asks(whoLeads)
	o.runs(o.Question().OnlyBroker, giveUp)
	repairtest.Mentions(t, o.decision().Situation, "1 offset", true)
	s.digest(1).plans(unseenReplica).recommends("")
}

func TestALogDirWithoutAnIDIsNotSeveralBrokers(t *testing.T) {
	zooKeeper(t, "ab|c").zero(0, 0).remove("0/meta.properties").plan().recommends("")
}

func TestNoLossIsRecommendedWhileAKnownReplicaIsUnseen(t *testing.T) {
	o := kraft(t, "ab|c", "ab|c", "ab|c").zero(0, 0).zero(1, 0).only("0", "1").plans(unseenReplica).recommends("")
	repairtest.Mentions(t, o.decision().Situation, "broker 2", true)
	repairtest.Mentions(t, o.Scope(), "broker 2", true)
}

func TestOutdatedLeadersAreAskedForAgain(t *testing.T) {
	o := zooKeeper(t, "ab|c").zero(0, 0).leaders(stillInSync).plans(unseenReplica).asks(askAgain)
	repairtest.Mentions(t, o.decision().Situation, "--leaders", true)
	repairtest.Mentions(t, o.Question().Ask.Line(), "saved-leaders", true)
}

func TestAReplicaThatTheLeadersFileOmitsIsNeverEmptied(t *testing.T) {
	zooKeeper(t, "ab|c").withTopicU().zero(0, 0).leaders(otherTopic).plans(unseenReplica).offers(askAgain, giveUp).recommends("")
}

func TestAnOfflinePartitionNeedsACopyOfAnotherReplica(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).zero(1, 0).only("0").leaders(offline)
	o := s.plans(unseenReplica).offers(copyHere, giveUp).recommends("")
	repairtest.Mentions(t, o.decision().Choices[0].Line(), "BROKER1:", true)

	// The copy may be an old backup.
	o = s.from("1").plans(unseenReplica).offers(copyHere, giveUp).recommends("")
	next := o.NextStep(o.decision())
	repairtest.Mentions(t, next.Instruction, "broker 1", true)
	o.runs(next, copyHere).runs(next.More[len(next.More)-1], giveUp)
}

func TestARunningLeadersRecordsAreGivenUpOnlyAfterALookAtItsCopy(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).zero(1, 0).from("1").leaders(unclean + ledByOther)
	s.plans(unseenReplica).offers("configs, "+askAgain, giveUp)
	s.acceptLoss().plans("write-log 0/t-0", "lose 0..0")
}

func TestANewDiskThatMayBeElectedNeedsTheLeadersCopy(t *testing.T) {
	s := kraft(t, "ab", "ab").newDisk(0).only("0").leaders(unclean + ledByOther)
	s.plans(unseenReplica).offers(copyHere+" --fill", "configs, "+askAgain)
	s.from("1/t-0").fill(0).plans("write-log 0/t-0")
}

func TestThePlanSaysWhyAReplicaCouldBeElected(t *testing.T) {
	const waits = "Topic: u Partition: 0 Leader: none Replicas: 0,1 Isr: Elr: 0 LastKnownElr: 1\n"
	s := kraft(t, "ab|c", "ab|c").only("0").cleanShutdown(0).zero(0, 0)
	for output, fact := range map[string]string{
		terminal.WithSummaries(otherTopic) + eligible: "settings",
		eligible + waits: "for u-0",
		strings.Replace(ledByOther, "LastKnownElr:", "LastKnownElr: 0", 1): "in sync",
	} {
		repairtest.Mentions(t, s.leaders(output).plans(unseenReplica).offers(copyHere, askAgain).decision().Situation, fact, true)
	}
	repairtest.Mentions(t, s.withTopicU().leaders(eligible).plan().decision().Situation, "lacks u-0", true)
}

func TestRecordsThatAnotherCopyHasAreNotCountedAsLost(t *testing.T) {
	s := zooKeeper(t, "ab|cd|e", "ab|cd|e").remove("0/t-0").zero(1, 2)
	remedies, _ := s.plan().Remedies()
	i := slices.IndexFunc(remedies, func(r *Remedy) bool { return r.Code == finding.RecordsMissing })
	repairtest.Equal(t, "records", remedies[i].Records, 1)
}

func TestFetchingByHandWarnsOfUncleanElections(t *testing.T) {
	o := kraft(t, "a").setting("unclean.leader.election.enable", "true").plan()
	choices := o.ask().MayLeadEmpty(o.replica(0).Log, o.elections).Choices
	moveAway := choices[len(choices)-2] // the last one accepts the loss
	o.runs(moveAway, moveOut)
	repairtest.Mentions(t, moveAway.Instruction, "turned off", true)
}

func TestTheCopyComesFromTheLeader(t *testing.T) {
	s := zooKeeper(t, "ab|c").zero(0, 0).leaders(unclean + "Topic: t Partition: 0 Leader: 2 Replicas: 0,1,2 Isr: 2\n")
	repairtest.Mentions(t, s.plan().decision().Choices[0].Line(), "BROKER2:", true)
}

func TestABrokerWithoutThePartitionDoesNotExcuseATornEnd(t *testing.T) {
	s := zooKeeper(t, "abc", "abc").tear(segmentFile(0, 0, ".log"))
	s.AddNeighbor(1)
	s.remove("1/t-0", "1/*-checkpoint").plan().asks("topics, status --leaders")
}

func TestAnotherReplicaMayShowWhichRecordsAreSurplus(t *testing.T) {
	s := kraft(t, "abc|d", "abc|d").insert(0, 1, refusedBatch(1, 2)).cleanShutdown(0).only("0")
	s.plans(asksAboutSurplus).recommends("").asks(whoLeads)
}

func TestALaggingReplicaOnAnotherMachineHasANextStep(t *testing.T) {
	o := zooKeeper(t, "abcd", "ab").digest(1).plan()
	repairtest.Equal(t, "lagging replicas", o.Facts().Lagging, 1)
	repairtest.Mentions(t, o.CatchUpElsewhere().Instruction, "broker 1", true)
}

func TestNoAbortIsRecommendedWhileACoordinatorsLogIsUnread(t *testing.T) {
	const (
		alone       = "Topic: t Partition: 0 Leader: none Replicas: 0 Isr: 0\n"
		coordinator = "Topic: __transaction_state Partition: 0 Leader: 2 Replicas: 1,2 Isr: 1,2\n"
	)
	o := kraft(t, "aB").losesPower(0, 4).leaders(terminal.WithSummaries(alone + coordinator)).plans("transaction? 0/t-0")
	next := o.NextFor(o.remedy())
	o.runs(o.Next(), "").runs(next, "mkdir, scp, scp, status --from").runs(firstOf(t, next.More), "repair --abort")
	repairtest.Mentions(t, next.Instruction, "brokers 1 and 2", true)
}

// ledByNobody describes the only replica of t-0, and a partition of another topic that broker 0 should have.
func ledByNobody(otherTopic, itsLeader string) string {
	return "Topic: t Partition: 0 Leader: none Replicas: 0 Isr: 0\n" +
		"Topic: " + otherTopic + " Partition: 0 Leader: " + itsLeader + " Replicas: 0,1 Isr: 1\n"
}

func TestTheLeadersFileShowsThatALogDirIsUnread(t *testing.T) {
	crashed := func(leaders string) *scene { return zooKeeper(t, "ab").losesPower(0, 4).leaders(leaders) }
	lacksU := ledByNobody("u", "none")
	repairtest.Rows[*scene, bool]{
		"a partition has left no trace":        {In: crashed(lacksU), Want: true},
		"it is there":                          {In: crashed(lacksU).withTopicU()},
		"a checkpoint shows that it was there": {In: crashed(lacksU).write("0"+watermarks, "0\n2\nt 0 4\nu 0 0\n")},
		"the broker can fetch it":              {In: crashed(ledByNobody("u", "1"))},
		"the configuration lists all log dirs": {In: crashed(lacksU).config()},
	}.Check(t, func(s *scene) bool { return s.plan().replica(0).Partition.Seen.UnreadCopies().LogDirs })
}

func TestNoAbortIsRecommendedWhileALogDirIsUnread(t *testing.T) {
	const coordinator = "Topic: __transaction_state Partition: 0 Leader: none Replicas: 0 Isr: 0\n"
	crashed := func(leaders string) *scene {
		return zooKeeper(t, "aB").losesPower(0, 4).acceptLoss().leaders(leaders + coordinator)
	}
	withCoordinator := func(s *scene) *scene {
		return s.write("0/__transaction_state-0/00000000000000000000.log", "")
	}
	for name, s := range map[string]*scene{
		"it may have the coordinator's log": crashed(ledByNobody("u", "1")),
		"it may have a commit marker":       withCoordinator(crashed(ledByNobody("u", "none"))),
	} {
		t.Run(name, func(t *testing.T) {
			o := s.plan()
			step := o.AskForUnreadLogs()
			o.runs(o.AnswerAtLostEnds(), "").runs(step, "status --config")
			repairtest.Mentions(t, firstOf(t, step.More).Line(), "--abort t-0:1", true)
		})
	}
	o := withCoordinator(crashed(ledByNobody("u", "1"))).plan()
	repairtest.Mentions(t, o.AnswerAtLostEnds().Line(), "--abort t-0:1", true)
}
