package repair

import (
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/dirs"
	"github.com/kafsck/kafsck/internal/outage/repair/disk"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

const uniqueID = ".0123456789abcdef0123456789abcdef"

func TestADamagedCheckpointIsMovedAway(t *testing.T) {
	for _, name := range []string{watermarks, recoveryPoints, cleanerOffsets} {
		zooKeeper(t, "a").write("0"+name, garbage).plans("move-away 0" + name)
	}
}

func TestTheLastSignThatABrokerHasRunStays(t *testing.T) {
	damage := func(s *scene) *scene { return s.remove("0"+watermarks).write("0"+recoveryPoints, garbage) }
	damage(zooKeeper(t, "a")).write("0"+cleanerOffsets, garbage).plans("move-away 0"+cleanerOffsets, "write-checkpoint 0"+recoveryPoints)
	damage(zooKeeper(t, "a").cleanShutdown(0)).plans("move-away 0" + recoveryPoints)
	damage(kraft(t, "a")).plans("move-away 0" + recoveryPoints)
}

func TestOnlyANewClusterNeedsItsBootstrapCheckpoint(t *testing.T) {
	s := kraft(t, "a").controllers(0).write("0/bootstrap.checkpoint", garbage)
	s.plans("move-away 0/bootstrap.checkpoint")
	repairtest.Equal(t, "steps", len(s.remove("0"+metadataLog).plan().Steps), 0)
}

func TestAForeignDirectoryIsMovedAway(t *testing.T) {
	zooKeeper(t, "a").write("0/notes/todo", "").plans("move-away 0/notes").advises(advice.ToRepair, nobody, "repair")
}

func TestADirectoryWithTheOnlyCopyOfAPartitionStays(t *testing.T) {
	zooKeeper(t, "a").copyDir("0/t-0", "0/old/u-0").plans("file-name? 0/old").recommends(byHand)
}

func TestANestedLogDirIsOnlyMovedIfItIsABackup(t *testing.T) {
	s := zooKeeper(t, "a").copyDir("0", "copy").rename("copy", "0/inner")
	s.plans("log-dirs-wrong? 0/inner").offers(moveOut)
	s.remove("0/t-0", "0/*-checkpoint").plans("log-dirs-wrong? 0/inner").offers(byHand, moveOut)
}

func TestASpareCopyStaysUntilItsPartitionIsDecided(t *testing.T) {
	s := zooKeeper(t, "abc|d").zero(0, 0).copyDir("0/t-0", "0/t-0.bak").zero(0, 1).write("0/notes/todo", "")
	o := s.plans("move-away 0/notes", unseenReplica, "file-name? 0/t-0.bak")
	o.runs(o.Decisions[1].Recommended, byHand)
	s.acceptLoss().plans("move-away 0/notes", "move-away 0/t-0.bak", "write-log 0/t-0", "lose 0..0")
}

func TestAChosenPartitionLeavesTheLogDirAlone(t *testing.T) {
	s := kraft(t, "a", "a").write("0/notes/todo", "")
	s.opening.Filter.Topic = "t"
	o := s.plans().advises(advice.ToRepair, nobody, "repair")
	repairtest.Equal(t, "the plan covers everything", o.Scope() == "", false)
	repairtest.Mentions(t, o.remedy().Step.Line(), s.Dirs[0], true)
}

func TestNothingChangesUnderARunningBroker(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).badIndex(0, 0).write("0/notes/todo", "").running(0)
	o := s.plans("running? 0/t-0", "running? 0/notes").advises(advice.ToWait, nobody, byHand)
	preview := o.Commands().SeePlan().Commands[0]
	repairtest.Equal(t, "the command", preview.Line(), advice.Kafsck("repair").Paths(s.Dirs[1]).Line())
	o.runs(o.Decisions[1].Recommended, byHand)
}

// otherUser lets the broker run as a user who doesn't own the files.
func (s *scene) otherUser() *scene {
	if runtime.GOOS == "windows" {
		s.Skip("files have no numbered owners")
	}
	s.opening.User = &evidence.User{UID: 54321, Groups: []uint32{54321}}
	return s
}

func TestTheFilesAreGivenToTheBrokersUser(t *testing.T) {
	s := zooKeeper(t, "a").otherUser()
	s.plans("chown 0").advises(advice.ToChown, nobody, "chown")
	s.only("0/t-0").plans("owner-mismatch? 0").offers("chown")
}

func TestOwnersDoNotChangeUnderARunningBroker(t *testing.T) {
	repairtest.Equal(t, "steps", len(zooKeeper(t, "a").otherUser().running(0).plan().Steps), 0)
}

func TestAFileThatItsOwnerCannotWriteNeedsChmod(t *testing.T) {
	s := zooKeeper(t, "a").otherUser()
	log := s.at(segmentFile(0, 0, ".log"))
	s.Must(os.Chmod(log, 0o444))
	o := s.plan()
	o.runs(dirs.ChownAdvice(o.cluster.Store.FS(), o.cluster.Report.Dirs[0], repairtest.Finding(finding.OwnerMismatch, finding.Error, log)), "chown, chmod")
}

