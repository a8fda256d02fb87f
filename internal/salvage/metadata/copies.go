package metadata

import (
	"cmp"
	"maps"
	"slices"
)

// newest returns the copy of the metadata log to build on, or nil if none is
// usable. held counts the directories of each topic id in the log dirs.
//
// Within one history, the copy with the highest epoch and offset is the newest, and
// intact copies are preferred to damaged ones. If the log was lost and started
// again, its offsets say nothing about its age. Such a log is recognised by the
// topics that it lacks.
func newest(copies []*Copy, held map[UUID]int) *Copy {
	var best *Copy
	for _, c := range copies {
		if len(held) > 0 && c.knows(held) == 0 {
			continue
		}
		if best == nil || c.better(best, held) {
			best = c
		}
	}
	return best
}

// knows returns how many directories belong to topics in the copy.
func (c *Copy) knows(held map[UUID]int) (n int) {
	for id := range c.Topics {
		n += held[id]
	}
	return n
}

// better reports whether c is preferable to another copy.
func (c *Copy) better(o *Copy, held map[UUID]int) bool {
	if !c.SameHistory(o) {
		return c.knows(held) > o.knows(held)
	}
	switch damaged, other := len(c.Damage) > 0, len(o.Damage) > 0; {
	case damaged == other:
		return c.after(o)
	case damaged:
		return c.outdates(o, held)
	}
	return !o.outdates(c, held)
}

// outdates reports whether an intact copy is so old that the rest of the damaged
// copy c is more useful, because it has topics that the intact one lacks.
func (c *Copy) outdates(intact *Copy, held map[UUID]int) bool {
	return c.after(intact) && c.knows(held) > intact.knows(held)
}

func (c *Copy) after(o *Copy) bool {
	return cmp.Or(cmp.Compare(c.LastEpoch, o.LastEpoch), cmp.Compare(c.LastOffset, o.LastOffset)) > 0
}

// SameHistory reports whether the two are copies of the same log. Topic ids are
// random, so copies with a common one are. Copies without topics may be.
func (c *Copy) SameHistory(o *Copy) bool {
	if len(c.Topics) == 0 || len(o.Topics) == 0 {
		return true
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(c.Topics)), func(id UUID) bool { return o.Topics[id] != nil })
}

// Dropped returns how many records a damaged copy had after the end of the copy in use, and that
// copy. The result lacks them, because the records after a gap can't be replayed.
func (p *NewMetadata) Dropped() (records int64, from *Copy) {
	if p.Base == nil {
		return 0, nil
	}
	for _, c := range p.Copies {
		beyond := c.LastReadable - p.Base.LastOffset
		if len(c.Damage) > 0 && c.SameHistory(p.Base) && beyond > records {
			records = beyond
			from = c
		}
	}
	return records, from
}
