package usage

import (
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// kafsck usage suggests deleting segments that have expired, which is only safe if it knows the broker's real
// retention. This file looks for evidence that the broker uses another retention, and then marks those suggestions
// (proposals) as losing data.

// Disproof is a segment that a running broker kept long after its supposed retention had
// ended. So the broker has other settings than those that kafsck sees: from --override,
// for example.
type Disproof struct {
	Type string `json:"type"` // usage-disproof
	File string `json:"file"`
	// RanUntil is when the broker last wrote its checkpoints, in epoch milliseconds.
	RanUntil int64 `json:"ranUntil"`
}

// grace is how long a running broker may take to delete a segment. It looks every five
// minutes by default.
const grace = time.Hour

// ownLimits returns the limits without those that the topic inherits from the broker. Those become −1, which means no
// limit.
func (p *policy) ownLimits() retention.Limits {
	own := p.limits
	if p.config.RetentionMs.Source != store.FromTopic {
		own.Ms = -1
	}
	if p.config.RetentionBytes.Source != store.FromTopic {
		own.Bytes = -1
	}
	return own
}

// findOverdueSegment looks for a segment that the running broker should have deleted, according to the
// limits that the topic inherits from it. It returns nil if there is none.
func (l *log) findOverdueSegment(dir *logdir.Dir, limits retention.Limits) *Disproof {
	ran := facts.RanUntil(dir)
	deadline := ran.Add(-grace) // the broker had time to delete whatever had expired by then
	closed := 0                 // the number of segments that were already closed at the deadline
	for closed < len(l.segments)-1 && l.segments[closed].Log.ModTime.Before(deadline) {
		closed++
	}
	// countDue is how many segments retention deletes at the deadline, if the log has only the closed ones.
	dueByOwnLimits := l.countDue(closed, l.ownLimits(), deadline)
	if l.countDue(closed, limits, deadline) <= dueByOwnLimits {
		return nil
	}
	// The first dueByOwnLimits segments say nothing about the broker's settings, so name the one after them.
	return &Disproof{Type: "usage-disproof", File: l.segments[dueByOwnLimits].Log.Path, RanUntil: ran.UnixMilli()}
}

// distrustBrokerRetention marks the proposals that rely on the broker's retention settings as losing
// records. One segment that has outlived these settings disproves them for all partitions that inherit them.
func (u *Partition) distrustBrokerRetention() {
	// The bytes that only those settings made due now have an unknown retention. u.why divides the
	// partition's bytes by the reason why they are still there, and u.free has its proposals.
	u.why[Due] -= u.inheritedBytes
	if u.why[Due] <= 0 {
		delete(u.why, Due)
	}
	u.why.add(RetentionUnknown, u.inheritedBytes)
	for _, limit := range []*Limit{&u.RetentionMs, &u.RetentionBytes} {
		// Only a limit that the topic sets itself is still known.
		limit.Known = limit.Known && limit.Source == store.FromTopic
	}
	for i := range u.free {
		// inherited means that the files have only expired by the broker's settings. The proposal now says that
		// the broker may keep these records (Loses), and that their expiry rests on an assumption (Assumed) which
		// a segment contradicts (Disproved). Its rank sorts it after the safe proposals.
		// A proposal that already counts as a certain loss must not move forward.
		if c := &u.free[i]; c.inherited && c.order.rank <= rankAssumed {
			c.Loses = true
			c.Assumed = true
			c.Disproved = true
			c.order.rank = rankAssumed
			c.Settings = u.Settings
		}
	}
}
