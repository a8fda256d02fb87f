package dirs

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// This file is the only one that replaces a log-start-offset-checkpoint which has lost its content. The plans of the partitions
// only propose entries. The readable lines and the other replicas prove an entry. The first leader epoch only suggests one,
// because leader epochs that were once lost begin anew, and their first offset would then delete live records. So the operator
// decides about such an entry.

// LogStartsPath returns the path of a log dir's log-start-offset-checkpoint.
func LogStartsPath(d *facts.LogDir) string {
	return filepath.Join(d.Path, logdir.KindLogStarts.String())
}

// lacksLogStarts reports whether a replica of a log dir needs an entry that only a new checkpoint can give it.
func lacksLogStarts(d *facts.LogDir, partitions []*planned.Partition) bool {
	return slices.ContainsFunc(planned.ReplicasIn(partitions, d), func(r *planned.Replica) bool {
		return r.Seen.LostStart != nil || r.MovesLogStart() && r.Seen.NeedsNewLogStarts()
	})
}

// knowsLogStart reports whether a copy has a usable log start: either its checkpoint is intact, or it is on another machine and
// known from that broker's digest (it has no Listing).
func knowsLogStart(r *survey.Replica) bool {
	return r.Listing == nil || r.Listing.LogDir().Checkpoint(logdir.KindLogStarts).OK() && !situation.CheckpointForgot(r.Listing)
}

// logStarts is the new content of a checkpoint.
type logStarts struct {
	path    string
	entries []statefile.CheckpointEntry
	// unknown counts the partitions with records whose log start no file shows.
	unknown int
	// The leader epochs suggest a later start for the partitions in these lists, and the operator has said which are right.
	accepted, ignored, open []decision.SuggestedStart
}

// collectLogStarts finds the entries for a log dir whose checkpoint has lost some.
func collectLogStarts(d *facts.LogDir, partitions []*planned.Partition) *logStarts {
	file := d.Evidence.Listing.Checkpoint(logdir.KindLogStarts)
	readable := logdir.Parse(d.Evidence.Listing.LogStarts, func(r io.ReaderAt, size int64) (statefile.PartitionOffsets, error) {
		lines, _ := statefile.ReadOffsetCheckpoint(r, size) // those around the damage
		return lines.ByPartition(), nil
	}).Value
	l := &logStarts{path: LogStartsPath(d)}
	for _, r := range planned.ReplicasIn(partitions, d) {
		p := r.Partition.Seen
		if p.Name.IsMetadata() || p.Name.Marker != logdir.NoMarker {
			continue
		}
		// Start from the entry that the replica should have after the repair, or 0. In a damaged file, its own line wins
		// if that is still readable, and higher.
		offset := r.CheckpointAfter(logdir.KindLogStarts)
		own, listed := readable.Lookup(r.Seen.Topic, r.Seen.Partition)
		if file.Damaged() {
			listed = listed && situation.BelievesLogStart(r.Seen.Listing, own) // an entry past the end of the log may be damaged too
		} else {
			listed = listed && own == offset
		}
		if listed {
			offset = max(offset, own)
		}
		switch lost := r.Seen.LostStart; {
		case lost != nil && lost.Offset > offset:
			offset = l.restore(r, offset)
			// Without a recovery point, only a line of its own shows that the partition wasn't left out again.
			listed = listed || !d.Evidence.Listing.Lists(logdir.KindRecoveryPoints, p.Name)
		case !listed && nothingShowsLogStart(p, r.Seen):
			l.unknown++
		}
		if listed || offset > 0 {
			l.entries = append(l.entries, entryOf(p.Name, offset))
		}
	}
	return l
}

// nothingShowsLogStart reports whether a replica may have deleted records that neither its leader epochs nor another copy reveal.
func nothingShowsLogStart(p *survey.Partition, r *survey.Replica) bool {
	hasRecords := r.PresentOffsets() != nil
	return hasRecords && !situation.LogStartOf(r.Listing).Known() && !slices.ContainsFunc(p.Replicas, knowsLogStart)
}

