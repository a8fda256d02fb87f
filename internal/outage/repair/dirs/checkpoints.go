package dirs

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// CheckpointChanges returns the writes that update the checkpoint files for the steps of a plan. It leaves out the files
// that are damaged or unreadable, because it needs their other entries, and those that a step writes as a whole.
func CheckpointChanges(dirs []*facts.LogDir, partitions []*planned.Partition, work planned.Work) (changes []journal.Change) {
	for _, d := range dirs {
		replicas := planned.ReplicasIn(partitions, d)
		for _, kind := range logdir.Checkpoints {
			old := d.Evidence.Listing.Checkpoint(kind)
			path := filepath.Join(d.Path, kind.String())
			usable := old.OK() || old.Absent()
			isWrittenWhole := kind == logdir.KindLogStarts && work.StepAt(path) != nil
			var edits []statefile.CheckpointEntry
			if kind == logdir.KindCleanerOffsets {
				edits = slices.Concat(movedCleanerLines(d, dirs, work), cleanerLinesOfNewLogs(d, partitions))
			} else {
				edits = slices.Concat(ownEdits(kind, replicas), formerEdits(d, kind, partitions))
			}
			if usable && changesAnEntry(old.Value, edits) && !isWrittenWhole {
				content := editCheckpoint(old.Value.Sorted(), edits)
				changes = append(changes, journal.Write(path, content))
			}
		}
	}
	return changes
}

// ownEdits returns the entries that the repair changes for the replicas in a log dir.
func ownEdits(kind logdir.Kind, replicas []*planned.Replica) (edits []statefile.CheckpointEntry) {
	for _, r := range replicas {
		if kind == logdir.KindLogStarts && r.Seen.NeedsNewLogStarts() {
			continue // see planLostLogStarts
		}
		if offset := r.CheckpointAfter(kind); offset != r.Seen.Checkpointed(kind) {
			edits = append(edits, statefile.CheckpointEntry{Topic: r.Seen.Topic, Partition: r.Seen.Partition, Offset: offset})
		}
	}
	return edits
}

// formerEdits returns the entries that the repair lowers for the replicas that were moved from a log dir to another
// disk. The next check would otherwise take them for proof of a loss.
func formerEdits(d *facts.LogDir, kind logdir.Kind, partitions []*planned.Partition) (edits []statefile.CheckpointEntry) {
	for _, p := range partitions {
		for _, r := range p.Given {
			if !r.GetsOtherLog() || kind == logdir.KindLogStarts {
				continue
			}
			for _, line := range r.Seen.Listing.FormerLines(kind) {
				if offset := r.EntryAfter(kind, line.Offset); line.LogDir == d.Evidence.Listing && offset < line.Offset {
					edits = append(edits, statefile.CheckpointEntry{Topic: r.Seen.Topic, Partition: r.Seen.Partition, Offset: offset})
				}
			}
		}
	}
	return edits
}

func entryOf(name logdir.PartitionDir, offset int64) statefile.CheckpointEntry {
	return statefile.CheckpointEntry{Topic: name.Topic, Partition: name.Partition, Offset: offset}
}

func changesAnEntry(old logdir.Offsets, edits []statefile.CheckpointEntry) bool {
	return slices.ContainsFunc(edits, func(edit statefile.CheckpointEntry) bool {
		offset, isListed := old.Lookup(edit.Topic, edit.Partition)
		if !isListed {
			return edit.Offset > 0
		}
		return offset != edit.Offset || edit.Offset == 0
	})
}

// editCheckpoint returns the content of a checkpoint after some edits. An edit with the offset 0 removes the entry.
func editCheckpoint(entries, edits []statefile.CheckpointEntry) []byte {
	for _, edit := range edits {
		entries = slices.DeleteFunc(entries, func(e statefile.CheckpointEntry) bool {
			return e.Topic == edit.Topic && e.Partition == edit.Partition
		})
		if edit.Offset > 0 {
			entries = append(entries, edit)
		}
	}
	return statefile.AppendOffsetCheckpoint(nil, entries)
}
