package repair

import (
	"errors"
	"fmt"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestAnInterruptedRepairNamesTheUndo(t *testing.T) {
	s := zooKeeper(t, "a").write("0/first/x", "").write("0/second/x", "")
	afterFirstMove := journal.Options{Fault: func(_, _ string) error {
		if s.exists("0/first") {
			return nil
		}
		return syscall.EIO
	}}
	_, err := Apply(t.Context(), s.open(), unasked, t.TempDir(), afterFirstMove)
	repairtest.Mentions(t, fmt.Sprint(err), "--undo", true)
}

func TestANamedPartitionCanBeMovedAway(t *testing.T) {
	zooKeeper(t, "ab|c").zero(0, 0).leaders(ledByOther).only("0/t-0").repair().is("move-away 0/t-0", "refetch 0")
}

func TestANamedPartitionIsCheckedAfterItsRepair(t *testing.T) {
	s := zooKeeper(t, "ab|c").badIndex(0, 0).only("0/t-0")
	after, err := (&Applied{Plan: s.plan().Plan}).planAgain(t.Context(), s.open())
	s.Must(err)
	repairtest.Equal(t, "it is read again", after != nil, true)
}

func TestARepairThatChangedNothingNeedsNoUndo(t *testing.T) {
	full := journal.Options{Fault: func(_, _ string) error { return syscall.ENOSPC }}
	s := zooKeeper(t, "ab|c").badIndex(0, 0)
	_, err := Apply(t.Context(), s.open(), unasked, s.at("kept"), full)
	repairtest.Equal(t, "the disk is full", errors.Is(err, syscall.ENOSPC), true)
	repairtest.Mentions(t, fmt.Sprint(err), "--undo", false)
}

func TestAFileOfTheLogDirThatStaysDamagedIsNotRepaired(t *testing.T) {
	applied := Applied{Plan: &Plan{Steps: []*planned.Step{{Kind: planned.MoveAway, Path: "a"}, {Kind: planned.MoveAway, Path: "b"}}}}
	applied.setAsideInVain([]*planned.Step{{Kind: planned.MoveAway, Path: "b"}})
	repairtest.Equal(t, "in vain", firstOf(t, applied.InVain).Path, "b")
}

// applyInKept applies the plan, always with the same journal.
func (s *scene) applyInKept() error {
	_, err := Apply(s.Context(), s.open(), s.options, s.at("kept"), journal.Options{})
	return err
}

func TestARefusedRepairDoesNotAdviseUndoingAnEarlierOne(t *testing.T) {
	s := zooKeeper(t, "ab|c").badIndex(0, 0)
	s.Must(s.applyInKept())

	err := s.badIndex(0, 0).applyInKept()
	repairtest.Equal(t, "the journal is outdated", errors.Is(err, journal.ErrUsed), true)
	repairtest.Mentions(t, fmt.Sprint(err), "--undo", false)

	s.options.AcceptLoss = []string{"misspelt-0"}
	repairtest.Equal(t, "the error", fmt.Sprint(s.applyInKept()), "--accept-loss misspelt-0: no partition has this name")
}

func TestAJournalOnAFullDiskIsNotAbandoned(t *testing.T) {
	s := zooKeeper(t, "ab|c").badIndex(0, 0)
	s.Must(s.applyInKept())
	_, err := applyWithoutRoom(t.Context(), s.open(), s.options, s.at("kept"), syscall.ENOSPC)
	repairtest.Mentions(t, fmt.Sprint(err), "make room", true)
}

func TestASecondRoundStillReportsWhatIsFetchedAgain(t *testing.T) {
	s := kraft(t, "ab|c", "ab|c").controllers(0).zero(0, 0).zero(1, 0).leaders("Topic: t Partition: 0 Leader: 2 Replicas: 0,1,2 Isr: 2\n")
	// The controller's metadata log can only be copied from broker 1 after that has been repaired.
	s.remove("0"+metadataLog).write("1"+metadataLog+"/partition.metadata", garbage)
	before := firstOf(t, s.plan().Refetches).Bytes
	repairtest.Equal(t, "bytes", firstOf(t, s.repair().Refetches).Bytes, before)
}

func TestARepairAsksForNoRoomThatItsPlanDidNotNeed(t *testing.T) {
	s := zooKeeper(t, "ab|c").link("0/t-0").disk("0/t-0", logdir.Space{}).leaders(ledByOther).zero(0, 0)
	repairtest.Equal(t, "decisions", len(s.repair().Decisions), 0)
}
