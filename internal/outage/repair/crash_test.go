package repair

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// losesPower gives a broker the checkpoints of one that had flushed nothing, and had reached a high watermark.
func (s *scene) losesPower(node int, watermark int64) *scene {
	return s.write(fmt.Sprint(node, recoveryPoints), entry(0)).write(fmt.Sprint(node, watermarks), entry(watermark))
}

// crashesAfter dates the checkpoints of broker 0 some time after its first record.
func (s *scene) crashesAfter(period time.Duration) *scene {
	at := time.UnixMilli(1 << 42).Add(period)
	for _, name := range []string{watermarks, recoveryPoints, logStarts} {
		s.Must(os.Chtimes(s.at("0"+name), at, at))
	}
	return s
}

// randomCut returns one or two brokers with the same log, and its end offset. Broker 0 has lost power: its log ends at a random
// sector, and zeros may follow.
func randomCut(t *testing.T, seed uint64, brokers int) (*scene, int64) {
	random := rand.New(rand.NewPCG(seed, 0))
	picture := "ab"
	for range 4 {
		picture += []string{"c", "DE+", "FG-"}[random.IntN(3)]
	}
	picture += "yz"
	s := kraft(t, []string{picture, picture}[:brokers]...).losesPower(0, int64(len(picture)))
	s.remove("0/t-0/*.snapshot", "0/t-0/*.txnindex")
	s.write(segmentFile(0, 0, ".index"), "").write(segmentFile(0, 0, ".timeindex"), "")

	const sector = 512
	log := s.content(segmentFile(0, 0, ".log"))
	kept := (2 + random.IntN(len(log)/sector-3)) * sector
	zeros := strings.Repeat("\x00", random.IntN(2)*(len(log)-kept))
	return s.write(segmentFile(0, 0, ".log"), log[:kept]+zeros), int64(len(picture))
}

func TestOneRepairEndsAnyPowerCutOfASingleBroker(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, end := randomCut(t, seed, 1)
			plan := s.plan()
			repairtest.Equal(t, "lost ends", plan.Facts().LostEnds(), 1)
			for _, open := range transactionsIn(plan.Decisions) {
				repairtest.Mentions(t, plan.Next().Line(), "--abort "+open.String(), true)
				s.options.Abort = append(s.options.Abort, open.TransactionID)
			}
			s.repair()
			after := s.plans().partitions[1].Seen.Local()[0]
			repairtest.Equal(t, "log end", after.State.EndOffset, end)
			repairtest.Equal(t, "open transaction", after.CheckResult.HasOpenTransaction(), false)
		})
	}
}

func TestAFollowerJustStartsAfterAnyPowerCut(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, _ := randomCut(t, seed, 2)
			s.setting("cleanup.policy", "compact").crashesAfter(time.Minute).only("0")
			s.plan().asks("topics, status --leaders")
			s.leaders(ledByOther).plans("startup", "refetch 0")
		})
	}
}

func TestALostEndIsNotLeftToALeaderThatIsDownToo(t *testing.T) {
	const waitsForOther = "Topic: t Partition: 0 Leader: none Replicas: 0,1 Isr: Elr: 1 LastKnownElr:\n"
	kraft(t, "ab", "a").losesPower(0, 4).only("0").leaders(waitsForOther).plans("unseen-replica? 0/t-0")

	// Damage to one disk says nothing about the disk of the next leader.
	kraft(t, "abc", "abc").zero(0, 1).only("0").leaders(waitsForOther).plans("startup", "refetch 0")
}

func TestACompactedFollowerIsMovedAwayIfItsLossMayBeOld(t *testing.T) {
	follower := func(crashAfter time.Duration) *scene {
		return kraft(t, "ab", "abcd").setting("cleanup.policy", "compact").losesPower(0, 4).crashesAfter(crashAfter).only("0")
	}
	follower(11 * time.Hour).plan().asks("topics, status --leaders")
	follower(13 * time.Hour).plan().asks("topics, repair --leaders")
	follower(-time.Hour).plan().asks("topics, repair --leaders")
	follower(time.Minute).setting("delete.retention.ms", "1000").plan().asks("topics, repair --leaders")
}

