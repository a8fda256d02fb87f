package salvage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/salvage/standalone"
	"github.com/kafsck/kafsck/sanity"
)

// This file deals with the files other than logs: it writes those that Kafka needs beside the segments, and reports why
// the rest weren't copied.
//
// A replica's partition is the listing of its directory, or nil if the user gave single files.

// writeEpochsAndTopicID writes leader-epoch-checkpoint and partition.metadata. If the topic id is unknown, it makes
// one up, because a KRaft broker doesn't use a partition without an id.
func (r *run) writeEpochsAndTopicID() error {
	var id statefile.UUID
	if r.job.Fit != nil { // the result must replace a partition in an existing log dir
		id = r.job.Fit.TopicID
	} else {
		id = r.topicIDOfReplicas()
	}
	sourceEpochs := r.job.aligned.Lineage.Epochs // from the source replicas
	copiedEpochs := r.copiedEpochs.History()     // from the headers of the copied batches
	// If the result goes into a recreated topic, all batches get leader epoch 0, so the old epochs no longer apply.
	if r.resetsEpochs() {
		sourceEpochs = nil
	}
	if len(copiedEpochs) > 0 || len(sourceEpochs) > 0 {
		// checkpointFor prefers sourceEpochs, unless the batches contradict them, and cuts them to the offsets that were
		// written.
		start := max(r.writer.start, 0) // writer.start is negative if the result has no segment
		// The topic's own broker deletes the remote segments whose epochs aren't in this file. For any other broker, which
		// lacks the remote storage, these epochs would be evidence of lost records.
		staysInTopic := r.job.Fit != nil && !r.resetsEpochs()
		if remote := r.job.possibleRemoteRange(); remote.Tiered() && staysInTopic {
			start = min(start, remote.LogStart)
		}
		deletedBelow := r.job.LogStart
		switch {
		case r.resetsEpochs(), r.options.makesFixture(): // no checkpoint will have that log start
			deletedBelow = 0
		case r.job.hasLostStart():
			// Only the first epoch still shows the deletion, so the earlier epochs of a replica that has missed it must go.
			deletedBelow = r.job.suggestedStart.Offset
			start = max(start, deletedBelow)
		}
		entries := checkpointFor(sourceEpochs, copiedEpochs, start, r.writer.end, deletedBelow)
		if err := r.writer.file(logdir.KindLeaderEpochCheckpoint.String(), statefile.AppendLeaderEpochs(nil, entries)); err != nil {
			return err
		}
	}
	if r.job.Fit != nil && r.job.Fit.TopicID == statefile.ZeroUUID {
		return nil // with ZooKeeper, the partition that the result replaces may have no id
	}
	name, _ := logdir.ParsePartitionDir(r.job.Name)
	// standalone.TopicID derives an id from the topic's name, so that all its partitions get the same one.
	metadata := statefile.PartitionMetadata{TopicID: cmp.Or(id, standalone.TopicID(name.Topic))}
	return r.writer.file(logdir.KindPartitionMetadata.String(), statefile.AppendPartitionMetadata(nil, metadata))
}

// topicIDOfReplicas returns the first topic id that a source replica has, or zero.
func (r *run) topicIDOfReplicas() statefile.UUID {
	for i := range r.job.Replicas {
		if id := r.job.Replicas[i].topicID(); id != statefile.ZeroUUID {
			return id
		}
	}
	return statefile.ZeroUUID
}

// reportUnusableEpochsAndTopicIDs reports each replica's leader-epoch-checkpoint and partition.metadata, if the
// result depends on that file but it can't be used.
func (r *run) reportUnusableEpochsAndTopicIDs() {
	// Even if all batches get epoch 0, the old epochs decide the conflicts between replicas.
	usesEpochs := !r.resetsEpochs() || r.job.replicaCount() > 1
	// The ids also show whether the replicas belong to the same topic.
	usesTopicIDs := r.job.Fit == nil || r.job.replicaCount() > 1
	for i := range r.job.Replicas {
		p := r.job.Replicas[i].partition
		if p == nil {
			continue
		}
		if usesTopicIDs {
			r.reportIfUnusable(i, p.Metadata, p.TopicID().Err)
		}
		if usesEpochs {
			r.reportIfUnusable(i, p.LeaderEpochs, p.Epochs().Err)
		}
	}
}

// reportIfUnusable reports a small file as left out if err, the result of reading it, isn't nil: as Malformed if
// its content is damaged, and otherwise as Unreadable. e is nil if there is no such file.
func (r *run) reportIfUnusable(replica int, e *logdir.Entry, err error) {
	switch fault := statefile.Damage(err); {
	case e == nil || err == nil:
	case fault != nil:
		r.reportFile(replica, e, Malformed, cmp.Or(fault.Cause, fault.Kind).Error())
	default:
		r.hasUnreadFile = true // the exit code then reports that the work is incomplete
		r.reportFile(replica, e, Unreadable, err.Error())
	}
}

// copyControllerFiles copies the KRaft checkpoints and the quorum-state of a metadata log, which can't be
// loaded without its checkpoints. It leaves out a damaged file, which would prevent a controller from starting.
func (r *run) copyControllerFiles() error {
	const firstReplica = 0
	p := r.job.Replicas[firstReplica].partition
	if p == nil || r.options.makesFixture() {
		return nil
	}
	files := p.KRaftSnapshots
	if p.QuorumState != nil {
		files = append(slices.Clone(files), *p.QuorumState)
	}
	for i := range files {
		e := &files[i]
		fault, err := firstFault(r.ctx, e)
		switch {
		case err != nil:
			return err
		case fault == nil:
			if err := r.copyFile(e); err != nil {
				return err
			}
			r.reportFile(firstReplica, e, Rebuilt, "copied unchanged")
		case fault.Code.Unchecked(): // the file couldn't be checked, so it isn't known to be damaged
			r.hasUnreadFile = true
			r.reportFile(firstReplica, e, Unreadable, fault.Message)
		default:
			r.reportFile(firstReplica, e, Malformed, fault.Message)
		}
	}
	return nil
}

