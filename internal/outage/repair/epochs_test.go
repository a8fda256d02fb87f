package repair

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/sanity"
)

const twoEpochs = "0\n2\n0 0\n1 2\n"

func TestLeaderEpochsAreRebuiltFromTheLog(t *testing.T) {
	s := zooKeeper(t, "ab/c")
	s.remove("0"+leaderEpochs).repair().is("rebuild 0/t-0").leaves("0"+leaderEpochs, twoEpochs)
	s.write("0"+leaderEpochs, garbage).repair().is("rebuild 0/t-0").leaves("0"+leaderEpochs, twoEpochs)
}

func TestAnEmptyLogNeedsNoLeaderEpochs(t *testing.T) {
	s := zooKeeper(t, "")
	s.remove("0" + leaderEpochs).plans()
	s.write("0"+leaderEpochs, garbage).plans("rebuild 0/t-0")
}

func TestCopiedRecordsBringTheirEpochs(t *testing.T) {
	zooKeeper(t, "a", "ab/c").catchUp().repair().is("write-log 0/t-0").leaves("0"+leaderEpochs, twoEpochs)
}

func TestAFormerLeaderKeepsTheEpochOfItsOwnTail(t *testing.T) {
	zooKeeper(t, "abx", "ab/cd").remove("0"+leaderEpochs).repair().leaves("0"+leaderEpochs, "0\n1\n0 0\n")
}

func TestNoEpochBeginsBeforeTheFirstSegment(t *testing.T) {
	s := zooKeeper(t, "ab|cd", "ab|cd").remove("0/t-0", "1/t-0/*00.*").write("1"+leaderEpochs, "0\n1\n0 2\n")
	s.repair().leaves("0"+leaderEpochs, "0\n1\n0 2\n")
}

func TestALostFirstBatchGetsTheFirstKnownEpoch(t *testing.T) {
	zooKeeper(t, "/abc|d").zero(0, 0).remove("0"+leaderEpochs).acceptLoss().repair().logs("_bcd").leaves("0"+leaderEpochs, "0\n1\n1 0\n")
}

// uploaded returns tiered replicas whose first segment is only in remote storage.
func uploaded(t *testing.T, pictures ...string) *scene {
	return kraft(t, pictures...).tiered().remove("*/t-0/*00.*").write("0"+leaderEpochs, garbage)
}

func TestRemoteEpochsComeFromAnotherReplica(t *testing.T) {
	uploaded(t, "ab/c|d", "ab/c|d").repair().leaves("0"+leaderEpochs, twoEpochs)
}

func TestRemoteOffsetsBeforeEpochZeroHaveEpochZero(t *testing.T) {
	uploaded(t, "abc|d").repair().leaves("0"+leaderEpochs, "0\n1\n0 0\n")
}

func TestUnknownRemoteEpochsAreNotGuessed(t *testing.T) {
	uploaded(t, "ab/c|d").repair().offers(fromBackup, byHand, giveUp).leaves("0"+leaderEpochs, garbage)
}

func TestALostLogKeepsItsCheckpointedEpoch(t *testing.T) {
	zooKeeper(t, "/ab").remove("0/t-0/0*").acceptLoss().repair().leaves("0"+leaderEpochs, "0\n1\n1 2\n")
}

func TestKRaftAlwaysReadsPlaceholders(t *testing.T) {
	kraft(t, "ab").remove("0/t-0/*", "0"+logStarts).write(segmentFile(0, 0, ".log"), "").acceptLoss().repair().logs("._")
}

func TestDroppedRecordsTakeTheirEpochAlong(t *testing.T) {
	zooKeeper(t, "abx", "ab/cd").catchUp().repair().leaves("0"+leaderEpochs, twoEpochs)
}

func TestAFilledFollowerKeepsTheEpochOfItsOwnTail(t *testing.T) {
	kraft(t, "ab|x", "ab/cd").inSync(1).zero(0, 0).repair().logs("abx").leaves("0"+leaderEpochs, "0\n1\n0 0\n")
}

func TestOnlyFaultsOfTheEpochFileRebuildIt(t *testing.T) {
	zooKeeper(t, "a").found(0, finding.RemoteUnreachable, "0"+leaderEpochs).plans("rebuild 0/t-0")
	zooKeeper(t, "a").found(0, finding.RemoteUnreachable, "0/t-0").plan().rebuilds()
	zooKeeper(t, "a").found(0, finding.OwnerMismatch, "0"+leaderEpochs).plan().rebuilds()
}

