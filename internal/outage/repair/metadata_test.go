package repair

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	restoreMetadata0 = "restore-metadata 0" + metadataLog
	askMetadata0     = "metadata? 0" + metadataLog
	quorumState0     = "0" + metadataLog + "/quorum-state"
)

func TestABrokerFetchesItsMetadataLogAgain(t *testing.T) {
	s := kraft(t, "a").zeroMetadata(0)
	s.plans("move-away 0"+metadataLog).advises(advice.ToRepair, nobody, "repair")
	s.repair().leaves(quorumState0, string(statefile.AppendFirstQuorumState(nil, []int32{9})))
}

func TestAControllersLogIsFilledFromAnotherCopy(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0).zeroMetadata(0)
	o := s.plans(restoreMetadata0).advises(advice.ToRebuildMetadata, nobody, "repair")
	repairtest.Equal(t, "restored", firstOf(t, o.Steps).Restored, 1)
	s.repair().leaves(metadataSegment(0), s.content(metadataSegment(1)))
}

func TestAnOnlyControllerGetsWhatItsBrokersFetched(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0)
	s.metadataOf(1, append(s.metadataRecords(), cluster.ProducerIDsRecord(1))...).plans(restoreMetadata0)
}

func TestATornMetadataLogIsLeftToStartup(t *testing.T) {
	kraft(t, "a").controllers(0, 1, 2).tear(metadataSegment(0)).plans().asks("")
}

func TestAMissingControllerLogIsReplacedByTheNewestCopy(t *testing.T) {
	for _, newest := range []int{1, 2} {
		s := kraft(t, "a", "a", "a").controllers(0).remove("0" + metadataLog)
		s.metadataOf(newest, append(s.metadataRecords(), cluster.ProducerIDsRecord(1))...)
		o := s.plans(restoreMetadata0)
		o.lists("sources", firstOf(t, o.Steps).Sources, []string{s.at(fmt.Sprint(newest, metadataLog))})
	}
}

func TestAnEmptiedControllerLogIsReplacedAsAWhole(t *testing.T) {
	o := kraft(t, "a", "a").controllers(0).write(metadataSegment(0), "").plans(restoreMetadata0)
	o.lists("single files", firstOf(t, o.Steps).Files, nil)
}

func TestABrokerFetchesFromARestoredController(t *testing.T) {
	kraft(t, "a", "a", "a").controllers(0).remove("0"+metadataLog).zeroMetadata(2).plans("move-away 2"+metadataLog, restoreMetadata0)
}

func TestAControllerIsNotRestoredWhileABrokerMayHaveMore(t *testing.T) {
	kraft(t, "a", "a", "a").controllers(0).remove("0"+metadataLog).only("0", "1").plans(askMetadata0).offers("rebuild-metadata")
}

func TestAnIntactVoterMakesUnseenBrokersIrrelevant(t *testing.T) {
	kraft(t, "a", "a", "a").controllers(0, 1).remove("0"+metadataLog).only("0", "1").plans(restoreMetadata0)
}

func TestADeletedPartitionDoesNotOutdateACopy(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0).remove("0"+metadataLog).copyDir("0/t-0", "0/t-1"+uniqueID+"-delete")
	repairtest.Equal(t, "the step", firstOf(t, s.plan().Steps).Kind, planned.RestoreMetadata)
}

func TestNoMetadataLogIsMovedAwayIfAllAreDamaged(t *testing.T) {
	o := kraft(t, "a", "a").controllers(0).zeroMetadata(0, 1).plans(askMetadata0)
	o.advises(advice.ToRebuildMetadata, nobody, "rebuild-metadata").runs(o.remedy().Step, "rebuild-metadata")
}

func TestAControllerWaitsForTheRepairOfItsSource(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0).remove("0"+metadataLog).write("1"+metadataLog+"/partition.metadata", garbage)
	s.repair().is("move-away 1"+metadataLog, restoreMetadata0).leaves(metadataSegment(0), s.content(metadataSegment(1)))
}

func TestSegmentsOfAControllerAreFetched(t *testing.T) {
	kraft(t, "a", "a").controllers(0, 1).zeroMetadata(0).digest(1).plans("fetch? 0" + metadataLog).offers(copyHere)
}

func TestAFetchedMetadataLogMustBeCompleteAndIntact(t *testing.T) {
	const fetch = "fetch? 0" + metadataLog
	s := kraft(t, "a", "a").controllers(0).write(metadataSegment(0), "").remove("0/t-0", "0/*-checkpoint", "0"+metadataLog+"/*index").cleanShutdown(0).digest(1)
	s.plans(fetch)
	s.from("1" + metadataLog).plans(restoreMetadata0)
	state := "1" + metadataLog + "/quorum-state"
	s.write(state, strings.Repeat("?", len(s.content(state)))).plans(fetch)
	s.remove(state).plans(fetch)
}

func TestABrokerWaitsForADamagedRemoteController(t *testing.T) {
	kraft(t, "a", "a").controllers(1).zeroMetadata(0, 1).digest(1).plans("other-broker? 1:" + evidence.MetadataDir)
}

func TestABrokerWaitsForAShortRemoteController(t *testing.T) {
	s := kraft(t, "a", "a").controllers(1).digest(1)
	s.plans()
	s.metadataOf(0, append(s.metadataRecords(), cluster.ProducerIDsRecord(1))...).plans("other-broker? 1:" + evidence.MetadataDir)
}

func TestALeaderGetsItsQuorumStateFromAnotherVoter(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0, 1).write(quorumState0, garbage)
	s.remembersLeader(1, 0, 1).plans(restoreMetadata0)
	s.remembersLeader(1, 0, 0).plans("move-away 0" + metadataLog)
	s.remembersLeader(1, 1, 1).repair().is("move-away 0" + metadataLog)
	repairtest.Equal(t, "quorum-state exists", s.exists(quorumState0), false)
	repairtest.Equal(t, "the log exists", s.exists(metadataSegment(0)), true)
}

