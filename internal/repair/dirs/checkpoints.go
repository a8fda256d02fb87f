package dirs

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/journal"
	"github.com/kafsck/kafsck/internal/repair/planned"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/text"
)

// CheckpointChanges returns the writes that update the checkpoint files for the steps of a plan. It leaves out the files
// that are damaged or unreadable, because it needs their other entries.
func CheckpointChanges(dirs []*facts.LogDir, partitions []*planned.Partition, work planned.Work) (changes []journal.Change) {
	for _, d := range dirs {
		replicas := planned.ReplicasIn(partitions, d)
		for _, kind := range logdir.Checkpoints {
			old := d.Evidence.Listing.Checkpoint(kind)
			usable := old.OK() || old.Absent()
			var edits []statefile.CheckpointEntry
			if kind == logdir.KindCleanerOffsets {
				edits = slices.Concat(movedCleanerLines(d, dirs, work), cleanerLinesOfNewLogs(d, partitions))
			} else {
				edits = slices.Concat(ownEdits(kind, replicas), formerEdits(d, kind, partitions))
			}
			if usable && changesAnEntry(old.Value, edits) {
				content := editCheckpoint(old.Value.Sorted(), edits)
				changes = append(changes, journal.Write(filepath.Join(d.Path, kind.String()), content))
			}
		}
	}
	return changes
}

// ownEdits returns the entries that the repair changes for the replicas in a log dir.
func ownEdits(kind logdir.Kind, replicas []*planned.Replica) (edits []statefile.CheckpointEntry) {
	for _, r := range replicas {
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

// restoreLogStarts returns the step for a damaged log-start-offset-checkpoint.
func restoreLogStarts(d *facts.LogDir, path string, partitions []*planned.Partition) *planned.Step {
	readable := logdir.Parse(d.Evidence.Listing.LogStarts, func(r io.ReaderAt, size int64) (statefile.PartitionOffsets, error) {
		lines, _ := statefile.ReadOffsetCheckpoint(r, size) // those around the damage
		return lines.ByPartition(), nil
	}).Value
	// knows reports whether a copy has a usable log start: either its checkpoint is intact, or it is on another
	// machine and known from that broker's summary (it has no Listing).
	knows := func(o *survey.Replica) bool {
		return o.Listing == nil || o.Listing.LogDir().Checkpoint(logdir.KindLogStarts).OK()
	}
	var entries []statefile.CheckpointEntry
	unknown := 0        // partitions with records whose log start is in no readable line and no other copy
	var likely []string // those among them whose leader epochs suggest one
	for _, r := range planned.ReplicasIn(partitions, d) {
		p := r.Partition.Seen
		if p.Name.IsMetadata() || p.Name.Marker != logdir.NoMarker {
			continue
		}
		// Start from the entry that the replica should have after the repair, or 0. Its own line wins if that is
		// still readable, and higher.
		offset := r.CheckpointAfter(logdir.KindLogStarts)
		own, listed := readable.Lookup(r.Seen.Topic, r.Seen.Partition)
		listed = listed && situation.BelievesLogStart(r.Seen.Listing, own) // an entry past the end of the log may be damaged too
		if listed {
			offset = max(offset, own)
		} else if hasRecords := r.Seen.PresentOffsets() != nil; hasRecords && !slices.ContainsFunc(p.Replicas, knows) {
			unknown++
			if start := situation.LogStartOf(r.Seen.Listing).Likely; start > 0 {
				likely = append(likely, fmt.Sprintf("%s at %d", p.Name, start))
			}
		}
		if listed || offset > 0 {
			entries = append(entries, statefile.CheckpointEntry{Topic: r.Seen.Topic, Partition: r.Seen.Partition, Offset: offset})
		}
	}
	content := statefile.AppendOffsetCheckpoint(nil, entries)
	step := &planned.Step{Kind: planned.WriteCheckpoint, Path: path, Bytes: int64(len(content)), Text: "rewrite it from its readable lines and the log starts of other replicas",
		Changes: []journal.Change{journal.Write(path, content)}}
	if unknown > 0 {
		step.Text += fmt.Sprintf(". The log start is unknown for %s, so records that DeleteRecords hid in the oldest segment come back", text.Count(unknown, "partition"))
		step.Cost = fmt.Sprintf("may bring back records that DeleteRecords hid, in %s: no checkpoint has their log starts", text.Count(unknown, "partition"))
	}
	if likely != nil {
		step.Text += likelyLogStarts(likely)
	}
	return step
}

// likelyLogStarts tells the operator which deletions to repeat. The repair doesn't write these offsets itself, because
// leader epochs that were once lost begin anew, and their first offset would then hide live records.
func likelyLogStarts(starts []string) string {
	const mostNamed = 5
	if more := len(starts) - mostNamed; more > 0 {
		starts = append(starts[:mostNamed:mostNamed], fmt.Sprintf("%d more", more))
	}
	return fmt.Sprintf(". The first entry of each leader-epoch-checkpoint suggests the log start (%s). "+
		"If that is right, delete the earlier records again with kafka-delete-records.sh after startup", text.List(starts, "and"))
}
