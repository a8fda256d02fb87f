package repair

import (
	"errors"
	"fmt"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/journal"
	"github.com/kafsck/kafsck/internal/repair/planned"
	"github.com/kafsck/kafsck/internal/repair/repairtest"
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
	applied := Applied{Plan: &Plan{Work: planned.Work{Steps: []*planned.Step{{Kind: planned.MoveAway, Path: "a"}, {Kind: planned.MoveAway, Path: "b"}}}}}
	applied.setAsideInVain([]*planned.Step{{Kind: planned.MoveAway, Path: "b"}})
	repairtest.Equal(t, "in vain", firstOf(t, applied.InVain).Path, "b")
}
