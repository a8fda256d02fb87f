package elections

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Moment is a state of the controller, with what it doesn't know about the brokers.
type Moment struct {
	*State
	// Down are the brokers without a process. Crashed are those of them that will register without
	// their last epoch; the others may do either, because startup can fail.
	Down, Crashed Set
	// Short are the replicas that lack a committed record which another copy has.
	Short Set
}

// Set is a set of brokers.
type Set uint8

// SetOf returns the set of some brokers.
func SetOf(brokers ...int32) (s Set) {
	for _, b := range brokers {
		s |= 1 << b
	}
	return s
}

// Has reports whether a broker is in the set.
func (s Set) Has(broker int32) bool { return broker > 0 && s&SetOf(broker) != 0 }

// Serves reports whether a running broker leads.
func (m Moment) Serves() bool { return m.Leader > 0 && !m.Down.Has(m.Leader) }

// loses reports whether a short replica leads. The others then truncate their logs to its end.
func (m Moment) loses() bool { return m.Serves() && m.Short.Has(m.Leader) }

// After returns the moment that follows an event of a broker. A running broker may stop or crash
// at any time, so it can always register again.
func (m Moment) After(broker int32, e Event) Moment {
	self := SetOf(broker)
	switch e {
	case RegisterClean, RegisterCrashed:
		if m.Crashed.Has(broker) {
			e = RegisterCrashed
		}
		m.Down &^= self
		m.Crashed &^= self
	case Unfence:
		if m.Down.Has(broker) {
			return m
		}
	case Join:
		if !m.Serves() || m.Down.Has(broker) {
			return m
		}
		if m.State.After(broker, Join) != m.State {
			m.Short &^= self // it has fetched everything
		}
	case Lag:
		if !m.Serves() {
			return m
		}
	}
	m.State = m.State.After(broker, e)
	return m
}

// Future is a sequence of events, in words. It is empty if there is none.
type Future string

// Loss returns a shortest future in which a short replica leads.
func (m Moment) Loss() Future {
	nothingShort := m
	nothingShort.Short = 0
	return m.LossBeyond(nothingShort)
}

// LossBeyond returns a shortest future in which a short replica leads after m, although none has
// led if the same events follow the other moment.
func (m Moment) LossBeyond(other Moment) Future {
	type pair struct{ this, other Moment }
	type way struct {
		from   pair
		broker int32
		event  Event
	}
	first := pair{m, other}
	ways := map[pair]way{first: {}}
	tell := func(at pair) Future {
		steps := []string{fmt.Sprintf("broker %d leads without all records", at.this.Leader)}
		for ; at != first; at = ways[at].from {
			steps = append(steps, fmt.Sprintf("%d %s", ways[at].broker, ways[at].event))
		}
		slices.Reverse(steps)
		return Future(strings.Join(steps, "; "))
	}
	for queue := []pair{first}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		if at.this.Short == 0 || at.other.loses() {
			continue
		}
		if at.this.loses() {
			return tell(at)
		}
		for _, broker := range m.Brokers() {
			for e := range events {
				next := pair{at.this.After(broker, e), at.other.After(broker, e)}
				if _, seen := ways[next]; !seen {
					ways[next] = way{at, broker, e}
					queue = append(queue, next)
				}
			}
		}
	}
	return ""
}

// LossIfShort returns a future in which a stopped broker leads before it has caught up. crashed
// means that it registers without its last epoch.
func (s *State) LossIfShort(broker int32, crashed bool) Future {
	self := SetOf(broker)
	m := Moment{State: s, Down: self, Short: self}
	if crashed {
		m.Crashed = self
	}
	return m.Loss()
}

// Draw picks a state of three replicas in which a broker is fenced. In three of four, another one
// leads and unclean elections are off, so that a whole broker has a chance to start.
func Draw(seed uint64, stopped int32) *State {
	dice := rand.New(rand.NewPCG(seed, 49))
	usual := dice.IntN(4) > 0
	var fitting []*State
	for _, settings := range AllSettings() {
		for _, s := range settings.States() {
			led := s.Leader > 0 && !slices.Contains(s.ISR, stopped) && !s.Unclean
			if s.Replicas == 3 && !s.IsActive(stopped) && (led || !usual) {
				fitting = append(fitting, s)
			}
		}
	}
	return fitting[dice.IntN(len(fitting))]
}
