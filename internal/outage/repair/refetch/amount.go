package refetch

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// Amount is what a broker fetches into one log dir after startup. Until it is done, each of the partitions has one
// copy less.
type Amount struct {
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

// Fit says whether a disk has the room for an Amount.
type Fit string

// The values of Fit.
const (
	Fits          Fit = "yes"
	FitsAfterMove Fit = "if-kept-elsewhere" // only if --keep-in is on another file system
	DoesNotFit    Fit = "no"
	FitUnknown    Fit = "unknown"
)

// Fit compares what is fetched with the room.
func (f *Amount) Fit() Fit {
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

// Remeasure updates the amount after the steps were taken.
func (f *Amount) Remeasure(fsys *logdir.FS) {
	f.Free = freeIn(fsys, f.LogDir)
	f.Moved = 0
}

// Measure estimates what the brokers fetch again. A log dir with such replicas gets one amount, or several if those
// replicas are on different disks.
func Measure(fsys *logdir.FS, dirs []*facts.LogDir, partitions []*planned.Partition) (amounts []*Amount) {
	for _, d := range dirs {
		refetched := slices.DeleteFunc(planned.ReplicasIn(partitions, d), func(r *planned.Replica) bool { return !r.Refetched })
		disks := &place.Meter{Space: fsys.Space}
		paths := []string{d.Path} // one on each disk
		for _, r := range refetched {
			if !slices.ContainsFunc(paths, func(path string) bool { return disks.SameDisk(path, r.Seen.Path) }) {
				paths = append(paths, r.Seen.Path)
			}
		}
		for _, path := range paths {
			f := &Amount{LogDir: path, Free: freeIn(fsys, path)}
			for _, r := range refetched {
				if disks.SameDisk(path, r.Seen.Path) {
					f.add(r)
				}
			}
			if f.Partitions != nil {
				amounts = append(amounts, f)
			}
		}
	}
	return amounts
}

func (f *Amount) add(r *planned.Replica) {
	f.Partitions = append(f.Partitions, r.Partition.Seen.Name.String())
	var size int64
	for _, s := range r.Seen.Segments {
		size += s.Size
	}
	// The broker fetches from its log end after startup up to the end that the replica once had. If the directory
	// is moved away, it fetches the whole log, which counts as at least the size of the present files.
	from := endAfterStart(r.Seen)
	if r.DirReplaced {
		from = firstOffsetHad(r.Seen)
		f.Moved += size
	}
	bytes, known := estimateBytes(r.Seen.Segments, max(0, r.Seen.HighestKnownEnd()-from))
	if r.DirReplaced {
		bytes = max(bytes, size)
	}
	f.Bytes += bytes
	if !known {
		f.Unsized++
	}
}

// firstOffsetHad returns where the log began before any of its segments were deleted by hand. A loss
// that isn't proved (State.Uncertain) counts too, because the leader probably still has those records.
func firstOffsetHad(r *survey.Replica) int64 {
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
func freeIn(fsys *logdir.FS, logDir string) int64 {
	space, err := fsys.Space(logDir)
	if err != nil || space.Unmeasured {
		return -1
	}
	return space.Free
}
