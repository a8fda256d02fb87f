package topiclog

import (
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// Source is the files of one partition of a topic.
type Source struct {
	Name        string         // of the partition, such as "__consumer_offsets-12"
	Path        string         // of its directory, or of the given file
	Partition   int32          // −1 if the name has no number
	Logs        []logdir.Entry // by base offset
	Checkpoints []logdir.Entry // KRaft checkpoints, by offset and epoch
	QuorumState *logdir.Entry

	partition    *logdir.Partition
	isSingleFile bool // only one file of the partition was given
}

// View calls read with the files of the source as they are now, even if a broker compacts
// and deletes them: a replayed state is wrong if a part of the log is missing. The error
// is a logdir.GoneError if a partition that the user didn't name was deleted. If a broker is running, read can return
// logdir.ErrChanged to be called again with a new listing.
func (s *Source) View(ctx context.Context, read func(*logdir.View) error) error {
	if s.partition == nil {
		return nil // the path belongs to another topic, and Sources has already reported that
	}
	if !s.isSingleFile {
		return s.partition.View(ctx, func(v *logdir.View) error {
			s.list(v.Partition)
			s.Logs = v.Logs()
			return read(v)
		})
	}
	files := &s.Logs
	if len(s.Checkpoints) > 0 {
		files = &s.Checkpoints
	}
	return logdir.ViewFiles(ctx, *files, logdir.WholePartition, func(v *logdir.View, now []logdir.Entry) error {
		*files = now
		return read(v)
	})
}

func (s *Source) list(p *logdir.Partition) {
	s.partition, s.Logs, s.Checkpoints, s.QuorumState = p, p.Logs(), p.KRaftSnapshots, p.QuorumState
}

// ErrNoPartition means that a path contains no partition of the topic.
var ErrNoPartition = errors.New("has no partition")

// OtherTopicError means that a directory or a file doesn't belong to the topic.
type OtherTopicError struct {
	Path  string
	What  string // "log" or "partition"
	Topic topics.Topic
}

func (e *OtherTopicError) Error() string {
	return fmt.Sprintf("%s: not a %s of %s; give a whole log dir, or a directory such as %[3]s-0", e.Path, e.What, e.Topic)
}

// Sources returns the partitions of a topic in a target: those in use in a log
// directory, one partition directory (in use or not), or one file of it. For a log
// directory, dir is its listing.
func Sources(target *logdir.Target, topic topics.Topic) (sources []Source, dir *logdir.Dir, err error) {
	switch {
	case target.File != nil:
		s, err := fileSource(*target.File, topic)
		return []Source{s}, nil, err
	case target.Partition != nil:
		s, err := partitionSource(target.Partition, topic)
		return []Source{s}, nil, err
	}
	var errs []error
	var gone error // about partitions that a running broker has deleted since they were listed
	for _, ref := range target.LogDir.Partitions {
		// A directory with a marker (-delete, -future or -stray) is not in use.
		if ref.ParsedName.Topic != topic.String() || ref.ParsedName.Marker != logdir.NoMarker {
			continue
		}
		p, err := ref.Follow()
		if logdir.IsDeletedByBroker(err) {
			gone = errors.Join(gone, err)
			continue
		} else if err != nil {
			errs = append(errs, err)
			continue
		}
		s, err := partitionSource(p, topic)
		sources, errs = append(sources, s), append(errs, err)
	}
	if err := errors.Join(errs...); err != nil || gone != nil || len(sources) > 0 {
		return sources, target.LogDir, errors.Join(err, gone)
	}
	return nil, target.LogDir, fmt.Errorf("%s: %w of %s; give the log dirs of nodes that have this topic", target.Path, ErrNoPartition, topic)
}

func partitionSource(p *logdir.Partition, topic topics.Topic) (Source, error) {
	s := Source{Name: dirname.Of(p.Path), Path: p.Path, Partition: -1}
	if topics.ForDirectory(s.Name) != topic {
		return s, &OtherTopicError{p.Path, "partition", topic}
	}
	if p.HasName {
		s.Name, s.Partition = p.ParsedName.String(), p.ParsedName.Partition
	}
	s.list(p)
	return s, p.Unread() // an error means that the listing may lack some of the partition's files
}

func fileSource(e logdir.Entry, topic topics.Topic) (Source, error) {
	s := Source{Name: dirname.Above(e.Path), Path: e.Path, Partition: -1, partition: e.Partition(), isSingleFile: true}
	if dir, ok := logdir.ParsePartitionDir(s.Name); ok {
		s.Partition = dir.Partition
	}
	switch {
	case e.ParsedName.Kind == logdir.KindLog && e.ParsedName.HasOffset && topics.ForDirectory(s.Name) == topic:
		s.Logs = []logdir.Entry{e}
	case topic == topics.ClusterMetadata && (e.ParsedName.Kind == logdir.KindKRaftCheckpoint || e.ParsedName.Kind == logdir.KindBootstrapCheckpoint):
		s.Checkpoints = []logdir.Entry{e}
	default:
		return s, &OtherTopicError{e.Path, "log", topic}
	}
	return s, nil
}