// restore returns the LostStart of a replica if another replica proves it or the operator has accepted it, and otherwise the
// lower offset that is known anyway. It notes what the operator has said.
func (l *logStarts) restore(r *planned.Replica, known int64) int64 {
	p, offset := r.Partition.Seen, r.Seen.LostStart.Offset
	switch {
	case r.LoweredLogStart != nil: // the operator undoes the deletion in all replicas
		return known
	case p.ProvesLostStart(r.Seen):
		return offset
	}
	suggested := decision.SuggestedStartOf(p, r.Seen, known)
	switch r.Partition.LogStartAnswer {
	case planned.AcceptLogStart:
		l.accepted = append(l.accepted, suggested)
		return offset
	case planned.IgnoreLogStart:
		l.ignored = append(l.ignored, suggested)
	case planned.NoAnswer:
		l.open = append(l.open, suggested)
	}
	return known
}

// step returns the step that writes the checkpoint.
func (l *logStarts) step() *planned.Step {
	content := statefile.AppendOffsetCheckpoint(nil, l.entries)
	step := &planned.Step{Kind: planned.WriteCheckpoint, Path: l.path, Bytes: int64(len(content)), Text: "rewrite it from its readable lines and the log starts of other replicas",
		Changes: []journal.Change{journal.Write(l.path, content)}}
	if l.accepted != nil {
		step.Text += ". Hide " + listStarts(l.accepted)
	}
	if l.ignored != nil {
		step.Text += ". Let consumers read " + listStarts(l.ignored)
	}
	if l.unknown > 0 {
		partitions := text.Count(l.unknown, "partition")
		step.Text += fmt.Sprintf(". The log start is unknown for %s, so records that DeleteRecords hid in the oldest segment come back", partitions)
		step.Cost = fmt.Sprintf("may bring back records that DeleteRecords hid, in %s: no checkpoint has their log starts", partitions)
	}
	return step
}

func listStarts(starts []decision.SuggestedStart) string {
	all := make([]string, len(starts))
	for i, s := range starts {
		all[i] = s.String()
	}
	return text.List(all, "and")
}

// planLostLogStarts returns the decision about the log starts that a checkpoint has lost, or the step that restores them.
func planLostLogStarts(d *facts.LogDir, partitions []*planned.Partition, commands suggest.Commands) (work planned.Work) {
	if !lacksLogStarts(d, partitions) {
		return work
	}
	if l := collectLogStarts(d, partitions); l.open != nil {
		work.Ask(ask.LostLogStarts(l.path, l.open, partitions, commands))
	} else {
		work.Steps = append(work.Steps, l.step())
	}
	return work
}

// CheckLogStartAnswers returns an error if the operator's flags ask for an entry in a lost checkpoint that the plan doesn't replace.
// An answer about a lost log start may wait for the others, because the decision repeats it in its commands.
func CheckLogStartAnswers(d *facts.LogDir, partitions []*planned.Partition, work planned.Work) error {
	const anyCode = ""
	path := LogStartsPath(d)
	if work.StepAt(path) != nil {
		return nil
	}
	isAsked := work.DecisionAt(path, anyCode) != nil
	for _, r := range planned.ReplicasIn(partitions, d) {
		isAnswered := r.Seen.LostStart != nil && r.Partition.LogStartAnswer != planned.NoAnswer
		isMovedOnRequest := r.Seen.NeedsNewLogStarts() && (r.RaisedLogStart > 0 || r.LoweredLogStart != nil)
		if isMovedOnRequest || isAnswered && !isAsked {
			return fmt.Errorf("the log start offset of %s can't be set by itself, because %s has lost its entries. "+
				"First restore that file with kafsck repair on the whole log dir", r.Partition.Seen.Name, path)
		}
	}
	return nil
}