func TestOnlyTheLossOfFlushedRecordsNeedsConsent(t *testing.T) {
	s := kraft(t, "ab").losesPower(0, 4)
	s.plans("write-log 0/t-0", "lose 2..3", "lose 4..-1")
	s.write("0"+recoveryPoints, entry(3)).plans("lost-records? 0/t-0")
}

func TestAPlanListsTheQuestionThatFollowsALoss(t *testing.T) {
	s := kraft(t, "aB").losesPower(0, 4).write("0"+recoveryPoints, entry(3))
	o := s.plans("lost-records? 0/t-0", "transaction? 0/t-0")
	o.runs(firstOf(t, o.Together()), "repair --accept-loss --abort")
	o.runs(o.NextFor(o.remedy()), byHand) // --accept-loss alone would change nothing

	o = zooKeeper(t, "aB").losesPower(0, 4).plans("unseen-replica? 0/t-0")
	o.runs(o.Question().OnlyBroker, "repair --accept-loss --abort")
}

func TestAQuickPreviewFindsTheTransactionAtALostEnd(t *testing.T) {
	s := kraft(t, "aB").losesPower(0, 4)
	plan, err := Preview(t.Context(), s.open(), s.options, facts.Options{Depth: facts.Quick})
	s.Must(err)
	outline{plan, s}.runs(plan.Next(), "repair --quick --abort")
}

func TestReplicasCatchUpIfAllHaveLostPower(t *testing.T) {
	cluster := func(watermarkOfLast int64) *scene {
		return kraft(t, "aBC+", "aBC", "aB").losesPower(0, 2).losesPower(1, 2).losesPower(2, watermarkOfLast)
	}
	s := cluster(3)
	repairtest.Equal(t, "uneven ends", s.repair().UnevenEnds(), 0)
	for node := range s.Dirs {
		repairtest.Equal(t, "log", s.Picture(node), s.Picture(0))
	}
	cluster(3).cleanShutdown(1).plans("write-log 2/t-0")

	// Without a proof, and with a digest, the operator has to say whether all have lost power.
	repairtest.Equal(t, "without a proof", cluster(2).plans().UnevenEnds(), 1)
	repairtest.Equal(t, "with a digest", cluster(3).digest(0).plan().UnevenEnds(), 1)
	repairtest.Equal(t, "after a clean shutdown", cluster(2).cleanShutdown(1).plan().UnevenEnds(), 0)
}

func TestATornEndIsRefilledIfItsReplicaMayBeElected(t *testing.T) {
	const refill, leaveIt = "write-log 1/t-0", "startup"
	const ledByThird = "Topic: t Partition: 0 Leader: 2 Replicas: 0,1,2 Isr: 2 Elr: LastKnownElr:\n"
	log := segmentFile(1, 0, ".log")
	crash := func(s *scene) *scene { return s.losesPower(0, 2).losesPower(1, 2) }
	for name, cluster := range map[string]func(*testing.T, ...string) *scene{"KRaft": kraft, "ZooKeeper": zooKeeper} {
		t.Run(name, func(t *testing.T) {
			crash(cluster(t, "abcd", "abc")).tear(log).plans(refill)
			crash(cluster(t, "abcd", "abc")).zero(1, 2).plans(refill)
			crash(cluster(t, "abcd", "abc")).plans()
			crash(cluster(t, "abcd", "abc")).tear(log).leaders(unclean + ledByThird).plans(leaveIt)
		})
	}
	crash(kraft(t, "abcd", "abc").inSync(0)).tear(log).plans(leaveIt)
	crash(kraft(t, "abc", "abc")).tear(log).plans(leaveIt)
	crash(zooKeeper(t, "abc", "abc")).tear(log).plans("unseen-replica? 1/t-0") // a third broker may have more
}

func TestOnlyACrashMakesAnUnreadableEndTorn(t *testing.T) {
	log := segmentFile(1, 0, ".log")
	damaged := func() *scene {
		s := kraft(t, "abcd", "abc").losesPower(0, 2).losesPower(1, 2)
		return s.write(log, s.content(log)+strings.Repeat(garbage, 6))
	}
	repairtest.Rows[*scene, bool]{
		"after a crash":          {In: damaged(), Want: true},
		"after a clean shutdown": {In: damaged().cleanShutdown(1), Want: false},
	}.Check(t, func(s *scene) bool { return s.plan().partitions[1].Local()[1].Seen.TornWithoutLeader })
}

