package planned

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// StepKind is what a step does.
type StepKind string

// The kinds of step.
const (
	Chown           StepKind = "chown"
	LeaveELR        StepKind = "leave-elr" // empty the clean-shutdown marker, to drop the broker from the ELR
	MoveAway        StepKind = "move-away" // take a file or a directory out of the log dir
	WriteCheckpoint StepKind = "write-checkpoint"
	RestoreMetadata StepKind = "restore-metadata"
	WriteTopicID    StepKind = "write-topic-id"
	WriteLog        StepKind = "write-log"
	Rebuild         StepKind = "rebuild" // rebuild indexes or producer snapshots from the log
)

// stepOrder is the order in which a plan lists its steps.
var stepOrder = []StepKind{Chown, LeaveELR, MoveAway, WriteCheckpoint, RestoreMetadata, WriteTopicID, WriteLog, Rebuild}

// SortSteps puts steps into the order in which a plan lists them.
func SortSteps(steps []*Step) {
	slices.SortStableFunc(steps, func(a, b *Step) int {
		return cmp.Compare(slices.Index(stepOrder, a.Kind), slices.Index(stepOrder, b.Kind))
	})
}

// Step is one change to a partition directory, or to a file of a log dir.
type Step struct {
	Kind StepKind
	Path string
	// Files are the names in Path that are written or moved away.
	Files []string
	// Sources are the other copies that are read.
	Sources []string
	// Restored is the number of offsets that the replica gets back.
	Restored int64
	// Bytes is about how much is written.
	Bytes int64
	Text  string

	// Cost describes a side effect other than the Losses, or is "". For example, records that DeleteRecords hid
	// may come back.
	Cost      string
	Changes   []journal.Change // none if they are built together with the partition's other new files
	Postponed bool             // it needs the results of the others, and is planned again after them
	Of        *Partition       // nil for a step of a log dir
}

// MovesWholePath reports whether the step takes all of its Path away.
func (s *Step) MovesWholePath() bool { return s.Kind == MoveAway && s.Files == nil }

// FileStep returns the step that gives a small file of a replica a new content.
func FileStep(kind StepKind, name string, content []byte, text string) *Step {
	return &Step{Kind: kind, Files: []string{name}, Bytes: int64(len(content)), Text: text}
}

// MoveFileStep returns the step that moves a small file of a replica away.
func MoveFileStep(name, why string) *Step {
	return FileStep(MoveAway, name, nil, "move "+name+" away: "+why)
}

// LogStep returns the step that replaces a replica's log.
func LogStep(l *rewrite.Log) *Step {
	repaired := l.Target
	step := &Step{Kind: WriteLog, Restored: repaired.Restored.Count()}
	var from []string
	for _, s := range repaired.Writes {
		step.Files = append(step.Files, logdir.FileName(s.Base, logdir.KindLog))
		for _, piece := range s.Pieces {
			if piece.Source == nil || s.Truncated {
				continue
			}
			source := piece.Segment
			// Estimate the size of the piece from its share of the offsets in its source segment.
			step.Bytes += int64(float64(source.Size) * float64(piece.Count()) / float64(source.End-source.Base))
			if title := l.Partition.ReplicaOf(piece.Source).Title(); piece.Source != &l.Replica.Copy && !slices.Contains(from, title) {
				step.Sources = append(step.Sources, piece.Source.Path)
				from = append(from, title)
			}
		}
	}
	for _, base := range repaired.Removes {
		step.Files = append(step.Files, logdir.FileName(base, logdir.KindLog))
	}
	slices.Sort(step.Files)
	step.Files = slices.Compact(step.Files)
	step.Text = l.Text(from)
	if surplus := l.Replica.Surplus; surplus.Records > 0 {
		step.Cost = "removes " + rewrite.SurplusText(surplus) + " of " + l.Partition.Name.String()
	}
	return step
}

// Loss is a range of offsets that the steps give up, because no copy has them intact.
type Loss struct {
	Partition string
	// Last is −1 if the log ends with damaged records whose offsets are unknown.
	offsets.Span

	Of *Partition // nil if an interrupted repair has given the offsets up
}

// String names the partition and the offsets.
func (l *Loss) String() string { return l.Partition + ": " + offsets.Spans{l.Span}.String() }
