package logdir

import (
	"errors"
	"io"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/statefile"
)

// Parsed is the content of a small file, or why there is none. The caller decides what
// that means.
type Parsed[T any] struct {
	Value T      // zero unless the file is OK
	Path  string // "" if the file is not listed
	Size  int64
	Err   error
}

// OK reports whether the file was read and is valid.
func (p Parsed[T]) OK() bool { return p.Err == nil }

// Absent reports whether the file doesn't exist.
func (p Parsed[T]) Absent() bool { return errors.Is(p.Err, fs.ErrNotExist) }

// Damaged reports whether the file was read and is invalid.
func (p Parsed[T]) Damaged() bool { return statefile.Damage(p.Err) != nil }

// Unread returns the error if the file exists, but its content is unknown.
func (p Parsed[T]) Unread() error {
	if p.Absent() || p.Damaged() {
		return nil
	}
	return p.Err
}

// Parse reads a listed file with a reader of package statefile; nil is an absent file.
// Files that Dir and Partition have a method for are read there, once.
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

// parseOnce remembers what Parse returns. A file that could not even be listed is
// among the issues, and must not pass for an absent one.
func parseOnce[T any](m *memo[Parsed[T]], e *Entry, kind Kind, issues []Issue, read func(io.ReaderAt, int64) (T, error)) Parsed[T] {
	if e != nil {
		return m.get(e.Path, func() Parsed[T] { return Parse(e, read) })
	}
	for _, issue := range issues {
		if issue.Kind == Unreadable && baseName(issue.Path) == kind.String() {
			return Parsed[T]{Path: issue.Path, Err: issue}
		}
	}
	return Parse(nil, read)
}

// Meta returns the content of meta.properties. A nil Dir has no files.
func (d *Dir) Meta() Parsed[statefile.MetaProperties] {
	if d == nil {
		d = new(Dir)
	}
	return parseOnce(&d.in.or().meta, d.MetaProperties, KindMetaProperties, d.Issues, statefile.ReadMetaProperties)
}

// Node returns the id of the node that owns the log directory, −1 if it is unknown.
func (d *Dir) Node() int32 {
	meta := d.Meta().Value
	return meta.ID()
}

// Checkpoints are the kinds of the four offset checkpoints of a log directory.
var Checkpoints = [...]Kind{KindRecoveryPoints, KindHighWatermarks, KindLogStarts, KindCleanerOffsets}

// Checkpoint returns the content of one of the Checkpoints. A nil Dir has no files.
func (d *Dir) Checkpoint(kind Kind) Parsed[statefile.PartitionOffsets] {
	if d == nil {
		d = new(Dir)
	}
	e := *d.file(kind)
	if i := slices.IndexFunc(d.UnknownDirs, func(e Entry) bool { return e.Name == kind.String() }); i >= 0 {
		e = &d.UnknownDirs[i] // a directory in its place is unreadable, not absent
	}
	return parseOnce(&d.in.or().checkpoints, e, kind, d.Issues, func(r io.ReaderAt, size int64) (statefile.PartitionOffsets, error) {
		c, err := statefile.ReadOffsetCheckpoint(r, size)
		return c.ByPartition(), err
	})
}

// Clean reports whether there is a clean-shutdown marker. A nil Dir has none.
func (d *Dir) Clean() bool { return d != nil && d.CleanShutdown != nil }

// Checkpointed returns the partition's entry in one of the Checkpoints of its log
// directory, or 0 and false. Dir.Checkpoint says whether that file is damaged.
func (p *Partition) Checkpointed(kind Kind) (offset int64, ok bool) {
	if !p.HasName {
		return 0, false
	}
	return p.LogDir().Checkpoint(kind).Value.Lookup(p.Dir.Topic, p.Dir.Partition)
}

// PartitionMetadata returns the content of partition.metadata.
func (p *Partition) PartitionMetadata() Parsed[statefile.PartitionMetadata] {
	return parseOnce(&p.in.or().metadata, p.Metadata, KindPartitionMetadata, p.Issues, statefile.ReadPartitionMetadata)
}

// TopicID returns the id in partition.metadata.
func (p *Partition) TopicID() Parsed[statefile.UUID] {
	m := p.PartitionMetadata()
	return Parsed[statefile.UUID]{m.Value.TopicID, m.Path, m.Size, m.Err}
}

// Epochs returns the content of leader-epoch-checkpoint.
func (p *Partition) Epochs() Parsed[statefile.LeaderEpochs] {
	return parseOnce(&p.in.or().epochs, p.LeaderEpochs, KindLeaderEpochCheckpoint, p.Issues, statefile.ReadLeaderEpochs)
}

// SoundEpochs returns the leader epochs, or none if they are damaged or out of order.
func (p *Partition) SoundEpochs() []statefile.EpochEntry {
	if epochs := p.Epochs().Value; epochs.OutOfOrder() < 0 {
		return epochs.Entries
	}
	return nil
}

// Quorum returns the content of quorum-state.
func (p *Partition) Quorum() Parsed[statefile.QuorumState] {
	return parseOnce(&p.in.or().quorum, p.QuorumState, KindQuorumState, p.Issues, statefile.ReadQuorumState)
}
