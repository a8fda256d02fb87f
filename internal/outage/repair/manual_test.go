package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestAStrayIsSavedBeforeStartup(t *testing.T) {
	o := kraft(t, "a").withTopicU().plans("partition-stray? 0/u-0").offers("salvage", moveOut)
	o.advises(advice.ToSave, nobody, "salvage").runs(o.remedy().Step, "salvage")
}

func TestWhatABrokerHasSetAsideIsMovedAway(t *testing.T) {
	kraft(t, "a").copyDir("0/t-0", "0/t-0"+uniqueID+"-stray").plan().offers(moveOut, "salvage")
}

func TestADeletedPartitionIsSavedEvenUnderARunningBroker(t *testing.T) {
	s := zooKeeper(t, "a").withTopicU().rename("0/u-0", "0/u-0"+uniqueID+"-delete")
	s.plan().offers(moveOut, "salvage")
	s.running(0).plan().offers("salvage", moveOut)
}

func TestDamageInADirectoryThatIsSetAsideGetsTheAdviceForTheDirectory(t *testing.T) {
	for _, suffix := range []string{"-delete", "-stray"} {
		o := zooKeeper(t, "abc").zero(0, 1).rename("0/t-0", "0/t-0"+uniqueID+suffix).plan()
		i := slices.IndexFunc(o.Decisions, func(d *decision.Decision) bool { return d.Code.Area() == finding.AreaLog })
		if i < 0 {
			t.Fatalf("%s: the damage isn't reported", suffix)
		}
		d := o.Decisions[i]
		repairtest.Equal(t, "the recommendation", o.gist(d.Recommended), moveOut)
		repairtest.Equal(t, "choices", len(d.Choices), 2)
		repairtest.Mentions(t, d.Situation, "consumers stop", false)
	}
}

func TestADeletedPartitionThatFailsToLoadMustBeMoved(t *testing.T) {
	o := zooKeeper(t, "abc").write("0"+leaderEpochs, "junk").rename("0/t-0", "0/t-0"+uniqueID+"-delete").plan()
	repairtest.Equal(t, "decisions", len(o.Decisions), 2)
	for _, d := range o.Decisions {
		repairtest.Equal(t, "the recommendation", o.gist(d.Recommended), moveOut)
		repairtest.Mentions(t, d.Advice, "do nothing", false)
	}
}

func TestStraysWithoutAnyTopicMeanLostMetadata(t *testing.T) {
	s := kraft(t, "a").controllers(0)
	s.metadataOf(0, s.metadataRecords()[:2]...).plan().recommends("rebuild-metadata")
}

func TestTheShorterOfTwoDirectoriesIsMovedAway(t *testing.T) {
	for shorter, pictures := range [][]string{{"ab", "abc", "a"}, {"abc", "ab", "a"}} {
		s := zooKeeper(t, pictures...)
		o := s.asOneBroker().plan().recommends(moveOut)
		repairtest.Mentions(t, o.decision().Recommended.Line(), s.Replica(shorter), true)
	}
}

func TestALogWithAShortNameIsRenamed(t *testing.T) {
	zooKeeper(t, "ab|c").rename(segmentFile(0, 2, ".log"), "0/t-0/2.log").plans("file-name? 0/t-0").offers("test, mv")
}

