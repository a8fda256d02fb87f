package transactions

import "math"

// Urgency ranks the partitions that need action, because kafsck transactions suggests a next step for only one. After a
// crash, many partitions have an open transaction that its coordinator will soon end, and these must not hide the one
// that hangs.
type Urgency struct {
	// proven means that the files show a fault, and not just an open transaction.
	proven bool
	// endsByItself means that the coordinator will end the first open transaction.
	endsByItself bool
	// began is the timestamp at which the first open transaction began, or math.MaxInt64 if that is unknown.
	began int64
}

// Urgency returns how urgently the partition needs attention.
func (r *Report) Urgency() Urgency {
	u := Urgency{proven: r.isUnreliable() || r.awaitsRepair() || r.hasWrongProducerState() || r.HasWrongIndex(), began: math.MaxInt64}
	if len(r.OpenList) == 0 {
		return u
	}
	open := r.firstToEnd()
	u.endsByItself = open.awaitsCoordinator()
	if open.lacksMarker() {
		u.proven = true
	}
	if hasTimestamp := open.AgeMs != nil; hasTimestamp {
		u.began = open.Began
	}
	return u
}

// Exceeds reports whether u is more urgent than other. A proven fault comes first, then a transaction that may hang,
// and then the older one.
func (u Urgency) Exceeds(other Urgency) bool {
	if u.proven != other.proven {
		return u.proven
	}
	if u.endsByItself != other.endsByItself {
		return other.endsByItself
	}
	return u.began < other.began
}
