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

// Registration says whether a broker's .kafka_cleanshutdown has its last broker epoch. Without that it registers as
// after a crash, and the controller takes it out of the ELR.
type Registration bool

// The values of Registration.
const (
	WithEpoch    Registration = true
	WithoutEpoch Registration = false
)

// MayLead reports whether a stopped broker can be elected before it has caught up.
//
// A missing epoch only proves something if this State is from after the controller fenced the broker, which
// takes a few seconds. Until then, the controller may still elect the dead broker, which makes it the last
// known leader, and that one can be elected even after a crash. So pass WithEpoch if the broker may
// not have been fenced yet.
func (s *State) MayLead(broker int32, registers Registration) bool {
	switch {
	case s == nil, s.Unclean:
		return true
	case slices.Contains(s.ISR, broker), slices.Contains(s.LastKnownELR, broker):
		return true
	case s.ELRUnknown && len(s.ISR) == 0: // it may be the last known leader
		return true
	}
	return registers == WithEpoch && s.mayBeInELR(broker)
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

// hasNoELR reports whether the state shows that the controller doesn't use ELRs at all. The sign is an offline
// partition with a non-empty ISR: with KIP-966, the last replica would have left the ISR when it stopped.
func (s *State) hasNoELR() bool { return s.Leader == NoLeader && len(s.ISR) > 0 }

// Needs reports whether it matters to the partition that a stopped broker keeps its place in the ELR. The
// broker loses that place if it registers as after a crash. The partition might then wait for another broker,
// or elect one that has fewer records.
func (s *State) Needs(broker int32) bool {
	switch {
	case s == nil:
		return true
	case len(s.Replicas) == 1, s.hasNoELR(): // no other replica could take its place, or there is no ELR
		return false
	case slices.Contains(s.ISR, broker): // its shutdown would put it into the ELR
		return true
	case !s.mayBeInELR(broker): // it has no place to lose
		return false
	case s.Unclean: // without it, an unclean election may choose a replica with fewer records
		return true
	case s.Leader != NoLeader: // the partition is online, and isn't waiting for an election
		return false
	}
	// The partition is offline. If the broker is both the only member of the ELR and the last known leader, it is
	// elected with or without its place.
	alone := []int32{broker}
	electedAnyway := slices.Equal(s.ELR, alone) && slices.Equal(s.LastKnownELR, alone)
	return !electedAnyway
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

// Eligible returns the brokers that can lead even if unclean elections are off: the ISR, the ELR, and the last
// known leader.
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
