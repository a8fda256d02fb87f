package files

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
)

// Input is a replica in a given log dir whose directory exists after the repair.
type Input struct {
	// Log is the log as it should be, and Rewritten means that the plan writes it.
	Log       *rewrite.Log
	Rewritten bool
	// Undecided means that the partition's logs wait for a decision.
	Undecided bool
	// IgnoreLogStart means that the operator keeps the records even below a checkpointed log start offset.
	IgnoreLogStart bool
}

// Result is what changes beside the log.
type Result struct {
	Steps []*planned.Step
	// Contents, FilesToRebuild, TakesLogStart, RaisedLogStart and LoweredLogStart belong in the replica's planned.Changes.
	Contents        map[string][]byte
	FilesToRebuild  []string
	TakesLogStart   bool
	RaisedLogStart  int64
	LoweredLogStart *int64
	// GivenUp are the remote offsets below RaisedLogStart.
	GivenUp offsets.Spans
	Handled planned.Handled
	// StartupFixesError means that no derived file needs a step, although one has an error, because startup rebuilds it.
	StartupFixesError bool
}

// Plan plans the files of one replica.
func Plan(in Input) Result {
	pl := &planner{in: in, p: in.Log.Partition, r: in.Log.Replica}
	pl.planUnusableNames()
	pl.planTopicID()
	pl.planEpochs()
	pl.planLogStart()
	pl.planClosingEndedTxns()
	pl.planDerived()
	return pl.out
}

// planner builds a Result.
type planner struct {
	in  Input
	p   *survey.Partition
	r   *survey.Replica
	out Result
}

// setFile plans the new content of a small file, or nil to move it away. step is nil if the change is part of another
// step.
func (pl *planner) setFile(name string, content []byte, step *planned.Step) {
	if pl.out.Contents == nil {
		pl.out.Contents = make(map[string][]byte)
	}
	pl.out.Contents[name] = content
	// The files of a missing directory are part of the step that creates it.
	if step != nil && !pl.r.DirectoryMissing() {
		pl.out.Steps = append(pl.out.Steps, step)
	}
}

func (pl *planner) write(kind planned.StepKind, name string, content []byte, text string) {
	pl.setFile(name, content, planned.FileStep(kind, name, content, text))
}

func (pl *planner) moveOut(e logdir.Entry, why string) {
	pl.setFile(e.Name, nil, planned.MoveFileStep(e.Name, why))
}

// planUnusableNames moves away the files whose names a broker can't use, unless their records may still be needed.
func (pl *planner) planUnusableNames() {
	for _, e := range pl.r.UnusableNames() {
		mayHaveLostRecords := pl.p.HasSpareIn(e.Path) || e.ParsedName.Kind == logdir.KindKRaftCheckpoint
		isGivenUp := mayHaveLostRecords && pl.in.Log.Terms.LossAccepted
		switch {
		case mayHaveLostRecords && pl.in.Undecided: // the decision about those records covers the file
		case pl.r.SoleCopyAt(e.Path) != nil && !isGivenUp:
			continue // package manual asks about it
		default:
			pl.moveOut(e, "a broker can't use its name")
		}
		for _, f := range pl.r.About(e.Path) {
			if survey.NeedsAction(f) {
				pl.out.Handled.Add(f)
			}
		}
	}
}

// planTopicID writes partition.metadata where it is missing or damaged. It never replaces
// an id that can be read.
func (pl *planner) planTopicID() {
	p, r := pl.p, pl.r
	own := r.Listing.TopicID()
	file := topicIDFile{
		valid:        own.OK(),
		missing:      own.Absent(),
		damaged:      own.Damaged(),
		idKnown:      p.TopicID != statefile.ZeroUUID,
		newDirectory: r.DirectoryMissing(),
		assigned:     p.Assigned != nil,
		hasRecords:   r.PresentOffsets() != nil,
		getsRecords:  pl.in.Rewritten,
		zooKeeper:    r.LogDir.Evidence.Broker.Mode == evidence.ZooKeeper,
		metadataLog:  p.Name.IsMetadata(),
	}
	switch file.remedy() {
	case planned.WriteTopicID:
		content := statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: p.TopicID})
		pl.write(planned.WriteTopicID, logdir.KindPartitionMetadata.String(), content, "write the topic id "+p.TopicID.String())
	case planned.MoveAway:
		pl.moveOut(*r.Listing.Metadata, "the broker writes it again")
	default:
		return
	}
	pl.out.Handled.Mark(r, func(f *finding.Finding) bool { return f.Code.Class() == finding.BadTopicID })
}

// topicIDFile is what the remedy for a replica's partition.metadata depends on.
type topicIDFile struct {
	// A file that can't be read is none of these three.
	valid, missing, damaged bool
	// idKnown means that the metadata log or another copy has the topic id.
	idKnown bool
	// newDirectory means that the repair creates the partition directory.
	newDirectory bool
	// assigned means that the partition's brokers are known, as they are with KRaft.
	assigned                bool
	hasRecords, getsRecords bool
	zooKeeper, metadataLog  bool
}

