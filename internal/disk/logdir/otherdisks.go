package logdir

import (
	"cmp"
	"slices"
)

// The checkpoints belong to a log dir, so they stay behind if somebody moves a partition's directory to another disk.
// This file finds the lines that a partition has left in the other log dirs of its broker.

// AreComplementary reports whether two log dirs have the same node id and cluster id, and no partition in common, like
// the disks of a healthy broker.
func AreComplementary(a, b *Dir) bool {
	inBoth := func(ref PartitionRef) bool {
		name := ref.ParsedName
		// A Marker is a suffix such as -delete or -future. Such a directory can exist beside the real one.
		return name.Marker == NoMarker && a.Has(name.Topic, name.Partition)
	}
	return haveSameIDs(a, b) && !slices.ContainsFunc(b.Partitions, inBoth)
}

func haveSameIDs(a, b *Dir) bool {
	return a.Node() >= 0 && a.Node() == b.Node() && a.ClusterID() == b.ClusterID()
}

// otherDisks returns the other given log dirs of the same broker. A copy of d isn't among them. d may be nil.
func (d *Dir) otherDisks() []*Dir {
	if !d.OfBroker() || d.FS() == nil || d.FS().given == nil {
		return nil
	}
	isSelf := func(other *Dir) bool { return other.Path == d.Path }
	return slices.DeleteFunc(slices.Clone(d.FS().given.DisksOf(d)), isSelf)
}

// DirectoriesOf returns the directories of a partition in a log dir, with any suffix.
func (d *Dir) DirectoriesOf(name PartitionDir) []PartitionRef {
	compare := func(ref PartitionRef, name PartitionDir) int {
		return cmp.Or(cmp.Compare(ref.ParsedName.Topic, name.Topic), cmp.Compare(ref.ParsedName.Partition, name.Partition))
	}
	first, _ := slices.BinarySearchFunc(d.Partitions, name, compare)
	end := first
	for end < len(d.Partitions) && compare(d.Partitions[end], name) == 0 {
		end++
	}
	return d.Partitions[first:end]
}

// Lists reports whether a checkpoint of the log dir has a line for a partition.
func (d *Dir) Lists(kind Kind, name PartitionDir) bool {
	_, isListed := d.Checkpoint(kind).Value.Lookup(name.Topic, name.Partition)
	return isListed
}

// IsEmptied reports whether the log dir has none of the logs that its high watermarks list. A broker stops rewriting
// that file when the last log leaves, so its lines then stay for good (ReplicaManager.checkpointHighWatermarks).
func (d *Dir) IsEmptied() bool {
	return !slices.ContainsFunc(d.Partitions, func(ref PartitionRef) bool {
		return isLogInUse(ref) && d.Lists(KindHighWatermarks, ref.ParsedName)
	})
}

func isLogInUse(ref PartitionRef) bool {
	return !ref.ParsedName.IsMetadata() && !ref.ParsedName.Marker.IsDeleteOrStray()
}

// MayKeepStaleRecoveryPoints reports whether no file of the cluster shows that the broker has Kafka 2.7 or later. The earlier
// releases stop rewriting the recovery points of an emptied log dir too (LogManager.checkpointLogRecoveryOffsets).
func (d *Dir) MayKeepStaleRecoveryPoints() bool {
	meta := d.Meta().Value
	if meta.Version > 0 || meta.DirectoryID != nil || d.RemoteIndexCache != nil {
		return false
	}
	showsLaterRelease := func(other *Dir) bool { return other.ClusterID() == d.ClusterID() && other.usesTopicIDs() }
	return !slices.ContainsFunc(d.givenLogDirs(), showsLaterRelease)
}

func (d *Dir) givenLogDirs() []*Dir {
	if fsys := d.FS(); fsys != nil && fsys.given != nil {
		return fsys.given.Dirs()
	}
	return nil
}

// usesTopicIDs reports whether the first partition has a partition.metadata, which Kafka 2.8 has introduced.
func (d *Dir) usesTopicIDs() bool {
	i := slices.IndexFunc(d.Partitions, isLogInUse)
	if i < 0 {
		return false
	}
	p, err := d.Partitions[i].Open()
	return err == nil && p.Metadata != nil
}

// FormerLine is a partition's line in a checkpoint of another log dir of its broker.
type FormerLine struct {
	LogDir *Dir
	Offset int64
	// MayBeStale means that the line may be of any age, and so may belong to a deleted topic of the same name.
	MayBeStale bool
}

// FormerLines returns the lines that a partition has left in one kind of checkpoint on other disks.
func (p *Partition) FormerLines(kind Kind) (lines []FormerLine) {
	name := p.ParsedName
	// The metadata log has no lines. It is also read to find out which disks belong together, so it can't ask that.
	if !p.HasName || name.Marker != NoMarker || name.IsMetadata() {
		return nil
	}
	for _, disk := range p.LogDir().otherDisks() {
		offset, isListed := disk.Checkpoint(kind).Value.Lookup(name.Topic, name.Partition)
		// If that disk has a directory of the partition, such as a -future or -delete one, the line is about that.
		if !isListed || len(disk.DirectoriesOf(name)) > 0 {
			continue
		}
		lines = append(lines, FormerLine{LogDir: disk, Offset: offset, MayBeStale: p.mayHaveLeftLongAgo(disk)})
	}
	return lines
}

// WasMovedHere reports whether the broker has last used the partition on another disk. A high watermark in the present log
// dir is then left from an earlier time.
func (p *Partition) WasMovedHere() bool {
	isCurrent := func(line FormerLine) bool { return !line.MayBeStale }
	return slices.ContainsFunc(p.FormerLines(KindHighWatermarks), isCurrent) && !p.LogDir().Lists(KindRecoveryPoints, p.ParsedName)
}

// mayHaveLeftLongAgo reports whether the broker may have run since the partition has left a disk that still lists it.
func (p *Partition) mayHaveLeftLongAgo(disk *Dir) bool {
	if !disk.IsEmptied() { // the broker would have dropped the line within seconds
		return false
	}
	wasLoadedHere := p.LogDir().Lists(KindRecoveryPoints, p.ParsedName)
	wasDroppedThere := !disk.Lists(KindRecoveryPoints, p.ParsedName)
	return wasLoadedHere || wasDroppedThere || disk.MayKeepStaleRecoveryPoints()
}

// CleanerOffset returns how far the log cleaner has compacted the partition. The cleaner reads the checkpoints of all log
// dirs together (LogCleanerManager.allCleanerCheckpoints), so a line on a former disk counts too.
func (p *Partition) CleanerOffset() (offset int64, isListed bool) {
	if offset, isListed = p.Checkpointed(KindCleanerOffsets); isListed {
		return offset, true
	}
	for _, line := range p.FormerLines(KindCleanerOffsets) {
		offset = max(offset, line.Offset)
		isListed = true
	}
	return offset, isListed
}
