package repair

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestHealthyReplicasNeedNothing(t *testing.T) {
	o := kraft(t, "ab|c", "ab|c").plans().asks("").objects()
	for _, step := range []advice.Step{o.Next(), o.CatchUp(), o.CaughtUp(), o.FetchAll(), o.Rejoin(), o.AskForEvidence()} {
		o.runs(step, "")
	}
	repairtest.Equal(t, "damage", o.LeavesDamage(), false)
	repairtest.Equal(t, "left to startup", o.LeavesAllToStartup(), false)
	repairtest.Equal(t, "scope", o.Scope(), "")
	repairtest.Equal(t, "costs", len(o.Costs().Sentences()), 0)
}

func TestAHoleIsFilledFromAnotherReplica(t *testing.T) {
	s := kraft(t, "abcd|e", "abcd|e").zero(0, 0, 2)
	o := s.plans("write-log 0/t-0").advises(advice.ToRestore, 1, repairOne).objects()
	step := firstOf(t, o.Steps)
	o.lists("sources", step.Sources, []string{s.Replica(1)})
	o.lists("files", step.Files, []string{batchtest.FileName(0, ".log")})
	o.lists("unchecked keys", o.KeysUnchecked(), nil)
	o.lists("costs", o.Costs().Sentences(), nil)
	o.runs(o.Next(), "repair")
	repairtest.Equal(t, "restored", step.Restored, 2)
	repairtest.Equal(t, "at stake", o.remedy().AtStake.Records, 0)
	repairtest.Equal(t, "planned", o.remedy().Planned, true)
	repairtest.Mentions(t, step.Text, "from broker 1", true)
	repairtest.Mentions(t, step.Text, "marker", false)
}

func TestAFollowerIsFilledRatherThanMovedAway(t *testing.T) {
	kraft(t, "ab|c", "ab|cd").inSync(1).zero(0, 0).repair().is("write-log 0/t-0").logs("abc")
}

func TestAFlippedBitIsCorrectedWithoutAnotherCopy(t *testing.T) {
	s := zooKeeper(t, "abc|d")
	s.Edit(0, 1, func(b []byte) { b[100] ^= 1 })
	s.plans("write-log 0/t-0").advises(advice.ToSave, nobody, repairOne)
}

func TestGarbageWithoutRecordsIsRemoved(t *testing.T) {
	zooKeeper(t, "ab|c").tear(segmentFile(0, 0, ".log")).plans("write-log 0/t-0").advises(advice.ToRepair, nobody, repairOne)
}

func TestRecordsDamagedInAllReplicasAreLeftOut(t *testing.T) {
	o := kraft(t, "abc|d").zero(0, 1).plans("write-log 0/t-0", "lose 1..1").advises(advice.ToSave, nobody, repairOne)
	repairtest.Equal(t, "damage", o.LeavesDamage(), true)
	repairtest.Mentions(t, firstOf(t, o.Costs().Sentences()), "offset 1 in t-0", true)
	repairtest.Mentions(t, o.Steps[0].Text, "offset 1", true)
}

func TestADeletedSegmentIsOnlyGivenUpOnRequest(t *testing.T) {
	s := kraft(t, "ab|cd|e").remove("0/t-0/*2.*")
	o := s.plans("lost-records? 0/t-0").offers(fromBackup, giveUp).advises(advice.ToRestore, nobody, giveUp)
	o.runs(o.remedy().Step, "") // a script may run this one
	repairtest.Equal(t, "planned", o.remedy().Planned, false)
	s.acceptLoss().plans("write-log 0/t-0", "lose 2..3")
}

func TestOtherDamageDoesNotGiveUpADeletedSegment(t *testing.T) {
	kraft(t, "ab|cd|efg|h").remove("0/t-0/*2.*").zero(0, 5).plans("lost-records? 0/t-0")
}

func TestADeletedSegmentIsRestored(t *testing.T) {
	kraft(t, "ab|cd|e", "ab|cd|e").remove("0/t-0/*2.*").plans("write-log 0/t-0").advises(advice.ToRestore, 1, repairOne).objects()
}

func TestRecordsThatOnlyABackupHasPreventStartup(t *testing.T) {
	zooKeeper(t, "ab|c", "ab|c").remove("0/t-0").from("1").plans("write-log 0/t-0").objects(finding.NeedsCompleteLogs)
}

func TestRemoteStorageMayHaveAClosedSegment(t *testing.T) {
	kraft(t, "abc|de").tiered().zero(0, 1).plans("unseen-replica? 0/t-0").offers(fromBackup, giveUp).recommends("")
}

func TestRemoteStorageNeverHasTheActiveSegment(t *testing.T) {
	kraft(t, "abc|de").tiered().zero(0, 3).plans("write-log 0/t-0", "lose 3..3")
}

func TestAShortReplicaInSyncIsFilled(t *testing.T) {
	kraft(t, "abcd", "ab").plans("write-log 1/t-0")
}

func TestALaggingFollowerIsLeftToKafka(t *testing.T) {
	kraft(t, "abcd", "ab").inSync(0).catchUp().plans()
}

func TestUncommittedRecordsAreOnlyCopiedOnRequest(t *testing.T) {
	s := kraft(t, "abcd", "ab").write("0"+watermarks, entry(2))
	s.plans()
	s.catchUp().plans("write-log 1/t-0")
}

func TestALeaderGetsBackWhatItsFollowerFetched(t *testing.T) {
	kraft(t, "ab", "abcd").write("1"+watermarks, entry(2)).plans("write-log 0/t-0")
}

