package planned

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestARefusedPartitionStillLeavesTheELR(t *testing.T) {
	type after struct{ refetched, leavesELR bool }
	eligible := Changes{Refetched: true, LeavesELR: true}
	repairtest.Rows[*Replica, after]{
		"startup truncates an eligible leader": {&Replica{LeftToStartup: true, Changes: eligible}, after{true, true}},
		"startup truncates a follower":         {&Replica{LeftToStartup: true, Refetched: true}, after{true, false}},
		"startup only cuts a torn tail":        {&Replica{LeftToStartup: true}, after{}},
		"it is no longer moved away":           {&Replica{Changes: eligible}, after{}},
	}.Check(t, func(r *Replica) after {
		new(Work).Withdraw(&Partition{Replicas: []*Replica{r}})
		return after{r.Refetched, r.LeavesELR}
	})
}