// firstFault returns the first error that sanity-check finds in a file, or nil.
func firstFault(ctx context.Context, e *logdir.Entry) (first *finding.Finding, err error) {
	_, err = sanity.In(store.OfFile(ctx, e)).Check(ctx, sanity.Options{}, func(f *finding.Finding) error {
		if first == nil && f.Severity == finding.Error {
			first = f
		}
		return nil
	})
	return first, err
}

func (r *run) copyFile(e *logdir.Entry) error {
	source, size, err := e.Open()
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()
	return r.writer.copy(e.Name, io.NewSectionReader(source, 0, size))
}

// reportOtherFiles reports each file of the replicas that wasn't read as a log, and the reason.
func (r *run) reportOtherFiles() {
	readAsLog := map[string]bool{} // logs, and their directories
	for _, replica := range r.job.aligned.Replicas {
		for _, log := range replica.Logs {
			readAsLog[log.Path] = true
			readAsLog[filepath.Dir(log.Path)] = true
		}
	}
	for i := range r.job.Replicas {
		p := r.job.Replicas[i].partition
		if p == nil {
			continue
		}
		// The filter has the user's selection of segments. An empty one chooses all files.
		chosen := cmp.Or(r.job.Replicas[i].filter, new(logdir.Filter)).Chosen(p)
		for _, e := range p.Files() {
			isControllerFile := e.ParsedName.Kind == logdir.KindKRaftCheckpoint || e.ParsedName.Kind == logdir.KindQuorumState
			switch {
			case !chosen(e):
				// The user selected only other segments.
			case r.options.Range != nil && e.ParsedName.HasOffset && e.ParsedName.Suffix == logdir.NoSuffix:
				// The manifest of a cut doesn't list the indexes and snapshots of the whole log.
			case readAsLog[e.Path]:
				// Its batches are reported elsewhere.
			case e.ParsedName.Suffix != logdir.NoSuffix: // such as .deleted or .cleaned
				r.reportFile(i, &e, NotInUse, "the broker doesn't use this file as part of the log")
			case e.ParsedName.Kind == logdir.KindLeaderEpochCheckpoint || e.ParsedName.Kind == logdir.KindPartitionMetadata:
				if !r.reported[e.Path] {
					r.reportFile(i, &e, Rebuilt, "copied, as far as it matches the kept batches")
				}
			case e.ParsedName.Kind.IsDerived():
				r.reportFile(i, &e, Rebuilt, "rebuilt from the kept batches")
			case e.ParsedName.Kind == logdir.KindLog:
				r.reportFile(i, &e, NotInUse, "the broker doesn't read a file with this name")
			case isControllerFile && i > 0:
				r.reportFile(i, &e, NotInUse, "a controller's file is taken from the first replica only")
			case p.Remote != nil && logdir.IsRemoteObject(e.Name):
				// A manifest or a bundle of indexes describes a log, and has no records.
			case e.ParsedName.Kind == logdir.KindUnknown:
				r.reportFile(i, &e, Unknown, "not a file that a broker writes")
			}
		}
		for _, issue := range p.Issues {
			if issue.Kind == logdir.NotAFile && !readAsLog[issue.Path] {
				r.reportFile(i, &logdir.Entry{Path: issue.Path}, Unknown, fmt.Sprint(issue.Err))
			}
		}
		for _, issue := range p.UnreadIssues() {
			r.hasUnreadFile = true
			r.report.Left(i, &intact.Left{File: issue.Path, FirstOffset: -1, LastOffset: -1, Reason: Unreadable, Message: fmt.Sprint(issue.Err)})
		}
	}
}

// reportFile reports what became of a file that wasn't read as a log. Every such file counts as left out (Left), but
// the reason Rebuilt means that the result has a replacement or a copy.
func (r *run) reportFile(replica int, e *logdir.Entry, reason, message string) {
	r.reported[e.Path] = true
	l := Left{File: e.Path, EndPosition: e.Size, FirstOffset: -1, LastOffset: -1, Reason: reason, Message: message}
	// A file with an unknown name, or a log that the broker ignores, may hold the lost records. It is reported as
	// skipped (Unused). Only those that can be read as segments (UnusedLogs) go into a suggested --from command.
	if l.MayHaveBatches() {
		l.Message += "; to salvage any batches in it, run salvage again and add this path with --from"
		summary := &r.report.summary
		summary.Unused = append(summary.Unused, e.Path)
		if r.mayHaveSegments(e) {
			summary.UnusedLogs = append(summary.UnusedLogs, e.Path)
		}
	}
	r.report.Left(replica, &l.Left)
}

// mayHaveSegments reports whether an entry is named like a segment, or is a directory with segments.
func (r *run) mayHaveSegments(e *logdir.Entry) bool {
	if dir, err := r.job.store.FS().Partition(e.Path); err == nil {
		return len(dir.Logs()) > 0
	}
	return e.Size > 0 && strings.Contains(filepath.Base(e.Path), ".log")
}
