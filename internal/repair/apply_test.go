package repair

import (
	"errors"
	"fmt"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/journal"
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
	mentions(t, fmt.Sprint(err), "--undo", true)
}

func TestANamedPartitionCanBeMovedAway(t *testing.T) {
	zooKeeper(t, "ab|c").zero(0, 0).leaders(ledByOther).only("0/t-0").repair().is("move-away 0/t-0", "refetch 0")
}

func TestANamedPartitionIsCheckedAfterItsRepair(t *testing.T) {
	s := zooKeeper(t, "ab|c").badIndex(0, 0).only("0/t-0")
	after, err := (&Applied{Plan: s.plan().Plan}).planAgain(t.Context(), s.open())
	s.Must(err)
	equal(t, "it is read again", after != nil, true)
}

func TestARefusedPartitionStillLeavesTheELR(t *testing.T) {
	type after struct{ refetched, leavesELR bool }
	eligible := planned{refetched: true, leavesELR: true}
	rows[*replica, after]{
		"startup truncates an eligible leader": {&replica{leftToStartup: true, planned: eligible}, after{true, true}},
		"startup truncates a follower":         {&replica{leftToStartup: true, planned: planned{refetched: true}}, after{true, false}},
		"startup only cuts a torn tail":        {&replica{leftToStartup: true}, after{}},
		"it is no longer moved away":           {&replica{planned: eligible}, after{}},
	}.check(t, func(r *replica) after {
		p := partition{plan: new(Plan), replicas: []*replica{r}}
		p.withdrawSteps()
		return after{r.refetched, r.leavesELR}
	})
}

func TestARepairThatChangedNothingNeedsNoUndo(t *testing.T) {
	full := journal.Options{Fault: func(_, _ string) error { return syscall.ENOSPC }}
	s := zooKeeper(t, "ab|c").badIndex(0, 0)
	_, err := Apply(t.Context(), s.open(), unasked, s.at("kept"), full)
	equal(t, "the disk is full", errors.Is(err, syscall.ENOSPC), true)
	mentions(t, fmt.Sprint(err), "--undo", false)
}

func TestAFileOfTheLogDirThatStaysDamagedIsNotRepaired(t *testing.T) {
	applied := Applied{Plan: &Plan{Steps: []*Step{{Kind: MoveAway, Path: "a"}, {Kind: MoveAway, Path: "b"}}}}
	applied.setAsideInVain([]*Step{{Kind: MoveAway, Path: "b"}})
	equal(t, "in vain", firstOf(t, applied.InVain).Path, "b")
}
