package salvage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/salvage/rescue"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/store/packed"
	"github.com/kafsck/kafsck/sanity"
)

// carry writes the small files of the partition: the leader epochs of the kept
// batches, and the topic id. If the id is unknown, the topic gets a new one:
// Kafka loads no partition without one.
func (r *run) carry() error {
	batches := r.batches.History()
	var known leaderepoch.History
	if !r.restarts() {
		known = r.bestHistory()
	}
	if len(batches) > 0 || len(known) > 0 {
		entries := checkpointFor(known, batches, max(r.writer.start, 0), r.writer.end)
		if err := r.writer.file(logdir.KindLeaderEpochCheckpoint.String(), statefile.AppendLeaderEpochs(nil, entries)); err != nil {
			return err
		}
	}
	if fit := r.job.Fit; fit != nil {
		return r.writer.file(logdir.KindPartitionMetadata.String(), statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: fit.TopicID}))
	}
	metadata := func(p *logdir.Partition) *logdir.Entry { return p.Metadata }
	for m := range stateFiles(r, metadata, statefile.ReadPartitionMetadata) {
		made := func(replica Replica) bool { return madeUp(replica.partition, m.TopicID) }
		if slices.ContainsFunc(r.job.Replicas, made) {
			continue
		}
		return r.writer.file(logdir.KindPartitionMetadata.String(), statefile.AppendPartitionMetadata(nil, m))
	}
	name, ok := logdir.ParsePartitionDir(r.job.Name)
	if !ok {
		return nil
	}
	return r.writer.file(logdir.KindPartitionMetadata.String(), statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: rescue.TopicID(name.Topic)}))
}

// stateFiles yields the content of the replicas' files of one kind, in the
// order of the replicas. It reports unusable files.
func stateFiles[T any](r *run, file func(*logdir.Partition) *logdir.Entry, read func(io.ReaderAt, int64) (T, error)) iter.Seq[T] {
	return func(yield func(T) bool) {
		for i := range r.job.Replicas {
			p := r.job.Replicas[i].partition
			if p == nil || file(p) == nil {
				continue
			}
			value, err := statefile.ReadFile(file(p).Path, read)
			fault := statefile.Damage(err)
			switch {
			case err == nil:
				if !yield(value) {
					return
				}
			case fault != nil:
				r.passOver(i, file(p), Malformed, cmp.Or(fault.Cause, fault.Kind).Error())
			default:
				r.merger.streams[i].fail(err)
				r.passOver(i, file(p), Unreadable, err.Error())
			}
		}
	}
}

// bestHistory returns the history of the authoritative replica, or of the first
// one that has a valid checkpoint.
func (r *run) bestHistory() leaderepoch.History {
	if r.merger.authority != nil {
		return r.merger.history
	}
	checkpoint := func(p *logdir.Partition) *logdir.Entry { return p.LeaderEpochs }
	for epochs := range stateFiles(r, checkpoint, statefile.ReadLeaderEpochs) {
		if leaderepoch.Sound(epochs.Entries) {
			return epochs.Entries
		}
	}
	return nil
}

// carryController copies what a controller has besides the log. Without the
// checkpoints its log can't be loaded. They are copied unchanged, except those
// that would prevent a controller from starting.
func (r *run) carryController(ctx context.Context) error {
	p := r.job.Replicas[0].partition
	if p == nil {
		return nil
	}
	files := p.Checkpoints
	if p.QuorumState != nil {
		files = append(slices.Clone(files), *p.QuorumState)
	}
	for i := range files {
		e := &files[i]
		fault, err := firstFault(ctx, e)
		switch {
		case err != nil:
			return err
		case fault == nil:
			if err := r.copyFile(e); err != nil {
				return err
			}
			r.passOver(0, e, Rebuilt, "copied unchanged")
		case fault.Code.Unchecked():
			r.merger.streams[0].fail(fmt.Errorf("%s: %s", e.Path, fault.Message))
			r.passOver(0, e, Unreadable, fault.Message)
		default:
			r.passOver(0, e, Malformed, fault.Message)
		}
	}
	return nil
}