func TestEndsAreOnlyUnevenIfTheShorterReplicaMayLeadAsItIs(t *testing.T) {
	repairtest.Rows[*scene, int]{
		"it is in sync":          {In: kraft(t, "ab|cd", "ab|c"), Want: 1},
		"it can't be elected":    {In: kraft(t, "ab|cd", "ab|c").inSync(0), Want: 0},
		"a decision comes first": {In: kraft(t, "ab|cd", "ab|c").remove("*/t-0/"+firstSegment).setting("retention.ms", "-1"), Want: 0},
	}.Check(t, func(s *scene) int { return s.write("0"+watermarks, entry(3)).plan().UnevenEnds() })
}

func TestAShorterReplicaThatFetchesAgainLeavesNoUnevenEnd(t *testing.T) {
	o := kraft(t, "ab|cd", "ab|c").write("0"+watermarks, entry(3)).plan()
	o.partitions[1].Local()[1].Refetched = true
	repairtest.Equal(t, "uneven ends", o.UnevenEnds(), 0)
}

// readsMoreForTransactions reports whether a preview goes on to read t-0 in full, if its first log has a size.
func (s *scene) readsMoreForTransactions(depth facts.Depth, size int64) bool {
	plan, err := read(s.Context(), s.open(), s.options, facts.Options{Depth: depth})
	s.Must(err)
	for _, p := range plan.partitions {
		p.Given[0].Seen.CheckResult.Partition.Segments[0].Log.AllocatedBytes = size
	}
	return plan.deepeningForTransactions() != nil
}

func TestAQuickPreviewReadsOnlyLostEndsWithAnOpenTransaction(t *testing.T) {
	repairtest.Rows[*scene, bool]{
		"the only replica":                {In: kraft(t, "aB").losesPower(0, 4), Want: true},
		"perhaps the only replica":        {In: zooKeeper(t, "aB").losesPower(0, 4), Want: true},
		"another broker may have the end": {In: kraft(t, "aB", "aB+c").losesPower(0, 4).only("0"), Want: false},
		"the transaction has ended":       {In: kraft(t, "A+").losesPower(0, 4), Want: false},
		"other damage":                    {In: kraft(t, "ab|C").zero(0, 1), Want: false},
	}.Check(t, func(s *scene) bool { return s.readsMoreForTransactions(facts.Quick, 1) })
	repairtest.Equal(t, "after a full check", zooKeeper(t, "aB").losesPower(0, 4).readsMoreForTransactions(facts.Full, 1), false)
}

func TestAQuickPreviewReadsLargeLogsOnlyIfTheRepairMightChangeNothing(t *testing.T) {
	cut := func() *scene { return kraft(t, "aB").losesPower(0, 4) }
	withOtherStep := cut().write("0/notes/todo", "")
	repairtest.Rows[*scene, bool]{
		"no other step":                {In: cut(), Want: true},
		"a step for the log dir":       {In: withOtherStep, Want: false},
		"a step for another partition": {In: cut().withSecondPartition().write("0/t-1/leader-epoch-checkpoint", garbage), Want: false},
		"no repair is suggested":       {In: zooKeeper(t, "aB").losesPower(0, 4), Want: false},
	}.Check(t, func(s *scene) bool { return s.readsMoreForTransactions(facts.Quick, facts.FullUpTo+1) })
	repairtest.Equal(t, "at the limit", withOtherStep.readsMoreForTransactions(facts.Quick, facts.FullUpTo), true)
}

func TestAPreviewReportsALostEndOnce(t *testing.T) {
	reports := 0
	count := func(f *finding.Finding) error {
		if f.Code == finding.RecordsMissing {
			reports++
		}
		return nil
	}
	kraft(t, "aB").losesPower(0, 4).preview(facts.Options{Depth: facts.Quick, Each: count})
	repairtest.Equal(t, "reports", reports, 1)
}

func TestAnIndexAtALostEndIsNotCountedAsLeftToStartup(t *testing.T) {
	s := zooKeeper(t, "ab").losesPower(0, 4).badIndex(0, 0)
	s.plans("unseen-replica? 0/t-0")
	s.leaders(ledByOther).plans("startup", "refetch 0")
	zooKeeper(t, "abc").zero(0, 2).badIndex(0, 0).leaders(ledByOther).plans("startup", "refetch 0")
}
