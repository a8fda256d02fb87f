package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/logs"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

const (
	offlineOfThree = "Topic: t Partition: 0 Leader: none Replicas: 0,1,2 Isr: 0\n"
	copyBothHere   = "mkdir, scp, scp, repair --from"
)

// besideALaggard returns broker 0, the last one in sync. Broker 1 left the ISR before broker 2.
func besideALaggard(t *testing.T, picture string) *scene {
	return kraft(t, picture, "ab", "ab|cd").inSync(0).only("0").leaders(offlineOfThree)
}

// fetchBoth does what the printed scp commands do.
func (s *scene) fetchBoth() *scene {
	return s.copyDir("1/t-0", "fetched/1/t-0").copyDir("2/t-0", "fetched/2/t-0").from("fetched")
}

// An unclean election would choose broker 1, and broker 2 would truncate its log.
func TestANewDiskIsFilledFromAllReplicasRatherThanByAnElection(t *testing.T) {
	s := besideALaggard(t, "ab|cd").newDisk(0)
	o := s.plans("lost-partition? 0/t-0").offers(byHand, copyBothHere+" --fill", "leader-election, topics", giveUp)
	repairtest.Mentions(t, o.decision().Choices[1].Line(), "BROKER2:LOGDIR/t-0 FETCHED/2", true)
	s.fetchBoth().fill(0).repair().logs("abcd")
}

func TestARestoredSnapshotIsComparedWithAllReplicas(t *testing.T) {
	s := besideALaggard(t, "ab|c")
	s.plans("unseen-replica? 0").offers("mkdir, scp, scp, status --from", "ssh scrub --digest, scp, ssh scrub --digest, scp, status", "status --assume-complete")
	s.fetchBoth().repair().logs("abcd")
}

func TestADamagedOfflinePartitionAsksForAllReplicas(t *testing.T) {
	s := besideALaggard(t, "ab|cd").zero(0, 2)
	s.plans("unseen-replica? 0/t-0").offers(copyBothHere, giveUp)
	s.fetchBoth().repair().logs("abcd")
}

func TestTheCopyOfARunningLeaderIsEnough(t *testing.T) {
	s := besideALaggard(t, "ab|cd").zero(0, 2).leaders(unclean + "Topic: t Partition: 0 Leader: 2 Replicas: 0,1,2 Isr: 2\n")
	o := s.plans("unseen-replica? 0/t-0")
	o.runs(o.decision().Choices[0], copyHere)
}

// oneRecordShort returns broker 0 without a record that is above the high watermark of broker 1.
func oneRecordShort(s *scene) *scene { return s.write("1"+watermarks, entry(2)).leaders(offline) }

func TestTheLastInSyncReplicaGetsTheRecordsAboveTheHighWatermarks(t *testing.T) {
	for _, cluster := range []func(*testing.T, ...string) *scene{zooKeeper, kraft} {
		oneRecordShort(cluster(t, "ab", "abc")).digest(1).plans("fetch? 0/t-0")
		oneRecordShort(cluster(t, "ab", "abc")).repair().logs("abc")
	}
}

func TestTheLastInSyncReplicaDoesNotGetTheTailOfAFormerLeader(t *testing.T) {
	oneRecordShort(zooKeeper(t, "ab/c", "abxy")).plans()
}

func TestAReplicaThatShutDownCleanlyHasAllAcknowledgedRecords(t *testing.T) {
	oneRecordShort(zooKeeper(t, "ab", "abc").cleanShutdown(0)).plans()
}

// A trial plan must still know to which brokers the line in the --leaders file applies.
func TestATrialPlanUsesTheLeadersFile(t *testing.T) {
	o := besideALaggard(t, "ab|cd").newDisk(0).fetchBoth().fill(0).plan()
	seen, err := o.ask().Seen.Preferring(t.Context(), o.ask().RankedBases()[0])
	o.s.Must(err)
	trial, _, err := logs.Plan(t.Context(), seen, logs.Inputs{Cluster: o.cluster, Elections: o.elections, Commands: o.Commands()})
	o.s.Must(err)
	repairtest.Equal(t, "the check refuses the base", trial.Pending != nil && trial.Pending.Kind == decision.CheckFailed, false)
}
