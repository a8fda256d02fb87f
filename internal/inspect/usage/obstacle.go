package usage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Obstacle is data of a topic that can't be deleted without a loss, and what would free it.
type Obstacle struct {
	Topic      string
	Reason     Reason
	Bytes      int64
	Partitions int
	// FillsDisk means that this is more than half of the data of all partitions.
	FillsDisk bool
	// Why says why the data is still on the disk, and Step how to free it. If they name a partition, it is
	// the one with the most such data.
	Why  string
	Step advice.Step

	largest *Partition // the partition with the most bytes for this reason
}

// Unintended reports whether the data is there although the topic's settings don't ask for that.
func (r Reason) Unintended() bool {
	return r == Truncated || r == FutureTimestamp || r == OpenTransaction || r == CleanerBehind
}

// Obstacles returns one obstacle for each topic and reason: first truncated segments, which startup would remove, then
// the one that fills the disk and those where retention or compaction is stuck. Obstacles of the same rank are sorted by size.
func (r *Report) Obstacles() []*Obstacle {
	type key struct {
		topic  string
		reason Reason
	}
	var all []*Obstacle
	found := map[key]*Obstacle{}
	var total int64
	for _, p := range r.Partitions {
		for _, share := range p.Why {
			total += share.Bytes
			// Expired (Due) and deleted data are no obstacle, because the broker removes them anyway. The KRaft
			// metadata log is skipped too.
			if share.Reason == Due || share.Reason == Deleting || p.name.IsMetadata() {
				continue
			}
			at := key{p.name.Topic, share.Reason}
			o := found[at]
			if o == nil {
				o = &Obstacle{Topic: at.topic, Reason: at.reason, largest: p}
				all = append(all, o)
				found[at] = o
			}
			o.Bytes += share.Bytes
			o.Partitions++
			if share.Bytes > o.largest.why[o.Reason] {
				o.largest = p
			}
		}
	}
	for _, o := range all {
		o.FillsDisk = 2*o.Bytes > total
		o.Why, o.Step = o.largest.remedy(o.Reason, r.tools)
	}
	slices.SortStableFunc(all, func(a, b *Obstacle) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.Bytes, a.Bytes))
	})
	return all
}

func (o *Obstacle) rank() int {
	switch {
	case o.Reason == Truncated:
		return -1
	case o.Reason.Unintended(), o.FillsDisk:
		return 0
	}
	return 1
}

// IsRootCause reports whether the disk would fill up again if the user only deleted old segments. That is so if retention
// or compaction is stuck, or if most of the data is in a topic's active segments, which neither of them touches.
func (o *Obstacle) IsRootCause() bool {
	return o.Reason.Unintended() || o.Reason == ActiveSegment && o.FillsDisk
}

// remedy explains why a part of the partition is still on the disk, and returns the step that would free it.
func (u *Partition) remedy(r Reason, tools advice.Tools) (why string, step advice.Step) {
	configure := func(reason, setting string) advice.Step {
		return advice.Do(reason, tools.Configure(u.name.Topic, setting))
	}
	switch r {
	case FutureTimestamp:
		fault := "is dated " + text.Time(u.futureSegment.largest)
		if unit := timeunit.OfRecord(u.futureSegment.largest); unit != "" {
			fault = "has a timestamp in " + string(unit) + " instead of milliseconds"
		}
		return fmt.Sprintf("a record in %s %s, so neither its segment nor any later one expires", u.Partition, fault),
			advice.Do("set retention.bytes, or have the running broker delete all records of that segment", tools.DeleteRecords(u.name.Topic, u.name.Partition, u.futureSegment.end))
	case OpenTransaction:
		return fmt.Sprintf("compaction of %s stops at a transaction that has been open since offset %d", u.Partition, u.firstUnstable),
			advice.Do("see whether the transaction hangs, and how to abort it", advice.Kafsck("transactions").Paths(logdir.Parent(u.Path)))
	case CleanerBehind:
		return "this data has been waiting for compaction for over a day. " +
				"Either min.cleanable.dirty.ratio isn't reached, or the log cleaner has given up on a damaged log until the next restart",
			advice.Do("first check the log for damage", advice.Kafsck("status", "--full").Paths(u.Path))
	case NotCleanedYet:
		return "this data hasn't been compacted yet", advice.Do("let the broker run, with enough free space for one more segment")
	case Compacted:
		return "compaction keeps the newest record of each key", advice.Do("write tombstones for the keys that you don't need")
	case Retention:
		return "the records haven't expired yet", configure("lower the retention once the broker is running", "retention.ms=MILLISECONDS")
	case Forever:
		return "the topic has no retention limit", configure("set a retention once the broker is running", "retention.ms=MILLISECONDS")
	case RetentionUnknown:
		return "kafsck can't tell when the records expire (the retention is unknown, or depends on tiered storage)",
			advice.Do("look up the retention on the running broker, to see whether you can lower it", tools.ShowSettings(u.name.Topic))
	case Stray:
		return "the cluster doesn't know the partition, but this may be its last copy", advice.MoveAway(u.Path).WithInstruction("move the directory to another disk")
	case Truncated:
		return "the broker has cut segments off the end of " + u.Partition + ", and their .deleted files may be the last copy",
			advice.MoveFilesAway(u.truncated...).WithInstruction("the next startup removes those files, so move them to another disk first. kafsck salvage can read them")
	case FutureCopy:
		return "the broker is moving the partition here from another log dir", advice.Do("finish or cancel the reassignment")
	case Leftover:
		return "the files are backups, or were left by an interrupted compaction or repair",
			advice.Do("first list these files", advice.Kafsck("sanity-check", "--notes").Paths(u.Path))
	}
	return "the records are in an active segment", configure("make the broker roll segments earlier once it is running", "segment.ms=MILLISECONDS")
}