// remedy returns WriteTopicID, MoveAway, or "" if the file stays as it is.
func (f topicIDFile) remedy() planned.StepKind {
	// A KRaft broker sets a directory without a topic id aside as a stray.
	strayLosesRecords := f.assigned && (f.hasRecords || f.getsRecords)
	needed := f.newDirectory || strayLosesRecords
	brokerWritesIt := f.zooKeeper || f.metadataLog
	switch {
	case f.valid, f.missing && !needed:
		return ""
	case f.idKnown:
		return planned.WriteTopicID
	case f.damaged && brokerWritesIt:
		return planned.MoveAway
	}
	return ""
}

// planLogStart gives the replica the log start of the whole partition, if its own entry in log-start-offset-checkpoint
// makes deleted records look present or lost. That is the highest entry of any replica that kafsck believes: if
// three replicas with the offsets 0-499 have the entries 0, 100 and 9000, it is 100. An entry such as the last
// makes startup delete every segment, but only --ignore-log-start lowers it.
func (pl *planner) planLogStart() {
	p, r := pl.p, pl.r
	correctStart := p.Verdict.LogStart
	why := "another replica has deleted the records before it"
	switch {
	case p.Name.IsMetadata() || r.LogStart == correctStart:
		// The metadata log has no entry, or the entry is right.
	case r.LogStart > correctStart: // only --ignore-log-start may lower it
		pl.out.TakesLogStart = pl.in.IgnoreLogStart
		why = fmt.Sprintf("no log has reached %d", r.LogStart)
		if pl.out.TakesLogStart {
			pl.out.Handled.Mark(r, func(f *finding.Finding) bool { return f.Code == finding.CheckpointOffsetOutOfRange })
		}
	// From here on, the entry is too low. If the log needs a repair, the entry only changes together with it, and not
	// while the log waits for a decision.
	case pl.in.Log.Target.Changes():
		pl.out.TakesLogStart = pl.in.Rewritten
	// Kafka itself raises an entry that merely lags. It is only changed here if deleted records are reported as
	// missing, or if the file has lost its content. It is never raised past the end of the replica's log, because
	// startup would then delete every segment.
	case correctStart <= r.IntactEnd():
		// After a crash, the broker may just not have written the entry yet.
		isLost := r.LostStart != nil || r.LogDir.Evidence.CleanShutdown && situation.CheckpointForgot(r.Listing)
		deleted := func(f *finding.Finding) bool { return f.Code == finding.RecordsMissing && f.LastOffset < correctStart }
		deletedLookMissing := pl.out.Handled.Mark(r, deleted)
		pl.out.TakesLogStart = deletedLookMissing || isLost && correctStart > r.Start()
	}
	if pl.out.TakesLogStart && !r.NeedsNewLogStarts() { // otherwise package dirs has a step for the whole file
		pl.out.Steps = append(pl.out.Steps, &planned.Step{Kind: planned.WriteCheckpoint, Text: fmt.Sprintf("set the log start to %d: %s", correctStart, why)})
	}
}

// planClosingEndedTxns edits a producer snapshot that still lists ended transactions as open, which blocks
// read_committed consumers. Unlike rebuilding the snapshot from the log, this works if the last batch is incomplete, and
// keeps the producers whose batches were compacted away.
func (pl *planner) planClosingEndedTxns() {
	p, r := pl.p, pl.r
	endedButListedOpen := func(f *finding.Finding) bool { return f.Code == finding.TransactionGhost }
	first := slices.IndexFunc(r.Findings, endedButListedOpen)
	// In two cases the snapshot is rebuilt from the log instead. If the repair rewrites the log, or the log has lost
	// offsets (Holes), the batches that it gets back may belong to these transactions. And a snapshot that never
	// matched the log (WrongSnapshot) has more faults than these.
	isWrong := func(f *finding.Finding) bool { return f.Internal.WrongSnapshot }
	if first < 0 || pl.in.Rewritten || p.Verdict.Holes(&r.Copy) != nil || r.Found(isWrong) {
		return
	}
	// The finding names the snapshot that the broker would load.
	name := filepath.Base(r.Findings[first].File)
	i := slices.IndexFunc(r.Listing.Snapshots, func(e logdir.Entry) bool { return e.Name == name })
	if i < 0 {
		return
	}
	snapshot := logdir.Parse(&r.Listing.Snapshots[i], statefile.ReadProducerSnapshot)
	if !snapshot.OK() {
		return
	}
	ended := make(map[int64]bool)
	for _, f := range r.Findings {
		if endedButListedOpen(f) {
			ended[*f.Detail.ProducerID] = true
			pl.out.Handled.Add(f)
		}
	}
	entries := snapshot.Value.Entries
	for i := range entries {
		if ended[entries[i].ProducerID] {
			entries[i].CurrentTxnFirstOffset = -1
		}
	}
	description := "close " + text.Count(len(ended), "finished transaction") + " in " + name
	pl.write(planned.Rebuild, name, statefile.AppendProducerSnapshot(nil, entries), description)
}
