package repair

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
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

			s.options.AcceptLogStart = []string{"t-0"}
			s.repair().leaves("0"+logStarts, entry(2))
			s.plans()

			s = lost()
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
	s.options.AcceptLogStart = []string{"t-0"}
	s.repair().leaves("0"+logStarts, entry(2))
	s.plans()
}

func TestNoOtherStepSettlesALostLogStart(t *testing.T) {
	const asks = "lost-log-start? 0" + logStarts
	// The checkpoint of the second replica must not become the proof that nothing was deleted.
	s := kraft(t, "abc", "abc").purged(0, 2).write("0"+logStarts, garbage).write("1"+logStarts, garbage)
	s.repair()
	s.plans(asks)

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

// epochsBegin gives broker 0 leader epochs with one entry, and no log start offsets.
func (s *scene) epochsBegin(epoch, offset int) *scene {
	return s.write("0"+leaderEpochs, fmt.Sprintf("0\n1\n%d %d\n", epoch, offset)).write("0"+logStarts, "")
}

func TestALostLogStartHasNoRecommendation(t *testing.T) {
	for name, c := range map[string]struct {
		s             *scene
		lacksReplicas bool
	}{
		"a deletion within an epoch":    {kraft(t, "abc").epochsBegin(0, 2), false},
		"a deletion of everything":      {kraft(t, "ab").epochsBegin(0, 2), false},
		"a whole segment before it":     {kraft(t, "a|bc").epochsBegin(0, 2), false},
		"a higher epoch":                {kraft(t, "ab/c").epochsBegin(1, 2), false},
		"a replica with earlier epochs": {kraft(t, "abc", "abc").epochsBegin(0, 2), false},
		"a replica that wasn't given":   {kraft(t, "abc", "abc").epochsBegin(0, 2).only("0"), true},
	} {
		d := firstOf(t, c.s.plans("lost-log-start? 0"+logStarts).Decisions)
		start := firstOf(t, d.LogStarts)
		want := decision.SuggestedStart{Partition: "t-0", Offset: 2, Records: 2, Timestamp: start.Timestamp, LacksReplicas: c.lacksReplicas}
		repairtest.Equal(t, name, start, want)
		repairtest.Equal(t, name+": the time is known", start.Timestamp > 0, true)
		repairtest.Equal(t, name+": recommended commands", len(d.Recommended.Commands), 0)
		repairtest.Mentions(t, d.Choices[0].Line(), "--ignore-log-start '*'", true)
		repairtest.Mentions(t, d.Choices[1].Line(), "--accept-log-start t-0", true)
		repairtest.Mentions(t, d.Advice, "Other replicas", c.lacksReplicas)

		c.s.options.AcceptLogStart = []string{"t-0"}
		c.s.repair().leaves("0"+logStarts, entry(2))
		c.s.plans() // the command can be repeated
	}
}

// twoLostStarts returns a broker on which only the leader epochs show the log start offsets 2 of t-0 and 1 of t-1.
func twoLostStarts(t *testing.T) *scene {
	return kraft(t, "abc").withSecondPartition().epochsBegin(0, 2).write("0/t-1/leader-epoch-checkpoint", "0\n1\n0 1\n")
}

func TestANameCountsForMoreThanThePatternThatKeepsRecords(t *testing.T) {
	s := twoLostStarts(t)
	s.options.AcceptLogStart = []string{"t-1"}
	s.repair().leaves("0"+logStarts, "")
	s.options.IgnoreLogStart = []string{"*"}
	s.repair().leaves("0"+logStarts, "0\n1\nt 1 1\n")
	s.plans()
}

func TestTheOfferedPatternLowersNoOtherLogStart(t *testing.T) {
	s := kraft(t, "abc", "abc").withSecondPartition().epochsBegin(0, 2).write("1"+logStarts, "0\n1\nt 1 900\n")
	decisions := s.plan().Decisions
	d := decisions[slices.IndexFunc(decisions, func(d *decision.Decision) bool { return d.Kind == decision.LostLogStart })]
	repairtest.Mentions(t, d.Choices[0].Line(), "--ignore-log-start 't-0*'", true)
}

// The epochs of broker 0 have begun anew at 3, after a deletion up to 1.
func TestKeepingRecordsUndoesNoProvenDeletion(t *testing.T) {
	s := kraft(t, "abcd", "abcd").purged(1, 1).epochsBegin(0, 3)
	repairtest.Equal(t, "records at stake", firstOf(t, s.plan().Decisions).RecordsAtStake, 2)
	s.options.IgnoreLogStart = []string{"*"}
	s.repair().leaves("0"+logStarts, entry(1))
	s.plans()
}

func TestADeletionIsAlsoUndoneInALostCheckpoint(t *testing.T) {
	s := kraft(t, "abc", "abc").purged(1, 2).epochsBegin(0, 2)
	s.options.IgnoreLogStart = []string{"t-0"}
	s.repair().leaves("0"+logStarts, "0\n0\n").leaves("1"+logStarts, "0\n0\n").leaves("0"+leaderEpochs, "0\n1\n0 0\n")
	s.plans()
}

func TestARepairOfOnePartitionLeavesALostCheckpointAlone(t *testing.T) {
	for name, content := range lostContents {
		s := kraft(t, "abcd", "abcd").withSecondPartition().purged(0, 2).purged(1, 2).write("0"+logStarts, content).zero(0, 3)
		s.write("0/t-1/leader-epoch-checkpoint", "0\n1\n0 1\n")
		o := s.only("0/t-0", "1/t-0").repair().is("write-log 0/t-0").leaves("0"+logStarts, content)
		repairtest.Equal(t, name+": the log start is still lost", o.SkipsLogStarts, true)
		s.only("0", "1").plans("lost-log-start? 0" + logStarts)
	}
}

func TestAnAnswerAboutALogStartThatCannotBeCarriedOutIsRefused(t *testing.T) {
	accept, ignore := Options{AcceptLogStart: []string{"t-0"}}, Options{IgnoreLogStart: []string{"*"}}
	for name, c := range map[string]struct {
		s       *scene
		options Options
		says    string
	}{
		"accepted for a selection": {twoLostStarts(t).only("0/t-0"), accept, "the whole log dir"},
		"ignored for a selection":  {twoLostStarts(t).only("0/t-0"), ignore, "the whole log dir"},
		"no log start is lost":     {kraft(t, "abc"), accept, "no lost log start"},
	} {
		_, err := Read(t.Context(), c.s.open(), c.options)
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestALostLogStartThatDoesNotMatter(t *testing.T) {
	lost := func(others ...string) *scene {
		return kraft(t, append([]string{"abc"}, others...)...).epochsBegin(0, 2)
	}
	const asks = "lost-log-start? 0" + logStarts
	lost().setting("cleanup.policy", "compact").plans(asks)
	lost().setting("retention.bytes", "1").plans(asks)
	lost("abc").only("0").leaders(ledByOther).plans()
	lost("abc").cleanShutdown(0).only("0").leaders(offline).plans(asks)
}

func TestRetentionOnlyExcusesASegmentWhoseNewestRecordHasExpired(t *testing.T) {
	for log, mustAsk := range map[string]bool{"ab|cd": false, "abc|d": true} {
		s := kraft(t, log).epochsBegin(0, 1).setting("retention.ms", "1000")
		secondRecord := firstOf(t, kraft(t, log).epochsBegin(0, 2).plan().Decisions).LogStarts[0].Timestamp
		justExpired := storetest.At(t, time.UnixMilli(secondRecord+1001), s.opening, s.paths...)
		plan, err := Read(t.Context(), justExpired, s.options)
		s.Must(err)
		repairtest.Equal(t, log+": a question", plan.LeavesDamage(), mustAsk)
	}
}

func TestAFailedStartupLosesTheLogStarts(t *testing.T) {
	const noEntries = "0\n0\n"
	stopped := func() *scene { return kraft(t, "abc").purged(0, 2).cleanShutdown(0).write("0"+logStarts, noEntries) }
	stopped().write("0"+recoveryPoints, entry(3)).plans() // the broker has run since, and served the records again

	// No high watermark needs to confirm it.
	kraft(t, "abc").purged(0, 2).write("0"+logStarts, noEntries).write("0"+recoveryPoints, noEntries).remove("0" + watermarks).
		plans("lost-log-start? 0" + logStarts)

	for want, answer := range map[string]Options{entry(2): {AcceptLogStart: []string{"t-0"}}, entry(0): {IgnoreLogStart: []string{"t-0"}}} {
		s := stopped().write("0"+recoveryPoints, noEntries)
		s.plans("lost-log-start? 0" + logStarts)
		s.options = answer
		s.repair().leaves("0"+logStarts, want)
		s.options = Options{}
		s.plans()
	}
}