func TestAnIntactEpochFileStaysBesideARebuiltIndex(t *testing.T) {
	s := zooKeeper(t, "a|b", "ab/c").badIndex(0, 0)
	s.repair().leaves("0"+leaderEpochs, "0\n1\n0 0\n")
}

// A follower finds a diverged tail by its epochs. If a repair were killed after it has written the new epochs, but
// before it has replaced the tail, the broker would keep those records. That doesn't depend on which tail is longer.
func TestEpochsAreReplacedAfterADivergedTail(t *testing.T) {
	for _, diverged := range []string{"abx", "abxy", "abxyz", "ab|xy", "abx|y"} {
		for _, current := range []string{"ab/c", "ab/cd", "ab/cdef", "ab/c|def"} {
			s := kraft(t, diverged, current).prefer(1)
			var renamed []string
			noteRenames := journal.Options{Fault: func(operation, path string) error {
				if operation == "rename" && strings.HasPrefix(path, s.Dirs[0]) {
					renamed = append(renamed, filepath.Base(path))
				}
				return nil
			}}
			_, err := Apply(t.Context(), s.open(), s.options, t.TempDir(), noteRenames)
			s.Must(err)
			epochs := slices.Index(renamed, "leader-epoch-checkpoint")
			isLog := func(name string) bool { return strings.HasSuffix(name, ".log") }
			if epochs < 0 || slices.ContainsFunc(renamed[epochs:], isLog) {
				t.Errorf("%s becomes %s in the order %v", diverged, current, renamed)
			}
		}
	}
}

func TestEpochsThatTheBatchesProveAreRestored(t *testing.T) {
	const complete = "0\n3\n0 0\n1 1\n2 3\n"
	const onlyFirst, withoutSecond = "0\n1\n0 0\n", "0\n2\n0 0\n2 3\n"
	with := func(checkpoint string) *scene {
		return kraft(t, "a/b|c/de", "a/bc/de").write("0"+leaderEpochs, checkpoint)
	}
	for _, s := range []*scene{
		with(onlyFirst).cleanShutdown(0),
		with(onlyFirst).write("0"+recoveryPoints, entry(2)),
		with(withoutSecond).write("0"+recoveryPoints, entry(0)), // recovery only adds newer epochs
	} {
		s.plans("rebuild 0/t-0").advises(advice.ToRepair, nobody, repairOne)
		s.repair()
		repairtest.Mentions(t, s.content("0"+leaderEpochs), "\n0 0\n1 1\n", true)
	}
	with(onlyFirst).cleanShutdown(0).repair().leaves("0"+leaderEpochs, complete)
	with(onlyFirst).only("0").write("0"+recoveryPoints, entry(0)).plans()
	with(onlyFirst).only("0").running(0).plans()
	with("0\n2\n0 0\n5 1\n").only("0").cleanShutdown(0).plans()
	kraft(t, "a/b/c").write("0"+leaderEpochs, onlyFirst).cleanShutdown(0).plans()
}

func TestAMissingEpochIsOnlyReportedWhereABrokerWouldLackIt(t *testing.T) {
	const marked = "0/t-0" + uniqueID + "-stray"
	with := func(checkpoint string) *scene {
		return zooKeeper(t, "a/bcd").write("0"+leaderEpochs, checkpoint).cleanShutdown(0)
	}
	const onlyFirst = "0\n1\n0 0\n"
	repairtest.Rows[*scene, int]{
		"a stopped broker":       {In: with(onlyFirst), Want: 1},
		"a running broker":       {In: with(onlyFirst).running(0), Want: 0},
		"a copy":                 {In: with(onlyFirst).copyDir("0/t-0", "copy/t-0").only("copy/t-0"), Want: 0},
		"a stray partition":      {In: with(onlyFirst).rename("0/t-0", marked).only(marked), Want: 0},
		"the epoch begins later": {In: with("0\n2\n0 0\n1 3\n"), Want: 0},
	}.Check(t, func(s *scene) (reports int) {
		_, err := sanity.In(s.open()).Check(t.Context(), sanity.Options{}, func(f *finding.Finding) error {
			if f.Code == finding.EpochMissing {
				reports++
			}
			return nil
		})
		s.Must(err)
		return reports
	})
}

func TestARestoredEpochReplacesOneWithoutRecords(t *testing.T) {
	s := zooKeeper(t, "a//bc").write("0"+leaderEpochs, "0\n2\n0 0\n1 1\n").cleanShutdown(0)
	s.repair().leaves("0"+leaderEpochs, "0\n2\n0 0\n2 1\n")
}
