package metadata

import (
	"cmp"
	"maps"
	"slices"
)

// This file chooses the base.

// chooseBase returns the copy of the metadata log to build on, or nil if none is
// usable. dirsByTopic counts the directories of each topic id in the log dirs.
//
// Among copies of the same log, the one with the highest epoch and offset is the newest, and
// intact copies are preferred to damaged ones. If the log was lost and started
// again, its offsets say nothing about its age. Such a log is recognised by the
// topics that it lacks.
func chooseBase(copies []*Copy, dirsByTopic map[UUID]int) *Copy {
	var best *Copy
	for _, c := range copies {
		// A copy that knows none of the topics on disk is of no use.
		if len(dirsByTopic) > 0 && c.knownDirs(dirsByTopic) == 0 {
			continue
		}
		if best == nil || c.better(best, dirsByTopic) {
			best = c
		}
	}
	return best
}

// knownDirs returns how many of the partition directories belong to topics that the copy has.
func (c *Copy) knownDirs(dirsByTopic map[UUID]int) (n int) {
	for id := range c.Topics {
		n += dirsByTopic[id]
	}
	return n
}

// better reports whether c is preferable to another copy.
func (c *Copy) better(o *Copy, dirsByTopic map[UUID]int) bool {
	if !c.SameHistory(o) {
		return c.knownDirs(dirsByTopic) > o.knownDirs(dirsByTopic)
	}
	damaged := len(c.Damage) > 0
	otherDamaged := len(o.Damage) > 0
	switch {
	case damaged == otherDamaged:
		return c.endsAfter(o)
	case damaged:
		return c.beatsIntact(o, dirsByTopic)
	}
	return !o.beatsIntact(c, dirsByTopic)
}

// beatsIntact reports whether an intact copy is so old that the usable part of the damaged copy c is worth more. For
// example, the intact copy ends at offset 50, a topic on disk was created at 70, and c is usable up to 90. With the
// intact copy, that topic would have to be recreated from its directories, which don't show its configs.
//
// Knowing more topics isn't enough: if the intact copy is the newer one, it lacks them because they were deleted.
func (c *Copy) beatsIntact(intact *Copy, dirsByTopic map[UUID]int) bool {
	return c.endsAfter(intact) && c.knownDirs(dirsByTopic) > intact.knownDirs(dirsByTopic)
}

func (c *Copy) endsAfter(o *Copy) bool {
	return cmp.Or(cmp.Compare(c.LastEpoch, o.LastEpoch), cmp.Compare(c.LastOffset, o.LastOffset)) > 0
}

// SameHistory reports whether the two are copies of the same log. Topic ids are
// random, so one common id proves it. A copy without topics is assumed to be of the same log.
func (c *Copy) SameHistory(o *Copy) bool {
	if len(c.Topics) == 0 || len(o.Topics) == 0 {
		return true
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(c.Topics)), func(id UUID) bool { return o.Topics[id] != nil })
}

// Dropped returns how many records a damaged copy had after the end of the copy in use, and that
// copy. The result lacks them, because the records after a gap can't be replayed.
func (p *NewMetadata) Dropped() (records int64, from *Copy) {
	if p.BaseCopy == nil {
		return 0, nil
	}
	for _, c := range p.Copies {
		beyond := c.LastReadable - p.BaseCopy.LastOffset
		if len(c.Damage) > 0 && c.SameHistory(p.BaseCopy) && beyond > records {
			records = beyond
			from = c
		}
	}
	return records, from
}