func TestADamagedSnapshotGoesOnlyIfTheLogHasItsRecords(t *testing.T) {
	snapshot := func(end int64) string {
		return "0" + metadataLog + "/" + batchtest.FileName(end, "-0000000001.checkpoint")
	}
	s := kraft(t, "a").controllers(0)
	s.write(snapshot(2), garbage).plans("move-away 0" + metadataLog)
	s.write(snapshot(99), garbage).plans(askMetadata0)
}

func TestAControllerIsNotRestoredFromACopyThatLacksAPartition(t *testing.T) {
	s := kraft(t, "a", "a", "a").controllers(0).remove("0"+metadataLog, "2"+metadataLog).copyDir("2/t-0", "2/t-1")
	repairtest.Equal(t, "in a log dir", s.plan().decision().Kind, decision.Metadata)
	repairtest.Equal(t, "in a digest", s.digest(2).plan().decision().Kind, decision.Metadata)
}

func TestAnOnlyControllersTornTailIsCutUnlessItHidesAPartition(t *testing.T) {
	s := kraft(t, "a").controllers(0).tear(metadataSegment(0))
	s.plans(restoreMetadata0)
	repairtest.Equal(t, "the decision", s.withTopicU().plan().decision().Kind, decision.Metadata)
}

func TestZerosAtTheEndOfAnOnlyControllersLogNeedNoRebuildUnlessTheyHideAPartition(t *testing.T) {
	s := kraft(t, "a").controllers(0)
	log := s.content(metadataSegment(0))
	// The header of a further batch has reached the disk, but not its last bytes.
	last := batchtest.NewBatch(int64(len(s.metadataRecords())), 0, batchtest.KV("key", strings.Repeat("v", 60))).WithEpoch(1).Append(nil)
	clear(last[len(last)-40:])
	s.write(metadataSegment(0), log+string(last)).plans().asks("")
	repairtest.Equal(t, "the decision", s.withTopicU().plan().decision().Kind, decision.Metadata)
}

func TestAStrayDoesNotPreventARepairThatCutsNothing(t *testing.T) {
	repairs := func(s *scene) bool { return firstOf(t, s.withTopicU().plan().Steps).Files != nil }
	repairtest.Rows[*scene, bool]{
		"only quorum-state is damaged": {kraft(t, "a", "a").controllers(0).write(quorumState0, garbage), true},
		"the log is filled":            {kraft(t, "a", "a").controllers(0).zeroMetadata(0), true},
		"the node isn't a controller":  {kraft(t, "a").tear(metadataSegment(0)), true},
	}.Check(t, repairs)
}

func TestAMetadataLogIsNotFilledFromAnotherHistory(t *testing.T) {
	s := kraft(t, "a", "a")
	other := s.metadataRecords()
	other[0] = cluster.FeatureRecord("metadata.version", 13)
	s.metadataOf(1, other...).zeroMetadata(0).plans("move-away 0" + metadataLog)
}

func TestMalformedMetadataRecordsAreFetchedAgain(t *testing.T) {
	s := kraft(t, "a")
	malformed := batchtest.NewBatch(4, 1000, batchtest.Record{Value: []byte{1, 2, 0, 99}}).WithEpoch(1)
	s.write(metadataSegment(0), s.content(metadataSegment(0))+string(malformed.Encode())).plans("move-away 0" + metadataLog)
}

func TestAVoterWhoseDigestHasNoLogWasSeen(t *testing.T) {
	kraft(t, "a", "a", "a").controllers(0, 1).remove("1" + metadataLog).digest(1).zeroMetadata(0).plans(restoreMetadata0)
}

func TestADamagedVoterDoesNotVouchForACopy(t *testing.T) {
	s := kraft(t, "a", "a", "a", "a").controllers(0, 1).remove("0"+metadataLog, "1"+metadataLog).only("0", "1", "2")
	s.plans(askMetadata0, "metadata? 1"+metadataLog)
}

func TestAControllerWaitsForARemoteCopyThatCanBeCompleted(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0).write("0"+metadataLog+"/"+batchtest.FileName(99, "-0000000001.checkpoint"), garbage)
	repairtest.Equal(t, "the decision", s.zeroMetadata(1).digest(1).plan().decision().Kind, decision.Elsewhere)
}

func TestNoCopyIsAwaitedThatStaysDamaged(t *testing.T) {
	kraft(t, "a", "a").controllers(0).zeroMetadata(0, 1).digest(1).plans(askMetadata0)
}

func TestTheLastRoundWaitsForNoOtherRepair(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0).remove("0"+metadataLog).write("1"+metadataLog+"/partition.metadata", garbage)
	s.options.lastRound = true
	repairtest.Equal(t, "the decision", s.plan().decision().Kind, decision.Metadata)
}

func TestAMetadataLogThatIsNoLinkMovesWithItsFiles(t *testing.T) {
	o := oneOfThreeVoters(t).zeroMetadata(0).quorum().leaders(ledByOther).plan()
	repairtest.Mentions(t, firstOf(t, o.Steps).Text, "link", false)
}

func TestAPartitionOfAnotherClusterDoesNotOutdateACopy(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0).remove("0"+metadataLog).copyDir("1/t-0", "other/u-0")
	s.write("other/meta.properties", "version=0\nbroker.id=7\ncluster.id=other\n").only("0", "1", "other")
	repairtest.Equal(t, "the step", firstOf(t, s.plan().Steps).Kind, planned.RestoreMetadata)
}
