package survey

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
)

// With ZooKeeper, a broker's files may show that it uses tiered storage, but not for which topics. A log that begins after its
// log start offset is then either tiered, or has lost its oldest segments. This file holds back startup until that is known.

// presumedRemote returns the offsets before a replica's first segment that only that guess explains, or nil.
func (p *Partition) presumedRemote(r *Replica) offsets.Spans {
	if r.State == nil {
		return nil
	}
	return r.State.PresumedRemote.Minus(r.Missing).Intersect(verdict.Onward(p.Verdict.LogStart))
}

// markCopiedBeginnings adds the presumably remote offsets that another copy has to a replica's Missing. If the guess is right,
// copying them does no harm.
func (p *Partition) markCopiedBeginnings() {
	for _, r := range p.Replicas {
		if r.Backup || r.State == nil || r.State.PresumedRemote == nil {
			continue
		}
		for _, other := range p.Replicas {
			r.Missing = r.Missing.Plus(other.PresentOffsets().Intersect(r.State.PresumedRemote))
		}
	}
}

// UnknownTiering lists the replicas that have lost their oldest records, unless their topics are tiered.
type UnknownTiering struct {
	// Partitions has each name once. First is a replica of the first one, and Offsets are those that it lacks.
	Partitions []string
	First      *Replica
	Offsets    offsets.Spans
}

// Text says why their brokers shouldn't start yet.
func (u *UnknownTiering) Text() string {
	if len(u.Partitions) == 1 {
		return fmt.Sprintf("%s has lost %s unless its topic is tiered, which no file shows", u.Partitions[0], u.Offsets)
	}
	return fmt.Sprintf("%s and %s have lost their oldest records unless their topics are tiered, which no file shows",
		u.Partitions[0], text.Count(len(u.Partitions)-1, "more partition"))
}

// reportUnknownTiering sets c.UnknownTiering, and adds its objection to the report.
func (c *Cluster) reportUnknownTiering() {
	for _, p := range c.Partitions {
		if !p.wasCompared() || p.isAssumedComplete() {
			continue
		}
		lacking := p.Where(func(r *Replica) bool { return r.LogDir != nil && p.presumedRemote(r) != nil })
		if lacking == nil {
			continue
		}
		if c.UnknownTiering == nil {
			c.UnknownTiering = &UnknownTiering{First: lacking[0], Offsets: p.presumedRemote(lacking[0])}
		}
		c.UnknownTiering.Partitions = append(c.UnknownTiering.Partitions, p.Name.String())
	}
	if c.UnknownTiering != nil {
		c.Report.MarkUnverified(finding.NeedsCompleteLogs, c.UnknownTiering.Text())
	}
}
