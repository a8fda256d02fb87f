package indexcheck

import "github.com/kafsck/kafsck/internal/logdir"

// A fault in an index only matters if a broker is going to read the file as it is. This file decides that from the
// segment's place in its partition, and from how the broker was stopped.

// Use is what a broker is going to do with the indexes of a segment.
type Use uint8

// The uses.
const (
	// Trusted indexes are read as they are.
	Trusted Use = iota
	// Rebuilt indexes belong to a rolled segment that recovery reads after a crash.
	Rebuilt
	// Active indexes belong to the newest segment of a broker that runs or has crashed.
	Active
	// Copied indexes belong to the newest segment outside a log dir, where nothing shows how the broker
	// was stopped.
	Copied
)

// SegmentState is what decides the Use of a segment's indexes.
type SegmentState struct {
	Newest bool
	// Growing means that no clean shutdown has closed the newest segment of the partition.
	Growing bool
	// Unflushed means that the broker has crashed, and the segment ends after the recovery point.
	Unflushed bool
	InLogDir  bool
}

// Use returns what a broker is going to do with the indexes.
func (s SegmentState) Use() Use {
	switch {
	case s.Newest && s.Growing && s.InLogDir:
		return Active
	case s.Newest && s.Growing:
		return Copied
	case s.Unflushed:
		return Rebuilt
	}
	return Trusted
}

// StateOf returns the state of a segment. next is the base offset of the following segment, or −1 for the newest
// one, and running means that a broker is using the partition.
func StateOf(p *logdir.Partition, next int64, running bool) SegmentState {
	state := SegmentState{Newest: next < 0, Growing: Growing(p, running), InLogDir: p.LogDir() != nil}
	crashed := !running && !p.Closed() // only a clean shutdown leaves a partition Closed
	if crashed && state.InLogDir && p.LogDir().RecoveryPoints != nil {
		recoveryPoint, _ := p.Checkpointed(logdir.KindRecoveryPoints)
		state.Unflushed = state.Newest || next > recoveryPoint
	}
	return state
}

// Growing reports whether the indexes of the newest segment may still be preallocated, because a running broker or
// the next recovery has yet to trim them.
func Growing(p *logdir.Partition, running bool) bool {
	// A clean shutdown trims neither the metadata log nor a directory whose name ends in -delete or -stray.
	neverTrimmed := p.ParsedName.Topic == logdir.MetadataTopic || p.ParsedName.Marker.IsDeleteOrStray()
	return running || !p.Closed() || neverTrimmed
}
