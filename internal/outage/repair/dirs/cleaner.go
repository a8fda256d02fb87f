package dirs

import (
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// This file keeps each partition in the cleaner-offset-checkpoint of at most one disk; see evidence.SurplusCleanerLine. A
// line is moved instead of dropped, because it is what explains the gaps of a compacted log.

// moveCleanerLines returns the step for a checkpoint with surplus lines. CheckpointChanges writes the files, because the
// repair of a partition may edit the same ones.
func moveCleanerLines(d *facts.LogDir, path string) *planned.Step {
	lines := d.Evidence.SurplusCleanerLines()
	does := fmt.Sprintf("remove the line of %s, so that only %s lists it", lines[0].Partition, lines[0].Owner.Path)
	if len(lines) > 1 {
		does = fmt.Sprintf("remove %s, so that each partition is only listed on its own disk", text.Count(len(lines), "line"))
	}
	return &planned.Step{Kind: planned.WriteCheckpoint, Path: path, Text: does}
}

// movedCleanerLines returns the edits of a log dir that follow from the steps of moveCleanerLines.
func movedCleanerLines(d *facts.LogDir, dirs []*facts.LogDir, work planned.Work) (edits []statefile.CheckpointEntry) {
	for _, from := range dirs {
		if work.StepAt(filepath.Join(from.Path, logdir.KindCleanerOffsets.String())) == nil {
			continue
		}
		for _, line := range from.Evidence.SurplusCleanerLines() {
			switch {
			case from == d:
				edits = append(edits, entryOf(line.Partition, 0))
			case line.Owner == d.Evidence.Listing && !line.IsRepeated():
				edits = append(edits, entryOf(line.Partition, line.Offset))
			}
		}
	}
	return edits
}

// cleanerLinesOfNewLogs returns the edits of a log dir for the logs that its broker gets. The disk of such a log gets its
// line, and every other disk loses it.
func cleanerLinesOfNewLogs(d *facts.LogDir, partitions []*planned.Partition) (edits []statefile.CheckpointEntry) {
	for _, p := range partitions {
		for _, r := range p.Given {
			// The line belongs to the log that is in use, and not to the target of a move, or to a deleted log.
			isInUse := r.Seen.Listing.ParsedName.Marker == logdir.NoMarker
			if !r.GetsOtherLog() || !isInUse || !d.Evidence.Broker.Uses(r.Seen.LogDir.Evidence.Listing) {
				continue
			}
			var offset int64
			if r.Seen.LogDir == d && !mayHaveUnseenCleanerLine(r.Seen) {
				offset = r.CheckpointAfter(logdir.KindCleanerOffsets)
			}
			edits = append(edits, entryOf(p.Seen.Name, offset))
		}
	}
	return edits
}

// mayHaveUnseenCleanerLine reports whether a new line could be the second one. Without a line, the cleaner only begins again
// at the log start.
func mayHaveUnseenCleanerLine(r *survey.Replica) bool {
	if r.DirectoryMissing() {
		return false
	}
	return situation.CleanedToOf(r.Listing).Value <= 0 && r.LogDir.Evidence.MayComeFromUnseenDisk(r.Listing)
}
