package repair

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestTheCommandForAnOnlyBrokerGuessesNoOutcome(t *testing.T) {
	s := zooKeeper(t, "aB+c|d").cleanShutdown(0).zero(0, 2)
	o := s.plan()
	o.runs(o.Question().OnlyBroker, giveUp)
	both := o.Together()
	repairtest.Equal(t, "commands in the plan", len(both), 2)
	o.runs(both[0], giveUp+" --abort").runs(both[1], giveUp+" --commit")

	o = s.acceptLoss().plans("transaction? 0/t-0")
	afterRepair := o.AskForUnreadLogs()
	o.runs(afterRepair, "mkdir, scp, status --from").runs(afterRepair.More[0], "repair --abort").runs(afterRepair.More[1], "repair --commit")
}

func TestStatusLeavesAnUndecidedTransactionToThePlan(t *testing.T) {
	for name, s := range map[string]*scene{
		"all logs were read":            lostMarker(t),
		"the coordinator may be unread": zooKeeper(t, "aB+c|d").cleanShutdown(0).zero(0, 2).acceptLoss(),
	} {
		o := s.plan()
		step := o.NextFor(o.remedy())
		guesses := func(s advice.Step) bool { return s.GivesUp() != nil }
		if guesses(step) || slices.ContainsFunc(step.More, guesses) {
			t.Errorf("%s: %+v", name, step)
		}
		o.runs(firstOf(t, step.More), "plan")
	}
}

func TestWhichOutcomeWouldBeAGuess(t *testing.T) {
	type open = decision.OpenTransaction
	repairtest.Rows[open, bool]{
		"an unknown outcome":           {Want: true},
		"a likely abort":               {In: open{AbortedByCoordinator: true, IsSuggestion: true}, Want: true},
		"a proven abort":               {In: open{AbortedByCoordinator: true}},
		"a likely commit":              {In: open{CommittedElsewhere: true, IsSuggestion: true}},
		"at the end, after a cut":      {In: open{AtLostEnd: true}},
		"the log has other damage too": {In: open{EndsCrashedLog: true}},
	}.Check(t, func(t open) bool { return t.NeedsGuess() })
}

func TestACrashOnlyJustifiesAnAbortIfTheMarkerWasNotFlushed(t *testing.T) {
	const marker = 4
	for recoveryPoint, want := range map[int64]string{marker: giveUp + " --abort", marker + 1: giveUp} {
		s := zooKeeper(t, "ab|cD+").zero(0, 0, marker).losesPower(0, marker+1)
		o := s.write("0"+recoveryPoints, entry(recoveryPoint)).plan()
		o.runs(o.Question().OnlyBroker, want)
	}
}

func TestTheConditionForAnOnlyBrokerNamesUnknownDisks(t *testing.T) {
	for name, c := range map[string]struct {
		s         *scene
		namesDisk bool
	}{
		"an abort":                       {zooKeeper(t, "aB").losesPower(0, 4), true},
		"the configuration lists them":   {zooKeeper(t, "aB").losesPower(0, 4).config("zookeeper.connect=a:1"), false},
		"a missing directory":            {zooKeeper(t, "ab").withTopicU().remove("0/t-0"), true},
		"damage without any transaction": {zooKeeper(t, "ab|c").zero(0, 0), false},
	} {
		t.Run(name, func(t *testing.T) {
			repairtest.Mentions(t, c.s.plan().Question().OnlyBroker.Instruction, "no other brokers or log dirs", c.namesDisk)
		})
	}
}

func TestAnOnlyZooKeeperBrokerCanGiveUpItsOldDisk(t *testing.T) {
	replaced := func() *scene { return zooKeeper(t, "a").newDisk(0).withOtherDisk() }
	o := replaced().plans(unknownDisk)
	o.runs(o.Question().OnlyBroker, "repair --fill --accept-loss")
	replaced().fill(0).plans() // that flag alone gives nothing up
	s := replaced().fill(0)
	s.options.AcceptLoss = []string{"*"}
	s.repair().is("write-checkpoint 0" + recoveryPoints)
	s.options = Options{}
	s.plans()

	o = zooKeeper(t, "a", "a").newDisk(0).plan()
	o.runs(o.Question().OnlyBroker, "")
}

// withBackupOfOldDisk replaces the disk of broker 0, and accepts the loss of all that its backup lacks.
func (s *scene) withBackupOfOldDisk() *scene {
	s.copyDir("0", "backup").newDisk(0).withOtherDisk().from("backup").fill(0)
	s.options.AcceptLoss = []string{"*"}
	return s
}

func TestAnOnlyZooKeeperBrokerCanRestoreItsOldDisk(t *testing.T) {
	o := zooKeeper(t, "a").newDisk(0).withOtherDisk().plan()
	cases := o.Question().OtherCases()
	o.runs(cases[len(cases)-2], fromBackup+" --fill --accept-loss")

	// Even without records, the offsets that retention has deleted must not be used again.
	for _, s := range []*scene{zooKeeper(t, "ab|c"), zooKeeper(t, "ab").emptiedAt(2)} {
		newest := segmentFile(0, 2, ".log")
		content := s.content(newest)
		s.withBackupOfOldDisk().repair().leaves(newest, content)
		s.options = Options{}
		s.plans()
	}
}

func TestFillAloneRestoresTheOldDiskButGivesNothingUp(t *testing.T) {
	s := zooKeeper(t, "ab").withBackupOfOldDisk()
	s.options.AcceptLoss = nil
	s.repair().is("write-log 0/t-0")
	s.options = Options{}
	s.plans(unknownDisk)
}

func TestTheOldDiskIsNotGivenUpBesideABackupThatHasNoPlace(t *testing.T) {
	const ofCluster = "version=0\nbroker.id=0\ncluster.id="
	withPeer := zooKeeper(t, "ab", "ab").withBackupOfOldDisk()
	ofOtherCluster := zooKeeper(t, "ab").write("0/meta.properties", ofCluster+"one\n").withBackupOfOldDisk()
	ofOtherCluster.write("backup/meta.properties", ofCluster+"two\n")
	for _, s := range []*scene{withPeer, ofOtherCluster} {
		_, err := Read(t.Context(), s.open(), s.options)
		repairtest.Mentions(t, fmt.Sprint(err), s.at("backup"), true)
	}
}

func TestTheOldDiskIsNotGivenUpWhileItsBackupNeedsADecision(t *testing.T) {
	zooKeeper(t, "aB+c|d").cleanShutdown(0).zero(0, 2).withBackupOfOldDisk().plans("transaction? 0/t-0")
}
