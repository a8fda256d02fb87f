package groups

// This file has the one rule that says whether a group can continue to read a partition: Progress.In.

// Obstacle is why a group can't simply continue at its offset.
type Obstacle string

// The obstacles.
const (
	NoObstacle Obstacle = ""
	// BeforeStart and PastEnd make the next fetch fail, so auto.offset.reset decides where the group continues.
	BeforeStart Obstacle = "before-log-start"
	PastEnd     Obstacle = "past-log-end"
	// Overwritten means that the log was cut after the commit, and has grown past the committed offset again.
	Overwritten Obstacle = "overwritten"
	// Unloadable means that the coordinator fails to load the group's partition of __consumer_offsets.
	Unloadable Obstacle = "unloadable"
)

// Progress is how far a consumer group or a share group has read a partition that is in the log dirs.
type Progress struct {
	Group     string
	Share     bool
	Topic     string
	Partition int32
	// Offset is the committed offset, or the start offset of a share group.
	Offset int64
	// Log is the extent of the replica that is furthest ahead.
	Log Extent
	// FirstUnread is the first offset that the group may not have read. It is below Offset if new records may have reused
	// offsets that the group had passed. For example, a group commits 100, the log is cut at 70, and 20 records are
	// appended. The log now ends at 90, but the group has to continue at 70.
	FirstUnread int64
	// HasNewRecords means that the files prove this reuse. Without it, a lower FirstUnread is only a precaution.
	HasNewRecords bool
	// MayLag means that a replica that kafsck hasn't seen may have a longer log.
	MayLag bool
	// LogMayBeOlder means that the log may have been packed before the commit was, so its end says nothing about the group.
	LogMayBeOlder bool
	// Crashed means that the broker of the log has crashed, and is still stopped.
	Crashed bool
	// LoadFails means that the group has a LoadFailure.
	LoadFails bool
}

// Continuation says whether a group can continue in a partition, and where it has to in order to skip no record.
type Continuation struct {
	Progress
	Obstacle Obstacle
	At       int64
}

// Now is In for the log as it is.
func (p *Progress) Now() Continuation { return p.In(p.Log) }

// In returns how the group continues if the log has some extent, as it will after broker startup or a repair.
func (p *Progress) In(log Extent) Continuation {
	c := Continuation{Progress: *p, At: max(log.Start, min(p.FirstUnread, log.End))}
	c.Log = log
	switch {
	case p.LoadFails:
		c.Obstacle = Unloadable
	case p.Offset > log.End && !p.LogMayBeOlder:
		c.Obstacle = PastEnd
	case p.Offset < log.Start && !p.Share: // the broker moves a share group up to the log start
		c.Obstacle = BeforeStart
	case p.HasNewRecords && c.At < p.Offset:
		c.Obstacle = Overwritten
	}
	return c
}

// MayBeValid reports whether the offset may only look too high, because kafsck has read a lagging replica. Such a replica
// has no records that are newer than the commit.
func (c *Continuation) MayBeValid() bool {
	return c.Obstacle == PastEnd && c.MayLag && !c.HasNewRecords
}

// IsStranded reports whether the group is known to have an obstacle.
func (c *Continuation) IsStranded() bool { return c.Obstacle != NoObstacle && !c.MayBeValid() }

// MayRepeat reports whether At is only a precaution, so that the group may already have read the records there.
func (c *Continuation) MayRepeat() bool {
	return !c.HasNewRecords && c.At < min(c.Offset, c.Log.End)
}

// Progress returns how far the group has read each of its partitions that is in the log dirs.
func (g *Group) Progress() (all []*Progress) {
	for i := range g.Offsets {
		if p := g.Offsets[i].Progress; p != nil {
			all = append(all, p)
		}
	}
	for i := range g.ShareOffsets {
		if p := g.ShareOffsets[i].Progress; p != nil {
			all = append(all, p)
		}
	}
	return all
}
