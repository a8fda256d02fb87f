package repair

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestLogStarts(t *testing.T) {
	file := func(c *testCluster, node int) string {
		return filepath.Join(c.Dirs[node], logdir.KindLogStarts.String())
	}
	set := func(c *testCluster, node int, content string) {
		c.Must(os.WriteFile(file(c, node), []byte(content), 0o600))
	}
	has := func(c *testCluster, node int, want string) {
		if c.Helper(); string(c.Read(file(c, node))) != want {
			c.Errorf("broker %d has %q, want %q", node, c.Read(file(c, node)), want)
		}
	}
	t.Run("legible lines stay", func(t *testing.T) {
		c := newCluster(t, "abc")
		set(c, 0, "0\n2\nu 0 x\nt 0 2\n")
		c.gives(unasked, "abc")
		has(c, 0, "0\n1\nt 0 2\n")
	})
	t.Run("deleted offsets aren't missing", func(t *testing.T) {
		c := newCluster(t, "ab|cd|ef", "ab|cd|ef")
		set(c, 1, "0\n1\nt 0 5\n")
		c.Zero(0, 2)
		if got := describe(c.apply(unasked).Plan); !strings.Contains(got, "set the log start to 5") {
			t.Errorf("no step names the new start: %s", got)
		}
		has(c, 0, "0\n1\nt 0 5\n")
	})
	t.Run("one past every end is a decision", func(t *testing.T) {
		c := newCluster(t, "abc", "abc")
		set(c, 1, "0\n1\nt 0 900\n")
		c.asks(unasked, decision.LogStart)
		c.Zero(0, 1)
		c.apply(unasked)
		has(c, 1, "0\n1\nt 0 900\n")
		c.gives(Options{IgnoreLogStart: []string{"t-0"}}, "abc", "abc")
	})
}

func TestALogStartIsRestoredFromAnotherReplica(t *testing.T) {
	o := kraft(t, "abc", "abc").write("0"+logStarts, garbage).write("1"+logStarts, entry(2)).repair()
	o.is("write-checkpoint 0"+logStarts).leaves("0"+logStarts, entry(2)).lists("costs", o.Costs().Sentences(), nil)
}

func TestALostLogStartIsNamedAsACost(t *testing.T) {
	o := kraft(t, "abc").remove("0"+leaderEpochs).write("0"+logStarts, garbage).repair().leaves("0"+logStarts, "0\n0\n")
	repairtest.Mentions(t, firstOf(t, o.Costs().Sentences()), "1 partition", true)
}

func TestALostLogStartThatCostsNothing(t *testing.T) {
	repairtest.Equal(t, "the epochs show no deletion", len(kraft(t, "abc").write("0"+logStarts, garbage).plan().Costs().Sentences()), 0)
	repairtest.Equal(t, "an empty log", len(zooKeeper(t, "").write("0"+logStarts, garbage).plan().Costs().Sentences()), 0)
	repairtest.Equal(t, "a digest has it", len(zooKeeper(t, "a", "a").write("0"+logStarts, garbage).digest(1).plan().Costs().Sentences()), 0)
}

func TestAReadableLogStartStaysUnlessItIsPastTheEnd(t *testing.T) {
	s := zooKeeper(t, "abc")
	for offset, want := range map[int]string{0: entry(0), 3: entry(3), 4: "0\n0\n"} {
		s.write("0"+logStarts, fmt.Sprintf("0\n2\nu 0 x\nt 0 %d\n", offset)).repair().leaves("0"+logStarts, want)
	}
}

func TestWithoutADeletionAnEmptyLogStartFileIsOnlyDamageAfterACleanShutdown(t *testing.T) {
	s := zooKeeper(t, "abc", "abc").write("1"+logStarts, entry(3))
	s.write("0"+logStarts, "").plans()
	s.cleanShutdown(0).plans("write-checkpoint 0" + logStarts)
	s.write("0"+logStarts, "0\n0\n").plans()
}

