package evidence

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// The log cleaner merges the cleaner-offset-checkpoint files of all log dirs, and since Kafka 4.1 its thread dies if two of
// them list one partition (LogCleanerManager.allCleanerCheckpoints). It writes to the log dir that has the partition, and
// keeps a line elsewhere for as long as the broker has that partition on any disk. This file finds such lines.

// SurplusCleanerLine is a line of cleaner-offset-checkpoint that another log dir of the broker has too, or will get at the
// next compaction.
type SurplusCleanerLine struct {
	Partition logdir.PartitionDir
	Offset    int64
	// Owner is the log dir that should have the only line.
	Owner *logdir.Dir
}

// IsRepeated reports whether the owner already has a line of its own.
func (l SurplusCleanerLine) IsRepeated() bool {
	return l.Owner.Lists(logdir.KindCleanerOffsets, l.Partition)
}

// SurplusCleanerLines returns the lines that must leave this log dir's cleaner-offset-checkpoint.
func (d *Dir) SurplusCleanerLines() (lines []SurplusCleanerLine) {
	if len(d.Broker.Dirs) < 2 {
		return nil
	}
	for _, entry := range d.Listing.Checkpoint(logdir.KindCleanerOffsets).Value.Sorted() {
		name := logdir.PartitionDir{Topic: entry.Topic, Partition: entry.Partition, Canonical: true}
		// A duplicate directory has its own finding, and is resolved first.
		if d.Listing.Has(name.Topic, name.Partition) {
			continue
		}
		line := SurplusCleanerLine{Partition: name, Offset: entry.Offset, Owner: d.ownerOfCleanerLine(name)}
		if line.Owner == d.Listing {
			continue
		}
		ownerMayListIt := line.IsRepeated() || d.mayBeCompactedIn(line.Owner, name)
		if ownerMayListIt && !d.mayBeMoving(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// ownerOfCleanerLine returns the log dir that has a partition, or else the first one that has a line for it.
func (d *Dir) ownerOfCleanerLine(name logdir.PartitionDir) *logdir.Dir {
	for _, owns := range []func(*logdir.Dir) bool{
		func(disk *logdir.Dir) bool { return disk.Has(name.Topic, name.Partition) },
		func(disk *logdir.Dir) bool { return disk.Lists(logdir.KindCleanerOffsets, name) },
	} {
		if i := slices.IndexFunc(d.Broker.Dirs, owns); i >= 0 {
			return d.Broker.Dirs[i]
		}
	}
	return d.Listing
}

// mayBeCompactedIn reports whether the cleaner may write a line for a partition that is in one of the broker's log dirs.
func (d *Dir) mayBeCompactedIn(disk *logdir.Dir, name logdir.PartitionDir) bool {
	ref, _ := disk.Ref(name.Topic, name.Partition)
	p, err := ref.Open()
	return err != nil || !d.setup.Settings(p).NotCompacted
}

// mayBeMoving reports whether a running broker may be moving a partition to or from this log dir. It moves the line
// correctly, but the files of the two log dirs are read at different times.
func (d *Dir) mayBeMoving(line SurplusCleanerLine) bool {
	if !d.BrokerRunning {
		return false
	}
	_, err := d.Listing.FS().Stat(filepath.Join(d.Path, line.Partition.String()))
	hasArrived := !errors.Is(err, fs.ErrNotExist)
	return hasArrived || len(d.Listing.DirectoriesOf(line.Partition)) > 0
}

// reportSurplusCleanerLines reports all such lines of the log dir in one finding.
func (f *startupCheck) reportSurplusCleanerLines() {
	lines := f.SurplusCleanerLines()
	if lines == nil {
		return
	}
	first := lines[max(0, slices.IndexFunc(lines, SurplusCleanerLine.IsRepeated))]
	message := fmt.Sprintf("it lists %s, which is in %s, so the next compaction adds a second line there", first.Partition, first.Owner.Path)
	if first.IsRepeated() {
		message = fmt.Sprintf("it lists %s, and so does the cleaner's checkpoint in %s", first.Partition, first.Owner.Path)
	}
	if len(lines) > 1 {
		message += "; it has " + text.Count(len(lines), "such line")
	}
	severity := finding.Error
	effect := "with two lines for one partition, the log cleaner's thread dies, and no topic of the broker is compacted any more"
	if f.Broker.Release.Before(4, 1) {
		severity = finding.Info
		effect = "the log cleaner uses either line; after an upgrade to Kafka 4.1 or later, two lines stop all compaction"
	}
	f.Faults = append(f.Faults, newMismatch(severity, finding.CleanerOffsetLeftBehind, f.Listing.CleanerOffsets.Path, effect, message))
}
