package indexcheck

import "github.com/kafsck/kafsck/internal/disk/situation"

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
	// Copied indexes belong to the newest segment of a copy, which may or may not have been closed.
	Copied
)

// UseOf returns what a broker is going to do with the indexes of a segment. next is the base offset of the following
// segment, or −1 for the newest one.
func UseOf(known situation.Facts, next int64) Use {
	mayGrow := next < 0 && !known.IndexesTrimmed()
	switch {
	case mayGrow && known.InCopy():
		return Copied
	case mayGrow:
		return Active
	case known.Recovers(next):
		return Rebuilt
	}
	return Trusted
}

// UseAfterStartup is UseOf for a broker that serves clients. Only a running broker has Active indexes then, because
// startup recovers a segment that was left open.
func UseAfterStartup(known situation.Facts, next int64) Use {
	use := UseOf(known, next)
	if use == Active && !known.Running() {
		return Rebuilt
	}
	return use
}

// ReadsLastSlot reports whether a broker takes the largest timestamp of a segment from the last slot of its .timeindex. A
// running broker has that value in memory, and so may the broker from which a copy was taken, unless the file ends as no
// active one does. times is the finished check of the file. It only matters for a copy, and is nil if nothing looks wrong.
func (u Use) ReadsLastSlot(times *Times) bool {
	if u == Copied {
		return times != nil && times.endIsFaulty()
	}
	return u == Trusted
}