func TestTheRecommendationForAFindingWithoutAStep(t *testing.T) {
	o := kraft(t, "ab").plan()
	p := o.partitions[1]
	r := p.Replicas[0]
	log, index := segmentFile(0, 0, ".log"), segmentFile(0, 0, ".index")
	type at struct {
		code finding.Code
		file string
	}
	repairtest.Rows[at, string]{
		"an index is too large":                   {at{finding.LoadFails, index}, "rebuild-index --in-place --interval"},
		"a time index is too large":               {at{finding.LoadFails, segmentFile(0, 0, ".timeindex")}, "rebuild-index --in-place --interval"},
		"an index without a log":                  {at{finding.LoadFails, segmentFile(0, 9, ".index")}, "salvage --heal --for"},
		"a .txnindex has no size limit":           {at{finding.LoadFails, segmentFile(0, 0, ".txnindex")}, "salvage --heal --for"},
		"a wrong index":                           {at{finding.IndexOffsetMismatch, index}, "explain"},
		"an index with a bad name":                {at{finding.FileName, "0/t-0/1.index"}, moveOut},
		"another file with a bad name":            {at{finding.FileName, "0/t-0/x.log"}, "explain"},
		"damage in a log with a short name":       {at{finding.BatchCRCMismatch, "0/t-0/0.log"}, "salvage --heal --for"},
		"missing records":                         {at{finding.RecordsMissing, log}, byHand},
		"the id of an earlier topic of this name": {at{finding.TopicIDMismatch, "0/t-0"}, "explain"},
		"an epoch past the end":                   {at{finding.CheckpointOffsetOutOfRange, "0" + leaderEpochs}, "explain"},
	}.Check(t, func(in at) string {
		f := repairtest.Finding(in.code, finding.Error, o.s.at(in.file))
		r.Seen.Findings = []*finding.Finding{f}
		d := firstOf(t, o.manual().ForReplica(p.Seen, r.Seen, nil))
		repairtest.Equal(t, "only a warning", d.Warning, false)
		return o.gist(d.Recommended)
	})
}

func TestADirectoryWithTheIDOfAnotherTopicIsMovedAway(t *testing.T) {
	kraft(t, "a").copyDir("0/t-0", "0/u-0").plans("topic-id-mismatch? 0/u-0").recommends(moveOut)
}

func TestEachCodeOfAReplicaGetsOneDecision(t *testing.T) {
	s := zooKeeper(t, "a").malformed(0).malformed(0).found(0, finding.LoadFails, "0/t-0")
	s.plans("record-undecodable? 0/t-0", "load-fails? 0/t-0")
}

func TestChoicesAreTheCommandsOfTheExplanation(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	var gists []string
	for _, code := range finding.Codes {
		for _, choice := range o.manual().Decision(new(finding.At(code, "file")), o.cluster.Report.Dirs[0], "path").Choices {
			gists = append(gists, o.gist(choice))
			if o.gist(choice) == "plan" && len(choice.Commands[0]) == len(o.Commands().SeePlan().Commands[0]) {
				t.Errorf("%s: a choice only prints this plan again", code)
			}
		}
	}
	repairtest.Equal(t, "a choice plans with more log dirs", slices.Contains(gists, "plan"), true)
	repairtest.Equal(t, "a choice runs recovery", slices.Contains(gists, "recovery"), true)
	repairtest.Equal(t, "a choice keeps its flags", slices.Contains(gists, "rebuild-index --in-place"), true)
}

func TestIndexesOutsideOfALogDirAreLeftToRebuildIndex(t *testing.T) {
	lone := func(s *scene) outline { return s.copyDir("0/t-0", "lone/t-0").only("lone/t-0").plan() }
	lone(zooKeeper(t, "ab|c")).is()
	lone(zooKeeper(t, "ab|c").badIndex(0, 0)).offers("rebuild-index --in-place").advises(advice.ToRebuildIndex, nobody, "rebuild-index --in-place")
	lone(zooKeeper(t, "ab|c").badIndex(0, 0).zero(0, 0)).recommends("salvage")
}

func TestAMalformedCopyIsNotOfferedAsASource(t *testing.T) {
	o := zooKeeper(t, "a", "a").malformed(0).malformed(1).plan()
	for _, choice := range o.decision().Choices {
		repairtest.Mentions(t, choice.Line(), "--prefer "+o.s.Replica(1), false)
	}
}

func TestOnlyMalformedRecordsOfferAnotherCopy(t *testing.T) {
	o := kraft(t, "a", "a").tiered().found(0, finding.LoadFails, "0/t-0").plan().recommends("salvage --from --heal --for")
	for _, choice := range o.decision().Choices {
		repairtest.Mentions(t, choice.Line(), "--prefer", false)
	}
}

func TestATopicIDMismatchWithoutMetadataIsExplained(t *testing.T) {
	zooKeeper(t, "a").found(0, finding.TopicIDMismatch, "0/t-0").plan().recommends("explain")
}

func TestTheMetadataLogOfARevertedMigrationIsIgnored(t *testing.T) {
	kraft(t, "a").zeroMetadata(0).write("0/meta.properties", "version=0\nbroker.id=0\n").config("zookeeper.connect=a:1", "broker.id=0").plans()
}

