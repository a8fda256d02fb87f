package election

import (
	"slices"
	"testing"
)

// The tests against Kafka's controller show that no proof is wrong. This one shows which proofs are
// found in the output of a tool before 3.8, which doesn't print the ELR.
func TestMayLeadWithoutKnowingTheELR(t *testing.T) {
	const stopped = 1
	for _, c := range []struct {
		name       string
		state      State
		knowsEpoch bool
		want       bool
	}{
		{"exactly enough replicas are in sync, so the ELR is empty", State{Leader: 2, ISR: []int32{2, 3}, MinISR: 2}, true, false},
		{"too few are in sync, so it may be in the ELR", State{Leader: 2, ISR: []int32{2}, MinISR: 2}, true, true},
		{"the same after a crash, which takes it out of the ELR", State{Leader: 2, ISR: []int32{2}, MinISR: 2}, false, false},
		{"min.insync.replicas is unknown", State{Leader: 2, ISR: []int32{2, 3}}, true, true},
		{"an offline partition with an ISR shows that there is no ELR", State{Leader: NoLeader, ISR: []int32{2}, MinISR: 2}, true, false},
		{"with an empty ISR it may be the last known leader", State{Leader: NoLeader, MinISR: 2}, false, true},
	} {
		c.state.ELRUnknown = true
		if got := c.state.MayLead(stopped, Registration(c.knowsEpoch)); got != c.want {
			t.Errorf("%s: MayLead is %t", c.name, got)
		}
	}
}

func TestEligibleAndLastInSync(t *testing.T) {
	for _, c := range []struct {
		name                 string
		state                State
		eligible, lastInSync []int32
	}{
		{"a leader and an eligible follower", State{ISR: []int32{1}, ELR: []int32{2}}, []int32{1, 2}, []int32{1}},
		{"the last leader shut down cleanly", State{ELR: []int32{2, 1}, LastKnownELR: []int32{1}}, []int32{2, 1}, []int32{2, 1}},
		{"the last leader crashed", State{ELR: []int32{2}, LastKnownELR: []int32{1}}, []int32{2, 1}, []int32{2, 1}},
	} {
		if got := c.state.Eligible(); !slices.Equal(got, c.eligible) {
			t.Errorf("%s: Eligible is %v, want %v", c.name, got, c.eligible)
		}
		if got := c.state.LastInSync(); !slices.Equal(got, c.lastInSync) {
			t.Errorf("%s: LastInSync is %v, want %v", c.name, got, c.lastInSync)
		}
	}
}
