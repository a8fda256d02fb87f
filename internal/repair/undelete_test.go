package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/repair/repairtest"
)

func TestIgnoringALogStartRestoresADirectoryFromABackup(t *testing.T) {
	s := kraft(t, "ab|cd").remove("0/t-0/*00.*").write("0"+leaderEpochs, "0\n1\n0 2\n")
	s.copyDir("0/t-0", "backup/t-0").purged(0, 4).remove("0/t-0").from("backup/t-0")
	s.options.IgnoreLogStart = []string{"t-0"}
	o := s.repair().leaves("0"+logStarts, entry(2))
	const log = "/t-0/00000000000000000002.log"
	o.leaves("0"+log, s.content("backup"+log))
	repairtest.Equal(t, "partitions without an effect", len(o.NothingToUndelete), 0)
}

func TestIgnoringALogStartInVainIsReported(t *testing.T) {
	for start, want := range map[int64][]string{0: {"t-0"}, 2: nil, 9: nil} {
		s := kraft(t, "abc").write("0"+logStarts, entry(0))
		if start > 0 {
			s.purged(0, start)
		}
		s.options.IgnoreLogStart = []string{"t-0"}
		if got := s.plan().NothingToUndelete; !slices.Equal(got, want) {
			t.Errorf("log start %d: %v, want %v", start, got, want)
		}
	}
}

// lostContents are the ways in which a checkpoint loses its content.
var lostContents = map[string]string{"damaged": garbage, "emptied": ""}

func TestALogStartThatOnlyTheEpochsShowIsADecision(t *testing.T) {
	for name, content := range lostContents {
		t.Run(name, func(t *testing.T) {
			lost := func() *scene { return kraft(t, "abc").purged(0, 2).cleanShutdown(0).write("0"+logStarts, content) }
			s := lost()
			d := firstOf(t, s.plans("lost-log-start? 0"+logStarts).Decisions)
			repairtest.Equal(t, "records at stake", d.RecordsAtStake, 2)
			s.repair().leaves("0"+logStarts, content)

			s.options.AcceptLogStart = []string{"*"}
			s.repair().leaves("0"+logStarts, entry(2))
			s.plans()

			s = lost()
			s.options.AcceptLogStart = []string{"*"}
			s.options.IgnoreLogStart = []string{"t-0"}
			o := s.repair().leaves("0"+logStarts, "0\n0\n")
			repairtest.Equal(t, "partitions without an effect", len(o.NothingToUndelete), 0)
			s.plans()
		})
	}
}

func TestALostLogStartInRemoteStorageIsADecision(t *testing.T) {
	lost := func(epochs string) *scene {
		return kraft(t, "abcd|ef").tiered().remove("0/t-0/*00.*").write("0"+leaderEpochs, epochs).write("0"+logStarts, garbage)
	}
	lost("0\n1\n0 0\n").plans("write-checkpoint 0" + logStarts)

	s := lost("0\n1\n0 2\n")
	d := firstOf(t, s.plans("lost-log-start? 0"+logStarts).Decisions)
	repairtest.Equal(t, "records at stake", d.RecordsAtStake, decision.UnknownCount)
	s.options.AcceptLogStart = []string{"t-0"}
	s.repair().leaves("0"+logStarts, entry(2))
	s.plans()
}

func TestWhenTheEpochsNeedNoDecision(t *testing.T) {
	const restores = "write-checkpoint 0" + logStarts
	kraft(t, "abc", "abc").purged(0, 2).purged(1, 2).write("0"+logStarts, garbage).plans(restores)
	kraft(t, "abc").purged(0, 2).write("0"+logStarts, "0\n2\nu 0 x\nt 0 2\n").plans(restores)
	kraft(t, "abc").write("0"+logStarts, "").plans() // a broker was killed in its first minute
}

func TestAnEmptyCheckpointIsADecisionAfterACrashToo(t *testing.T) {
	s := kraft(t, "abc").purged(0, 2).write("0"+logStarts, "")
	s.plans("lost-log-start? 0" + logStarts)
	s.options.AcceptLogStart = []string{"*"}
	s.repair().leaves("0"+logStarts, entry(2))
	s.plans()
}

func TestNoOtherStepSettlesALostLogStart(t *testing.T) {
	const asks = "lost-log-start? 0" + logStarts
	// The checkpoint of the second replica must not become the proof that nothing was deleted.
	s := kraft(t, "abc", "abc").purged(0, 2).write("0"+logStarts, garbage).write("1"+logStarts, garbage)
	s.repair()
	s.plans(asks, "lost-log-start? 1"+logStarts)

	// A rewritten log keeps the epochs that show the deletion.
	s = kraft(t, "abc|de|f").purged(0, 2).write("0"+watermarks, entry(6)).write("0"+logStarts, garbage).zero(0, 1, 3).acceptLoss()
	s.repair()
	s.plans(asks)
}

func TestAnAcceptedLogStartSettlesDamageBelowIt(t *testing.T) {
	s := kraft(t, "abcd|e").purged(0, 3).write("0"+watermarks, entry(5)).write("0"+logStarts, garbage).zero(0, 1)
	s.options.AcceptLogStart = []string{"t-0"}
	o := s.repair().leaves("0"+logStarts, entry(3))
	repairtest.Equal(t, "decisions and losses", len(o.Decisions)+len(o.Losses), 0)
}

// Another replica knows the log start of t-0, but only the epochs show that of t-1.
func TestAnEmptiedCheckpointGetsNoEntryBeforeTheDecision(t *testing.T) {
	s := kraft(t, "abc", "abc").withSecondPartition().purged(0, 2).purged(1, 2).cleanShutdown(0)
	s.write("0/t-1/leader-epoch-checkpoint", "0\n1\n0 1\n").write("0"+logStarts, "")
	s.plans("lost-log-start? 0" + logStarts)
	s.repair().leaves("0"+logStarts, "")
	s.options.AcceptLogStart = []string{"t-1"}
	s.repair().leaves("0"+logStarts, "0\n2\nt 0 2\nt 1 1\n")
}
