// Package merge decides what each replica of a partition must hold, and from which
// segment of which copy each offset comes. It reads no file.
//
// No copy wins because it is longer or was in sync. The leader epochs decide which
// batches belong to the partition's history, and any copy may supply those. A replica
// that may lead must hold all of them; any other one a beginning without holes, because
// a follower only fetches from its log end.
package merge

import (
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/repair/inventory"
)

// Copy is a replica, or a backup of one.
type Copy struct {
	*inventory.Replica
	Node    int32
	MayLead bool
	// Backup is set for a copy that only supplies batches.
	Backup bool
	// Remote holds the base offsets of the segments that are not at hand.
	Remote map[int64]bool
	// Limit is the offset from which the copy departs from the partition's history.
	// Partition sets it.
	Limit int64
}

// Options are the operator's decisions.
type Options struct {
	// Prefer is the copy that wins wherever copies differ.
	Prefer *Copy
	// AcceptLoss gives up records that can't be restored safely.
	AcceptLoss bool
	// OpenEnd lets the targets end with the last intact batch, even if later ones are lost.
	OpenEnd bool
}

// Result is the merged partition.
type Result struct {
	Epochs leaderepoch.History
	// LogStart is the highest checkpointed log start that some log has reached, and End the highest log end.
	LogStart, End int64
	// Lost are offsets that existed, and that no copy has.
	Lost inventory.Spans
	// TailLost means that damaged records with unknown offsets follow End.
	TailLost bool
	// Disputed is a copy with committed records that the leader epochs drop, although
	// nothing took their place: a replica has led after it lost them.
	Disputed *Copy
	// Targets has one entry for each copy that is no backup.
	Targets []*Target
}

// merger holds what all targets of a partition share.
type merger struct {
	Result
	Options
	copies []*Copy
	// start is the offset below which some replica has deleted its records.
	start int64
}

// Partition merges the copies of one partition.
func Partition(copies []*Copy, o Options) *Result {
	m := &merger{Options: o, copies: copies}
	m.chooseHistory()
	var missing, known inventory.Spans
	var reached int64
	for _, c := range copies {
		reached = max(reached, c.Reached(), c.HighWatermark)
	}
	for _, c := range copies {
		if c.LogStart <= reached {
			m.LogStart = max(m.LogStart, c.LogStart)
		}
		history := inventory.Between(0, c.Limit)
		held := c.Held().Intersect(history)
		known = known.Plus(held).Plus(c.Compacted().Intersect(history))
		m.End = max(m.End, held.End())
		if c.Backup {
			continue
		}
		missing = missing.Plus(c.Missing.Intersect(history))
		m.End = max(m.End, min(c.Reached(), c.Limit))
		if len(c.Segments) > 0 {
			m.start = max(m.start, min(c.Start(), c.Limit))
		}
	}
	if o.OpenEnd {
		m.End = known.End()
	}
	m.start = max(m.start, m.LogStart)
	m.Lost = missing.Minus(known).Minus(inventory.Between(0, m.start))
	m.TailLost = slices.ContainsFunc(copies, func(c *Copy) bool {
		return c.TailDamaged && !c.Backup && !o.OpenEnd && c.Limit == math.MaxInt64 && c.End() == m.End
	})
	for _, c := range copies {
		if !c.Backup {
			m.Targets = append(m.Targets, m.target(c))
		}
	}
	return &m.Result
}
