package logdir

import (
	"errors"
	"io"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file parses and caches the small files of log directories and partitions: the checkpoints,
// meta.properties, partition.metadata and quorum-state. It distinguishes an absent, a damaged and
// an unreadable file, because a file that kafsck can't read may still be valid for the broker.
//
// e.shared has the caches, and is nil if the entry didn't come from a listing, in which case every call reads the file
// again.

// Parsed is the content of a small file, or why there is none. The caller decides whether that is a
// fault.
type Parsed[T any] struct {
	Value T // zero unless the file is OK
	Outcome
}

// Outcome says whether a small file could be parsed. It isn't generic, so that its methods are compiled only once.
type Outcome struct {
	Path string // "" if the file is not listed
	Size int64
	Err  error
}

// OK reports whether the file was read and is valid.
func (o Outcome) OK() bool { return o.Err == nil }

// Absent reports whether the file doesn't exist.
func (o Outcome) Absent() bool { return errors.Is(o.Err, fs.ErrNotExist) }

// Damaged reports whether the file was read and is invalid.
func (o Outcome) Damaged() bool { return statefile.Damage(o.Err) != nil }

// Unread returns the error if the file exists, but its content is unknown.
func (o Outcome) Unread() error {
	if o.Absent() || o.Damaged() {
		return nil
	}
	return o.Err
}

// Parse reads a listed file with a reader of package statefile; nil is an absent file. Prefer the
// methods of Entry where they exist, because they cache the result.
func Parse[T any](e *Entry, read func(io.ReaderAt, int64) (T, error)) Parsed[T] {
	if e == nil {
		return Parsed[T]{Err: fs.ErrNotExist}
	}
	f, size, err := e.Open()
	if err != nil {
		return Parsed[T]{Path: e.Path, Err: err}
	}
	defer f.Close()
	value, err := read(f, size)
	if fault, ok := errors.AsType[*statefile.Error](err); ok {
		fault.File = e.Path
	}
	if err != nil {
		return Parsed[T]{Path: e.Path, Size: size, Err: err}
	}
	return Parsed[T]{Value: value, Path: e.Path, Size: size}
}

func parseOnce[T any](m *memo[Parsed[T]], e *Entry, read func(io.ReaderAt, int64) (T, error)) Parsed[T] {
	return remember(m, e.Path, func() Parsed[T] { return Parse(e, read) })
}

// Offsets is the content of one of the Checkpoints.
type Offsets struct {
	statefile.PartitionOffsets
	Lines []statefile.CheckpointEntry
}

// Offsets reads the file as one of the Checkpoints.
func (e *Entry) Offsets() Parsed[Offsets] {
	return parseOnce(&e.shared.orNew().checkpoints, e, func(r io.ReaderAt, size int64) (Offsets, error) {
		c, err := statefile.ReadOffsetCheckpoint(r, size)
		return Offsets{c.ByPartition(), c.Entries}, err
	})
}

// Meta reads the file as a meta.properties.
func (e *Entry) Meta() Parsed[statefile.MetaProperties] {
	return parseOnce(&e.shared.orNew().meta, e, statefile.ReadMetaProperties)
}

// PartitionMetadata reads the file as a partition.metadata.
func (e *Entry) PartitionMetadata() Parsed[statefile.PartitionMetadata] {
	return parseOnce(&e.shared.orNew().metadata, e, statefile.ReadPartitionMetadata)
}

// Epochs reads the file as a leader-epoch-checkpoint.
func (e *Entry) Epochs() Parsed[statefile.LeaderEpochs] {
	return parseOnce(&e.shared.orNew().epochs, e, statefile.ReadLeaderEpochs)
}

// Quorum reads the file as a quorum-state.
func (e *Entry) Quorum() Parsed[statefile.QuorumState] {
	return parseOnce(&e.shared.orNew().quorum, e, statefile.ReadQuorumState)
}

// parseListed reads e, which is nil if listing the directory found no regular file of this kind. issues are the
// problems that the listing met. If one says that the name exists but can't be read as a file, the result is
// unreadable instead of absent.
func parseListed[T any](e *Entry, kind Kind, issues []Issue, read func(*Entry) Parsed[T]) Parsed[T] {
	if e != nil {
		return read(e)
	}
	for _, issue := range issues {
		if issue.isUnreadableName() && dirname.Of(issue.Path) == kind.String() {
			return Parsed[T]{Path: issue.Path, Err: issue}
		}
	}
	return Parsed[T]{Err: fs.ErrNotExist}
}

// Meta returns the content of meta.properties. A nil Dir has no files.
func (d *Dir) Meta() Parsed[statefile.MetaProperties] {
	if d == nil {
		d = new(Dir)
	}
	return parseListed(d.fileOrDirOfKind(KindMetaProperties), KindMetaProperties, d.Issues, (*Entry).Meta)
}

// Node returns the id of the node that owns the log directory, −1 if it is unknown.
func (d *Dir) Node() int32 {
	meta := d.Meta().Value
	return meta.ID()
}

// Checkpoints are the kinds of the four offset checkpoints of a log directory.
var Checkpoints = [...]Kind{KindRecoveryPoints, KindHighWatermarks, KindLogStarts, KindCleanerOffsets}

// Checkpoint returns the content of one of the Checkpoints. A nil Dir has no files.
func (d *Dir) Checkpoint(kind Kind) Parsed[Offsets] {
	if d == nil {
		d = new(Dir)
	}
	return parseListed(d.fileOrDirOfKind(kind), kind, d.Issues, (*Entry).Offsets)
}

// fileOrDirOfKind returns the small file of a kind. If a directory has that file's name, it returns the directory, so
// that the file is reported as unreadable instead of absent.
func (d *Dir) fileOrDirOfKind(kind Kind) *Entry {
	if i := slices.IndexFunc(d.UnknownDirs, func(e Entry) bool { return e.Name == kind.String() }); i >= 0 {
		return &d.UnknownDirs[i]
	}
	return *d.file(kind)
}

// Clean reports whether there is a clean-shutdown marker. A nil Dir has none.
func (d *Dir) Clean() bool { return d != nil && d.CleanShutdown != nil }

// Checkpointed returns the partition's entry in one of the Checkpoints of its log
// directory, or 0 and false. Dir.Checkpoint says whether that file is damaged.
func (p *Partition) Checkpointed(kind Kind) (offset int64, ok bool) {
	if !p.HasName {
		return 0, false
	}
	logDir := p.shared.orNew().laterLogDir
	if logDir == nil {
		logDir = p.LogDir()
	}
	return logDir.Checkpoint(kind).Value.Lookup(p.ParsedName.Topic, p.ParsedName.Partition)
}

// PartitionMetadata returns the content of partition.metadata.
func (p *Partition) PartitionMetadata() Parsed[statefile.PartitionMetadata] {
	return parseListed(p.Metadata, KindPartitionMetadata, p.Issues, (*Entry).PartitionMetadata)
}

// TopicID returns the id in partition.metadata.
func (p *Partition) TopicID() Parsed[statefile.UUID] {
	m := p.PartitionMetadata()
	return Parsed[statefile.UUID]{Value: m.Value.TopicID, Outcome: m.Outcome}
}

// Epochs returns the content of leader-epoch-checkpoint.
func (p *Partition) Epochs() Parsed[statefile.LeaderEpochs] {
	return parseListed(p.LeaderEpochs, KindLeaderEpochCheckpoint, p.Issues, (*Entry).Epochs)
}

// ValidEpochs returns the leader epochs, or none if they are damaged or out of order.
func (p *Partition) ValidEpochs() []statefile.EpochEntry {
	epochs := p.Epochs().Value
	if inOrder := epochs.OutOfOrder() < 0; inOrder {
		return epochs.Entries
	}
	return nil
}

// Quorum returns the content of quorum-state.
func (p *Partition) Quorum() Parsed[statefile.QuorumState] {
	return parseListed(p.QuorumState, KindQuorumState, p.Issues, (*Entry).Quorum)
}

// Unhosted reports whether the broker has the partition's directory, but wasn't serving as its
// replica. A broker checkpoints a high watermark for each replica that it hosts, every five seconds
// and at a clean shutdown.
func (p *Partition) Unhosted() bool {
	_, hosted := p.Checkpointed(KindHighWatermarks)
	watermarks := p.LogDir().Checkpoint(KindHighWatermarks)
	// A missing entry only means something if the checkpoint lists other partitions. The metadata log never has an
	// entry, because ReplicaManager doesn't manage it.
	written := watermarks.OK() && len(watermarks.Value.Lines) > 0
	return written && !hosted && !p.ParsedName.IsMetadata()
}