// asOneBroker turns the first two log dirs into disks of broker 0. Without directory ids, they would look like a disk and its backup.
func (s *scene) asOneBroker() *scene {
	meta := s.content("0/meta.properties") + "\ndirectory.id="
	return s.write("0/meta.properties", meta+"Zmlyc3QtZGlzay0wMDAwMQ\n").write("1/meta.properties", meta+"c2Vjb25kLWRpc2stMDAwMQ\n")
}

func TestADuplicateIsOnlyComparedWithItsOwnPartition(t *testing.T) {
	s := zooKeeper(t, "ab", "abc").withTopicU()
	o := s.asOneBroker().plan()
	repairtest.Mentions(t, o.decision().Recommended.Line(), s.Replica(0), true)
}

func TestMovingADuplicateGivesUpNoIntactRecords(t *testing.T) {
	recommended := func(s *scene) advice.Step { return s.asOneBroker().plan().decision().Recommended }
	for damaged := range 2 {
		s := zooKeeper(t, "abc|d", "abc|d").zero(damaged, 1)
		repairtest.Mentions(t, recommended(s).Line(), s.Replica(damaged), true)
	}
	// The longer copy must stay, so its repair needs the other one.
	s := zooKeeper(t, "abc|de", "abc|d").zero(0, 1)
	repairtest.Mentions(t, recommended(s).Line(), s.Replica(1)+".duplicate", true)
}

func TestARenamedDuplicateOnAnotherDiskNeedsNoIDs(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|cde")
	s.write("0/meta.properties", "version=0\nbroker.id=0").asOneBroker().remove("*/t-0/partition.metadata")
	s.rename("1/t-0", "1/t-0.duplicate").write("1"+watermarks, "0\n0\n").write("1"+recoveryPoints, "0\n0\n").repair()
	repairtest.Equal(t, "the log", s.Picture(0), "abcde")
}

func TestOnlyACleanedLogIsTakenBack(t *testing.T) {
	r := zooKeeper(t, "a").write(segmentFile(0, 0, ".index.swap"), "").plan().replica(0)
	var d decision.Decision
	ask.RecommendWithoutSwaps(&d, r.Seen)
	repairtest.Equal(t, "choices", len(d.Choices), 0)
}

func TestLostMetadataMayBeOnAnUnseenController(t *testing.T) {
	s := kraft(t, "a").controllers(0, 1, 2)
	d := s.metadataOf(0, s.metadataRecords()[:2]...).plan().decision()
	repairtest.Mentions(t, d.Recommended.Instruction, "other controller", true)
}

func TestOnlyAWarningOrANewDiskIsResolvedByAskingTheCluster(t *testing.T) {
	o := kraft(t, "a").newDisk(0).plan()
	dir, meta := o.cluster.Report.Dirs[0], o.s.at("0/meta.properties")
	recommended := func(f *finding.Finding) string { return o.gist(o.manual().Decision(f, dir, f.File).Recommended) }
	repairtest.Rows[*finding.Finding, string]{
		"a new disk may replace a missing one":          {repairtest.Finding(finding.LogDirMissing, finding.Error, dir.Path), "topics, status --leaders"},
		"the quorum doesn't know the directory id":      {repairtest.Finding(finding.QuorumMismatch, finding.Warning, meta), "metadata-quorum, status --quorum"},
		"the quorum can't work without this node":       {repairtest.Finding(finding.QuorumMismatch, finding.Error, meta), "explain"},
		"the configuration has other voters":            {repairtest.Finding(finding.QuorumMismatch, finding.Warning, "config"), "explain"},
		"a node without partitions has no metadata log": {repairtest.Finding(finding.MetadataLogMissing, finding.Warning, dir.Path), ""},
	}.Check(t, recommended)
	dir.New = false
	repairtest.Equal(t, "no disk replaces it", recommended(repairtest.Finding(finding.LogDirMissing, finding.Error, dir.Path)), "explain")
	dir.Census = facts.ByLeaders
	repairtest.Equal(t, "its partitions are known", recommended(repairtest.Finding(finding.LogDirMissing, finding.Warning, dir.Path)), "explain")
}