func TestMissingRecordsThatWereDeletedOnlyNeedTheLogStart(t *testing.T) {
	s := kraft(t, "ab|cd|e", "ab|cd|e").remove("0/t-0/*2.*").write("1"+logStarts, entry(4))
	s.repair().is("write-checkpoint 0/t-0").leaves("0"+logStarts, entry(4))
}

func TestALogStartAtTheFirstSegmentNeedsNoEntry(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").remove("*/t-0/*00.*").write("0"+leaderEpochs, "0\n1\n0 2\n")
	s.write("1"+logStarts, entry(2)).write("0"+logStarts, "").cleanShutdown(0).plans()
}

func TestIgnoringALogStartHidesNoOtherProblem(t *testing.T) {
	s := zooKeeper(t, "abc").write("0"+logStarts, entry(9)).malformed(0)
	s.plans("log-start? 0/t-0", "record-undecodable? 0/t-0")
	s.options.IgnoreLogStart = []string{"t-0"}
	s.plans("write-checkpoint 0/t-0", "record-undecodable? 0/t-0")
}

func TestALaggingLogStartHidesNoOtherProblem(t *testing.T) {
	zooKeeper(t, "abc", "abc").write("1"+logStarts, entry(2)).malformed(0).plans("record-undecodable? 0/t-0")
}

// purged records a DeleteRecords up to an offset in the checkpoints and the leader epochs of a broker.
func (s *scene) purged(node int, offset int64) *scene {
	s.write(fmt.Sprint(node, leaderEpochs), fmt.Sprintf("0\n1\n0 %d\n", offset))
	return s.write(fmt.Sprint(node, logStarts), entry(offset)).write(fmt.Sprint(node, watermarks), entry(offset))
}

// restoredBackup returns a broker whose log is older than its checkpoints.
func restoredBackup(t *testing.T, others ...string) *scene {
	return kraft(t, append([]string{"abc"}, others...)...).write("0"+logStarts, entry(6)).write("0"+watermarks, entry(6))
}

func TestAPurgedLogThatLostItsEndIsLeftToStartup(t *testing.T) {
	kraft(t, "abc").purged(0, 6).plans()
	s := kraft(t, "abc").purged(0, 6).tear("0/t-0/00000000000000000000.log")
	repairtest.Equal(t, "steps and decisions", len(s.plan().Steps)+len(s.plan().Decisions), 0)
}

func TestARepairedLogReachesItsConfirmedStart(t *testing.T) {
	s := kraft(t, "abc").purged(0, 3).write("0"+recoveryPoints, entry(3)).cleanShutdown(0).zero(0, 2)
	s.repair().is("write-log 0/t-0").leaves("0"+logStarts, entry(3)).leaves("0"+watermarks, entry(3))
	repairtest.Equal(t, "a segment at the log start", s.exists("0/t-0/00000000000000000003.log"), true)
	s.plans()
}

func TestNoRepairMakesARestoredBackupLookPurged(t *testing.T) {
	s := restoredBackup(t).acceptLoss()
	s.plans("log-start? 0/t-0")
	s.options.IgnoreLogStart = []string{"t-0"}
	s.repair().leaves("0"+logStarts, "0\n0\n")
	s.plans()
}

func TestAnotherReplicaConfirmsALogStart(t *testing.T) {
	restoredBackup(t, "abcdef").purged(1, 6).plans()
}

func TestADigestConfirmsALogStart(t *testing.T) {
	restoredBackup(t, "abcdef").purged(1, 6).digest(1).repair().is("write-log 0/t-0").leaves("0"+logStarts, entry(6))
}

func TestOnlyLowerEpochsRecommendIgnoringALogStart(t *testing.T) {
	recommendsFlag := func(s *scene) bool { return firstOf(t, s.plan().Decisions).RecommendsFirstChoice() }
	repairtest.Equal(t, "lower epochs", recommendsFlag(restoredBackup(t)), true)
	for name, s := range map[string]*scene{
		"absent":  restoredBackup(t).remove("0" + leaderEpochs),
		"empty":   restoredBackup(t).write("0"+leaderEpochs, ""),
		"damaged": restoredBackup(t).write("0"+leaderEpochs, garbage),
	} {
		s.repair()
		repairtest.Equal(t, name+" epochs after a repair", recommendsFlag(s), false)
		s.options.IgnoreLogStart = []string{"t-0"}
		s.acceptLoss().repair().leaves("0"+logStarts, "0\n0\n").leaves("0"+leaderEpochs, "0\n1\n0 0\n")
	}
}

func TestRebuiltEpochsConfirmALogStartPastTheEnd(t *testing.T) {
	s := restoredBackup(t, "abcdef").purged(1, 6).write("0"+leaderEpochs, garbage)
	s.repair().leaves("0"+leaderEpochs, "0\n1\n0 6\n")
}

func TestAConfirmedLogStartIsOnlyLoweredOnRequest(t *testing.T) {
	s := kraft(t, "abc", "abc").purged(0, 3).purged(1, 3)
	s.options.IgnoreLogStart = []string{"t-*"}
	s.plans()
	s.options.IgnoreLogStart = []string{"t-0"}
	s.repair().leaves("0"+logStarts, "0\n0\n").leaves("1"+logStarts, "0\n0\n").leaves("0"+leaderEpochs, "0\n1\n0 0\n")
	s.plans()
}

func TestAPatternLowersAConfirmedLogStartThatNoLogReaches(t *testing.T) {
	s := kraft(t, "abc").purged(0, 6).acceptLoss()
	s.options.IgnoreLogStart = []string{"t-*"}
	o := s.repair().leaves("0"+logStarts, "0\n0\n")
	repairtest.Equal(t, "the first lost offset", firstOf(t, o.Losses).First, 3)
	s.plans()
}

func TestAConfirmedLineOfADamagedCheckpointStays(t *testing.T) {
	s := kraft(t, "abc").purged(0, 6).write("0"+logStarts, "0\n2\nu 0 x\nt 0 6\n").acceptLoss()
	s.repair().leaves("0"+logStarts, entry(6))
}

func TestAPurgedLogWhoseDirectoryIsGoneKeepsItsOffsets(t *testing.T) {
	s := kraft(t, "abc").purged(0, 3).remove("0/t-0")
	s.repair().is("write-log 0/t-0")
	repairtest.Equal(t, "a segment at the log start", s.exists("0/t-0/00000000000000000003.log"), true)
	s.plans()
}

func TestADeletedTransactionNeedsNoAnswer(t *testing.T) {
	for start, needsAnswer := range map[int64]bool{2: true, 3: false} {
		s := kraft(t, "aBC-dE+").purged(0, start).zero(0, 3).remove("0/t-0/*.txnindex").acceptLoss()
		repairtest.Equal(t, "a question", transactionsIn(s.repair().Decisions) != nil, needsAnswer)
		if !needsAnswer {
			s.plans()
		}
	}
}

func TestAnAbortOfDeletedRecordsDoesNotStopARepair(t *testing.T) {
	s := kraft(t, "A-bcD+").purged(0, 3).zero(0, 1, 2, 3).acceptLoss()
	repairtest.Equal(t, "decisions", len(s.repair().Decisions), 0)
	s.plans()
}

func TestTheEpochsOfAnEmptiedLogBeginWithItsSegment(t *testing.T) {
	s := kraft(t, "abcd", "abcd").remove("*/t-0/*.log").acceptLoss()
	for node := range 2 {
		s.write(fmt.Sprint(node, leaderEpochs), "0\n1\n0 2\n")
	}
	s.repair()
	repairtest.Equal(t, "decisions", len(s.repair().Decisions), 0)
	s.plans()
}
