package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// followUpWith lets more damage appear after a repair, as if the first damage had hidden it.
func (s *scene) followUpWith(damage func()) outline {
	s.Helper()
	applied := &Applied{Plan: s.repair().Plan}
	damage()
	j, err := journal.Open(s.TempDir(), s.paths, journal.Options{})
	s.Must(err)
	defer j.Close()
	s.Must(applied.followUp(s.Context(), s.open(), j))
	return outline{applied.Plan, s}
}

func TestDamageThatARepairRevealsIsRepairedToo(t *testing.T) {
	s := zooKeeper(t, "abc|d", "abc|d").zero(0, 0)
	s.followUpWith(func() { s.zero(1, 1) }).is("write-log 0/t-0", "write-log 1/t-0").logs("abcd", "abcd")
}

func TestAFollowUpMayRestoreMoreOfTheSameSegment(t *testing.T) {
	s := zooKeeper(t, "abc|d", "abc|d").zero(0, 0)
	s.followUpWith(func() { s.zero(0, 0, 1) }).logs("abcd")
}

func TestAFollowUpMovesNoReplicaAway(t *testing.T) {
	s := zooKeeper(t, "ab|c").badIndex(0, 0).leaders(ledByOther)
	s.followUpWith(func() { s.zero(0, 0) }).is("rebuild 0/t-0").logs("?bc")
}

func TestAFollowUpChangesNoMetadataLog(t *testing.T) {
	s := kraft(t, "a", "a").controllers(0, 1).zeroMetadata(0)
	s.followUpWith(func() { s.zeroMetadata(1) }).is(restoreMetadata0)
}

func TestAReplicaThatAFollowUpFillsIsNotFetchedAgain(t *testing.T) {
	s := zooKeeper(t, "abc").zero(0, 1).leaders(ledByOther)
	applied := &Applied{Plan: s.plan().Plan}
	applied.add(&Plan{Steps: []*planned.Step{{Kind: planned.Rebuild, Path: s.Replica(0)}, {Kind: planned.WriteLog, Path: "other"}}})
	repairtest.Equal(t, "left to startup", applied.LeftToStartup, 1)
	applied.add(&Plan{Steps: []*planned.Step{{Kind: planned.WriteLog, Path: s.Replica(0)}}})
	repairtest.Equal(t, "left to startup", applied.LeftToStartup, 0)
	repairtest.Equal(t, "refetches", len(applied.Refetches), 0)
	applied.add(&Plan{Steps: []*planned.Step{{Kind: planned.WriteLog, Path: s.Replica(0)}}})
	repairtest.Equal(t, "after a further rewrite", applied.LeftToStartup, 0)
}

func TestEachLossIsListedOnce(t *testing.T) {
	known := []*planned.Loss{{Partition: "t-0"}}
	repairtest.Rows[*planned.Loss, int]{
		"the same":          {&planned.Loss{Partition: "t-0"}, 1},
		"another partition": {&planned.Loss{Partition: "t-1"}, 2},
		"other offsets":     {&planned.Loss{Partition: "t-0", Last: 1}, 2},
	}.Check(t, func(l *planned.Loss) int { return len(withLosses(known, []*planned.Loss{l})) })
}

func TestAStepIsNotRepeatedBecauseAnotherPartitionHasANewOne(t *testing.T) {
	o := kraft(t, "ab|c").badIndex(0, 0).withSecondPartition().write("0"+recoveryPoints, "0\n2\nt 0 3\nt 1 3\n").plans("rebuild 0/t-0", "rebuild 0/t-1")
	keepFollowUps(o.Plan, []*planned.Step{o.Steps[0]})
	o.is("rebuild 0/t-1")
}

func TestOnlyAPartitionMayBeGoneWhenTheResultIsChecked(t *testing.T) {
	repairtest.Rows[string, bool]{
		"a partition that was moved away": {In: "0/t-0", Want: false},
		"a log dir that has vanished":     {In: "0", Want: true},
	}.Check(t, func(path string) (fails bool) {
		s := zooKeeper(t, "ab|c").badIndex(0, 0).only(path)
		applied := &Applied{Plan: s.plans("rebuild 0/t-0").Plan}
		s.remove(path)
		after, err := applied.planAgain(t.Context(), applied.Store())
		repairtest.Equal(t, "a further plan", after, nil)
		return err != nil
	})
}
