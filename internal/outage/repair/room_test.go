package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/disk"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

const makeRoom = "usage --free"

func TestStepsThatDoNotFitWaitForRoom(t *testing.T) {
	o := zooKeeper(t, "ab|c").badIndex(0, 0).free(0).plans("rebuild 0/t-0", "disk-full? 0")
	o.nextIs(makeRoom).heeds(advice.Repair(nil), makeRoom).heeds(advice.Explain("x"), "explain")
}

func TestStepsOnAnotherDiskNeedNoRoom(t *testing.T) {
	o := zooKeeper(t, "ab|c", "ab|c").badIndex(1, 0).disk("0", logdir.Space{}).plan().nextIs("repair").recommends(makeRoom)
	repairtest.Mentions(t, o.Next().Instruction, "another file system", true)
	repairtest.Mentions(t, o.full.WithRoom(advice.Explain("x")).Instruction, "another file system", false)
	repairtest.Mentions(t, o.s.free(1<<40).plan().Next().Instruction, "another file system", false)
}

func TestAFollowerOnAFullDiskIsMovedAwayInsteadOfFilled(t *testing.T) {
	s := kraft(t, "ab|c", "ab|c").inSync(1).zero(0, 0).disk("0", logdir.Space{})
	s.plans("move-away 0/t-0", "disk-full? 0", "refetch 0").recommends("repair").nextIs("repair")
	s.repair().is("move-away 0/t-0", "disk-full? 0", "refetch 0").recommends(makeRoom)
}

func TestTheLeadersMayShowHowToMakeRoom(t *testing.T) {
	s := zooKeeper(t, "ab|c").zero(0, 0)
	s.plan().heeds(advice.Explain("x"), "explain")
	s.free(0).plan().heeds(advice.Explain("x"), "topics")
}

// makesRoomBy checks what is offered besides deleting files.
func (s *scene) makesRoomBy(want string) {
	s.Helper()
	o := s.disk("0", logdir.Space{}).plan()
	var step advice.Step
	if more := (disk.Full{Path: s.Dirs[0]}).Decision(o.Decisions).Recommended.More; more != nil {
		step = more[0]
	}
	o.runs(step, want)
}

func TestOnlyReplicasThatCannotLeadAreMovedForRoom(t *testing.T) {
	s := kraft(t, "ab|c", "ab|c").inSync(1).cleanShutdown(0)
	s.makesRoomBy("")
	s.only("0").makesRoomBy("topics, status --leaders")
	s.leaders(eligible).makesRoomBy("")
	s.leaders(ledByOther).makesRoomBy(moveOut)
	s.badIndex(0, 0).makesRoomBy("")
}

func TestLinkedAndMissingReplicasMakeNoRoom(t *testing.T) {
	s := zooKeeper(t, "a")
	s.makesRoomBy("topics, status --leaders")
	s.leaders(ledByOther).link("0/t-0").makesRoomBy("")
	s.remove("0/t-0").makesRoomBy("")
}

func TestAPartitionOnADiskOfItsOwn(t *testing.T) {
	s := zooKeeper(t, "ab|c").link("0/t-0").disk("0/t-0", logdir.Space{}).leaders(ledByOther)
	s.plans("disk-full? 0/t-0").offers(makeRoom)
	s.zero(0, 0).plans("move-away 0/t-0", "refetch 0/t-0")
}

func TestWhichStepsNeedRoom(t *testing.T) {
	o := zooKeeper(t, "a").free(0).plan()
	dir, path := o.cluster.Report.Dirs[0], o.s.Replica(0)
	type room struct{ fits, relieved bool }
	move := &planned.Step{Kind: planned.MoveAway, Path: path}
	repairtest.Rows[[]*planned.Step, room]{
		"a directory moves away":     {[]*planned.Step{move}, room{true, true}},
		"only one of its files does": {[]*planned.Step{{Kind: planned.MoveAway, Path: path, Files: []string{"x"}}}, room{}},
		"a checkpoint is written":    {[]*planned.Step{{Kind: planned.WriteCheckpoint, Path: path}}, room{}},
		"more is written than moved": {[]*planned.Step{move, {Kind: planned.WriteLog, Path: path, Bytes: 1 << 30}}, room{}},
	}.Check(t, func(steps []*planned.Step) room {
		full := disk.Full{Dir: dir, Path: dir.Path}
		full.Measure(o.cluster.Store.FS(), steps, nil)
		return room{full.Fits, full.Relieved}
	})
}

func TestAnEmptyLogDirHasNothingToMove(t *testing.T) {
	zooKeeper(t, "a", "a").newDisk(0).makesRoomBy("")
}

func TestNothingFitsOnAFullDisk(t *testing.T) {
	repairtest.Equal(t, "fit", (&refetch.Amount{Bytes: 1}).Fit(), refetch.DoesNotFit)
}
