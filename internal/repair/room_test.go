package repair

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/logdir"
)

const makeRoom = "usage --free"

func TestStepsThatDoNotFitWaitForRoom(t *testing.T) {
	o := zooKeeper(t, "ab|c").badIndex(0, 0).free(0).plans("rebuild 0/t-0", "disk-full? 0")
	o.nextIs(makeRoom).heeds(advice.Repair(nil), makeRoom).heeds(advice.Explain("x"), "explain")
}

func TestStepsOnAnotherDiskNeedNoRoom(t *testing.T) {
	o := zooKeeper(t, "ab|c", "ab|c").badIndex(1, 0).disk("0", logdir.Space{}).plan().nextIs("repair").recommends(makeRoom)
	mentions(t, o.Next().Instruction, "another file system", true)
	mentions(t, o.withRoom(advice.Explain("x")).Instruction, "another file system", false)
	mentions(t, o.s.free(1<<40).plan().Next().Instruction, "another file system", false)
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
	if more := o.roomDecision(s.Dirs[0]).recommended.More; more != nil {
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

func TestAsFewReplicasAsPossibleAreMovedForRoom(t *testing.T) {
	sizes := map[string]int64{"small": 1, "large": roomToMake}
	equal(t, "one is enough", fmt.Sprint(largestToMove([]string{"small", "large"}, sizes)), "[large]")
	equal(t, "many small ones", len(largestToMove(slices.Repeat([]string{"small"}, MostNamed+1), sizes)), MostNamed)
}

func TestWhichStepsNeedRoom(t *testing.T) {
	o := zooKeeper(t, "a").free(0).plan()
	dir, path := o.report.Dirs[0], o.s.Replica(0)
	type room struct{ fits, relieved bool }
	move := &Step{Kind: MoveAway, Path: path}
	rows[[]*Step, room]{
		"a directory moves away":     {[]*Step{move}, room{true, true}},
		"only one of its files does": {[]*Step{{Kind: MoveAway, Path: path, Files: []string{"x"}}}, room{}},
		"a checkpoint is written":    {[]*Step{{Kind: WriteCheckpoint, Path: path}}, room{}},
		"more is written than moved": {[]*Step{move, {Kind: WriteLog, Path: path, Bytes: 1 << 30}}, room{}},
	}.check(t, func(steps []*Step) room {
		o.Steps = steps
		disk := o.measure(dir, dir.Path)
		return room{disk.fits, disk.relieved}
	})
}

func TestAnEmptyLogDirHasNothingToMove(t *testing.T) {
	zooKeeper(t, "a", "a").newDisk(0).makesRoomBy("")
}

func TestNothingFitsOnAFullDisk(t *testing.T) {
	equal(t, "fit", (&Refetch{Bytes: 1}).Fit(), DoesNotFit)
}
