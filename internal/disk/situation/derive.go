package situation

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Of returns what is known about a partition. It reads the checkpoints, which the listing caches, and only
// looks at a log if they disagree about the log start offset.
func Of(p *logdir.Partition) Facts {
	place := PlaceOf(p)
	return Facts{
		Place:         place,
		LogStart:      LogStartOf(p),
		CleanedTo:     CleanedToOf(p),
		RecoveryPoint: RecoveryPointOf(p),
		NewestClosed:  newestClosed(place, p),
		Suffix:        p.ParsedName.Marker,
		MetadataLog:   p.ParsedName.Topic == logdir.MetadataTopic,
	}
}

// OfFile returns what is known about a file in the directory p. A segment file that somebody has renamed, compressed or
// downloaded is a copy even if it is in a broker's partition directory.
func OfFile(e *logdir.Entry, p *logdir.Partition) Facts {
	if !isSetAside(e) {
		return Of(p)
	}
	known := Facts{Place: Fact[Place]{Copy, Name}, LogStart: LogStartOf(p), CleanedTo: CleanedToOf(p)}
	if e.ParsedName.RemoteID != "" {
		known.NewestClosed = closedByUpload
	}
	return known
}

// isSetAside reports whether a segment file has a form in which no broker would load it.
func isSetAside(e *logdir.Entry) bool {
	name := &e.ParsedName
	hasBrokersName := name.HasOffset && !name.Renamed && name.RemoteID == ""
	isCompressed := e.FS().InArchive(e.Path) && !e.FS().InArchive(filepath.Dir(e.Path))
	return name.Kind.IsSegment() && (!hasBrokersName || isCompressed)
}

// OfSegment is OfFile for the files of a segment.
func OfSegment(s *logdir.Segment, p *logdir.Partition) Facts {
	if file := s.AnyFile(); file != nil {
		return OfFile(file, p)
	}
	return Of(p)
}

// PlaceOf returns only the Place of a partition.
func PlaceOf(p *logdir.Partition) Fact[Place] {
	if !isLoadable(p) {
		return Fact[Place]{Copy, Name}
	}
	return PlaceOfDir(p.LogDir())
}

// isLoadable reports whether a partition is local and named TOPIC-PARTITION, as those are that a broker loads.
func isLoadable(p *logdir.Partition) bool { return p.HasName && p.Remote == nil }

// PlaceOfTarget returns the Place of a file, a partition, or the partitions in a directory.
func PlaceOfTarget(t *logdir.Target) Fact[Place] {
	switch {
	case t.Partition != nil:
		return PlaceOf(t.Partition)
	case t.File == nil, t.File.ParsedName.Kind.About().InLogDir:
		return PlaceOfDir(t.EnclosingLogDir())
	case isSetAside(t.File):
		return Fact[Place]{Copy, Name}
	}
	return PlaceOf(t.File.Partition())
}

// PlaceOfDir returns the Place of the partitions in a directory, which may be nil.
func PlaceOfDir(d *logdir.Dir) Fact[Place] {
	switch {
	case d.Locked():
		return Fact[Place]{Running, Lock}
	case d.PackedWhileRunning():
		return Fact[Place]{PackedRunning, ArchiveTimes}
	case d.Clean():
		return Fact[Place]{CleanShutdown, ShutdownMarker}
	case hasBrokerFiles(d):
		return Fact[Place]{Crashed, BrokerFiles}
	}
	return Fact[Place]{Copy, NoBrokerFiles}
}

// IsRunning is Facts.Running for a partition whose other facts aren't needed.
func IsRunning(p *logdir.Partition) bool { return PlaceOf(p).Value.Live() }

// DirIsRunning is IsRunning for the partitions in a directory, which may be nil.
func DirIsRunning(d *logdir.Dir) bool { return PlaceOfDir(d).Value.Live() }

// DirHasCrashed reports whether the next startup of a Kafka node recovers a directory, which may be nil.
func DirHasCrashed(d *logdir.Dir) bool {
	return PlaceOfDir(d).Value == Crashed && !d.IsGraylogJournal()
}

// HasCrashed is DirHasCrashed for a partition that the node will serve again. p may be nil.
func HasCrashed(p *logdir.Partition) bool {
	return p != nil && isLoadable(p) && !p.ParsedName.Marker.IsDeleteOrStray() && DirHasCrashed(p.LogDir())
}

// IsInUse reports whether a broker, or Graylog, keeps its logs in a directory, which may be nil. Otherwise the
// partitions there are copies.
func IsInUse(d *logdir.Dir) bool {
	return PlaceOfDir(d).Value != Copy || d.IsGraylogJournal()
}

// hasBrokerFiles reports whether a directory has a file that shows a broker's log dir. The checkpoints of the log
// starts and of the cleaner don't, and neither does a metadata log, because people add these to a folder of fixtures
// to describe the partitions there.
func hasBrokerFiles(d *logdir.Dir) bool {
	if !d.OfBroker() {
		return false
	}
	return d.Lock != nil || d.RecoveryPoints != nil || d.HighWatermarks != nil || !d.Meta().Absent()
}

// closedByUpload applies to remote segments, because a broker only uploads a segment after it has rolled it.
var closedByUpload = Fact[bool]{true, Name}

func newestClosed(place Fact[Place], p *logdir.Partition) Fact[bool] {
	if p.Remote != nil {
		return closedByUpload
	}
	if place.Value == Copy {
		// Indexes without preallocated space prove nothing, because a copy may have dropped the zeros.
		return Fact[bool]{}
	}
	// A broker neither closes nor reads a log that waits for its deletion.
	closed := place.Value == CleanShutdown && p.ParsedName.Marker != logdir.Delete
	return Fact[bool]{closed, place.Source}
}

// CleanedToOf returns only the CleanedTo of a partition.
func CleanedToOf(p *logdir.Partition) Fact[int64] {
	own := checkpointed(p, logdir.KindCleanerOffsets)
	if offset, isListed := p.CleanerOffset(); isListed && own.Source == NoCheckpointLine { // it is on a former disk
		return Fact[int64]{offset, CheckpointLine}
	}
	return own
}

// RecoveryPointOf returns the recovery point that the next startup uses. That is 0 if the checkpoint is damaged.
func RecoveryPointOf(p *logdir.Partition) Fact[int64] {
	if offset, listed := p.Checkpointed(logdir.KindRecoveryPoints); listed {
		return Fact[int64]{offset, CheckpointLine}
	}
	if p.LogDir().Checkpoint(logdir.KindRecoveryPoints).Absent() {
		return Fact[int64]{}
	}
	return Fact[int64]{0, NoCheckpointLine}
}

// checkpointed returns a partition's offset in a checkpoint. A broker drops the line of a -delete or -stray directory,
// so a line with that name belongs to another directory.
func checkpointed(p *logdir.Partition, kind logdir.Kind) Fact[int64] {
	if !p.HasName || p.ParsedName.Marker.IsDeleteOrStray() || !p.LogDir().Checkpoint(kind).OK() {
		return Fact[int64]{}
	}
	if offset, listed := p.Checkpointed(kind); listed {
		return Fact[int64]{max(offset, 0), CheckpointLine}
	}
	return Fact[int64]{0, NoCheckpointLine}
}
