package election

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/elections"
)

// eachStoppedBroker calls test for every state of Kafka's controller, and every broker in it.
func eachStoppedBroker(test func(s *elections.State, broker int32)) {
	for _, settings := range elections.AllSettings() {
		for _, s := range settings.States() {
			for _, broker := range settings.Brokers() {
				test(s, broker)
			}
		}
	}
}

// views returns a state as the metadata has it, and as a tool before 3.8 prints it.
func views(s *elections.State) (whole, withoutELR *State) {
	whole = &State{Leader: s.Leader, Replicas: s.Brokers(), ISR: s.ISR, ELR: s.ELR, LastKnownELR: s.LastKnownELR, Unclean: s.Unclean}
	withoutELR = &State{Leader: s.Leader, Replicas: s.Brokers(), ISR: s.ISR, ELRUnknown: true, MinISR: s.MinISR, Unclean: s.Unclean}
	return whole, withoutELR
}

func TestMayLeadIsWhatTheControllerDoes(t *testing.T) {
	proofs := 0
	eachStoppedBroker(func(s *elections.State, broker int32) {
		self := elections.SetOf(broker)
		for knowsEpoch, crashed := range map[bool]elections.Set{true: 0, false: self} {
			if s.IsActive(broker) && !knowsEpoch {
				continue // see MayLead
			}
			loss := elections.Moment{State: s, Down: self, Crashed: crashed, Short: self}.Loss()
			whole, withoutELR := views(s)
			for _, view := range []*State{whole, withoutELR} {
				if loss != "" && !view.MayLead(broker, Registration(knowsEpoch)) {
					t.Fatalf("%v: %+v is taken for a proof about broker %d, but: %s", s, view, broker, loss)
				}
			}
			if loss != "" {
				continue
			}
			proofs++
			// A broker that crashed in the ISR leaves it only if the ELR is on, which no row shows.
			if whole.MayLead(broker, Registration(knowsEpoch)) && !slices.Contains(s.ISR, broker) {
				t.Fatalf("%v: broker %d (knows its epoch: %t) can't be elected, but no proof is found", s, broker, knowsEpoch)
			}
		}
	})
	if proofs == 0 {
		t.Error("the judge elects everybody")
	}
}

// If a partition doesn't need a broker, its start as after a crash makes no future worse, and
// gives the partition a leader as soon as a clean start does.
func TestNeeds(t *testing.T) {
	freed := 0
	eachStoppedBroker(func(s *elections.State, broker int32) {
		self := elections.SetOf(broker)
		// Other replicas that aren't eligible may lack anything.
		short := elections.SetOf(s.Brokers()...) &^ self &^ elections.SetOf(slices.Concat(s.ISR, s.ELR)...)
		clean := elections.Moment{State: s, Down: self, Short: short}
		crashed := clean
		crashed.Crashed = self
		started := func(m elections.Moment) elections.Moment {
			return m.After(broker, elections.RegisterClean).After(broker, elections.Unfence)
		}
		whole, withoutELR := views(s)
		for _, view := range []*State{whole, withoutELR} {
			if view.Needs(broker) {
				continue
			}
			if slices.Contains(s.ELR, broker) {
				freed++
			}
			if loss := crashed.LossBeyond(clean); loss != "" {
				t.Fatalf("%v: without the epoch of broker %d: %s", s, broker, loss)
			}
			if started(clean).Serves() && !started(crashed).Serves() {
				t.Fatalf("%v: without the epoch of broker %d, its start leaves the partition offline", s, broker)
			}
		}
	})
	if freed == 0 {
		t.Error("no broker may ever leave the ELR")
	}
}

func TestLastLeaderIsTheOneThatLedLast(t *testing.T) {
	shown := 0
	eachStoppedBroker(func(s *elections.State, broker int32) {
		for event := elections.Fence; event <= elections.Lag; event++ {
			before, _ := views(s)
			after, _ := views(s.After(broker, event))
			if after.Leader != NoLeader || after.LastLeader() == NoLeader {
				continue
			}
			shown++
			if after.LastLeader() != before.LastLeader() {
				t.Fatalf("%v: after broker %d %v, the last leader is %d", s, broker, event, after.LastLeader())
			}
		}
	})
	if shown == 0 {
		t.Error("no offline partition shows its last leader")
	}
}

// Each of these has cost all records of a partition on a real cluster, after broker 1 was emptied.
func TestTheJudgeKnowsTheLossesOfRealClusters(t *testing.T) {
	type event struct {
		broker int32
		what   elections.Event
	}
	for name, c := range map[string]struct {
		settings elections.Settings
		history  []event
		crashed  elections.Set
	}{
		"a power cut, and one failed start": {
			elections.Settings{Replicas: 2, MinISR: 2, WithELR: true},
			[]event{{2, elections.Fence}, {1, elections.Fence}, {1, elections.RegisterCrashed}}, elections.SetOf(1, 2),
		},
		"a clean stop": {elections.Settings{Replicas: 2, MinISR: 2, WithELR: true}, []event{{1, elections.Fence}}, 0},
		"unclean elections": {
			elections.Settings{Replicas: 2, MinISR: 1, WithELR: true, Unclean: true},
			[]event{{1, elections.Fence}, {2, elections.Fence}}, 0,
		},
	} {
		s := c.settings.States()[0]
		for _, e := range c.history {
			s = s.After(e.broker, e.what)
		}
		m := elections.Moment{State: s, Down: elections.SetOf(1) | c.crashed, Crashed: c.crashed, Short: elections.SetOf(1)}
		whole, _ := views(s)
		if m.Loss() == "" || !whole.MayLead(1, Registration(!c.crashed.Has(1))) {
			t.Errorf("%s: %v passes for safe", name, s)
		}
	}
}
