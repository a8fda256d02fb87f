package elections

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
)

//go:embed controller.txt
var recorded string

// Settings are all that elections depend on. The replicas are the brokers from 1 on, in this order.
type Settings struct {
	Replicas, MinISR int
	// WithELR turns eligible leader replicas on (KIP-966), and Unclean unclean.leader.election.enable.
	WithELR, Unclean bool
	// Kafka3 chooses the controller of Kafka 3.9, which has no ELR, instead of that of 4.4.
	Kafka3 bool
}

func (s Settings) String() string {
	return fmt.Sprintf("replicas=%d min.insync.replicas=%d elr=%t unclean=%t kafka3=%t", s.Replicas, s.MinISR, s.WithELR, s.Unclean, s.Kafka3)
}

// AllSettings returns those that were recorded.
func AllSettings() (all []Settings) {
	for replicas := 1; replicas <= 3; replicas++ {
		for _, unclean := range []bool{false, true} {
			all = append(all, Settings{Replicas: replicas, MinISR: 1, Unclean: unclean}) // without ELR, MinISR changes nothing
			all = append(all, Settings{Replicas: replicas, MinISR: 1, Unclean: unclean, Kafka3: true})
			for minISR := 1; minISR <= replicas; minISR++ {
				all = append(all, Settings{Replicas: replicas, MinISR: minISR, WithELR: true, Unclean: unclean})
			}
		}
	}
	return all
}

// Brokers returns the ids of the replicas.
func (s Settings) Brokers() []int32 { return []int32{1, 2, 3}[:s.Replicas] }

// Event is something that the controller learns about a broker.
type Event int

// The events. One that can't happen in a state leaves it as it is.
const (
	Fence           Event = iota // it stops, or its session expires
	Unfence                      // it has loaded its logs
	RegisterClean                // a new process registers with the epoch of the last one
	RegisterCrashed              // a new process registers without that epoch
	Join                         // the leader adds it to the ISR
	Lag                          // the leader removes it from the ISR
	events
)

func (e Event) String() string {
	return [...]string{"is fenced", "is unfenced", "registers after a clean stop", "registers after a crash", "joins the ISR", "leaves the ISR"}[e]
}

// State is what the controller knows.
type State struct {
	Settings
	Leader                 int32 // −1 if there is none
	ISR, ELR, LastKnownELR []int32
	// Active are the brokers that aren't fenced. One that was killed stays so for some seconds.
	Active []int32

	next []*State
}

// After returns the state that follows an event of a broker.
func (s *State) After(broker int32, e Event) *State { return s.next[int(broker-1)*int(events)+int(e)] }

func (s *State) String() string {
	return fmt.Sprintf("%s: leader %d, Isr %v, Elr %v, LastKnownElr %v, not fenced %v", s.Settings, s.Leader, s.ISR, s.ELR, s.LastKnownELR, s.Active)
}

// IsActive reports whether a broker isn't fenced.
func (s *State) IsActive(broker int32) bool { return slices.Contains(s.Active, broker) }

// States returns every state that the controller reaches. In the first, all replicas are in sync.
func (s Settings) States() []*State { return tables()[s] }

var tables = sync.OnceValue(func() map[Settings][]*State {
	all := make(map[Settings][]*State)
	for _, s := range AllSettings() {
		_, rest, _ := strings.Cut(recorded, s.String()+"\n")
		table, _, _ := strings.Cut(rest, "\n\n")
		all[s] = parse(s, strings.Split(table, "\n"))
	}
	return all
})

func parse(settings Settings, lines []string) []*State {
	states := make([]*State, len(lines))
	for i := range states {
		states[i] = &State{Settings: settings, Leader: -1}
	}
	for i, s := range states {
		fields := strings.Fields(lines[i])
		if leader := digits(fields[0]); leader != nil {
			s.Leader = leader[0]
		}
		s.ISR = digits(fields[1])
		s.ELR = digits(fields[2])
		s.LastKnownELR = digits(fields[3])
		s.Active = digits(fields[4])
		for _, field := range fields[5:] {
			number, err := strconv.Atoi(field)
			if err != nil {
				panic(err)
			}
			s.next = append(s.next, states[number])
		}
	}
	return states
}

func digits(field string) (brokers []int32) {
	for _, digit := range strings.Trim(field, "-") {
		brokers = append(brokers, digit-'0')
	}
	return brokers
}