// firstFault returns the first error that sanity-check finds in a file, or nil.
func firstFault(ctx context.Context, e *logdir.Entry) (first *finding.Finding, err error) {
	_, err = sanity.CheckFile(ctx, *e, sanity.Options{Workers: 1}, func(f *finding.Finding) error {
		if first == nil && f.Severity == finding.Error {
			first = f
		}
		return nil
	})
	return first, err
}

func (r *run) copyFile(e *logdir.Entry) error {
	source, size, err := r.job.Replicas[0].picture.Open(e.Path)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()
	target, err := r.writer.create(e.Name)
	if err != nil {
		return err
	}
	if _, err := io.Copy(target, io.NewSectionReader(source, 0, size)); err != nil {
		return err
	}
	if err := target.Close(); err != nil {
		return err
	}
	r.report.wrote(r.writer.path(e.Name), target)
	return nil
}

// otherFiles lists the files that were not read.
func (r *run) otherFiles() {
	for i := range r.job.Replicas {
		p := r.job.Replicas[i].partition
		if p == nil {
			continue
		}
		for _, e := range p.Files() {
			switch {
			case r.reads(e.Path):
				// Its batches are reported elsewhere.
			case e.File.Suffix != logdir.NoSuffix:
				r.passOver(i, &e, NotInUse, "the broker doesn't use it as part of the log")
			case e.File.Kind == logdir.KindLeaderEpochCheckpoint || e.File.Kind == logdir.KindPartitionMetadata:
				if !r.passed[e.Path] {
					r.passOver(i, &e, Rebuilt, "copied, as far as it matches the kept batches")
				}
			case e.File.Kind.IsIndex() || e.File.Kind == logdir.KindProducerSnapshot:
				r.passOver(i, &e, Rebuilt, "rebuilt from the kept batches")
			case e.File.Kind == logdir.KindLog:
				r.passOver(i, &e, NotInUse, "the broker doesn't read a file with this name")
			case (e.File.Kind == logdir.KindKRaftCheckpoint || e.File.Kind == logdir.KindQuorumState) && i > 0:
				r.passOver(i, &e, NotInUse, "a controller's file is taken from the first replica only")
			case e.File.Kind == logdir.KindUnknown:
				r.passOver(i, &e, Unknown, "not a file that a broker writes")
			}
		}
		for _, issue := range p.Issues {
			if issue.Kind == logdir.NotAFile && !r.reads(issue.Path) {
				r.passOver(i, &logdir.Entry{Path: issue.Path}, Unknown, fmt.Sprint(issue.Err))
			}
		}
		for _, issue := range p.UnreadIssues() {
			r.merger.streams[i].fail(issue)
			r.report.left(i, &Left{File: issue.Path, FirstOffset: -1, LastOffset: -1, Reason: Unreadable, Message: fmt.Sprint(issue.Err)})
		}
	}
}

// reads reports whether the batches of this file, or of a file in this directory, are
// read.
func (r *run) reads(path string) bool {
	return slices.ContainsFunc(r.merger.streams, func(s *stream) bool {
		return slices.ContainsFunc(s.logs, func(log *logFile) bool { return log.path == path || filepath.Dir(log.path) == path })
	})
}

func (r *run) passOver(replica int, e *logdir.Entry, reason, message string) {
	if r.passed == nil {
		r.passed = make(map[string]bool)
	}
	r.passed[e.Path] = true
	l := &Left{File: e.Path, EndPosition: e.Size, FirstOffset: -1, LastOffset: -1, Reason: reason, Message: message}
	switch {
	case !l.MayHaveBatches():
	case packed.Is(e.Path):
		l.Message += "; if it has batches, unpack it and name it with --from"
	default:
		l.Message += "; if it has batches, name it with --from"
	}
	r.report.left(replica, l)
}
