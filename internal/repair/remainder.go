package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/replicas/inventory"
)

// If a repair moves a replica away, or lets startup truncate it, the broker fetches the records from the
// leader again. This file estimates how many bytes that is, and whether the disk has room for them.
//
// "The steps" are the changes that the repair makes. They move the old files to the directory that the operator gives
// with --keep-in.

// Refetch is what a broker fetches into one log dir after startup. Until it is done, each of the
// partitions has one copy less.
type Refetch struct {
	// LogDir is the path of the log dir, or of a partition directory in it that is on a disk of its own.
	LogDir     string
	Partitions []string
	// Bytes estimates the data that the replicas once had, but lack at startup, including deleted segments. It
	// doesn't include what the leaders have written since the shutdown. Unsized counts the replicas whose size can't
	// be estimated, because they have no intact batch.
	Bytes   int64
	Unsized int
	// Free is the number of free bytes on the disk now, −1 if unknown. Moved is the size of the replicas that the
	// steps have yet to move away.
	Free, Moved int64
}

// Fit says whether a disk has the room for a Refetch.
type Fit string

// The values of Fit.
const (
	Fits          Fit = "yes"
	FitsAfterMove Fit = "if-kept-elsewhere" // only if --keep-in is on another file system
	DoesNotFit    Fit = "no"
	FitUnknown    Fit = "unknown"
)

// Fit compares what is fetched with the room.
func (f *Refetch) Fit() Fit {
	switch {
	case f.Free < 0:
		return FitUnknown
	case f.Bytes > f.Free+f.Moved:
		return DoesNotFit
	case f.Bytes > f.Free:
		return FitsAfterMove
	case f.Unsized > 0:
		return FitUnknown
	}
	return Fits
}

// measureRefetches sets plan.Refetches. A log dir with refetched replicas gets one entry, or several if those replicas
// are on different disks.
func (plan *Plan) measureRefetches() {
	for _, d := range plan.report.Dirs {
		disks := &place.Meter{Space: plan.store.FS().Space}
		paths := []string{d.Path} // one on each disk
		for _, r := range plan.replicasIn(d) {
			onSameDisk := func(path string) bool { return disks.SameDisk(path, r.Path) }
			if r.refetched && !slices.ContainsFunc(paths, onSameDisk) {
				paths = append(paths, r.Path)
			}
		}
		for _, path := range paths {
			f := &Refetch{LogDir: path, Free: plan.freeIn(path)}
			plan.addRefetched(f, d, disks)
			if f.Partitions != nil {
				plan.Refetches = append(plan.Refetches, f)
			}
		}
	}
}

// addRefetched adds to f the refetched replicas of the log dir d that are on f's disk.
func (plan *Plan) addRefetched(f *Refetch, d *facts.LogDir, disks *place.Meter) {
	for p, r := range plan.replicasIn(d) {
		if !r.refetched || !disks.SameDisk(f.LogDir, r.Path) {
			continue
		}
		f.Partitions = append(f.Partitions, p.Name.String())
		var size int64
		for _, s := range r.Segments {
			size += s.Size
		}
		// The broker fetches from its log end after startup up to the end that the replica once had. If the directory
		// is moved away, it fetches the whole log, which counts as at least the size of the present files.
		from := r.endAfterStart()
		if r.dirReplaced {
			from = r.firstOffsetHad()
			f.Moved += size
		}
		bytes, known := estimateBytes(r.Segments, max(0, r.HighestKnownEnd()-from))
		if r.dirReplaced {
			bytes = max(bytes, size)
		}
		f.Bytes += bytes
		if !known {
			f.Unsized++
		}
	}
}

// firstOffsetHad returns where the log began before any of its segments were deleted by hand. A loss
// that isn't proved (State.Uncertain) counts too, because the leader probably still has those records.
func (r *replica) firstOffsetHad() int64 {
	first := min(r.Start(), r.HighestKnownEnd())
	if r.State != nil {
		for _, m := range r.State.Uncertain {
			first = min(first, m.First)
		}
	}
	return first
}

// estimateBytes returns the size of a number of offsets, based on the average size of an offset in these
// segments. known is false if they have no intact batch.
func estimateBytes(segments []inventory.Segment, offsets int64) (bytes int64, known bool) {
	// A damaged segment may have bytes after its last intact batch, or lack some before it.
	sample := slices.DeleteFunc(slices.Clone(segments), func(s inventory.Segment) bool { return s.Damaged || s.End == s.Base })
	if len(sample) == 0 {
		sample = segments
	}
	var sampleBytes, sampleOffsets int64
	for _, s := range sample {
		sampleBytes += s.Size
		sampleOffsets += s.End - s.Base
	}
	if sampleOffsets == 0 {
		return 0, false
	}
	return int64(float64(sampleBytes) * float64(offsets) / float64(sampleOffsets)), true
}

// freeIn returns the free bytes on the disk of a log dir, or −1.
func (plan *Plan) freeIn(logDir string) int64 {
	space, err := plan.store.FS().Space(logDir)
	if err != nil {
		return -1
	}
	return space.Free
}

// measureRefetchesAgain measures the free space again after the steps were taken.
func (plan *Plan) measureRefetchesAgain() {
	for _, f := range plan.Refetches {
		f.Free = plan.freeIn(f.LogDir)
		f.Moved = 0
	}
}

// CaughtUp returns the command that shows when the fetching is done, or the zero Step if
// nothing is fetched again.
func (plan *Plan) CaughtUp() advice.Step {
	if plan.Refetches == nil {
		return advice.Step{}
	}
	command := plan.store.Tools().DescribeTopics().Args("--under-replicated-partitions")
	return advice.Do("don't stop another broker until the following command no longer lists these partitions", command)
}
