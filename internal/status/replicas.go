package status

import (
	"cmp"
	"fmt"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text"
	"slices"
)

// equal compares the available replicas. The leader makes the others truncate
// records that it doesn't have.
func (s *Report) equal() {
	var names []key
	for k := range s.replicas {
		if k.name != logdir.MetadataTopic {
			names = append(names, k)
		}
	}
	slices.SortFunc(names, func(a, b key) int { return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.partition, b.partition)) })
	for _, k := range names {
		var replicas []*Replica
		for _, r := range s.replicas[k] {
			if r.Name.Marker == logdir.NoMarker && r.Partition != nil {
				replicas = append(replicas, r)
			}
		}
		// The copy that the others should be equal to comes first.
		slices.SortStableFunc(replicas, func(a, b *Replica) int {
			return cmp.Or(cmp.Compare(b.lastEpoch(), a.lastEpoch()), cmp.Compare(b.Account.End, a.Account.End))
		})
		for _, r := range replicas {
			if node := s.without(r); node >= 0 {
				s.Start, s.Reason = Later, fmt.Sprintf("%s-%d isn't on broker %d, although that was in sync: if it leads, all records are lost", k.name, k.partition, node)
				return
			}
			for _, leader := range r.mayLead(replicas) {
				if to := r.TruncatedTo(leader); to < r.Account.End {
					s.Start, s.Reason = Later, fmt.Sprintf("%s-%d: broker %d may lead, and broker %d then loses %s: make the copies equal first",
						k.name, k.partition, leader.Dir.Says.Node(), r.Dir.Says.Node(), text.Count(r.Account.End-to, "record"))
					s.Next = stepOf("make the copies equal", leader.replaceBy(r))
					return
				}
			}
		}
	}
}

func (r *Replica) lastEpoch() int32 {
	if n := len(r.Account.Epochs); n > 0 {
		return r.Account.Epochs[n-1].Epoch
	}
	return -1
}

// without returns a broker that was in sync and has lost its whole replica, although
// r still has records, or −1 if there is none. All log dirs of the broker must be
// available.
func (s *Report) without(r *Replica) int32 {
	for _, node := range r.Copies.InSync {
		b, dirs, there := r.Dir.Says.Cluster.Brokers[node], 0, r.Account.End == 0
		for _, d := range s.Dirs {
			if d.Says.Node() == node {
				dirs++
				there = there || d.Says.Live || d.Says.Listing.Has(r.Name.Topic, r.Name.Partition)
			}
		}
		if b != nil && dirs > 0 && dirs >= len(b.LogDirs) && !there {
			return node
		}
	}
	return -1
}

// mayLead returns the other replicas that may lead after the start: the only one
// that was in sync or, after an unclean stop of all, any that was.
func (r *Replica) mayLead(replicas []*Replica) []*Replica {
	if l := r.Leader(replicas); l != nil && l != r {
		return []*Replica{l}
	}
	var all []*Replica
	for _, o := range replicas {
		if !slices.Contains(r.Copies.InSync, o.Dir.Says.Node()) {
			continue
		}
		if o.Dir.Clean {
			return nil
		}
		if o.Dir.Says.Node() != r.Dir.Says.Node() {
			all = append(all, o)
		}
	}
	return all
}