func TestRetentionIsOneDecisionForAllReplicas(t *testing.T) {
	s := kraft(t, "ab", "ab").setting("retention.ms", "1000")
	expiring := func() *decision.Decision {
		s.Helper()
		muchLater := storetest.At(t, time.UnixMilli(1<<43), s.opening, s.paths...)
		plan, err := Preview(s.Context(), muchLater, s.options, facts.Options{Depth: facts.Full})
		s.Must(err)
		return outline{plan, s}.is("retention-due? 0").decision()
	}
	both := expiring()
	repairtest.Equal(t, "offsets", both.RecordsAtStake, 4)
	repairtest.Mentions(t, both.Situation, "1 other", true)
	s.running(1)
	repairtest.Mentions(t, expiring().Situation, "other replica", false)
}

func TestWhichFaultsOfALogDirHaveNoStep(t *testing.T) {
	o := kraft(t, "a").write("0/notes/todo", "").write("0/file", "").plan()
	dir := o.cluster.Report.Dirs[0]
	hasStep := func(f finding.Finding) bool { return dirs.StepFor(dir, &f, o.partitions) != nil }
	repairtest.Rows[finding.Finding, bool]{
		"unreadable log starts":              {finding.At(finding.IOError, o.s.at("0"+logStarts)), false},
		"an unreadable bootstrap.checkpoint": {finding.At(finding.IOError, o.s.at("0/bootstrap.checkpoint")), false},
		"an unreadable directory":            {finding.At(finding.IOError, o.s.at("0/notes")), false},
		"another file with metadata":         {finding.At(finding.KRaftCheckpointMalformed, o.s.at("0/file")), false},
		"a partition with an odd name":       {finding.At(finding.FileName, o.s.at("0/t-0")), false},
	}.Check(t, hasStep)

	bootstrap := finding.At(finding.KRaftCheckpointMalformed, o.s.at("0/bootstrap.checkpoint"))
	dir.Evidence.Cluster.LastOffset = 0
	repairtest.Equal(t, "the metadata log has a record", hasStep(bootstrap), true)
	dir.Evidence.Cluster.LastOffset = -1
	repairtest.Equal(t, "the metadata log is empty", hasStep(bootstrap), false)
}

func TestAChownHidesNoOtherProblemOfTheLogDir(t *testing.T) {
	zooKeeper(t, "a").otherUser().free(0).plans("chown 0", "disk-full? 0").nextIs("repair")
}

func TestEachProblemOfALogDirHasItsOwnDecision(t *testing.T) {
	o := zooKeeper(t, "a", "a").newDisk(0).free(0).plans("disk-full? 0", unknownDisk, "disk-full? 1")
	for _, d := range o.Decisions {
		repairtest.Equal(t, "found by its code", o.DecisionAt(d.Path, d.Code), d)
	}
	repairtest.Equal(t, "the decision about room", disk.Full{Path: o.s.Dirs[1]}.Decision(o.Decisions), o.Decisions[2])
}

func TestFillOnlyAnswersTheQuestionAboutItsOwnDisk(t *testing.T) {
	s := zooKeeper(t, "a", "a").newDisk(0).newDisk(1)
	s.write("1/meta.properties", s.content("0/meta.properties"))
	s.fill(1).plans(unknownDisk)
	s.only("1").free(0).plans("disk-full? 1")
}

// Both log dirs of a ZooKeeper broker are empty, but the one that --fill doesn't name may only be unmounted.
func TestFillOnlyMarksTheLogDirThatItNames(t *testing.T) {
	for named, other := range []int{1, 0} {
		s := zooKeeper(t, "a", "a").remove("0/*", "1/*").only().fill(named)
		s.Apply(drawn.Config("broker.id=0 zookeeper.connect=a:1", "0", "1"))
		s.opening.Config = s.Options.Config
		s.options.AcceptLoss = []string{"*"}
		question := fmt.Sprint("log-dir-missing? ", other)
		s.repair().is(fmt.Sprint("write-checkpoint ", named, recoveryPoints), question)
		s.options = Options{}
		s.plans(question)
	}
}

func TestOwnersOnlyChangeIfTheMismatchIsCertain(t *testing.T) {
	s := zooKeeper(t, "a")
	mismatch := func(severity finding.Severity) *scene {
		return s.assume(0, func(r *survey.Replica) {
			r.Findings = append(r.Findings, repairtest.Finding(finding.OwnerMismatch, severity, r.Path))
		})
	}
	mismatch(finding.Warning).plans("owner-mismatch? 0").offers("chown, chmod")
	mismatch(finding.Error).plans("chown 0")
	mismatch(finding.Warning).plans("chown 0")
}
