package situation

import "github.com/kafsck/kafsck/internal/disk/logdir"

// Facts is what is known about a partition, or about a single file. The zero value is a copy about which nothing is
// known.
type Facts struct {
	Place    Fact[Place]
	LogStart LogStart
	// CleanedTo is the offset up to which this replica's log cleaner has compacted the log.
	CleanedTo Fact[int64]
	// RecoveryPoint is the offset below which the log was flushed to disk.
	RecoveryPoint Fact[int64]
	// NewestClosed is whether the broker has closed the newest segment, so that nothing appends to it or recovers it.
	NewestClosed Fact[bool]

	// Suffix is the ending -delete, -future or -stray of the partition's directory.
	Suffix logdir.Marker
	// MetadataLog means that the partition is the KRaft metadata log.
	MetadataLog bool
}

// Fact is a value and the reason to believe it. The Value of an unknown fact is zero.
type Fact[T any] struct {
	Value  T
	Source Source
}

// Known reports whether any file shows the value.
func (f Fact[T]) Known() bool { return f.Source != Unknown }

// Place is where the files are, and how their broker was left. It is the only answer to that question.
type Place uint8

// The places. An archive of a stopped broker has the same place as its directory.
const (
	Copy          Place = iota // outside a broker's log dir
	Running                    // in the log dir of a running broker
	PackedRunning              // in an archive which shows that the broker was running while it was made
	CleanShutdown              // in the log dir of a broker that was shut down cleanly
	Crashed                    // in the log dir of a stopped broker that will recover its logs
)

// Live reports whether a broker is changing the files, or was changing them while they were packed.
func (p Place) Live() bool { return p == Running || p == PackedRunning }

// Source is how a fact is known.
type Source uint8

// The sources.
const (
	Unknown Source = iota
	// Lock means that a process holds the lock of the log dir.
	Lock
	// ArchiveTimes means that an archive has a checkpoint which the broker wrote while the log dir was packed.
	ArchiveTimes
	// ShutdownMarker means that the log dir has a .kafka_cleanshutdown.
	ShutdownMarker
	// BrokerFiles means that the log dir has files that a running broker writes, but no clean-shutdown marker.
	BrokerFiles
	// NoBrokerFiles means that the directory around the partition has none of those files.
	NoBrokerFiles
	// Name means that the name of the file or the directory shows the value.
	Name
	// CheckpointLine is the partition's line in a checkpoint of the log dir.
	CheckpointLine
	// NoCheckpointLine means that the checkpoint is intact, but has no line for the partition.
	NoCheckpointLine
)

// InCopy reports whether the files are outside a broker's log dir.
func (f Facts) InCopy() bool { return f.Place.Value == Copy }

// Running reports whether a broker is using the files, or was using them while they were packed.
func (f Facts) Running() bool { return f.Place.Value.Live() }

// Closed reports whether the newest segment is known to be closed.
func (f Facts) Closed() bool { return f.NewestClosed.Value }

// Open reports whether the newest segment is known not to be closed, because a broker is writing to it or has left it
// open. In a copy, that segment is usually neither Open nor Closed.
func (f Facts) Open() bool { return f.NewestClosed.Known() && !f.NewestClosed.Value }

// ClosedEnd returns the log end offset at a clean shutdown, which is the recovery point that the shutdown wrote.
func (f Facts) ClosedEnd() (offset int64, ok bool) {
	return f.RecoveryPoint.Value, f.Closed() && f.RecoveryPoint.Source == CheckpointLine
}

// IndexesTrimmed reports whether the broker has removed the preallocated space from the newest segment's indexes.
func (f Facts) IndexesTrimmed() bool {
	// A clean shutdown trims neither the metadata log nor a directory whose name ends in -delete or -stray.
	return f.Closed() && !f.MetadataLog && !f.Suffix.IsDeleteOrStray()
}

// Recovers reports whether the next startup is known to recover a segment, and so to rebuild its indexes. next is
// the base offset of the following segment, or −1 for the newest one.
func (f Facts) Recovers(next int64) bool {
	leftOpen := f.Open() && !f.Running()
	unflushed := next < 0 || next > f.RecoveryPoint.Value
	return leftOpen && f.RecoveryPoint.Known() && unflushed
}
