package repair

import (
	"errors"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func (o outline) nextIs(want string) outline {
	o.s.Helper()
	return o.runs(o.Next(), want)
}

// heeds checks what becomes of the first step of status on full or read-only disks.
func (o outline) heeds(step advice.Step, want string) outline {
	o.s.Helper()
	remedies, _ := o.Remedies()
	return o.runs(o.HeedDisks(First{Next: step}, remedies).Next, want)
}

func TestAReadOnlyLogDirIsNotRepaired(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).readOnly("0")
	o := s.plans("write-log 0/t-0").nextIs("make writable").heeds(advice.Repair(nil), "make writable").heeds(advice.Explain("x"), "explain")
	o.runs(o.Commands().Apply("repair"), byHand)
	remedy := o.remedy()
	o.HeedDisks(First{}, []*Remedy{remedy})
	o.runs(remedy.Step, "make writable")
	_, err := Apply(t.Context(), s.open(), unasked, t.TempDir(), journal.Options{})
	repairtest.Equal(t, "refused", errors.Is(err, place.ErrRefused), true)
}

func TestAReadOnlyLogDirCanSupplyBatches(t *testing.T) {
	s := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).readOnly("1")
	s.plan().nextIs("repair").heeds(advice.Repair(nil), "repair")
	s.repair().logs("abc")
}

func TestReadOnlyIndexesAreRebuiltElsewhere(t *testing.T) {
	s := zooKeeper(t, "ab|c").badIndex(0, 0).readOnly("0")
	s.plan().nextIs("rebuild-index")
	s.write("0/notes/todo", "").plan().nextIs("make writable")
}

func TestChoicesThatWouldWriteLoseTheirCommands(t *testing.T) {
	o := zooKeeper(t, "ab|c").zero(0, 0).readOnly("0").plan().asks("").heeds(advice.Repair(nil), "make writable")
	o.offers("make writable", byHand, makeDigest, byHand, byHand)
	kraft(t, "ab|cd|e").remove("0/t-0/*2.*").readOnly("0").plan().recommends("make writable")
	kraft(t, "a").withTopicU().readOnly("0").plan().offers("salvage", byHand, "make writable")
}

func TestOnlyARepairNeedsAllLogDirsWritable(t *testing.T) {
	o := zooKeeper(t, "ab|c", "ab|c").zero(0, 0).readOnly("0").plan()
	repairtest.Rows[advice.Step, bool]{
		"a repair":                           {advice.Repair(nil), true},
		"a repair whose command is withheld": {o.Commands().Apply("repair"), true},
		"a move on the writable disk":        {advice.MoveAway("x"), false},
	}.Check(t, func(step advice.Step) bool { return o.readOnly.MustFail(step, o.s.Replica(1)) })
}
