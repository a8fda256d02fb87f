// Package election decides which replicas Kafka could elect as the leader of a partition. It
// doesn't predict which one will be elected. Every replica may lead, unless there is proof that it
// can't before it has caught up.
//
// The tests compare each rule with Kafka's own controller, for every state and every sequence of
// later events.
package election

import "slices"

// NoLeader is the leader of an offline partition.
const NoLeader int32 = -1

// State is a partition as the controller has it. To prove anything about a broker, it must be newer
// than that broker's shutdown. A nil State is unknown, and proves nothing.
type State struct {
	Leader        int32
	Replicas, ISR []int32
	// ELR are the eligible leader replicas of KIP-966. LastKnownELR is the last leader of an
	// offline partition, which is elected once no eligible replica is left.
	ELR, LastKnownELR []int32
	// ELRUnknown means that the source doesn't show these two lists.
	ELRUnknown bool
	// MinISR is min.insync.replicas, or 0 if that is unknown.
	MinISR int
	// Unclean means that unclean.leader.election.enable is on, or may be.
	Unclean bool
}

// MayLead reports whether a stopped broker can be elected before it has caught up. knowsEpoch means
// that its .kafka_cleanshutdown has its last broker epoch. Without that it registers as after a
// crash, and the controller takes it out of the ELR.
//
// Pass true for knowsEpoch unless the controller has fenced the broker, as it does within seconds.
// Until then, the controller may elect the dead broker, which then becomes the last known leader.
func (s *State) MayLead(broker int32, knowsEpoch bool) bool {
	switch {
	case s == nil, s.Unclean:
		return true
	case slices.Contains(s.ISR, broker), slices.Contains(s.LastKnownELR, broker):
		return true
	case s.ELRUnknown && len(s.ISR) == 0: // it may be the last known leader
		return true
	}
	return knowsEpoch && s.mayBeInELR(broker)
}

// mayBeInELR reports whether a broker outside the ISR is eligible, or may be.
func (s *State) mayBeInELR(broker int32) bool {
	if !s.ELRUnknown {
		return slices.Contains(s.ELR, broker)
	}
	// The controller empties the ELR whenever enough replicas are in sync.
	enoughInSync := s.MinISR > 0 && len(s.ISR) >= s.MinISR
	return !enoughInSync && !s.hasNoELR()
}

// hasNoELR reports whether the state shows that the controller keeps no ELR. Only such a controller
// leaves the last member in the ISR of an offline partition.
func (s *State) hasNoELR() bool { return s.Leader == NoLeader && len(s.ISR) > 0 }

// Needs reports whether the partition needs a stopped broker to stay in the ELR. If the broker
// registered as after a crash, the partition might wait for another broker, or elect one that has
// fewer records.
func (s *State) Needs(broker int32) bool {
	switch {
	case s == nil:
		return true
	case len(s.Replicas) == 1, s.hasNoELR():
		return false
	case slices.Contains(s.ISR, broker): // its shutdown would put it into the ELR
		return true
	case !s.mayBeInELR(broker):
		return false
	case s.Unclean:
		return true
	case s.Leader != NoLeader:
		return false
	}
	// As the only eligible replica and the last leader, it is elected either way.
	alone := []int32{broker}
	return !slices.Equal(s.ELR, alone) || !slices.Equal(s.LastKnownELR, alone)
}

// LastLeader returns the broker that leads, or that led before the partition went offline. It
// returns NoLeader if the state doesn't show it. The last member of the ISR may never have led.
func (s *State) LastLeader() int32 {
	switch {
	case s.Leader != NoLeader:
		return s.Leader
	case len(s.LastKnownELR) == 1:
		return s.LastKnownELR[0]
	}
	return NoLeader
}

// Eligible returns the brokers that Kafka guarantees to have every committed record.
func (s *State) Eligible() []int32 {
	eligible := slices.Concat(s.ISR, s.ELR)
	for _, broker := range s.LastKnownELR {
		if !slices.Contains(eligible, broker) {
			eligible = append(eligible, broker)
		}
	}
	return eligible
}

// LastInSync returns the ISR. With KIP-966 the last replica leaves the ISR when it stops, and the
// result is then Eligible.
func (s *State) LastInSync() []int32 {
	if len(s.ISR) > 0 {
		return s.ISR
	}
	return s.Eligible()
}
