package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func (o outline) fixesUnloadable(want string) outline {
	o.s.Helper()
	var step advice.Step
	if u := o.Unloadable(); u != nil {
		step = u.Remedy
	}
	if want == byHand { // that needs a running broker
		return o.runs(step, want).objects()
	}
	return o.runs(step, want).objects(finding.NeedsLoadableFiles)
}

func TestAnUnloadableReplicaIsOnlyReplacedOnRequest(t *testing.T) {
	s := zooKeeper(t, ".1|2", ".1|2").unloadable(0)
	s.plans().fixesUnloadable(prefer1).asks("")
	s.prefer(1).plans("write-log 0/t-0").fixesUnloadable("")
	s.prefer(0).plans().fixesUnloadable(whoLeads)
}

func TestAnUnloadableReplicaIsFetchedFromARunningLeader(t *testing.T) {
	s := zooKeeper(t, "ab|c").unloadable(0)
	s.plans().fixesUnloadable(whoLeads).asks(whoLeads)
	s.leaders(unclean + ledByOther).plans().fixesUnloadable("configs, " + askAgain)
	s.cleanShutdown(0).leaders(offline).plans().fixesUnloadable(byHand)
	s.badIndex(0, 0).leaders(ledByOther).plans("move-away 0/t-0", "refetch 0").fixesUnloadable("")
}

func TestAnUnloadableFollowerStaysWithoutARunningLeader(t *testing.T) {
	kraft(t, "ab", "ab").inSync(1).unloadable(0).plans().fixesUnloadable(prefer1)
}

func TestOffsetsAreSavedIfNoReplicaLoads(t *testing.T) {
	o := kraft(t, "ab", "ab").unloadable(0).unloadable(1).plans().fixesUnloadable(byHand)
	repairtest.Mentions(t, o.Unloadable().Message(), "1 more", true)
	repairtest.Mentions(t, (&Unloadable{Paths: []string{"t-0"}}).Message(), "more", false)
}

func TestAnUpgradeIsAdvisedIfItLoadsEveryReplica(t *testing.T) {
	hitsBug := func(r *survey.Replica) { r.Findings[len(r.Findings)-1].Detail.LoadsSince = "4.1.2" }
	s := kraft(t, "ab", "ab").unloadable(0).unloadable(1).assume(1, hitsBug)
	repairtest.Mentions(t, s.plans().Unloadable().Remedy.Instruction, "upgrade", false)
	repairtest.Mentions(t, s.assume(0, hitsBug).plans().Unloadable().Remedy.Instruction, "upgrade the broker to Kafka 4.1.2", true)
}

func TestWhichCopyReplacesAnUnloadableOne(t *testing.T) {
	beside := func(picture string) *scene { return zooKeeper(t, ".12|3", picture).unloadable(0) }
	beside(".12|").plan().fixesUnloadable(prefer1)
	beside(".1|").plan().fixesUnloadable(whoLeads)
	beside(".12|3").keepsDeleted(1).plan().fixesUnloadable(whoLeads)
	beside(".12|3").from("1").plan().fixesUnloadable(whoLeads)
	beside(".12|34").zero(1, 3).plan().fixesUnloadable(whoLeads)
}

func TestADecisionComesBeforeAnUnloadableReplica(t *testing.T) {
	zooKeeper(t, "ab|c").zero(0, 0).unloadable(0).plans(unseenReplica).objects()
}

func TestAnUnloadableReplicaIsFetchedFromBrokerZero(t *testing.T) {
	const row = "Topic: t Partition: 0 Leader: 0 Replicas: 0,1 Isr: 0\n"
	s := zooKeeper(t, "", "ab").only("1").unloadable(1)
	s.leaders(row).plans("move-away 1/t-0", "refetch 1")
	s.leaders(unclean + row).plans().fixesUnloadable("configs, " + askAgain)
}

func TestAnUnloadableReplicaThatGetsACopyIsNotMovedAway(t *testing.T) {
	zooKeeper(t, ".1|2", ".1|2").unloadable(0).from("1").prefer(1).leaders(ledByOther).plans("write-log 0/t-0")
}

func TestAnUnloadableBackupDoesNotHoldBackStartup(t *testing.T) {
	o := zooKeeper(t, "ab", "ab").from("1").plan()
	backup := firstOf(t, o.partitions[0].Seen.Where(func(r *survey.Replica) bool { return r.Backup }))
	backup.Findings = append(backup.Findings, new(finding.At(finding.CoordinatorFails, backup.Path)))
	o.objects()
}

func TestOnlyAnUnloadableReplicaThatMayLeadIsKeptFromAnElection(t *testing.T) {
	o := zooKeeper(t, "ab|c").unloadable(0).leaders(unclean + ledByOther).plans().fixesUnloadable("configs, " + askAgain)
	o.replica(0).Seen.Role = verdict.Follower
	o.fixesUnloadable(byHand)
}