func TestALaggingReplicaThatMayLeadIsOnlyFilledOnRequest(t *testing.T) {
	s := zooKeeper(t, "abcd", "ab")
	o := s.plans().advises(advice.ToRepair, nobody, "repair --catch-up")
	repairtest.Mentions(t, o.CatchUp().Instruction, "broker 0", true)
	repairtest.Mentions(t, o.CatchUp().Instruction, "former leader", false)
	o = s.catchUp().plans("write-log 1/t-0").advises(advice.ToRestore, 0, repairOne)
	o.runs(o.CatchUp(), "")
}

func TestTheAdviceToCatchUpMentionsDivergedRecords(t *testing.T) {
	repairtest.Mentions(t, zooKeeper(t, "ab/cd", "abx").plan().CatchUp().Instruction, "records of a former leader", true)
	repairtest.Mentions(t, zooKeeper(t, "ab/cd", "abx", "ab").plan().CatchUp().Instruction, "records of a former leader", true)
}

func TestABackupThatGoesFurtherExtendsTheLog(t *testing.T) {
	zooKeeper(t, "ab", "abcd").from("1").plans("write-log 0/t-0")
}

func TestABackupDoesNotMakeOtherReplicasCatchUp(t *testing.T) {
	zooKeeper(t, "ab", "abcd", "abcd").from("2").plans()
}

func TestADamagedBackupIsNeverChanged(t *testing.T) {
	zooKeeper(t, "abc|d", "abc|d").zero(1, 1).from("1").plans()
}

func TestAPreferredCopyLeavesEqualRecordsAlone(t *testing.T) {
	zooKeeper(t, "ab", "abcd").prefer(1).plans()
}

func TestAPendingSwapPreventsARewrite(t *testing.T) {
	s := zooKeeper(t, "ab|cd|e", "ab|cd|e").zero(0, 2).write(segmentFile(0, 0, ".index.deleted"), "")
	s.write(segmentFile(0, 0, ".log.swap"), s.content(segmentFile(0, 0, ".log")))
	o := s.plans("check-failed? 0/t-0").offers(moveOut, "salvage --from --heal --for")
	repairtest.Mentions(t, o.decision().Recommended.Line(), ".deleted", false)

	// Now the .swap file has the only copy of its records.
	s.remove(segmentFile(0, 0, ".log")).plan().recommends("")
}

func TestASwapStaysIfTheOldSegmentsLackItsRecords(t *testing.T) {
	interrupted := func(others ...string) *scene {
		s := kraft(t, append([]string{"ab|cd|ef|g"}, others...)...).write("0"+watermarks, entry(7)).zero(0, 4)
		return s.write(segmentFile(0, 0, ".log.swap"), s.content(segmentFile(0, 0, ".log"))+s.content(segmentFile(0, 2, ".log")))
	}
	interrupted().plan().recommends(moveOut)
	interrupted().zero(0, 1).plan().recommends("")
	interrupted().remove(segmentFile(0, 2, ".*")).plan().recommends("")
	interrupted("ab|cd|ef|g").zero(0, 1).plan().recommends(moveOut)
}

func TestAnEmptyLogDirIsOnlyFilledOnRequest(t *testing.T) {
	s := kraft(t, "abc", "abc").newDisk(1)
	s.plans("empty-log-dir? 1").offers(byHand, "repair --fill")
	s.fill(1).repair().is("write-log 1/t-0").logs("abc", "abc")
}

func TestADamagedEndHasAnUnknownLastOffset(t *testing.T) {
	s := kraft(t, "abc").write("0"+watermarks, entry(2)).remove("0/t-0/*.snapshot").cleanShutdown(0).remove("0" + recoveryPoints)
	s.Edit(0, 2, func(b []byte) { copy(b, strings.Repeat(garbage, 9)) })
	o := s.repair().logs("ab")
	repairtest.Equal(t, "the loss", firstOf(t, o.Losses).Span, offsets.Span{First: 2, Last: -1})
}

func TestARewriteRemovesWhatMadeTheLoadFail(t *testing.T) {
	zooKeeper(t, "ab|c", "ab|c").zero(0, 0).found(0, finding.LoadFails, segmentFile(0, 0, ".log")).plans("write-log 0/t-0")
}

func TestAPreferenceHidesNoOtherProblem(t *testing.T) {
	s := zooKeeper(t, "ax", "ab").prefer(1).found(0, finding.LogTooLarge, segmentFile(0, 0, ".log"))
	s.plans("write-log 0/t-0", "log-too-large? 0/t-0")
}

func TestAPreferenceAcceptsNoLoss(t *testing.T) {
	zooKeeper(t, "ab|c").zero(0, 0).prefer(0).plans(unseenReplica)
}

func TestAnAcceptedLossEndsTheQuestionAboutASpare(t *testing.T) {
	s := zooKeeper(t, "abc").rename("0/t-0", "0/t-0.bak").acceptLoss()
	repairtest.Equal(t, "decisions", len(s.plan().Decisions), 0)
}

func TestAStepSaysWhenItCopiesAWholeLog(t *testing.T) {
	says := func(s *scene) string { return firstOf(t, s.plan().Steps).Text }
	repairtest.Mentions(t, says(zooKeeper(t, "ax", "ab").prefer(1)), "compacted", false)
	repairtest.Mentions(t, says(zooKeeper(t, ".1|23|4", ".1|23|4").zero(0, 2)), "compacted", false)
}

func TestARefilledReplicaNeedsNoDecisionAboutALossThatWasAccepted(t *testing.T) {
	s := kraft(t, "abc|d", "abc|d").zero(0, 1).remove("1/t-0")
	s.only("0").acceptLoss().repair()
	s.options = Options{}
	s.only("0", "1").plans("write-log 1/t-0", "lose 1..1")
}
